/** Renders the node and resource rows of the status as text in crm_mon's format. */
import { type Colourizer, RESOURCE_CONDITION_COLOURS } from "../../base/mod.ts";
import { compareNames } from "../../model/mod.ts";
import {
  type CloneRow,
  type CrmMonUnitRow,
  type GroupRow,
  type LabelledNodeList,
  type NodeRow,
  type ResourceRow,
  resourceRowsIn,
} from "./rows.ts";
import {
  formatBracketedList,
  formatGroupOrCloneTitle,
  nodeRowSeverity,
  nodeStateLabel,
  resourceRowSeverity,
  resourceStateLabel,
} from "./labels.ts";

export interface CrmMonLayout {
  /** Indentation of the outermost lines, in steps of two columns. */
  readonly depth: number;
  readonly paint: Colourizer;
  /** Whether stopped resources are shown, as with `crm_mon -r`. */
  readonly inactive: boolean;
  /** Column widths, or null to separate columns with tabs as Pacemaker does. */
  readonly columns: ColumnWidths | null;
}

/**
 * The widths of the resource name and agent columns, shared by all resource lines so that they
 * align.
 */
export interface ColumnWidths {
  readonly id: number;
  readonly agent: number;
}

export function columnWidthsOf(units: readonly CrmMonUnitRow[]): ColumnWidths {
  const all = units.flatMap(resourceRowsIn);
  return {
    id: all.reduce((widest, { id }) => Math.max(widest, id.length), 0),
    agent: all.reduce((widest, { agent }) => Math.max(widest, agent.length), 0),
  };
}

/** Formats a bullet item at the given nesting depth. */
export const formatBulletLine = (depth: number, text: string): string =>
  `${"  ".repeat(depth)}* ${text}`;

/**
 * Renders crm_mon's node list. A node in a special state, such as standby or unclean, gets its own
 * line; the others are grouped as in `Online: [ n1 n2 ]`.
 */
export function formatNodeLines(
  nodes: readonly NodeRow[],
  layout: CrmMonLayout,
): readonly string[] {
  const single = nodes.filter((node) => listFor(node) === null);
  const lists = LISTS.map((label): LabelledNodeList => ({
    kind: "nodes",
    word: label,
    names: nodes.filter((node) => listFor(node) === label).map(({ name }) => name),
    condition: label.endsWith("OFFLINE") ? "bad" : "good",
  }));
  return [
    ...single.map((node) => formatBulletLine(layout.depth, nodeLine(node, layout))),
    ...lists.filter(({ names }) => names.length > 0).map((list) => listLine(list, layout)),
  ];
}

const LISTS = ["Online", "OFFLINE", "WitnessOnline", "WitnessOFFLINE"] as const;

function listFor(node: NodeRow): typeof LISTS[number] | null {
  const { online, pending, unclean, standby, maintenance, health, remarks = [] } = node;
  const isSpecial = pending || unclean || standby !== false || maintenance || health !== undefined;
  if (isSpecial || online && remarks.length > 0) return null;
  const label = online ? "Online" : "OFFLINE";
  return node.witness ? `Witness${label}` : label;
}

function nodeLine(node: NodeRow, { paint }: CrmMonLayout): string {
  const healthNote = node.health ? ` (health is ${node.health.toUpperCase()})` : "";
  const label = paint(nodeStateLabel(node), RESOURCE_CONDITION_COLOURS[nodeRowSeverity(node)]);
  return `${node.witness ? "Witness" : "Node"} ${node.name}: ${label}${healthNote}`;
}

const listLine = (
  { word: label, names, condition }: LabelledNodeList,
  { depth, paint }: CrmMonLayout,
): string =>
  formatBulletLine(
    depth,
    `${label}: ${
      formatBracketedList([paint(names.join(" "), RESOURCE_CONDITION_COLOURS[condition])])
    }`,
  );

/** Lists each node with the resources that `active` returns for it, as `crm_mon -n` does. */
export const nodeLinesWithResources = (
  nodes: readonly NodeRow[],
  active: (node: string) => readonly ResourceRow[],
  layout: CrmMonLayout,
): readonly string[] =>
  nodes.flatMap((node) => [
    formatBulletLine(layout.depth, `${nodeLine(node, layout)}:`),
    formatBulletLine(layout.depth + 1, "Resources:"),
    ...active(node.name).map((row) =>
      resourceLine({ ...row, nodes: [] }, { ...layout, depth: layout.depth + 2 })
    ),
  ]);

export const formatResourceLines = (
  units: readonly CrmMonUnitRow[],
  layout: CrmMonLayout,
): readonly string[] => units.flatMap((unit) => unitLines(unit, layout));

function unitLines(
  unit: CrmMonUnitRow | LabelledNodeList,
  layout: CrmMonLayout,
): readonly string[] {
  const inside = { ...layout, depth: layout.depth + 1 };
  const isShown = (row: ResourceRow) => layout.inactive || row.active || row.role === "unknown";
  switch (unit.kind) {
    case "resource":
      return isShown(unit) ? [resourceLine(unit, layout)] : [];
    case "nodes":
      return layout.inactive || unit.condition !== "off" ? [listLine(unit, layout)] : [];
    case "group": {
      const shown = unit.members.filter(isShown);
      if (shown.length === 0) return [];
      const title = formatGroupOrCloneTitle(unit, unit.members.length - shown.length);
      return [
        formatBulletLine(layout.depth, `${title}:`),
        ...shown.map((row) => resourceLine(row, inside)),
      ];
    }
    case "clone": {
      const lines = summarizeCloneInstances(unit).flatMap((each) => unitLines(each, inside));
      const isIdle = lines.length === 0 && !layout.inactive;
      return isIdle
        ? []
        : [formatBulletLine(layout.depth, `${formatGroupOrCloneTitle(unit)}:`), ...lines];
    }
  }
}

function resourceLine(row: ResourceRow, { depth, paint, columns }: CrmMonLayout): string {
  const { id, agent } = row;
  const state = paint(
    resourceStateLabel(row),
    RESOURCE_CONDITION_COLOURS[resourceRowSeverity(row)],
  );
  if (columns === null) return formatBulletLine(depth, `${id}\t(${agent}):\t ${state}`);
  // An ungrouped resource is indented one level less than a group member, so it needs more padding.
  const width = columns.id + (depth === 1 ? 2 : 0);
  return formatBulletLine(
    depth,
    `${id.padEnd(width)}  ${`(${agent}):`.padEnd(columns.agent + 3)}  ${state}`,
  );
}

type Instance = ResourceRow | GroupRow;

/**
 * Summarizes a clone's instances as crm_mon does. Instances in an unusual state are listed
 * individually. The other instances are reduced to one list of nodes for each role, such as
 * "Promoted".
 */
export function summarizeCloneInstances(clone: CloneRow): readonly (Instance | LabelledNodeList)[] {
  const { instances, promotable, limited, max, without, idle } = clone;
  const plain = clone.unique ? [] : instances.filter(isPlain);
  const isPromoted = (instance: Instance) =>
    resourceRowsIn(instance).some(({ role }) => role === "promoted");
  const started = promotable ? `Unpromoted${limited ? " (target-role)" : ""}` : "Started";
  const active = (label: string, those: readonly Instance[]): LabelledNodeList => ({
    kind: "nodes",
    word: label,
    names: those.flatMap((instance) => resourceRowsIn(instance)[0]?.nodes ?? []),
    condition: "good",
  });
  const lists = [
    active("Promoted", plain.filter(isPromoted)),
    active(started, plain.filter((instance) => !isPromoted(instance))),
    ...max > plain.length
      ? without
      : [{ kind: "nodes", word: "Stopped", names: idle, condition: "off" } as const],
  ];
  return [
    ...instances.filter((instance) => !plain.includes(instance)),
    ...lists.filter(({ names }) => names.length > 0)
      .map((list) => ({ ...list, names: list.names.toSorted(compareNames) })),
  ];
}

/**
 * Whether a clone instance can be summarized in a list of nodes, instead of getting its own line.
 * All its resources must be active on the same node, managed, and not failed.
 */
function isPlain(instance: Instance): boolean {
  const resources = resourceRowsIn(instance);
  const isHealthy = (row: ResourceRow) =>
    row.active && !row.failed && !row.orphaned && !row.unclean && row.unmanaged === null;
  return instance.unmanaged === null && resources.every(isHealthy) &&
    new Set(resources.flatMap(({ nodes }) => nodes)).size === 1 &&
    // crm_mon prints a pending operation only for an instance that is not a group.
    (instance.kind === "group" || instance.pending === null);
}

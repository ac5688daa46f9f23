/** crm_mon's text output, as Pacemaker 2.1.5 prints it. The lines contain tabs. */
import {
  type CrmMonLayout,
  type CrmMonUnitRow,
  formatBulletLine,
  formatGroupOrCloneTitle,
  formatNodeLines,
  formatParenthesizedList,
  formatResourceLines,
  MAINTENANCE_BANNER,
  nodeStateLabel,
  type ResourceRow,
  resourceRowsIn,
} from "../../../views/crm_mon/mod.ts";
import { getOwnProperty, withoutColour } from "../../../base/mod.ts";
import {
  type FenceAttempt,
  type FinishedOperationReport,
  INFINITY,
  type Millis,
} from "../../../model/mod.ts";
import {
  bansByNode,
  countWithNoun,
  hasMixedVersions,
  type ReportedResource,
  unresolvedFenceFailures,
} from "../../../views/status/mod.ts";
import { formatPacemakerOperationKey } from "../operation_lines.ts";
import type { MonSection } from "./sections.ts";
import {
  cloneInstancesIncludingStopped,
  crmMonLastChangeFields,
  type CrmMonNode,
  type CrmMonView,
  FENCING_CLIENT_NAME,
  formatCtime,
  formatUtcTimestamp,
  PACEMAKER_FEATURE_SET,
  PACEMAKER_VERSION,
  pacemakerNodeIdOf,
  PLACEHOLDER_OPERATION_CALL_ID,
  toPacemakerOperationResult,
} from "./view.ts";

export interface MonTextOptions {
  readonly sections: ReadonlySet<MonSection>;
  /** Also lists inactive resources (`-r`). */
  readonly inactive?: boolean;
  /** Groups resources by node (`-n`). */
  readonly byNode?: boolean;
  /** Adds details such as node IDs and individual clone instances (`-R`). */
  readonly detail?: boolean;
  /** Adds timing details to the operations (`-t`). */
  readonly timing?: boolean;
}

type Block = readonly string[];

export function formatCrmMonText(view: CrmMonView, options: MonTextOptions): readonly string[] {
  const { snapshot, nodes, fenceHistory } = view;
  const when = (section: MonSection, block: () => Block): Block =>
    options.sections.has(section) ? block() : [];
  const isFullHistory = options.sections.has("fencing-succeeded");
  const fenceList = (title: string, isListed: (attempt: FenceAttempt) => boolean): Block =>
    titled(title, fenceHistory.filter(isListed).map((one) => fenceLine(one, options)));
  // Pacemaker shows a failed fencing action until an administrator clears the history. hb hides it
  // as soon as the failure is resolved.
  const unresolved = unresolvedFenceFailures(snapshot);
  const blocks = [
    summary(view, options),
    when("maint-mode", () => snapshot.maintenance ? MAINTENANCE_BANNER : []),
    when("nodes", () => titled("Node List", nodeList(nodes, options))),
    when("resources", () => resources(view, options)),
    when("attributes", () => titled("Node Attributes", perNode(nodes, options, attributeLines))),
    options.sections.has("operations")
      ? ["Operations:", ...perNode(nodes, options, (node) => operationLines(node, options))]
      : when("failcounts", () => ["Migration Summary:", ...perNode(nodes, options, failcounts)]),
    when("failures", () => titled("Failed Resource Actions", failureLines(nodes, options))),
    when("fencing-failed", () =>
      fenceList(
        "Failed Fencing Actions",
        (one) => isFullHistory ? one.state === "failed" : unresolved.includes(one),
      )),
    when("bans", () => titled("Negative Location Constraints", banLines(view, options))),
    isFullHistory ? fenceList("Fencing History", ({ state }) => state !== "failed") : when(
      "fencing-pending",
      () => fenceList("Pending Fencing Actions", ({ state }) => state === "underWay"),
    ),
  ];
  return [
    `Status of pacemakerd: 'Pacemaker is running' (last updated ${
      formatUtcTimestamp(view.madeAt)
    })`,
    ...blocks.filter((block) => block.length > 0)
      .flatMap((block, index) => index === 0 ? block : ["", ...block]),
  ];
}

const titled = (title: string, lines: Block): Block =>
  lines.length === 0 ? [] : [`${title}:`, ...lines];

const nodeLabel = (name: string, id: number, { detail }: MonTextOptions): string =>
  detail ? `${name} (${id})` : name;

function summary({ snapshot, madeAt, counts }: CrmMonView, options: MonTextOptions): Block {
  const { coordinator, quorum, nodes } = snapshot;
  const dc = coordinator === null
    ? "NONE"
    : `${
      nodeLabel(coordinator, pacemakerNodeIdOf(coordinator, snapshot), options)
    } (version ${PACEMAKER_VERSION}) - ` +
      `${hasMixedVersions(snapshot) ? "MIXED-VERSION " : ""}partition ${
        quorum.held ? "with" : "WITHOUT"
      } quorum`;
  const { time, user, client, origin } = crmMonLastChangeFields(snapshot);
  const remarks = formatParenthesizedList([
    ...counts.disabled === 0 ? [] : [`${counts.disabled} DISABLED`],
    ...counts.blocked === 0 ? [] : [`${counts.blocked} BLOCKED from further action due to failure`],
  ]);
  const lines: readonly (readonly [MonSection, string])[] = [
    ["stack", "Stack: corosync"],
    ["dc", `Current DC: ${dc}`],
    ["times", `Last updated: ${formatCtime(madeAt)}`],
    ["times", `Last change:  ${time && `${time} by ${user} via ${client} on ${origin}`}`],
    ["counts", `${countWithNoun(nodes.length, "node")} configured`],
    ["counts", `${countWithNoun(counts.instances, "resource instance")} configured${remarks}`],
  ];
  return titled(
    "Cluster Summary",
    lines.flatMap(([section, text]) =>
      options.sections.has(section) ? formatBulletLine(1, text) : []
    ),
  );
}

const layout = (depth: number, inactive = true): CrmMonLayout => ({
  depth,
  inactive,
  paint: withoutColour,
  columns: null,
});

function nodeList(nodes: readonly CrmMonNode[], options: MonTextOptions): Block {
  if (!options.byNode && !options.detail) return formatNodeLines(nodes, layout(1));
  return nodes.flatMap((node) => {
    const features = options.detail && node.online ? `, feature set ${PACEMAKER_FEATURE_SET}` : "";
    const line = `Node ${nodeLabel(node.name, node.id, options)}: ${
      nodeStateLabel(node)
    }${features}`;
    const rows = node.resources.map(withoutNodes);
    return options.byNode
      ? [
        formatBulletLine(1, `${line}:`),
        formatBulletLine(2, "Resources:"),
        ...formatResourceLines(rows, layout(3)),
      ]
      : [formatBulletLine(1, line)];
  });
}

function resources(view: CrmMonView, options: MonTextOptions): Block {
  const { byNode, inactive } = options;
  if (byNode && !inactive) return [];
  const [title, none] = byNode
    ? ["Inactive Resources", "No inactive resources"]
    : inactive
    ? ["Full List of Resources", "No resources"]
    : ["Active Resources", "No active resources"];
  const lines = formatCrmMonResources(
    byNode ? { ...view, units: unitsWithInactiveMembers(view) } : view,
    options,
  );
  return titled(title, lines.length > 0 ? lines : [formatBulletLine(1, none)]);
}

/** Returns the resources, groups and clones that have at least one inactive member or instance. */
export const unitsWithInactiveMembers = (
  { units, snapshot }: CrmMonView,
): readonly CrmMonUnitRow[] =>
  units.filter((unit) =>
    (unit.kind === "clone" ? cloneInstancesIncludingStopped(unit, snapshot) : [unit])
      .flatMap(resourceRowsIn).some(({ active }) => !active)
  );

export const formatCrmMonResources = (
  { units, snapshot }: CrmMonView,
  { inactive = false, detail }: Pick<MonTextOptions, "inactive" | "detail">,
): Block =>
  units.flatMap((unit) => {
    if (unit.kind !== "clone" || !detail) return formatResourceLines([unit], layout(1, inactive));
    if (!inactive && unit.instances.length === 0) return [];
    const lines = formatResourceLines(cloneInstancesIncludingStopped(unit, snapshot), layout(2));
    return titled(formatBulletLine(1, formatGroupOrCloneTitle(unit)), lines);
  });

/** Formats the output of `crm_resource --list`, which shows node names only for clones. */
export function formatCrmResourceList(view: CrmMonView): Block {
  const units = view.units.map((unit): CrmMonUnitRow => {
    if (unit.kind === "clone") return unit;
    return unit.kind === "group"
      ? { ...unit, members: unit.members.map(withoutNodes) }
      : withoutNodes(unit);
  });
  if (units.length === 0) return ["NO resources configured"];
  return ["Full List of Resources:", ...formatResourceLines(units, layout(1))];
}

const withoutNodes = (row: ResourceRow): ResourceRow => ({ ...row, nodes: [] });

const perNode = (
  nodes: readonly CrmMonNode[],
  options: MonTextOptions,
  linesOf: (node: CrmMonNode) => Block,
): Block =>
  nodes.flatMap((node) =>
    titled(formatBulletLine(1, `Node: ${nodeLabel(node.name, node.id, options)}`), linesOf(node))
  );

const attributeLines = ({ attributes }: CrmMonNode): Block =>
  attributes.map(([name, value]) =>
    formatBulletLine(2, `${name.padEnd(32)}\t: ${value.padEnd(10)}`)
  );

const failcounts = ({ places }: CrmMonNode): Block =>
  places.filter(({ here }) => here.failcount > 0).map((place) =>
    formatBulletLine(2, historyTitle(place))
  );

function historyTitle({ resource, here: { failcount, lastFailure } }: ReportedResource): string {
  return [
    `${resource.id}: migration-threshold=${Math.min(resource.migrationThreshold, INFINITY)}`,
    ...failcount === 0 ? [] : [`fail-count=${Math.min(failcount, INFINITY)}`],
    ...lastFailure === null ? [] : [`last-failure='${formatCtime(lastFailure.wall)}'`],
  ].join(" ");
}

const operationLines = ({ places }: CrmMonNode, { timing }: MonTextOptions): Block =>
  places.flatMap((place) => [
    formatBulletLine(2, `${historyTitle(place)}:`),
    ...place.here.history.map((entry) => {
      const { code, text } = toPacemakerOperationResult(entry);
      const times = `last-rc-change="${formatCtime(entry.wall)}" ` +
        `exec-time="${Math.round(entry.took)}ms" queue-time="0ms" rc=${code} (${text})`;
      const details = [
        ...entry.interval > 0 ? [`interval="${entry.interval}ms"`] : [],
        ...timing ? [times] : [],
      ].join(" ");
      return formatBulletLine(
        3,
        `(${PLACEHOLDER_OPERATION_CALL_ID}) ${entry.action}${details && `: ${details}`}`,
      );
    }),
  ]);

const failureLines = (nodes: readonly CrmMonNode[], { detail }: MonTextOptions): Block =>
  nodes.flatMap(({ places }) => places).flatMap(({ resource, here: { node, lastFailure } }) =>
    lastFailure === null
      ? []
      : formatBulletLine(1, (detail ? detailedFailure : failure)(resource.id, node, lastFailure))
  );

function failure(id: string, node: string, entry: FinishedOperationReport): string {
  const { action, interval, status, reason, wall } = entry;
  const { text, execution } = toPacemakerOperationResult(entry);
  const task = interval > 0 ? `${duration(interval)}-interval ${action}` : action;
  const result = status === null
    ? `could not be executed (${execution}${reason && `: ${reason}`})`
    : `returned '${text}'${reason && ` (${reason})`}`;
  const took = duration(Math.round(entry.took));
  return `${id} ${task} on ${node} ${result} at ${formatCtime(wall)}${took && ` after ${took}`}`;
}

function detailedFailure(id: string, node: string, entry: FinishedOperationReport): string {
  const { code, text, execution } = toPacemakerOperationResult(entry);
  return `${
    formatPacemakerOperationKey(id, entry)
  } on ${node} '${text}' (${code}): call=${PLACEHOLDER_OPERATION_CALL_ID}, ` +
    `status='${execution}', ${entry.reason && `exitreason='${entry.reason}', `}` +
    `last-rc-change='${formatCtime(entry.wall)}', queued=0ms, exec=${Math.round(entry.took)}ms`;
}

/** Formats a duration as `1m30s`, `1.500s` or `20ms`. Returns an empty string for zero. */
function duration(time: Millis): string {
  const part = (value: number, unit: string): string => value < 1 ? "" : Math.floor(value) + unit;
  const rest = time % 60_000;
  const seconds = rest < 1000
    ? part(rest, "ms")
    : `${(rest / 1000).toFixed(rest % 1000 === 0 ? 0 : 3)}s`;
  return part(time / 86_400_000, "d") + part(time / 3_600_000 % 24, "h") +
    part(time / 60_000 % 60, "m") + seconds;
}

const FENCE_ACTIONS: Readonly<Record<string, string>> = { on: "unfencing", off: "turning off" };

function fenceLine(attempt: FenceAttempt, { sections, detail }: MonTextOptions): string {
  const { action, target, by, state, why, wall, took } = attempt;
  const subject = `${getOwnProperty(FENCE_ACTIONS, action) ?? action} of ${target}`;
  const client = detail
    ? `client=${FENCING_CLIENT_NAME}, origin=${by}`
    : `for ${FENCING_CLIENT_NAME}@${by}`;
  if (state === "underWay") {
    return formatBulletLine(
      1,
      detail ? `${subject} pending: ${client}` : `${subject} ${client} pending`,
    );
  }
  const result = state === "done" ? "successful" : `failed${why && ` (${why})`}`;
  const time = formatUtcTimestamp(wall + took);
  const isLast = !sections.has("fencing-succeeded");
  return formatBulletLine(
    1,
    detail
      ? `${subject} ${result}: delegate=${by}, ${client}, ` +
        `${isLast ? "last-failed" : "completed"}='${time}'`
      : `${subject} by ${by} ${client} ${isLast ? "last " : ""}${result} at ${time}`,
  );
}

const banLines = ({ snapshot, nodes }: CrmMonView, options: MonTextOptions): Block =>
  bansByNode(snapshot).flatMap(({ id, resource, promoted, node: name }) =>
    nodes.filter((node) => node.name === name).map((node) =>
      formatBulletLine(
        1,
        `${id}\tprevents ${resource} from running ${promoted ? "as Promoted " : ""}on ` +
          nodeLabel(name, node.id, options),
      )
    )
  );

/**
 * Converts hb's status to Pacemaker's model, for crm_mon's text and XML. Fence devices become
 * resources. Annotations and agent names that only hb uses are removed or translated, because
 * monitoring plugins parse this output.
 */
import {
  type CloneRow,
  type CrmMonUnitRow,
  type NodeRow,
  type ResourceInstanceCounts,
  type ResourceRow,
  resourceRowsIn,
} from "../../../views/crm_mon/mod.ts";
import {
  type FenceAttempt,
  type FinishedOperationReport,
  stripInstanceSuffix,
  type WallTime,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, FenceDeviceView, NodeView } from "../../../engine/node/mod.ts";
import {
  countResourceInstances,
  crmMonNodeAndUnitRowsOf,
  formatWallTime,
  isInLocalClusterPartition,
  type ReportedResource,
  reportedResourcesByNode,
  resourceRowsOnNode,
  type StatusDocument,
} from "../../../views/status/mod.ts";

/** The Pacemaker release that hb imitates, and its feature set. */
export const PACEMAKER_VERSION = "2.1.5";
export const PACEMAKER_FEATURE_SET = "3.16.1";

/** The values of crm_mon's --node and --resource options. */
export interface CrmMonFilter {
  readonly node?: string | undefined;
  readonly resource?: string | undefined;
}

export interface CrmMonNode extends NodeRow {
  readonly id: number;
  /** Pacemaker's `expected_up` flag: false if the node was shut down cleanly. */
  readonly expectedUp: boolean;
  readonly resources: readonly ResourceRow[];
  /** The node's attributes, sorted by name. */
  readonly attributes: readonly (readonly [name: string, value: string])[];
  /** The resources that have an operation history or a failure on this node. */
  readonly places: readonly ReportedResource[];
}

export interface CrmMonView {
  readonly madeAt: WallTime;
  /** The complete cluster status, not filtered by --node and --resource. */
  readonly snapshot: ClusterStatusSnapshot;
  readonly nodes: readonly CrmMonNode[];
  /**
   * The resources, groups and clones to show. An anonymous clone lists only its active instances.
   * Use `cloneInstancesIncludingStopped` to get the stopped instances too.
   */
  readonly units: readonly CrmMonUnitRow[];
  readonly counts: ResourceInstanceCounts;
  /** The fencing attempts, newest first. */
  readonly fenceHistory: readonly FenceAttempt[];
}

export function buildCrmMonView(
  { snapshot: whole, madeAt }: StatusDocument,
  filter: CrmMonFilter = {},
): CrmMonView {
  // While there is no DC, hb marks resources as blocked. Clear that flag in this case, because
  // "blocked" implies a failure in Pacemaker.
  const snapshot = whole.coordinator !== null
    ? whole
    : { ...whole, units: whole.units.map((unit) => ({ ...unit, blocked: null })) };
  const rows = crmMonNodeAndUnitRowsOf(snapshot);
  const devices = snapshot.fencing.devices.map((device) => deviceRow(device, snapshot));
  const units = [...devices, ...rows.units].flatMap((unit) => selected(translated(unit), filter));
  const ids = new Set(units.flatMap(resourceRowsIn).map(({ id }) => id));
  const isSelected = ({ id }: { readonly id: string }): boolean =>
    filter.resource === undefined || ids.has(id);
  const histories = reportedResourcesByNode(
    snapshot,
    ({ resource, here }) =>
      isSelected(resource) &&
      (here.history.length > 0 || here.failcount > 0 || here.lastFailure !== null),
  );
  const nodes = snapshot.nodes.flatMap((node, index): readonly CrmMonNode[] => {
    const row = rows.nodes[index];
    if (row === undefined || !isSelectedNode(node.name, filter)) return [];
    const resources = [
      ...devices.filter(({ nodes }) => nodes.includes(node.name)),
      ...resourceRowsOnNode(node.name, snapshot).map(translatedResource),
    ];
    return [{
      ...row,
      witness: false,
      remarks: [],
      id: pacemakerNodeIdOf(node.name, snapshot),
      expectedUp: node.because !== "left",
      resources: resources.filter(isSelected),
      attributes: attributesOf(node),
      places: histories.find((history) => history.node === node.name)?.places ?? [],
    }];
  });
  const counts = countResourceInstances(snapshot);
  return {
    madeAt,
    snapshot,
    nodes,
    units,
    counts: { ...counts, instances: counts.instances + devices.length },
    fenceHistory: snapshot.fencing.history.filter(({ action, target }) =>
      action !== "status" && isSelectedNode(target, filter)
    ),
  };
}

/** Returns the node's ID: its position in the configuration, counting from 1. */
export const pacemakerNodeIdOf = (name: string, { nodes }: ClusterStatusSnapshot): number =>
  nodes.findIndex((node) => node.name === name) + 1;

const isSelectedNode = (name: string, { node = name }: CrmMonFilter): boolean => name === node;

const attributesOf = (node: NodeView): CrmMonNode["attributes"] =>
  isInLocalClusterPartition(node)
    ? Object.entries({ ...node.attributes.permanent, ...node.attributes.transient })
      .toSorted(([one], [other]) => one < other ? -1 : 1)
    : [];

/**
 * Presents a fence device as a stonith resource. Pacemaker runs such a resource on one node, but hb
 * monitors the device on every node that may use it. The row shows the first node on which the
 * monitor has not failed.
 */
function deviceRow(
  { name, agent, on }: FenceDeviceView,
  snapshot: ClusterStatusSnapshot,
): ResourceRow {
  const hasAgent = agent.kind !== "manual" && agent.kind !== "watchdog";
  const candidates = snapshot.nodes.filter((node) =>
    isInLocalClusterPartition(node) && !node.standby
  )
    .flatMap((
      { name: node },
    ) => hasAgent ? on.filter((here) => here.node === node) : { node, state: "unknown" });
  const place = candidates.find(({ state }) => state !== "failed") ?? candidates[0];
  return {
    kind: "resource",
    id: name,
    agent: `stonith:${"name" in agent ? agent.name : `fence_${agent.kind}`}`,
    role: place === undefined ? "stopped" : "started",
    active: place !== undefined,
    nodes: place === undefined ? [] : [place.node],
    pending: null,
    failed: place?.state === "failed",
    blocked: false,
    unmanaged: snapshot.maintenance ? "unmanaged" : null,
    targetRole: null,
  };
}

const translatedResource = ({ doubt: _, ...row }: ResourceRow): ResourceRow => ({
  ...row,
  agent: row.agent === "hb:vip" ? "ocf:heartbeat:IPaddr2" : row.agent,
  unmanaged: row.unmanaged && "unmanaged",
  unmonitored: false,
});

type Instance = CloneRow["instances"][number];

const translatedInstance = (unit: Instance): Instance =>
  unit.kind === "group"
    ? {
      ...unit,
      unmanaged: unit.unmanaged && "unmanaged",
      members: unit.members.map(translatedResource),
    }
    : translatedResource(unit);

function translated(unit: CrmMonUnitRow): CrmMonUnitRow {
  if (unit.kind !== "clone") return translatedInstance(unit);
  return {
    ...unit,
    unmanaged: unit.unmanaged && "unmanaged",
    instances: numbered(unit.instances.map(translatedInstance), unit),
    without: unit.without.map((list) =>
      list.condition === "moving" ? { ...list, word: "Unknown" } : list
    ),
  };
}

/**
 * Gives the instances of an anonymous cloned group the ids `GROUP:0`, `GROUP:1` and so on, as
 * Pacemaker does.
 */
const numbered = (instances: readonly Instance[], { of, unique }: CloneRow): readonly Instance[] =>
  instances.map((each, index) =>
    each.kind === "group" && !unique ? { ...each, id: `${of}:${index}` } : each
  );

/**
 * Returns the clone's instances, plus stopped ones up to `clone-max`. crm_mon's XML and detailed
 * text output list stopped instances too.
 */
export function cloneInstancesIncludingStopped(
  clone: CloneRow,
  snapshot: ClusterStatusSnapshot,
): readonly Instance[] {
  const unit = snapshot.units.find(({ name }) => name === clone.id);
  if (unit === undefined || clone.unique) return clone.instances;
  // Build a row that represents the stopped instances. Render the clone as a plain resource, using
  // only the nodes that do not run it. The row shows "stopped", or "unknown" if one of those nodes
  // might run it.
  const active = crmMonNodeAndUnitRowsOf({ ...snapshot, units: [unit] }).units.flatMap(
    resourceRowsIn,
  )
    .flatMap(({ nodes }) => nodes);
  const nodes = snapshot.nodes.filter(({ name }) => !active.includes(name));
  const [stopped] =
    crmMonNodeAndUnitRowsOf({ ...snapshot, nodes, units: [{ ...unit, clone: null }] }).units;
  if (stopped === undefined || stopped.kind === "clone") return clone.instances;
  const length = Math.max(0, clone.max - clone.instances.length);
  const more = Array.from({ length }, () => translatedInstance(stopped));
  return numbered([...clone.instances, ...more], clone);
}

/**
 * Returns the parts of a resource, group or clone that match --node and --resource. As in
 * Pacemaker, --node does not hide inactive resources.
 */
function selected<Unit extends CrmMonUnitRow>(unit: Unit, filter: CrmMonFilter): readonly Unit[] {
  const names = [unit.id, stripInstanceSuffix(unit.id), unit.kind === "clone" ? unit.of : unit.id];
  const isNamed = filter.resource === undefined || names.includes(filter.resource);
  const inner = isNamed ? { node: filter.node } : filter;
  const isHere = (name: string): boolean => isSelectedNode(name, filter);
  switch (unit.kind) {
    case "resource":
      return isNamed && (!unit.active || unit.nodes.some(isHere)) ? [unit] : [];
    case "group": {
      const members = unit.members.flatMap((member) => selected(member, inner));
      return members.length > 0 ? [{ ...unit, members }] : [];
    }
    case "clone": {
      const instances = unit.instances.flatMap((instance) => selected(instance, inner));
      const without = unit.without.map((list) => ({ ...list, names: list.names.filter(isHere) }));
      const max = unit.max - unit.instances.length + instances.length;
      return isNamed || instances.length > 0 ? [{ ...unit, instances, without, max }] : [];
    }
  }
}

/**
 * Returns crm_mon's "Last change" fields, which describe the last change of the active
 * configuration. They are empty if hb runs as a Heartbeat 3 member, because that mode does not
 * track changes.
 */
export function crmMonLastChangeFields(
  { revisions }: ClusterStatusSnapshot,
): Readonly<Record<"time" | "user" | "client" | "origin", string>> {
  if (revisions === undefined) return { time: "", user: "", client: "", origin: "" };
  const { when, who, node } = revisions.loaded;
  return { time: formatCtime(when), user: who ?? "root", client: "cibadmin", origin: node };
}

/** Formats a time like ctime(3), which pads the day with a space. */
export const formatCtime = (wall: WallTime): string =>
  formatWallTime(wall).replace(/ 0(\d) /, "  $1 ");

export const formatUtcTimestamp = (wall: WallTime): string =>
  new Date(wall).toISOString().replace("T", " ").replace(/\.\d+/, "");

/**
 * Returns an operation's result in Pacemaker's terms. If the agent returned no exit status, the
 * result is the generic error 1.
 */
export const toPacemakerOperationResult = (
  { status, meaning }: FinishedOperationReport,
): { readonly code: number; readonly text: string; readonly execution: string } =>
  status === null
    ? { code: 1, text: "error", execution: meaning.replace(/\b\w/g, (one) => one.toUpperCase()) }
    : { code: status, text: meaning, execution: "complete" };

/** Returns Pacemaker's name for the operation. Pacemaker reports a probe as a monitor. */
export const pacemakerTaskNameOf = ({ action }: FinishedOperationReport): string =>
  action === "probe" ? "monitor" : action;

/** The call ID printed for every operation, because hb does not number operations. */
export const PLACEHOLDER_OPERATION_CALL_ID = 0;

/**
 * The client name that crm_mon shows for fencing actions. In hb the daemon requests fencing, which
 * corresponds to Pacemaker's controller.
 */
export const FENCING_CLIENT_NAME = "pacemaker-controld";

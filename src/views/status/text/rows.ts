/**
 * Converts the cluster's status into the rows that crm_mon displays. Resource states come from
 * nodes that are up, and from the final report of nodes that shut down cleanly. The resources of an
 * unreachable node are shown as unknown.
 */
import {
  type CloneRow,
  type CrmMonUnitRow,
  type GroupRow,
  type NodeRow,
  pendingTaskLabel,
  type ResourceRow,
  resourceRowsIn,
} from "../../crm_mon/mod.ts";
import { cloneInstanceNumberOf, formatAgentRef, type NodeName } from "../../../model/mod.ts";
import type {
  ClusterStatusSnapshot,
  NodeView,
  ResourceStatusOnNode,
  ResourceView,
  UnitView,
} from "../../../engine/node/mod.ts";
import { uncleanReasonOf } from "../fence_state.ts";
import {
  isInLocalClusterPartition,
  isNodeUp,
  isReportedActive,
  isTargetRoleStopped,
  resourcesByCloneInstance,
  unmanagedLabelOf,
} from "../queries.ts";
import { explainUnknownResourceState, hasReported } from "../unknown_state.ts";

export interface CrmMonNodeAndUnitRows {
  readonly nodes: readonly NodeRow[];
  readonly units: readonly CrmMonUnitRow[];
}

export function crmMonNodeAndUnitRowsOf(snapshot: ClusterStatusSnapshot): CrmMonNodeAndUnitRows {
  const units = snapshot.units.flatMap((unit) => unitRows(unit, snapshot));
  const busy = new Set(units.flatMap(resourceRowsIn).flatMap(({ nodes }) => nodes));
  const nodes = snapshot.nodes.map((node): NodeRow => ({
    name: node.name,
    online: isInLocalClusterPartition(node),
    pending: node.standing === "pending",
    unclean: uncleanReasonOf(node, snapshot) !== null,
    standby: node.standby,
    maintenance: node.maintenance,
    active: busy.has(node.name),
    witness: node.witness,
    remarks: remarksOn(node),
  }));
  return { nodes, units };
}

/** Resources that are active on a node, each in the state that this node itself reports. */
export function resourceRowsOnNode(
  name: string,
  snapshot: ClusterStatusSnapshot,
): readonly ResourceRow[] {
  const alone = { ...snapshot, nodes: snapshot.nodes.filter((node) => node.name === name) };
  return snapshot.units.flatMap((unit) => unitRows(unit, alone)).flatMap(resourceRowsIn)
    .filter(({ active }) => active);
}

function remarksOn({ because, late }: NodeView): readonly string[] {
  if (because === "left") return ["left"];
  return late ? ["late"] : because === "unseen" ? ["never seen"] : [];
}

function unitRows(unit: UnitView, snapshot: ClusterStatusSnapshot): readonly CrmMonUnitRow[] {
  if (unit.clone !== null) return [cloneRow(unit, unit.clone, snapshot)];
  const rows = unit.resources.flatMap((resource) => rowsAnywhere(resource, unit, snapshot));
  return unit.isGroup ? [groupRow(unit.name, rows, unit, snapshot)] : rows;
}

const groupRow = (
  id: string,
  members: readonly ResourceRow[],
  unit: UnitView,
  snapshot: ClusterStatusSnapshot,
): GroupRow => ({
  kind: "group",
  id,
  unmanaged: unmanagedLabelOf(unit, [], snapshot),
  disabled: isTargetRoleStopped(unit),
  members,
});

/**
 * Returns the status rows of a resource. Normally there is one row, which shows the active nodes or
 * why the state is unknown. While a resource with `overlap = true` moves, each node gets its own
 * row: one node is starting it while the other still serves.
 */
function rowsAnywhere(
  resource: ResourceView,
  unit: UnitView,
  snapshot: ClusterStatusSnapshot,
): readonly ResourceRow[] {
  const reporting = new Set(snapshot.nodes.filter(hasUsableReport).map(({ name }) => name));
  const places = resource.on.filter((here) => reporting.has(here.node) && isReportedActive(here));
  if (resource.overlaps && places.length > 1) {
    return places.map((place) => resourceRow(resource, [place], unit, snapshot));
  }
  const row = resourceRow(resource, places, unit, snapshot);
  const doubt = places.length > 0 ? null : explainUnknownResourceState(resource, snapshot);
  return [doubt === null ? row : { ...row, role: "unknown", doubt }];
}

/**
 * Whether the status may rely on the node's last report. The node must be up, or must have shut
 * down cleanly and reported what it left running.
 */
const hasUsableReport = (node: NodeView): boolean => isNodeUp(node) || node.because === "left";

/**
 * Builds a resource's status row. `places` has the resource's state on each node that reports it as
 * active.
 */
function resourceRow(
  resource: ResourceView,
  places: readonly ResourceStatusOnNode[],
  unit: UnitView,
  snapshot: ClusterStatusSnapshot,
): ResourceRow {
  const hasFailed = ({ state }: ResourceStatusOnNode) =>
    state === "failed" || state === "stopFailed";
  const place = places.find(hasFailed) ?? places[0];
  const promotable = unit.clone?.promotable === true;
  const started = !promotable ? "started" : place?.promoted ? "promoted" : "unpromoted";
  const nodes = places.map(({ node }) => node);
  const task = place?.busy ?? null;
  return {
    kind: "resource",
    id: resource.id,
    agent: formatAgentRef(resource.agent),
    role: place === undefined ? "stopped" : started,
    active: place !== undefined,
    nodes,
    pending: pendingTaskLabel(task) === undefined ? null : task,
    failed: places.some(hasFailed),
    blocked: unit.blocked !== null || places.some(({ state }) => state === "stopFailed"),
    unmanaged: unmanagedLabelOf(resource, nodes, snapshot),
    targetRole: resource.targetRole,
    ...resource.unmonitored ? { unmonitored: true } : {},
    ...promotable && resource.targetRole === "unpromoted" ? { limited: "Unpromoted" } : {},
  };
}

function cloneRow(
  unit: UnitView,
  { of, promotable, unique, max }: NonNullable<UnitView["clone"]>,
  snapshot: ClusterStatusSnapshot,
): CloneRow {
  return {
    kind: "clone",
    id: unit.name,
    of,
    promotable,
    unique,
    unmanaged: unmanagedLabelOf(unit, [], snapshot),
    disabled: isTargetRoleStopped(unit),
    limited: unit.targetRole === "unpromoted",
    max,
    idle: [],
    ...unique ? uniqueInstances(unit, of, snapshot) : instancesByNode(unit, of, snapshot),
  };
}

type Instances = Pick<CloneRow, "instances" | "without">;

const uniqueInstances = (
  unit: UnitView,
  of: string,
  snapshot: ClusterStatusSnapshot,
): Instances => ({
  without: [],
  instances: resourcesByCloneInstance(unit).flatMap(
    (resources): readonly (ResourceRow | GroupRow)[] => {
      const rows = resources.flatMap((resource) => rowsAnywhere(resource, unit, snapshot));
      const number = cloneInstanceNumberOf(resources[0]?.id ?? "");
      const name = number === undefined ? of : `${of}:${number}`;
      return unit.isGroup ? [groupRow(name, rows, unit, snapshot)] : rows;
    },
  ),
});

function instancesByNode(unit: UnitView, of: string, snapshot: ClusterStatusSnapshot): Instances {
  const unsure: NodeName[] = [];
  const idle: NodeName[] = [];
  const instances = snapshot.nodes.flatMap((node): readonly (ResourceRow | GroupRow)[] => {
    const places = unit.resources.map(({ on }) =>
      on.filter((here) =>
        here.node === node.name && hasUsableReport(node) && isReportedActive(here)
      )
    );
    if (places.every((here) => here.length === 0)) {
      const isReported = unit.resources.every(({ on }) => hasReported(node, on));
      (isReported ? idle : unsure).push(node.name);
      return [];
    }
    const rows = unit.resources.map((resource, index) =>
      resourceRow(resource, places[index] ?? [], unit, snapshot)
    );
    return unit.isGroup ? [groupRow(of, rows, unit, snapshot)] : rows;
  });
  const stopped = isTargetRoleStopped(unit) ? "Stopped (disabled)" : "Stopped";
  return {
    instances,
    without: [
      { kind: "nodes", word: "not known yet", names: unsure, condition: "moving" },
      { kind: "nodes", word: stopped, names: idle, condition: "off" },
    ],
  };
}

/** Conditions of resources, groups and clones that should run, but that no node reports active. */
import { asUnitName, type Condition, conditionOf, coreOf, isTimer } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView, UnitView } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import {
  firstActiveNodeOf,
  isNodeUp,
  isTargetRoleStopped,
  resourceReportsOnNode,
  upNodeNames,
} from "../queries.ts";
import { isForming } from "./forming.ts";
import { progressMarkerOf } from "./progress.ts";
import { healthCheckStatesOnOnlineNodes } from "./health_checks.ts";

export function warnOfInactiveUnits(document: StatusDocument): readonly Condition[] {
  const { snapshot } = document;
  // A blocked unit has a condition of its own, except while the partition is forming.
  const includesBlocked = isForming(document);
  const inactive = [...wantedUnits(snapshot), ...wantedTimers(snapshot)].filter((unit) =>
    (unit.blocked === null || includesBlocked) && firstActiveNodeOf(unit, snapshot) === null
  );
  const marked = progressMarkerOf(document);
  return inactive.map((unit) => {
    const resource = unit.name;
    const unprobed = snapshot.nodes.find((node) => mayRunUnprobed(unit, node, snapshot));
    if (unprobed !== undefined && !unit.cold) {
      const text = `Resource not probed yet: ${resource} may be running on ${unprobed.name}`;
      return conditionOf("not_probed", text, { resource });
    }
    const text = `${resource} is not fully running on any node${awaitedChecks(unit, snapshot)}. ` +
      `For the reason, run: hb explain ${resource}`;
    const condition = conditionOf("not_running", text, { resource });
    // Waiting for peers and probes is part of every boot, so the alert must wait too.
    return unprobed === undefined ? marked(unit, condition) : { ...condition, inProgress: true };
  });
}

/** Maintenance excuses what an administrator stops by hand, but not what a reboot has stopped. */
export function warnOfUnitsStoppedByReboot(snapshot: ClusterStatusSnapshot): readonly Condition[] {
  const up = upNodeNames(snapshot);
  return snapshot.units.flatMap(({ name: resource, resources }) => {
    const [first] = resources.flatMap(({ id, on, maintenance }) => {
      const reports = on.filter(({ node }) => up.has(node));
      const node = reports.find(({ stoppedByReboot }) => stoppedByReboot)?.node;
      const isDown = maintenance && reports.every(({ state }) => state === "stopped");
      return isDown && node !== undefined ? { id, node } : [];
    });
    if (first === undefined) return [];
    const text = `Stopped by a reboot: ${first.id} has run on no node since ${first.node} ` +
      "rebooted during maintenance. To start it, run: hb maintenance off. If you have started " +
      `it manually, run: hb cleanup ${resource}`;
    return conditionOf("stopped_by_reboot", text, { resource });
  });
}

/**
 * Returns the units, reduced to the resources that should run. A resource is omitted if it is
 * disabled or in maintenance. Later members of its group are omitted too, because they depend on it.
 */
const wantedUnits = ({ units }: ClusterStatusSnapshot): readonly UnitView[] =>
  units.flatMap((unit) => {
    if (unit.lacks !== null) return [];
    const end = unit.resources.findIndex((one) => isTargetRoleStopped(one) || one.maintenance);
    const resources = end < 0 ? unit.resources : unit.resources.slice(0, end);
    return resources.length === 0 ? [] : [{ ...unit, resources }];
  });

/** A group is active without its timers, so each counts as a unit while the group runs. */
const wantedTimers = (snapshot: ClusterStatusSnapshot): readonly UnitView[] =>
  snapshot.units.flatMap((unit) =>
    unit.resources.slice(coreOf(unit.resources).length)
      .filter((one) => isTimer(one.agent) && !isTargetRoleStopped(one) && !one.maintenance)
      .filter(() => firstActiveNodeOf(unit, snapshot) !== null)
      .map((one) => ({ ...unit, name: asUnitName(one.id), resources: [one] }))
  );

/** True if the unit would be fully active on the node, should its pending probes find it running. */
function mayRunUnprobed(unit: UnitView, node: NodeView, snapshot: ClusterStatusSnapshot): boolean {
  if (node.witness) return false;
  if (!isNodeUp(node)) return node.because === "unseen" && snapshot.phase === "starting";
  const states = resourceReportsOnNode(unit.resources, node.name)
    .map((here) => here?.state ?? (node.standing === "pending" ? "unknown" : "stopped"));
  return states.includes("unknown") &&
    states.every((state) => state === "unknown" || state === "started");
}

/** Returns the last results of the unit's pending health checks, as a suffix. */
const awaitedChecks = (unit: UnitView, snapshot: ClusterStatusSnapshot): string =>
  healthCheckStatesOnOnlineNodes({ ...snapshot, units: [unit] })
    .filter(({ state }) => state === "pending")
    .map(({ resource, node, name, detail }) =>
      ` (${resource} on ${node} waits for its health check ${name}: ${detail})`
    ).join("");

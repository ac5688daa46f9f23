/**
 * Delays stops that an unfinished probe may make unnecessary.
 *
 * The scheduler treats a resource as stopped until its probe finishes, so it plans to stop or move
 * the dependent resources. After a daemon restart, however, the probed resource is usually running.
 * The stops of its dependents therefore wait for the probe's result.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type {
  ClusterNodeState,
  ConstraintResourceSet,
  NodeName,
  ResourceId,
  Unit,
} from "../../../../model/mod.ts";
import type { BlockedActionReason } from "../../input.ts";
import type { PlannedAction } from "../../transition_plan.ts";
import { blockedByUnknownResourceState } from "./obstacles.ts";
import { isResourcePossiblyActiveOn } from "../input/last_active.ts";
import { isNodeExpectedToProbeResources } from "./other_config.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";

interface Probe {
  readonly resource: ResourceId;
  readonly node: NodeName;
  /**
   * True if the resource's dependents on every node must wait for this probe before they stop.
   * False if only the dependents on the probed node must wait.
   */
  readonly affectsAllNodes: boolean;
}

/**
 * Returns a function that checks whether an action must wait for an unfinished probe. That function
 * returns the reason for the wait, or null if the action may run.
 */
export function createBlockingProbeLookup(
  input: ScheduleInput,
): (action: PlannedAction) => BlockedActionReason | null {
  let probes: ReadonlyMap<string, readonly Probe[]> | undefined;
  return ({ kind, resource, node: name }) => {
    if (!input.quorum || (kind !== "stop" && kind !== "demote" && kind !== "migrate_to")) {
      return null;
    }
    const node = input.nodes.find((one) => one.name === name);
    if (node?.standing !== "online" || resourceStatusOn(node, { id: resource }).state !== "on") {
      return null;
    }
    probes ??= probesByDependent(input);
    const probe = probes.get(resourceIdWithoutInstanceNumber(resource))?.find((one) =>
      one.affectsAllNodes || one.node === name
    );
    return probe === undefined ? null : blockedByUnknownResourceState(probe.resource, probe.node);
  };
}

function probesByDependent(input: ScheduleInput): ReadonlyMap<string, readonly Probe[]> {
  const direct = Map.groupBy(dependencies(input), ([prerequisite]) => prerequisite);
  const found = new Map<string, Probe[]>();
  for (const unit of direct.keys()) {
    const probes = probesOf(unit, input);
    if (probes.length === 0) continue;
    const affected = new Set([unit]);
    for (const one of affected) {
      direct.get(one)?.forEach(([, dependent]) => affected.add(dependent));
    }
    affected.delete(unit);
    for (const { id } of [...affected].flatMap(({ members }) => members)) {
      if (!found.has(id)) found.set(id, []);
      found.get(id)?.push(...probes);
    }
  }
  return found;
}

/** Returns the unfinished probes that may find this resource, group or clone running. */
function probesOf({ members, clone }: Unit, input: ScheduleInput): readonly Probe[] {
  return members.flatMap(({ id }) => {
    const isFound = input.nodes.map((node) => resourceStatusOn(node, { id }))
      .some((status) =>
        clone?.meta.promotable ? status.promoted : isActiveFailedOrChanging(status)
      );
    const isCandidate = (name: NodeName): boolean =>
      clone !== null || (!isFound && isResourcePossiblyActiveOn(id, name, input));
    // A node with another file reports a renamed resource as unknown until the files agree.
    const willProbe = (node: ClusterNodeState): boolean =>
      isNodeExpectedToProbeResources(node) ||
      (node.standing === "online" && node.resources?.[id] !== undefined);
    return input.nodes.filter((node) =>
      willProbe(node) && resourceStatusOn(node, { id }).state === "unknown" &&
      isCandidate(node.name)
    ).map(({ name }) => ({ resource: id, node: name, affectsAllNodes: !isFound }));
  });
}

/**
 * Returns the [prerequisite, dependent] pairs that colocations and mandatory order constraints
 * define. Each side of a pair is a group, a clone or a standalone resource.
 */
function dependencies(input: ScheduleInput): readonly (readonly [Unit, Unit])[] {
  const { orders, orderSets, colocations, colocationSets } = input.config;
  const names = [
    ...orders.filter(isMandatory).map(({ first, then }) => [first, then] as const),
    ...colocations.map((one) => [one.with, one.resource] as const),
    ...[...orderSets.filter(isMandatory), ...colocationSets].flatMap(({ sets }) => ringOf(sets)),
  ];
  const units = new Map([
    ...unitsByResourceId(input),
    ...input.units.map((unit) => [unit.name, unit] as const),
  ]);
  return names.flatMap((pair) => {
    const [prerequisite, dependent] = pair.map((name) => units.get(name));
    return prerequisite && dependent ? [[prerequisite, dependent] as const] : [];
  });
}

const isMandatory = ({ kind }: { readonly kind: string }): boolean => kind === "mandatory";

/**
 * Returns [prerequisite, dependent] pairs that link all resources of a set constraint in a cycle.
 * Every resource then depends on all the others, directly or indirectly.
 */
function ringOf(sets: readonly ConstraintResourceSet[]): readonly (readonly [string, string])[] {
  const names = sets.flatMap(({ resources }) => resources);
  return names.map((name, index) => [names.at(index - 1) ?? name, name]);
}

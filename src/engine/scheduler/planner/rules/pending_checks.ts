/**
 * Delays actions until a health check resource (`ocf:hb:check`) has its first result.
 *
 * The check stores its result in a node attribute, but only when its start completes. Until then, a
 * location rule would treat the missing attribute as a success or a failure. That could move a
 * resource to a broken node, or off a healthy one. The wait ends at the latest when the check's
 * start times out.
 */
import {
  fileCheckWeightOf,
  isCheckAgent,
  nodeAttributeForCheckResult,
  resourceIdWithoutInstanceNumber,
} from "../../../executor/mod.ts";
import {
  nodeAttributesUsedBy,
  type NodeName,
  type ResourceConfig,
  type Unit,
} from "../../../../model/mod.ts";
import type { BlockedUnit, PlannedAction, PlannedActionId } from "../../transition_plan.ts";
import { blockedByUnknownResourceState } from "./obstacles.ts";
import { onlyPossiblyActiveNodeOf } from "../input/last_active.ts";
import { isNodeExpectedToProbeResources } from "./other_config.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";

interface PendingCheck {
  readonly check: ResourceConfig;
  readonly node: NodeName;
  /**
   * The planned action that starts the health check resource. Absent if a probe or a start of that
   * resource is already in progress.
   */
  readonly start?: PlannedActionId;
}

interface Wait extends Pick<PendingCheck, "start"> {
  readonly action: PlannedAction;
  readonly why: BlockedUnit;
}

export function actionsAwaitingHealthChecks(
  plan: readonly PlannedAction[],
  input: ScheduleInput,
): readonly Wait[] {
  const pending = input.quorum ? pendingChecks(plan, input) : [];
  if (pending.length === 0) return [];
  const unitOf = unitsByResourceId(input);
  const locations = Map.groupBy(input.config.locations, ({ resource }) => resource);
  const usesCheck = ({ name, members }: Unit, { check }: PendingCheck): boolean =>
    !members.some(({ id }) => id === check.id) &&
    [name, ...members.map(({ id }) => id)].flatMap((one) => locations.get(one) ?? [])
      .some((location) =>
        nodeAttributesUsedBy(location).includes(nodeAttributeForCheckResult(check))
      );
  const byUnit = Map.groupBy(
    plan,
    ({ resource }) => unitOf.get(resourceIdWithoutInstanceNumber(resource)),
  );
  return [...byUnit].flatMap(([unit, actions]) => {
    if (unit === undefined) return [];
    const used = pending.filter((one) => usesCheck(unit, one));
    const targets = new Set(actions.filter(isActivation).map(({ node }) => node));
    const isSingle = unit.clone === null;
    // If the plan does not start the resource anywhere, treat every node as a possible destination.
    // A plan omits the start while the destination node is still probing the resource.
    const mayBeTarget = (node: NodeName): boolean => targets.size === 0 || targets.has(node);
    return actions.flatMap((action): readonly Wait[] => {
      const awaited = used.find(({ node }) =>
        isActivation(action)
          // A resource that has not run anywhere yet waits for the health checks on all nodes.
          // Without this wait, it would start on the node whose check finishes first.
          ? node === action.node ||
            (isSingle && onlyPossiblyActiveNodeOf(action.resource, input) === undefined)
          : (node === action.node || mayBeTarget(node)) && interruptsService(action, input)
      );
      if (awaited === undefined) return [];
      return [{
        action,
        start: awaited.start,
        why: { unit: unit.name, ...blockedByUnknownResourceState(awaited.check.id, awaited.node) },
      }];
    });
  });
}

/**
 * Returns a copy of the scheduler input that treats every pending health check as passed. hb uses
 * the copy to predict later plans. Returns null if no health check is pending.
 */
export function assumePendingHealthChecksPass(
  plan: readonly PlannedAction[],
  input: ScheduleInput,
): ScheduleInput | null {
  const pending = pendingChecks(plan, input);
  if (pending.length === 0) return null;
  const nodes = input.nodes.map((node) => {
    const results = pending.filter((one) => one.node === node.name)
      .map((
        { check },
      ) => [nodeAttributeForCheckResult(check), fileCheckWeightOf(check.params) === 0 ? "1" : "0"]);
    return { ...node, attributes: { ...node.attributes, ...Object.fromEntries(results) } };
  });
  return { ...input, nodes };
}

function pendingChecks(
  plan: readonly PlannedAction[],
  { config, nodes }: ScheduleInput,
): readonly PendingCheck[] {
  const online = nodes.filter((node) =>
    node.standing === "online" && isNodeExpectedToProbeResources(node)
  );
  return config.resources.filter(({ agent }) => isCheckAgent(agent)).flatMap((check) =>
    online.flatMap((node): readonly PendingCheck[] => {
      if (Object.hasOwn(node.attributes, nodeAttributeForCheckResult(check))) return [];
      // If the health check resource failed to start, do not wait for its result. Waiting could
      // block other resources forever.
      if (node.resources?.[check.id]?.lastFailure?.action === "start") return [];
      const { state, changing } = resourceStatusOn(node, check);
      if (state === "unknown" || changing) return [{ check, node: node.name }];
      return plan.filter((one) =>
        one.kind === "start" && one.node === node.name &&
        resourceIdWithoutInstanceNumber(one.resource) === check.id
      ).map(({ id }) => ({ check, node: node.name, start: id }));
    })
  );
}

const isActivation = ({ kind }: PlannedAction): boolean => kind === "start" || kind === "promote";

function interruptsService(
  { kind, resource, node: name }: PlannedAction,
  { nodes }: ScheduleInput,
): boolean {
  const node = nodes.find((one) => one.name === name);
  return (kind === "stop" || kind === "demote" || kind === "migrate_to") &&
    node?.standing === "online" && resourceStatusOn(node, { id: resource }).state === "on";
}

/**
 * The final check's rule for availability: hb does not stop a running last copy for a health check
 * or a preference, unless the same plan starts its replacement.
 *
 * Withholding that stop would not suffice, because the plan also stops the copy's dependents. The
 * planner therefore plans again with the copy spared: pinned to its node, and not restarted. A pin
 * loses against every ban, so a stop that has another cause remains.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { type PlannedAction, prerequisitesOf } from "../../transition_plan.ts";
import { colocationClosureOf } from "../input/configured_input.ts";
import {
  hasHealthyPrimary,
  needsRestartForCheck,
  passesAnywhere,
} from "../input/check_comparison.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";

/** The stops and demotions that break the rule. */
export function unreplacedStops(
  actions: readonly PlannedAction[],
  input: ScheduleInput,
): readonly PlannedAction[] {
  const nodes = new Map(input.nodes.map((node) => [node.name, node]));
  const stops = actions.filter(({ kind, resource, node: name }) => {
    const node = nodes.get(name);
    if ((kind !== "stop" && kind !== "demote") || node?.standing !== "online") return false;
    const { state, changing } = resourceStatusOn(node, { id: resource });
    return state === "on" && !changing;
  });
  if (stops.length === 0) return [];
  const byId = new Map(actions.map((action) => [action.id, action]));
  const byResource = Map.groupBy(actions, ({ resource }) => resource);
  const unitOf = unitsByResourceId(input);

  const isReplaced = ({ kind, resource, node }: PlannedAction, isRestart: boolean): boolean => {
    const base = resourceIdWithoutInstanceNumber(resource);
    const own = byResource.get(resource) ?? [];
    const gains = own.filter((one) =>
      kind === "demote" ? one.kind === "promote" : ["start", "migrate_from"].includes(one.kind)
    );
    const hasOtherPrimary = hasHealthyPrimary(
      resource,
      input.nodes.filter(({ name }) => name !== node),
    );
    const canWork = (gain: PlannedAction): boolean =>
      kind === "demote"
        ? gain.node !== node || hasOtherPrimary
        : nodes.get(gain.node)?.readiness?.failed[base] === undefined;
    // The ranking has already weighed the readiness of a move's target.
    if (gains.some((gain) => !isRestart || canWork(gain))) return true;
    // A check with a shared cause would otherwise stop a clone's instances one by one.
    if (isRestart && unitOf.get(base)?.clone) return false;
    return input.nodes.some((other) => {
      const status = resourceStatusOn(other, { id: resource });
      return (kind === "demote" ? status.promoted : isActiveFailedOrChanging(status)) &&
        !own.some((one) => one.kind === kind && one.node === other.name);
    });
  };
  // Between its stop and its start, only the plan shows that another instance is restarting.
  const overlapsOtherStart = ({ resource }: PlannedAction): boolean =>
    !passesAnywhere(resource, input.nodes) &&
    (byResource.get(resource) ?? []).filter(({ kind }) => kind === "start").length > 1 &&
    input.nodes.some((other) =>
      other.resources?.[resource]?.state === "stopped" &&
      byResource.get(resource)?.some(({ kind, node }) => kind === "start" && node === other.name)
    );
  return stops.filter((stop) => {
    const node = nodes.get(stop.node);
    if (node !== undefined && needsRestartForCheck(stop.resource, node, input.nodes)) {
      if (overlapsOtherStart(stop)) return true;
      const before = prerequisitesOf(stop, byId);
      return stops.some((one) => (one === stop || before.has(one.id)) && !isReplaced(one, true));
    }
    return PREFERENCES.has(stop.because.kind) && !isReplaced(stop, false);
  }).filter((stop) => !isMoveUnderWay(stop, input));
}

const PREFERENCES: ReadonlySet<PlannedAction["because"]["kind"]> = new Set([
  "flaw",
  "placed",
  "otherPromoted",
]);

/** True if an administrator moves the resource, or a colocated resource is leaving its node. */
function isMoveUnderWay(stop: PlannedAction, input: ScheduleInput): boolean {
  const { config, nodes, moves } = input;
  const node = nodes.find(({ name }) => name === stop.node);
  const leaving = config.resources.map(({ id }) => id).filter((id) => {
    const action = node?.ordered[id] ?? node?.resources?.[id]?.busy;
    return action === "stop" || action === "demote" || action === "migrate_to";
  });
  return colocationClosureOf(config, [...Object.keys(moves), ...leaving])
    .has(resourceIdWithoutInstanceNumber(stop.resource));
}

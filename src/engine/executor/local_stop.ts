/**
 * Decides the order in which a node stops its resources by itself, without a plan from the DC.
 *
 * Virtual IPs stop immediately, because another node may be about to start them. All other
 * resources follow the stop order. A failed stop does not block later stops. The other nodes take
 * over in any case, so this node stops as many resources as it can.
 */
import { hasFailedDemotion, isIpAddressAgent } from "../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "./clone_traits.ts";
import {
  type ExecutorResourceState,
  hasResourceFinishedStopping,
  isPromotable,
  pendingActionOf,
} from "./resource_record.ts";
import { type LocalStopOrDemoteStep, reverseOrderStopSteps } from "./stop_order.ts";

type Action = LocalStopOrDemoteStep["action"];

/**
 * Returns the stop and demote operations that can begin now, on a node that stops its resources
 * without a DC.
 * @param records the resources that must stop.
 */
export function nextStopActionsWithoutDc(
  order: readonly LocalStopOrDemoteStep[],
  records: readonly ExecutorResourceState[],
): ReadonlyMap<ExecutorResourceState, Action> {
  // Treat a resource that has not been probed yet as still running. The resources that it depends
  // on must therefore not stop yet.
  const remaining = records.filter((record) => !hasResourceFinishedStopping(record));
  const instances = Map.groupBy(remaining, ({ id }) => resourceIdWithoutInstanceNumber(id));
  const configured = new Set(order.map(({ resource }) => resource));
  const removed = [...instances.keys()].filter((id) => !configured.has(id));
  const ready = new Set(remaining.filter(managesAddress));
  const unfinished = new Set<LocalStopOrDemoteStep>();
  for (const step of [...order, ...reverseOrderStopSteps(removed)]) {
    const due = instances.get(step.resource)?.filter((each) => nextAction(each) === step.action);
    const isBlocked = step.after.some((each) => unfinished.has(each));
    if (isBlocked || due?.length) unfinished.add(step);
    if (!isBlocked) due?.forEach((record) => ready.add(record));
  }
  return new Map([...ready].filter(canBegin).map((record) => [record, nextAction(record)]));
}

function nextAction(record: ExecutorResourceState): Action {
  const busy = pendingActionOf(record);
  if (busy === "promote" || busy === "demote" || isProbingRole(record)) return "demote";
  return record.promoted && !hasFailedDemotion(record) ? "demote" : "stop";
}

function canBegin(record: ExecutorResourceState): boolean {
  const busy = pendingActionOf(record);
  return busy !== "stop" && busy !== "demote" && !isProbingRole(record);
}

/**
 * Returns true if a promotable instance must not stop yet, because a probe is still determining its
 * role. A promoted instance must be demoted before it stops. Returns false if an earlier probe gave
 * no result, so that the stop does not wait forever.
 */
const isProbingRole = (record: ExecutorResourceState): boolean =>
  isPromotable(record) && !record.promoted && pendingActionOf(record) === "probe" &&
  record.monitorProblem === null;

function managesAddress({ runningAs, config }: ExecutorResourceState): boolean {
  const agent = (runningAs ?? config)?.agent;
  return agent !== undefined && isIpAddressAgent(agent);
}

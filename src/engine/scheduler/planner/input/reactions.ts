/**
 * Derives the reaction to a failure from the facts that a node reports.
 *
 * The DC plans again after every action, so a reaction that depended only on the state "failed"
 * would end with the first stop or probe. A hold depends on the recorded failures instead.
 */
import {
  type ClusterNodeState,
  type LastingPolicy,
  lastingPolicyOf,
  onFailOf,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
} from "../../../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type { SchedulerOnFailPolicy } from "../../input.ts";
import type { FencingRequirements } from "../rules/fencing.ts";
import type { ConcurrentNodeLimitLookup } from "./configured_input.ts";
import { resourceStatusOn } from "./resource_status.ts";

export interface ReactionContext {
  readonly byId: ReadonlyMap<string, ResourceConfig>;
  readonly limitOf: ConcurrentNodeLimitLookup;
  readonly fencing: FencingRequirements;
}

/** The reaction to the current state. Source: Pacemaker Explained, `on-fail` and its defaults. */
export function reactionTo(
  { state, lastFailure }: ResourceReport,
  config: ResourceConfig | undefined,
  mayFence: boolean,
): SchedulerOnFailPolicy | null {
  if (state === "stopFailed") {
    const policy = onFailOf(config, { action: "stop", interval: 0, role: null });
    // Fencing cannot repair a missing agent.
    const fences = mayFence && !lastFailure?.notExecuted;
    return fences && policy !== "block" && policy !== "ignore" ? "fence" : "block";
  }
  if (state !== "failed") return null;
  const policy = lastFailure === null ? "restart" : onFailOf(config, lastFailure);
  if (policy === "fence" && !mayFence) return "stop";
  return policy === "restart" ? "recover" : policy;
}

/** The policy that holds the resource or its node until the failure is cleared, or null. */
export function holdOf(
  id: ResourceId,
  node: ClusterNodeState,
  nodes: readonly ClusterNodeState[],
  { byId, limitOf, fencing }: ReactionContext,
): Exclude<LastingPolicy, "fence"> | null {
  const failures = node.resources?.[id]?.failures;
  if (!failures?.length) return null;
  const policy = lastingPolicyOf(byId.get(resourceIdWithoutInstanceNumber(id)), failures);
  if (policy === null || policy === "standby") return policy;
  // A returning node must not stop the copy that has replaced its own.
  const isReplaced = limitOf(id).active === 1 &&
    nodes.some((other) =>
      other.name !== node.name && resourceStatusOn(other, { id }).state === "on"
    );
  if (isReplaced) return null;
  if (policy !== "fence") return policy;
  return fencing.mayFenceFor(id, node) ? null : "stop";
}

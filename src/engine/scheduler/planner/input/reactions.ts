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
  type OnFail,
  onFailOf,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
} from "../../../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type { Failure, Reason } from "../../problem.ts";
import type { FencingRequirements } from "../rules/fencing.ts";
import type { ConcurrentNodeLimitLookup } from "./configured_input.ts";
import { resourceStatusOn } from "./resource_status.ts";

export interface ReactionContext {
  readonly byId: ReadonlyMap<string, ResourceConfig>;
  /** False for a unique instance beyond its clone's `max`, too. */
  readonly isConfigured: (id: string) => boolean;
  readonly limitOf: ConcurrentNodeLimitLookup;
  readonly fencing: FencingRequirements;
}

/** The failure that the planner must react to, if there is one. */
export function failureOf(
  resource: ResourceId,
  on: ClusterNodeState,
  nodes: readonly ClusterNodeState[],
  context: ReactionContext,
): Failure | undefined {
  const report = on.resources?.[resource];
  if (report === undefined) return undefined;
  const config = context.byId.get(resourceIdWithoutInstanceNumber(resource));
  const current = reactionTo(report, config, context.fencing.mayFenceFor(resource, on));
  const reaction = current === "fence" || current === "block"
    ? current
    : holdOf(resource, on, nodes, context) ?? current;
  const [node, isStuck] = [on.name, report.state === "stopFailed"];
  switch (reaction) {
    case null:
    case "ignore":
      return undefined;
    case "fence":
      return { reaction, reason: { kind: isStuck ? "notStoppedThere" : "failedThere", resource } };
    case "block": {
      const stuck = on.standing === "left" ? "leftNotStopped" : "notStopped";
      return { reaction, reason: { kind: isStuck ? stuck : "leftFailed", resource, node } };
    }
    case "stop":
    case "standby":
      return { reaction, reason: { kind: "held", resource, node, policy: reaction } };
    default:
      return { reaction, reason: failedOn(resource, on) };
  }
}

export const failedOn = (resource: ResourceId, { name, resources }: ClusterNodeState): Reason => ({
  kind: "failed",
  resource,
  node: name,
  meaning: resources?.[resource]?.lastFailure?.meaning ?? "not running",
});

/** The reaction to the current state. Source: Pacemaker Explained, `on-fail` and its defaults. */
function reactionTo(
  { state, lastFailure }: ResourceReport,
  config: ResourceConfig | undefined,
  mayFence: boolean,
): OnFail | null {
  if (state === "stopFailed") {
    const policy = onFailOf(config, { action: "stop", interval: 0, role: null });
    // Fencing cannot repair a missing agent.
    const fences = mayFence && !lastFailure?.notExecuted;
    return fences && policy !== "block" && policy !== "ignore" ? "fence" : "block";
  }
  if (state !== "failed") return null;
  const policy = lastFailure === null ? "restart" : onFailOf(config, lastFailure);
  return policy === "fence" && !mayFence ? "stop" : policy;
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

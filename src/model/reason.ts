/**
 * Reasons as data: why a node is fenced, a unit is blocked, an action is in a plan, a node is apart. Decisions
 * read the kind and its fields. Only `reasonText` makes words of them.
 */
import type { ResourceBan } from "./state/ban.ts";
import type { NoQuorumPolicy } from "./config/cluster.ts";
import type { NodeName, ResourceId, UnitName } from "./names.ts";
import type { Millis, WallTime } from "./time.ts";
import type { OneOf } from "../base/mod.ts";
import type { NodeState } from "./state/node_state.ts";

export type Reason =
  | UncleanReason
  | WaitingReason
  | StandingReason
  | ActionReason
  | ApartReason;

/** Why a node must be fenced. */
export type UncleanReason = OneOf<UncleanReasons>;

interface UncleanReasons {
  /** Not heard for deadtime. */
  silent: null;
  /** Not heard since this node started. */
  unheard: null;
  /** It has left, and could not stop the resource. */
  leftRunning: { resource: ResourceId };
  /** Not heard; the coordinator has yet to judge it. */
  notFencedYet: null;
  /** no_quorum = "fence". */
  quorumLost: null;
  notStoppedThere: { resource: ResourceId };
  /** on_fail = "fence". */
  failedThere: { resource: ResourceId };
  /** In the words of another program. */
  told: { text: string };
}

/** Why a start or promotion has to wait. */
export type WaitingReason = OneOf<WaitingReasons>;

interface WaitingReasons {
  /** An operation of the resource is under way. */
  operation: { resource: ResourceId; node: NodeName };
  /** It is not known whether the resource runs there. */
  unknown: { resource: ResourceId; node: NodeName };
  /** The node's configuration lacks the resource, so the node has not probed it. */
  notConfigured: { resource: ResourceId; node: NodeName };
  notUnfenced: { node: NodeName };
  /** The DC knows of a later configuration revision than its own. */
  outdatedDc: { node: NodeName };
  /** The node must be fenced before. */
  unclean: {
    node: NodeName;
    because: Reason | null;
    /** Why fencing it has failed so far; null: it has not. */
    problem: string | null;
  };
  /** The next plan would undo it. */
  undoneNext: { resource: ResourceId; done: "stopped" | "demoted" };
  /** It runs on a node that takes no orders. */
  outOfReach: { resource: string; node: string };
  /** on_fail = "block". */
  leftFailed: { resource: ResourceId; node: NodeName };
  notStopped: { resource: ResourceId; node: NodeName };
  /** Another action that is under way comes before this one. */
  before: { action: string };
  stopAll: null;
  nowhere: { what: string; objections: readonly Reason[] };
  /** There is a node for it, and an action before it cannot be done. */
  unrunnable: { resource: string; role: "started" | "promoted"; node: string; because: Reason };
  waitsUntil: { resource: string; role: string };
  /** It must be beside another unit that does not run there. */
  alone: { resource: ResourceId; without: UnitName; node: NodeName };
  /** It must be apart from another unit that runs there. */
  together: { resource: ResourceId; with: UnitName; node: NodeName };
  /** A later member of its group still runs there. */
  needed: { resource: ResourceId; by: ResourceId; node: NodeName };
  active: { resource: ResourceId; node: NodeName };
  /** The plans would lead back to the present state, and begin again. */
  cycle: { unit: UnitName; retryAfter: Millis };
  /** The final check has rejected an action, because the resource may be active on `node`. */
  unsafePlan: { action: string; node: NodeName };
}

/** Why a resource cannot run on a node. */
export type StandingReason = OneOf<StandingReasons>;

interface Retried {
  /** When hb will try the node again. Absent if no attempt is planned. */
  retryAt?: WallTime;
}

interface StandingReasons {
  standing: { node: NodeName; standing: Exclude<NodeState, "online"> };
  otherConfig: { node: NodeName };
  failures: Retried & { resource: ResourceId; node: NodeName; count: number; threshold: number };
  /** A failure that another start cannot mend. */
  cannotRun: Retried & {
    resource: ResourceId;
    node: NodeName;
    /** The result of the last operation, in words; null: not known. */
    last: { readonly action: string; readonly meaning: string } | null;
    said: string;
  };
  /** By a constraint of that name. */
  constraint: { resource: ResourceId; node: NodeName; name: string };
}

/** Why an action is in a plan. */
export type ActionReason = OneOf<ActionReasons>;

interface ActionReasons {
  noQuorum: { policy: NoQuorumPolicy };
  bestToPromote: { of: string };
  runtimeBan: { ban: ResourceBan };
  otherPromoted: { of: string };
  notice: { when: string; operation: string; of: string };
  reload: { resource: string };
  migration: { to: string };
  removed: null;
  tooMany: { of: string };
  kept: { by: NodeName };
  wasDoubled: null;
  failed: { resource: string; node: NodeName; meaning: string };
  checkFailed: { resource: string; node: NodeName };
  retry: { resource: string; node: NodeName };
  notRunning: { resource: string; node: NodeName };
  redefined: { resource: string };
  dependencyRestarts: null;
  instance: { unit: UnitName; node: NodeName };
  runsNowhere: { prefers: NodeName | null };
  operator: { does: "restarts" | "has stopped"; what: string };
  needs: { what: string };
  targetRole: null;
  noPlace: null;
  moreReach: { node: string; than: string };
  placed: { node: string | null };
  plan: null;
}

/** Why a node follows no coordinator. */
export type ApartReason = OneOf<ApartReasons>;

interface ApartReasons {
  started: null;
  starting: null;
  releasing: null;
  standingDown: null;
  /** Another host has the name of this node. */
  twin: null;
  /** The node has claimed an epoch that is over by now. */
  oldClaim: { node: NodeName };
  awaitsClaim: { node: NodeName };
  /** A peer follows a node that is not heard here. */
  stranger: { follower: NodeName; coordinator: NodeName };
  apart: { because: ApartReason };
}

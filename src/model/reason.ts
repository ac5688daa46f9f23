/**
 * The reasons for cluster decisions, as structured data. They explain fencing, blocked resources,
 * planned actions and the absence of a DC. Code must branch on a reason's `kind` and fields; only
 * `reasonText` turns it into text.
 */
import type { Flaw } from "./flaw.ts";
import type { ResourceBan } from "./state/ban.ts";
import type { NoQuorumPolicy } from "./config/cluster.ts";
import type { NodeName, ResourceId, UnitName } from "./names.ts";
import type { Millis, WallTime } from "./time.ts";
import type { DiscriminatedUnionOnKind } from "../base/mod.ts";
import type { NodeState } from "./state/node_state.ts";
import type { OutdatedReplica } from "./state/outdated_replica.ts";

export type ClusterDecisionReason =
  | UncleanReason
  | StartOrPromoteWaitReason
  | NodeExclusionReason
  | ActionReason
  | NoDcReason;

/** Why a node must be fenced. */
export type UncleanReason = DiscriminatedUnionOnKind<UncleanReasons>;

interface UncleanReasons {
  /** The node has sent no heartbeat for deadtime. */
  silent: null;
  /** The node has sent no heartbeat since this node started. */
  unheard: null;
  /** The node shut down after failing to stop the resource. */
  leftRunning: { resource: ResourceId };
  /** The node is unreachable, and will be fenced unless it returns soon. */
  notFencedYet: null;
  /** The partition has lost quorum, and `no_quorum` is "fence". */
  quorumLost: null;
  notStoppedThere: { resource: ResourceId };
  /** The resource failed on the node, and `on_fail` is "fence". */
  failedThere: { resource: ResourceId };
  /** A reason given as free text by another program. */
  told: { text: string };
}

/** Why a start or promotion has to wait. */
export type StartOrPromoteWaitReason = DiscriminatedUnionOnKind<WaitingReasons>;

interface WaitingReasons {
  /** An operation of the resource is in progress. */
  operation: { resource: ResourceId; node: NodeName };
  /** The resource's state on the node is unknown. `isLost`: the node has timed out. */
  unknown: { resource: ResourceId; node: NodeName; isLost?: true };
  /** The node's configuration lacks the resource, so the node has not probed it. */
  notConfigured: { resource: ResourceId; node: NodeName };
  notUnfenced: { node: NodeName };
  /** The DC's configuration is outdated: it knows that a newer revision exists. */
  outdatedDc: { node: NodeName };
  /** The node must be fenced first. */
  unclean: {
    node: NodeName;
    because: ClusterDecisionReason | null;
    /** Why fencing has failed so far, or null if it has not. */
    problem: string | null;
  };
  /** The resource runs on a node that cannot receive actions from the DC. */
  outOfReach: { resource: string; node: string };
  /** The resource has failed, and `on_fail` is "block". */
  leftFailed: { resource: ResourceId; node: NodeName };
  notStopped: { resource: ResourceId; node: NodeName };
  /** As `notStopped`, but hb has exited on the node, so a cleanup cannot reach it. */
  leftNotStopped: { resource: ResourceId; node: NodeName };
  /** Only outdated replicas are left to promote. */
  /** `source` is the replica that should have the missing writes, if its data is unfit too. */
  outdatedReplica: { replica: OutdatedReplica; source?: OutdatedReplica };
  stopAll: null;
  nowhere: { what: string; objections: readonly ClusterDecisionReason[] };
  /**
   * The resource is assigned to a node, but cannot start or be promoted there, because an action
   * that must come first cannot run.
   */
  unrunnable: {
    resource: string;
    role: "started" | "promoted";
    node: string;
    because: ClusterDecisionReason;
  };
  waitsUntil: { resource: string; role: string };
  /**
   * The resource must be colocated with another resource, group or clone, which does not run on the
   * node.
   */
  alone: { resource: ResourceId; without: UnitName; node: NodeName };
  /** A resource that depends on this one cannot be stopped. */
  needed: { resource: ResourceId; by: ResourceId; node: NodeName };

  /** Successive plans would undo each other and return to the current state. */
  cycle: { unit: UnitName; retryAfter: Millis };
  /**
   * An action was rejected by the safety check that runs on the finished plan, because the resource
   * may be active on `node`.
   */
  unsafePlan: { action: string; node: NodeName };
}

/** Why a resource cannot run on a node. */
export type NodeExclusionReason = DiscriminatedUnionOnKind<ExclusionReasons>;

interface Retried {
  /** When hb will try the node again. Absent if no attempt is planned. */
  retryAt?: WallTime;
}

interface ExclusionReasons {
  /** The `on_fail` of a failure keeps the resource stopped, or its node in standby. */
  held: { resource: ResourceId; node: NodeName; policy: "stop" | "standby" };
  standing: { node: NodeName; standing: Exclude<NodeState, "online"> };
  otherConfig: { node: NodeName };
  /** `command` makes the disk a resource. It is null if `holder` could not receive that change. */
  diskInUse: { resource: ResourceId; path: string; holder: NodeName; command: string | null };
  diskBusy: { resource: ResourceId; path: string; holder: NodeName; users: string | null };
  /** `difference` includes its remedy. */
  otherData: { node: NodeName; difference: string };
  diskMountedTwice: { path: string; nodes: readonly NodeName[] };
  failures: Retried & { resource: ResourceId; node: NodeName; count: number; threshold: number };
  /**
   * The resource agent returned a hard error on the node, so another start there would fail too.
   */
  cannotRun: Retried & {
    resource: ResourceId;
    node: NodeName;
    /** The resource's last operation and its result, or null if they are unknown. */
    last: { readonly action: string; readonly meaning: string } | null;
    said: string; // The exit reason that the agent gave.
  };
  /** The named constraint bans the resource from the node, or the node lacks capacity. */
  constraint: {
    resource: ResourceId;
    node: NodeName;
    name: string;
    shortage?: { readonly attribute: string; readonly needed: number; readonly free: number };
  };
}

/** Why an action is in a plan. */
export type ActionReason = DiscriminatedUnionOnKind<ActionReasons>;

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
  flaw: { flaw: Flaw };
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
  placed: { node: string | null };
  plan: null;
}

/** Why a node has no DC. */
export type NoDcReason = DiscriminatedUnionOnKind<NoDcReasons>;

interface NoDcReasons {
  started: null;
  starting: null;
  releasing: null;
  standingDown: null;
  /** Another host uses the same node name as this node. */
  twin: null;
  /** The node still claims to be the DC, but its epoch is outdated. */
  oldClaim: { node: NodeName };
  awaitsClaim: { node: NodeName };
  /** A peer recognizes a node as the DC, but this node cannot reach that DC. */
  stranger: { follower: NodeName; coordinator: NodeName };
  apart: { because: NoDcReason };
}

/** Events for administrators. `views/status` formats them, and the daemon adds the timestamp. */
import type { ServiceUnreachableFromStandby } from "./state/external_check.ts";
import type { DeploymentReport } from "./state/deployment.ts";
import type { DrainEnd } from "./drain.ts";
import type { FenceAction, FenceAttempt } from "./fencing.ts";
import type {
  FenceDeviceName,
  LinkName,
  NodeName,
  PingNodeName,
  ResourceId,
  UnitName,
} from "./names.ts";
import type { DiscriminatedUnionOnKind } from "../base/mod.ts";
import type { HbReleaseInfo } from "./version.ts";
import type { AgentAction } from "./state/report.ts";
import type { Millis } from "./time.ts";
import type { StrayService, StrayUnitOrAddress } from "./state/stray.ts";

export type Event = DiscriminatedUnionOnKind<Events>;

/** Why a resource's failures were cleared. */
export type FailureClearReason =
  | "cleanup"
  | "expired"
  | "interfaceUp"
  | "maintenance"
  | "recovered"
  | "redefined"
  | "retry"
  | "verified";

interface Events {
  started: { generation: number };
  coordinator: { node: NodeName | null; epoch: number };
  quorum: { held: boolean; votes: number; of: number };
  /**
   * An administrator has overridden quorum, so this node adds the votes of `nodes` to its own. An
   * empty list means that the override has ended.
   */
  quorumOverride: { nodes: readonly NodeName[] };
  /**
   * This node has gained or lost the arbiter's vote. After a loss, `why` gives the reason. `wanted`
   * is false if the node gave up the vote voluntarily.
   */
  arbiterVote: { held: boolean; wanted: boolean; why: string };
  arbiterFails: { why: string };
  arbiterAnswers: null;
  peerAlive: { node: NodeName; generation: number; after: Millis | null };
  peerLate: { node: NodeName; silent: Millis };
  /**
   * A peer's overdue heartbeats have resumed before it was declared dead. `silent` is the longest
   * gap between them.
   */
  peerRecovered: { node: NodeName; silent: Millis };
  peerDead: { node: NodeName; silent: Millis | null };
  peerLeft: { node: NodeName };
  /**
   * Two hosts use the same node name. The host that was seen first remains a member. `generation`
   * identifies the daemon on the second host.
   */
  sameName: { node: NodeName; generation: number };
  /**
   * This host was restored or cloned from a memory snapshot. Its daemon therefore switches to a new
   * generation number.
   */
  putBack: null;
  /**
   * This node receives the peer's heartbeats, but the peer does not receive this node's heartbeats.
   */
  notHeard: { node: NodeName };
  /**
   * In a two-node cluster, this node has become isolated or is no longer isolated. An isolated node
   * reaches neither its peer nor any ping node.
   */
  isolation: { isolated: boolean };
  /**
   * In a two-node cluster, this node delays its takeover because the peer is still alive. The
   * peer's heartbeats arrive, although the peer receives none from this node.
   */
  takeoverHeld: { node: NodeName };
  /**
   * In a two-node cluster, the peer sends no heartbeats, but a virtual IP still answers pings, or
   * the check of `service`. This node therefore delays its takeover, until `held` is false.
   */
  addressHold: { node: NodeName; address: string; service?: ResourceId; held: boolean };
  /** `hasOthers` marks the failure of a local interface while another local link is up. */
  link: { link: LinkName; node: NodeName | null; up: boolean; why: string; hasOthers?: true };
  /** A ping node has become reachable or unreachable. `silent` is the time without a reply. */
  ping: { ping: PingNodeName; reached: boolean; silent: Millis };
  paused: { length: Millis };
  /**
   * A timer of the daemon fired late because the host is overloaded. `by` is the delay in
   * milliseconds.
   */
  heldUp: { by: Millis };
  /**
   * A node still sends heartbeats, although it was fenced or an administrator confirmed that it is
   * off.
   */
  stillThere: { node: NodeName; generation: number };
  releasing: { why: string; resources: readonly ResourceId[] };
  released: { took: Millis };
  operation: {
    resource: ResourceId;
    action: AgentAction;
    good: boolean;
    /** The meaning of the exit status, e.g. `not running`. */
    meaning: string;
    reason: string;
    took: Millis;
    /**
     * Details of a failed operation: its OCF exit status, the expected status, and the monitor's
     * interval.
     */
    failure?: { rc: number; targetRc: number; interval: Millis };
  };
  /**
   * A resource could not be monitored, because the host lacks something that the check needs. The
   * resource does not count as failed.
   */
  notLooked: { resource: ResourceId; action: AgentAction; why: string };
  /**
   * A health check has begun to have a problem, or has recovered. If the problem makes the resource
   * fail, an `operation` event is emitted instead of this one.
   */
  healthCheck: {
    resource: ResourceId;
    check: string;
    state: "passing" | "failing" | "unknown";
    detail: string;
  };
  /** `hb deploy` has ended its step on `node`. */
  deployment: DeploymentReport & { node: NodeName };
  adopted: { resource: ResourceId };
  /** A drain has ended on this node, with `connections` still open. */
  drained: { resource: ResourceId; end: DrainEnd; connections: number; took: Millis };
  /** This node serves virtual IPs of `node`, whose last heartbeat is `silent` ago. */
  stoodIn: { node: NodeName; resources: readonly ResourceId[]; silent: Millis };
  /** A stand-in has ended, although no node has taken the virtual IPs over. */
  standInAbandoned: { resources: readonly ResourceId[]; why: string };
  /** A systemd unit was restarted outside of hb. `timeout` is the resource's start timeout. */
  unitRestarted: { resource: ResourceId; timeout: Millis };
  failures: { resource: ResourceId; count: number; threshold: number };
  renamed: { resource: ResourceId; from: ResourceId };
  failuresForgotten: { resource: ResourceId; why: FailureClearReason };
  /** The DC has told `node` to run an action on a resource. */
  action: {
    node: NodeName;
    resource: ResourceId;
    action: string;
    because: string;
    /** Marks a stop with draining. */
    drains?: true;
    /** Marks a stop or demotion for a failback. */
    failback?: true;
  };
  blocked: { unit: UnitName; why: string };
  unblocked: { unit: UnitName };
  severalHolders: { unit: UnitName; holders: readonly NodeName[]; kept: NodeName; rule: string };
  oneHolder: { unit: UnitName; kept: NodeName; together: Millis };
  /**
   * A resource, group or clone is now fully started or promoted on `node`. The DC emits this event
   * only for those that have a single active or promoted instance.
   */
  serves: {
    unit: UnitName;
    node: NodeName;
    promoted: boolean;
    resources: readonly ResourceId[];
  };
  /**
   * Another host on the network uses this virtual IP. `mac` is that host's MAC address, or null
   * when the conflict has ended.
   */
  addressAnswered: { resource: ResourceId; address: string; mac: string | null };
  /** The DC will fence a node after `delay`. */
  fencing: { node: NodeName; action: FenceAction; because: string; delay: Millis };
  /**
   * A node was fenced, or merely powered on if `action` is "on". `by` lists the nodes that
   * performed the action. It is empty if the node's own watchdog reset the node.
   */
  fenced: {
    node: NodeName;
    action: FenceAction;
    devices: readonly FenceDeviceName[];
    by: readonly NodeName[];
  };
  /**
   * Fencing the node has failed on every fencing level. `again` is the delay until the next
   * attempt.
   */
  fencingFailed: { node: NodeName; why: string; again: Millis };
  /** This node has begun to call a fence device's agent. */
  fenceBegun: {
    node: NodeName;
    action: FenceAttempt["action"];
    device: FenceDeviceName;
    because: string;
  };
  fenceEnded: {
    node: NodeName;
    action: FenceAttempt["action"];
    device: FenceDeviceName;
    good: boolean;
    why: string;
    took: Millis;
  };
  /** A fence device has failed its monitor operation, or works again. */
  fenceDevice: { device: FenceDeviceName; works: boolean; why: string };
  /**
   * This node has gained access to shared storage (`unfenced`), or has lost it
   * (`storageAccessLost`).
   */
  unfenced: { device: FenceDeviceName };
  storageAccessLost: { device: FenceDeviceName };
  /** The state of this node's sbd daemon has changed. `problem` is null if it works. */
  sbd: { device: FenceDeviceName; problem: string | null };
  /**
   * A resource's health check passes on its active node (`node`), but fails when a standby node
   * runs it over the network.
   */
  externalCheckFailed: ServiceUnreachableFromStandby & { node: NodeName };
  externalCheckCleared: { node: NodeName; resource: ResourceId };
  /**
   * A stray was found on `node`: a resource that is active, or enabled at boot, outside of hb's
   * control.
   */
  strayFound: { node: NodeName; stray: StrayUnitOrAddress };
  strayCleared: { node: NodeName; stray: StrayUnitOrAddress };
  /** These kinds are separate, because hb 0.4.0 cannot describe a `strayFound` of a service. */
  strayServiceFound: { node: NodeName; stray: StrayService };
  strayServiceCleared: { node: NodeName; stray: StrayService };
  /**
   * A check found that this node could not run the resource, or that it can run it again. `problem`
   * gives the reason, and is null once the node can run the resource.
   */
  readiness: { node: NodeName; resource: ResourceId; problem: string | null };
  /**
   * The listed resources, groups or clones could not fail over if their active node failed now.
   * `why` gives the reason for the first of them. Only the DC emits this event.
   */
  failoverImpossible: { units: readonly string[]; why: string; isLastResort?: true };
  /**
   * All resources can fail over again. `units` lists the resources, groups and clones that
   * previously could not.
   */
  failoverPossible: { units: readonly string[] };
  /** A watchdog caused this host's last boot. */
  watchdogReset: { device: string };
  /** The previous daemon was ended after it had reported no progress to systemd for `length`. */
  daemonHung: { length: Millis };
  /**
   * An administrator or agent has changed a setting. `user` is null if the user is unknown, or if
   * no user made the change.
   */
  setting: { what: string; by: NodeName; user: string | null };
  /**
   * A size limit was exceeded. For "attributes" and "settings", the node `by` sent too much data of
   * that kind. For "report", this node's own report is too large to send.
   */
  excess: { what: "attributes" | "settings" | "report"; by: NodeName; why: string };
  /**
   * The peer and this node have no protocol version in common. The event is emitted at most once a
   * minute.
   */
  notUnderstood: { node: NodeName; release: HbReleaseInfo; own: HbReleaseInfo };
  /**
   * The peer's heartbeats arrive, but its reports on resources and attributes do not. `mtu` is the
   * path MTU that hb needs.
   */
  reportsMissing: { node: NodeName; mtu: number };
  configDiffers: { node: NodeName };
  configAgrees: { node: NodeName };
  reconfigured: null;
  /**
   * This node has loaded a cluster.toml that changes the settings for quorum. The change takes
   * effect only after the other nodes have loaded the file too.
   */
  configProposed: { changes: readonly string[] };
  /**
   * A pending change to the settings for quorum was withdrawn, because cluster.toml matches the
   * active configuration again.
   */
  configWithdrawn: null;
  /**
   * All nodes have loaded new settings for quorum. Quorum now requires a majority under both the
   * old and the new settings, as in Raft's joint consensus.
   */
  configJoint: null;
  configNotKept: { problem: string };
  configRefused: { why: string };
  revisionInstalled: { number: number; what: string; by: NodeName; user: string | null };
  revisionNotInstalled: { number: number; why: string };
  /**
   * Revision `number` of cluster.toml was discarded in favor of a revision from another partition.
   * The discarded file was saved with the file name suffix `backup`.
   */
  revisionDiscarded: { number: number; backup: string };
  legacyFileInstalled: { backup: string };
  /**
   * During a key rotation, this node has begun to sign with the new key, because all reachable
   * nodes now accept it.
   */
  keysTurned: { key: string };
  /**
   * During a key rotation, this node has stopped accepting the old keys, because all nodes now sign
   * with new ones.
   */
  keysDropped: null;
  /**
   * The peer and this node have different settings for quorum. They therefore do not count each
   * other's votes.
   */
  termsDiffer: { node: NodeName };
  termsAgree: { node: NodeName };
  /**
   * This node rejected incoming datagrams, for the reason given in `junk`. The event is emitted at
   * most once a minute for each reason.
   */
  junk: { junk: string; link: LinkName; count: number };
  stateNotSaved: { problem: string };
  stateSaved: null;
  /** systemd is restarting this daemon. The new daemon process adopts the running resources. */
  restarting: null;
  /** A shutdown waits for a replica that can take over this node's primary. */
  shutdownDelayed: { why: string; limit: Millis };
  shutdownDelayExpired: { why: string };
  leaving: null;
  /**
   * This node has shut down. `running` lists the resources that keep running without hb.
   * `stopFailed` lists those among them that failed to stop.
   */
  left: { running?: readonly ResourceId[]; stopFailed?: readonly ResourceId[] };
}

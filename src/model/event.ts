/** Events that an administrator may want to know. `status` makes words of them, `io` adds the time. */
import type { UnreachableService } from "./state/external_check.ts";
import type { FenceAction, FenceAttempt } from "./fencing.ts";
import type {
  FenceDeviceName,
  LinkName,
  NodeName,
  PingName,
  ResourceId,
  UnitName,
} from "./names.ts";
import type { OneOf } from "../base/mod.ts";
import type { Release } from "./version.ts";
import type { AgentAction } from "./state/report.ts";
import type { Millis } from "./time.ts";
import type { Stray } from "./state/stray.ts";

export type Event = OneOf<Events>;

/** Why the failures of a resource do not count any more. */
export type ForgottenWhy =
  | "cleanup"
  | "expired"
  | "interfaceUp"
  | "recovered"
  | "redefined"
  | "retry"
  | "verified";

interface Events {
  started: { generation: number };
  coordinator: { node: NodeName | null; epoch: number };
  quorum: { held: boolean; votes: number; of: number };
  /** This node casts the votes of `nodes`. The list is empty when the override has ended. */
  quorumOverride: { nodes: readonly NodeName[] };
  /** `why`: the vote was lost; empty: it is held. `wanted: false`: it was given back. */
  arbiterVote: { held: boolean; wanted: boolean; why: string };
  arbiterFails: { why: string };
  arbiterAnswers: null;
  peerAlive: { node: NodeName; generation: number; after: Millis | null };
  peerLate: { node: NodeName; silent: Millis };
  /** The worst silence of a peer that was late and came back in time. */
  peerRecovered: { node: NodeName; silent: Millis };
  peerDead: { node: NodeName; silent: Millis | null };
  peerLeft: { node: NodeName };
  /** Two hosts have the name `node`. The one that was there first counts; `generation` is the other. */
  sameName: { node: NodeName; generation: number };
  /** This host was restored from a snapshot of its memory, or copied with it. It begins a new life. */
  putBack: null;
  /** The peer is heard but does not hear this node. */
  notHeard: { node: NodeName };
  /** Of two nodes: this one reaches neither its peer nor a ping node, or that has ended. */
  isolation: { isolated: boolean };
  /** Of two nodes: the peer sends keepalives that cannot be verified. */
  takeoverHeld: { node: NodeName };
  /** Of two nodes: a virtual IP answers pings although the peer was never seen, or that has ended. */
  addressHold: { node: NodeName; address: string; held: boolean };
  link: { link: LinkName; node: NodeName | null; up: boolean; why: string };
  /** This node reaches a ping node again, or no more. `silent`: for how long it has not answered. */
  ping: { ping: PingName; reached: boolean; silent: Millis };
  paused: { length: Millis };
  /** This node was woken `by` later than its deadline, for the host is too busy. */
  heldUp: { by: Millis };
  /** A node speaks that was fenced, or that an operator has confirmed to be off. */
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
    /** Only after a failure: the OCF exit status, the expected one, and the monitor's interval. */
    failure?: { rc: number; targetRc: number; interval: Millis };
  };
  /** A monitor could not be made, for the host lacks what it needs. So nothing new is known. */
  notLooked: { resource: ResourceId; action: AgentAction; why: string };
  /** A problem with a health check began or ended. A resulting failure is an `operation` instead. */
  healthCheck: {
    resource: ResourceId;
    check: string;
    state: "passing" | "failing" | "unknown";
    detail: string;
  };
  adopted: { resource: ResourceId };
  failures: { resource: ResourceId; count: number; threshold: number };
  renamed: { resource: ResourceId; from: ResourceId };
  failuresForgotten: { resource: ResourceId; why: ForgottenWhy };
  /** The coordinator has ordered an action, for this reason. */
  action: { node: NodeName; resource: ResourceId; action: string; because: string };
  blocked: { unit: UnitName; why: string };
  unblocked: { unit: UnitName };
  severalHolders: { unit: UnitName; holders: readonly NodeName[]; kept: NodeName; rule: string };
  oneHolder: { unit: UnitName; kept: NodeName; together: Millis };
  /** The unit, of which one runs or is promoted, does so in full on this node now. The coordinator tells it. */
  serves: {
    unit: UnitName;
    node: NodeName;
    promoted: boolean;
    resources: readonly ResourceId[];
  };
  /** `mac` null: nobody else answers any more. */
  addressAnswered: { resource: ResourceId; address: string; mac: string | null };
  /** The coordinator begins to fence a node, after a delay. */
  fencing: { node: NodeName; action: FenceAction; because: string; delay: Millis };
  /** `action` on: the node is only switched on. `by` empty: its own watchdog has reset it. */
  fenced: {
    node: NodeName;
    action: FenceAction;
    devices: readonly FenceDeviceName[];
    by: readonly NodeName[];
  };
  /** Every level of its devices has failed. */
  fencingFailed: { node: NodeName; why: string; again: Millis };
  /** This node calls a device's agent. */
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
  /** A device has failed its monitor, or works again. */
  fenceDevice: { device: FenceDeviceName; works: boolean; why: string };
  /** This node has obtained or lost its access to shared storage. */
  unfenced: { device: FenceDeviceName };
  storageAccessLost: { device: FenceDeviceName };
  /** The state of this node's sbd daemon has changed. `problem` is null if it works. */
  sbd: { device: FenceDeviceName; problem: string | null };
  /** A health check passes on the active `node`, but fails from a standby node. */
  externalCheckFailed: UnreachableService & { node: NodeName };
  externalCheckCleared: { node: NodeName; resource: ResourceId };
  /** A resource runs, or would start, outside of hb on this node or on a peer. */
  strayFound: { node: NodeName; stray: Stray };
  strayCleared: { node: NodeName; stray: Stray };
  /** This node's readiness for a resource has changed. `problem` is null if it is ready again. */
  readiness: { node: NodeName; resource: ResourceId; problem: string | null };
  /** These units could not fail over now. `why` describes the first. Only the DC reports it. */
  failoverImpossible: { units: readonly string[]; why: string };
  /** No unit is affected any more; `units` were. */
  failoverPossible: { units: readonly string[] };
  /** A watchdog caused this host's last boot. */
  watchdogReset: { device: string };
  /** An operator or agent has changed a setting. `user` null: not known, or no user's command. */
  setting: { what: string; by: NodeName; user: string | null };
  /** Attributes or settings from `by` are too much to be kept, or this node's report is too long to be sent. */
  excess: { what: "attributes" | "settings" | "report"; by: NodeName; why: string };
  /** The node's hb speaks no level that this one speaks; at most once a minute. */
  notUnderstood: { node: NodeName; release: Release; own: Release };
  /** The node's keepalives arrive but its reports do not. `mtu` is the path MTU that hb needs. */
  reportsMissing: { node: NodeName; mtu: number };
  configDiffers: { node: NodeName };
  configAgrees: { node: NodeName };
  reconfigured: null;
  /** The new configuration has other terms, which all nodes change together. So it waits for them. */
  configProposed: { changes: readonly string[] };
  /** The file has the configuration in force again. */
  configWithdrawn: null;
  /** All nodes have read it. From now on a majority is needed by each of both. */
  configJoint: null;
  configNotKept: { problem: string };
  configRefused: { why: string };
  revisionInstalled: { number: number; what: string; by: NodeName; user: string | null };
  revisionNotInstalled: { number: number; why: string };
  /** Another partition's revision has replaced this one. `backup` is the suffix of the saved file. */
  revisionDiscarded: { number: number; backup: string };
  legacyFileInstalled: { backup: string };
  /** All nodes that are heard accept the new first key, so this one signs with it. */
  keysTurned: { key: string };
  /** All nodes sign with new keys, so the old ones are not accepted any more. */
  keysDropped: null;
  /** The node has other terms, so neither node counts the other's vote. */
  termsDiffer: { node: NodeName };
  termsAgree: { node: NodeName };
  /** Datagrams were thrown away for this reason; at most once a minute for each. */
  junk: { junk: string; link: LinkName; count: number };
  stateNotSaved: { problem: string };
  stateSaved: null;
  /** systemd restarts this daemon; its next life takes up what runs. */
  restarting: null;
  leaving: null;
  /** `running`: the resources that keep running without hb. It includes those in `stopFailed`. */
  left: { running?: readonly ResourceId[]; stopFailed?: readonly ResourceId[] };
}

/** All that a node knows at one moment, as plain data. Every view of the status is made from it. */
import type { ArbiterView } from "../../arbiter/mod.ts";
import type {
  AgentAction,
  AgentRef,
  CheckStatus,
  Epoch,
  ExternalCheckReport,
  FenceAgentRef,
  FenceAttempt,
  FenceConflict,
  FenceDeviceName,
  FenceDeviceReport,
  FencePending,
  HistoryEntry,
  LinkName,
  Millis,
  NodeName,
  NodeState,
  OperationFailures,
  Overrides,
  PingName,
  Release,
  ResourceBan,
  ResourceId,
  ResourceState,
  RetryStatus,
  Role,
  Score,
  StopEvidence,
  Stray,
  UnitName,
  WatchdogReport,
} from "../../../model/mod.ts";
import type { ConfigView, DistributedFileView, RevisionsView } from "../../reconfiguration/mod.ts";
import type { SplitBrain } from "../../settings/mod.ts";
import type { ReadinessView } from "../readiness/view.ts";

export type { ArbiterView } from "../../arbiter/mod.ts";

export interface Snapshot {
  readonly cluster: string;
  readonly node: NodeName;
  readonly generation: number;
  readonly phase: Phase;
  /** The coordinator that this node follows; null: it follows none. */
  readonly coordinator: NodeName | null;
  /** Why this node follows no coordinator; null: it follows one, or has too few votes. */
  readonly apart: string | null;
  readonly epoch: Epoch | null;
  readonly quorum: {
    readonly held: boolean;
    readonly votes: number;
    readonly of: number;
    /** The nodes that must come before there is a quorum (wait_for_all). */
    readonly waitsFor: readonly NodeName[];
    /** In a quorum override, `proxy` casts the votes of `nodes`. `votes` does not include them. */
    readonly override?: { readonly proxy: NodeName; readonly nodes: readonly NodeName[] };
    /** A daemon that has just started accepts an override only after this time. */
    readonly overrideDelay?: Millis;
  };
  readonly fencing: FencingView;
  /** Null: no arbiter is configured. */
  readonly arbiter: ArbiterView | null;
  readonly configDigest: string;
  /** The level of this node's messages: the highest that all nodes are known to read. */
  readonly level: number;
  readonly config: ConfigView;
  /** The cluster.toml that `hb apply` has given to the nodes last; null: there is none. */
  readonly given: DistributedFileView | null;
  /** Absent in Heartbeat 3 mode and from an older daemon. */
  readonly revisions?: RevisionsView;
  readonly nodes: readonly NodeView[];
  readonly units: readonly UnitView[];
  /** The whole cluster is in maintenance: nothing is started, stopped or monitored. */
  readonly maintenance: boolean;
  /** Operators' wishes that hold until they are taken back. */
  readonly wishes: Overrides;
  /** Standby and maintenance that end by themselves. */
  readonly limited: readonly LimitedView[];
  /** Absent: none. */
  readonly bans?: readonly BanView[];
  /** Unmanaged resources that this node must still stop if it loses quorum. Absent: none. */
  readonly unacknowledged?: readonly ResourceId[];
  /** Split brains that no administrator has acknowledged. Absent: none. */
  readonly splitBrains?: readonly SplitBrain[];
  readonly links: readonly LinkView[];
  readonly pace: PaceView;
  /** Pacemaker's cluster properties, with those that agents have set. */
  readonly properties: Readonly<Record<string, string>>;
  /**
   * Warnings that no other field shows, e.g. that the state cannot be saved. `views/status/warnings/warnings.ts` adds those
   * that follow from the fields.
   */
  readonly warnings: readonly string[];
  /** Counters by name, e.g. `sent`, `received`, `junk.badSignature`. */
  readonly counters: Readonly<Record<string, number>>;
}

export interface BanView extends ResourceBan {
  /** The time until the ban expires; null if it has no time limit. */
  readonly left: Millis | null;
  /** This node stored the ban, but no reachable quorum has it. */
  readonly unconfirmed?: true;
}

export interface LimitedView {
  readonly wish: "standby" | "maintenance";
  /** Null: of the whole cluster. */
  readonly node: NodeName | null;
  readonly left: Millis;
}

/**
 * A node's own phase. starting: it waits for its peers, at most initdead. joined: it follows a
 * coordinator. apart: it follows none. releasing: it stops all resources. leaving: it hands them over.
 */
export type Phase = "starting" | "joined" | "apart" | "releasing" | "leaving";

export type Standing =
  | "online"
  | "standby"
  /** A member on which nothing is started or stopped. */
  | "maintenance"
  /** Alive, but not joined yet, or its report is not here. */
  | "pending"
  /** Silent. It must be fenced before its resources may run elsewhere. */
  | "unclean"
  | "offline";

export interface NodeView {
  readonly name: NodeName;
  readonly standing: Standing;
  /** The state that plans are made by, which is more exact. */
  readonly state: NodeState;
  /** The evidence that an offline node has stopped its resources, except for `mayRun`. */
  readonly stopEvidence?: StopEvidence;
  /** Resources that may still run on the node although it is offline. Absent: none. */
  readonly mayRun?: readonly ResourceId[];
  /** An operator has set standby, whatever the standing. */
  readonly standby: boolean;
  /** An operator has set maintenance, whatever the standing. */
  readonly maintenance: boolean;
  /** left: after a planned stop. silent: for deadtime. unseen: not heard since this node started. */
  readonly because: "heard" | "left" | "silent" | "unseen" | "self";
  readonly generation: number | null;
  /** How long ago it was last heard; null: never, or it is this node. */
  readonly heardAgo: Millis | null;
  /** The longest silence between two of its messages in one life, in the last day or two. */
  readonly worstSilence: Millis;
  /** For how long it has been heard without a break; null: it is not heard, or is this node. */
  readonly heardFor: Millis | null;
  readonly late: boolean;
  /** Whether it hears this node; null: not known. */
  readonly hearsUs: boolean | null;
  /** Whether its configuration has the same digest as this node's. */
  readonly sameConfig: boolean | null;
  /** Its version of hb; null: not known. */
  readonly hb: HbView | null;
  /** False: it counts votes by other terms, so neither node counts the other's vote. Null: not known. */
  readonly sameTerms: boolean | null;
  readonly votes: number;
  readonly witness: boolean;
  /** Why it must be fenced; null: it need not be. */
  readonly unclean: string | null;
  /** Null: no watchdog is configured, or its state is not known. */
  readonly watchdog: WatchdogReport | null;
  /** The SBD devices that cannot fence the node; absent if there are none. */
  readonly sbdProblems?: readonly { readonly device: string; readonly problem: string }[];
  /** Absent if no external health check fails. */
  readonly externalChecks?: ExternalCheckReport;
  /** Resources that run, or would start, outside of hb on the node; absent if there are none. */
  readonly strays?: readonly Stray[];
  /** Absent for a witness, an offline node and an older hb. */
  readonly readiness?: ReadinessView;
  readonly pings: Readonly<Record<PingName, boolean>>;
  readonly attributes: NodeAttributes;
  readonly links: readonly {
    readonly link: LinkName;
    readonly up: boolean;
    readonly heardAgo: Millis | null;
    /** The longest silence in each of the last 60 minutes, the oldest first; 0: not known. */
    readonly gaps: readonly Millis[];
  }[];
}

export interface HbView extends Release {
  /** Whether it speaks a level that this node speaks too. */
  readonly understood: boolean;
}

export interface FencingView {
  /** Devices are configured, and nodes are fenced where that is needed. */
  readonly enabled: boolean;
  readonly devices: readonly FenceDeviceView[];
  /** Of all nodes, the newest first. */
  readonly history: readonly FenceAttempt[];
  /** Nodes that are to be fenced. */
  readonly pending: readonly FencePending[];
  /** Nodes that cannot start resources because they are not unfenced. Absent if there are none. */
  readonly notUnfenced?: readonly { readonly node: NodeName; readonly why: string }[];
}

export interface FenceDeviceView {
  readonly name: FenceDeviceName;
  readonly agent: FenceAgentRef;
  readonly level: number;
  readonly targets: readonly NodeName[];
  /** The targets that hb refuses to fence with the device; absent if there are none. */
  readonly conflicts?: readonly FenceConflict[];
  /** The device's state on each node that may use it. */
  readonly on: readonly (Omit<FenceDeviceReport, "device"> & { readonly node: NodeName })[];
}

export interface NodeAttributes {
  /** Set by agents, and kept as long as the node is up. */
  readonly transient: Readonly<Record<string, string>>;
  /** Of the configuration, and over them those that operators and agents have set for good. */
  readonly permanent: Readonly<Record<string, string>>;
  /** The node's capacity of each kind that resources use. */
  readonly utilization: Readonly<Record<string, string>>;
}

/** How late this node is with its own work. */
export interface PaceView {
  /** The greatest lateness of the last day or two. */
  readonly worstLateness: Millis;
  /** How many agents may run at a time; fewer than usual while the node is late. */
  readonly agentsAtOnce: number;
}

export interface LinkView {
  readonly link: LinkName;
  /** This host's own side. */
  readonly up: boolean;
  readonly why: string;
}

/** The wanted state of a resource, group or clone, with all that it inherits. */
interface Wanted {
  readonly targetRole: Exclude<Role, "unknown"> | null;
  /** False: nothing is started or stopped. Maintenance does that too, and ends the monitors. */
  readonly managed: boolean;
  readonly maintenance: boolean;
}

export interface UnitView extends Wanted {
  readonly name: UnitName;
  readonly isGroup: boolean;
  /** Null: the unit is no clone. */
  readonly clone: CloneView | null;
  /** The nodes that hold the unit, or an instance of it, as `isHeld` says. */
  readonly holders: readonly NodeName[];
  /** The first of them, for scripts; null: there is none. */
  readonly holder: NodeName | null;
  /** A resource or unit that this one needs and that is to be stopped, so this one is too; null: none. */
  readonly lacks: string | null;
  /** Why the unit is not as it should be; null: nothing stands in the way. */
  readonly blocked: string | null;
  /** The node that blocks the unit because its resources are not known; null: it is not that. */
  readonly unsureOf: NodeName | null;
  readonly resources: readonly ResourceView[];
  /** The score of each node with its named parts; empty where this node does not coordinate. */
  readonly scores: readonly {
    readonly node: NodeName;
    readonly total: Score;
    readonly parts: readonly { readonly name: string; readonly score: Score }[];
  }[];
}

export interface CloneView {
  /** The resource or group that is cloned. */
  readonly of: UnitName | ResourceId;
  readonly promotable: boolean;
  /** Each instance has a number in its name (Pacemaker: globally-unique). */
  readonly unique: boolean;
  /** How many instances there may be. */
  readonly max: number;
  /** How many instances may be promoted; 0: the clone is not promotable. */
  readonly promotedMax: number;
  /** Absent in the status of an older hb. */
  readonly notify?: boolean;
}

export interface ResourceView extends Wanted {
  /** With `:N` for an instance of a unique clone. */
  readonly id: ResourceId;
  readonly agent: AgentRef;
  readonly migrationThreshold: number;
  /** Failures are forgotten so long after the last of them; 0: never. Absent: an earlier hb has made this. */
  readonly failureTimeout?: Millis;
  /** Nobody asks whether it is well (`monitor = "off"`). */
  readonly unmonitored?: true;
  /** It may run on two nodes while it moves (`overlap = true`). */
  readonly overlaps?: true;
  readonly on: readonly ResourceOnNode[];
}

/** A resource on one node, by that node's last report. */
export interface ResourceOnNode {
  readonly node: NodeName;
  readonly state: ResourceState;
  readonly promoted: boolean;
  /** The operation under way, if any. */
  readonly busy: AgentAction | null;
  readonly failcount: Score;
  readonly lastFailure: HistoryEntry | null;
  readonly failures: readonly OperationFailures[];
  /** Absent unless a health check is active. */
  readonly check?: CheckStatus;
  /** Absent unless the resource has a failure that hb retries. */
  readonly retry?: RetryStatus;
  /** Recent operations, oldest first. */
  readonly history: readonly HistoryEntry[];
}

/** The inputs that the daemon or the simulator passes to the engine through `Node.step`. */
import type { AgentTraitsMap, FinishedOperation } from "../executor/mod.ts";
import type { ArbiterResponse } from "../arbiter/mod.ts";
import type { FenceAgentResult } from "../fencing/mod.ts";
import type {
  BanScope,
  DatabaseReports,
  DeploymentReport,
  FenceAction,
  LinkName,
  LiveState,
  Millis,
  NodeName,
  PingNodeName,
  ResourceId,
  SbdDaemonReport,
  StandbyHealthCheckReport,
  StandInOffer,
  StrayResource,
  UnitName,
  WallTime,
  WatchdogDeviceStatus,
} from "../../model/mod.ts";
import type {
  ConfigFileChangeRequest,
  ReconfigurationEngineInput,
} from "../reconfiguration/mod.ts";
import type { EventHistoryMessage } from "../wire/mod.ts";
import type { ResourceReadinessProblem } from "./readiness/findings.ts";
import type { ObservedHost } from "./readiness/host_facts.ts";

export interface ReceivedLinkDatagram {
  readonly link: LinkName;
  readonly bytes: Uint8Array;
}

export type EngineInput =
  /**
   * A timer wake-up at the time that `Node.deadline()` returned. If the wake-up is late, `queued`
   * holds the datagrams that arrived in the meantime. The engine reads them first, so that it does
   * not wrongly declare a peer dead.
   */
  | { readonly kind: "wake"; readonly queued?: readonly ReceivedLinkDatagram[] }
  | { readonly kind: "datagram" } & ReceivedLinkDatagram
  /**
   * Several local inputs that the engine handles in one step. This saves time, because every step
   * iterates over all resources.
   */
  | { readonly kind: "batch"; readonly inputs: readonly EngineInput[] }
  | { readonly kind: "agentFinished" } & FinishedOperation
  /** A process of a locally running resource has exited unexpectedly. */
  | { readonly kind: "processEnded"; readonly resource: ResourceId }
  /** The real state of a guarded resource that an administrator controls. */
  | { readonly kind: "liveState"; readonly resource: ResourceId; readonly live: LiveState }
  /** The interface of a virtual IP that runs or could run on this node has gone down or come up. */
  | {
    readonly kind: "addressInterface";
    readonly resource: ResourceId;
    readonly state: "up" | "down";
  }
  | {
    readonly kind: "fenceFinished";
    readonly operation: number;
    readonly outcome: FenceAgentResult;
    readonly wall: WallTime;
    readonly took: Millis;
  }
  | { readonly kind: "arbiterAnswered"; readonly request: number; readonly answer: ArbiterResponse }
  /** An address of a ping node or ping group has replied. */
  | { readonly kind: "pingAnswered"; readonly ping: PingNodeName }
  /**
   * Another host has answered a ping to this virtual IP. The `pingVirtualIps` effect sends these
   * pings.
   */
  | { readonly kind: "virtualIpAnswered"; readonly address: string }
  /** A service on another host has passed the check that `checkServices` requested. */
  | { readonly kind: "serviceAnswered"; readonly service: ResourceId }
  /** The state of the watchdog device, whenever it changes. */
  | { readonly kind: "watchdog"; readonly state: WatchdogDeviceStatus }
  /** The result of each check of this host's sbd daemon. */
  | { readonly kind: "sbd"; readonly reports: readonly SbdDaemonReport[] }
  /**
   * New results of the health checks that this node runs over the network against services on other
   * nodes.
   */
  | { readonly kind: "externalChecks"; readonly report: StandbyHealthCheckReport }
  | { readonly kind: "standInOffers"; readonly offers: StandInOffer[] }
  | { readonly kind: "databases"; readonly facts: DatabaseReports | undefined }
  /**
   * The result of a scan for strays. It lists this host's virtual IPs and its active or enabled
   * systemd units, including those that hb itself started.
   */
  | { readonly kind: "hostScanned"; readonly findings: readonly StrayResource[] }
  /**
   * Asks the engine to check whether this host could start its resources. The engine runs no such
   * check until this input first arrives.
   */
  | { readonly kind: "readinessDue" }
  | {
    readonly kind: "readinessVerified";
    readonly findings: readonly ResourceReadinessProblem[];
    /** The host's new name, if it has changed. */
    readonly renamedTo?: string;
  }
  | { readonly kind: "disksSearched" }
  /** The host's sockets, firewall and compared files. The daemon repeats them periodically. */
  | { readonly kind: "hostObserved"; readonly facts: ObservedHost }
  /** The local interface of a cluster link has gone down or come up. */
  | {
    readonly kind: "linkState";
    readonly link: LinkName;
    readonly state: "up" | "down";
    /** Why the link is down: `no carrier`, `interface eth0 does not exist`. */
    readonly why: string;
  }
  | {
    readonly kind: "request";
    readonly id: number;
    readonly request: AdminOrAgentRequest;
    /** The requesting user, such as `alice (uid 1001)`. Absent if unknown. */
    readonly by?: string;
    /**
     * If set, the engine replies only after a quorum of the nodes has confirmed the request. See
     * `requests/command_queue.ts`.
     */
    readonly confirm?: true;
    readonly wall: WallTime;
  }
  /**
   * Asks the engine to sign a message and send it to a peer. The message requests or carries event
   * history, and the engine does not interpret it.
   */
  | { readonly kind: "sendTransfer"; readonly to: NodeName; readonly message: EventHistoryMessage }
  | ReconfigurationEngineInput
  /** Delivers resource agent meta-data that was not yet available when the engine started. */
  | { readonly kind: "agents"; readonly agents: AgentTraitsMap }
  /** The result of a `persist` effect. `problem` is null if the write succeeded. */
  | {
    readonly kind: "persisted";
    readonly problem: string | null;
    /**
     * True if the state file may still list running peers as shut down or fenced. That happens if
     * hb could neither write the new file nor mark the old file's peer entries as invalid.
     */
    readonly keepsEntries?: boolean;
  }
  /** SIGTERM: hand all resources over, then exit. */
  | { readonly kind: "leave" };

/** A request from an administrator or a resource agent. */
export type AdminOrAgentRequest =
  | {
    readonly kind: "standby";
    readonly node: NodeName;
    readonly on: boolean;
    /** Refuses the command if any service would stop. */
    readonly keepServices?: boolean;
  }
    & Expiring
    & Forced
    & FromAgent
  /**
   * Moves a resource, group or clone to the node `to`, without leaving a constraint behind. If `to`
   * is null, hb chooses the best other node.
   */
  | { readonly kind: "move"; readonly unit: UnitName; readonly to: NodeName | null } & Forced
  /** Clears failures. A null `resource` or `node` selects all resources or all nodes. */
  | {
    readonly kind: "cleanup";
    readonly resource: ResourceId | null;
    readonly node: NodeName | null;
  }
  /**
   * Sets a node attribute, or removes it if `value` is null. Values such as `x++` and `x+=2`
   * increment it.
   */
  | {
    readonly kind: "attribute";
    readonly node: NodeName;
    readonly name: string;
    readonly value: string | null;
    /**
     * The kind of attribute. A "reboot" attribute lasts only while the node is up, and a "forever"
     * attribute is permanent. A "utilization" attribute describes the node's capacity.
     */
    readonly scope: "reboot" | "forever" | "utilization";
    /**
     * The dampening delay of a transient attribute, like `attrd_updater --delay`. If absent, the
     * delay is unchanged.
     */
    readonly delay?: Millis | undefined;
  } & FromAgent
  | RuntimeSettingRequest
  | BanRequest
  | ClearBanRequest
  /**
   * Clears the record of a past split brain of the resource, group or clone `unit`. If `unit` is
   * null, all such records are cleared.
   */
  | { readonly kind: "acknowledge"; readonly unit: string | null }
  /** Allows one promotion of an outdated replica. */
  | { readonly kind: "acceptDataLoss"; readonly unit: string; readonly node: NodeName }
  /** Changes nothing, and succeeds if a quorum is reachable. */
  | { readonly kind: "checkQuorum" }
  /**
   * Has the nodes check again that they could start the resources, and waits for the results. It
   * changes nothing, but logs the `deployment` that prompts it.
   */
  | { readonly kind: "verifyReadiness"; readonly deployment?: DeploymentReport }
  /** Fences a node, whatever its state. */
  | { readonly kind: "fence"; readonly node: NodeName; readonly action: FenceAction }
  /** An operator confirms that the node is off. */
  | { readonly kind: "fenceConfirm"; readonly node: NodeName }
  /**
   * A quorum override: an administrator confirms that the listed nodes are off. If this node lacks
   * quorum, it then adds their votes to its own.
   */
  | { readonly kind: "overrideQuorum"; readonly nodes: readonly NodeName[] }
  | ConfigFileChangeRequest
  /** Sets a cluster-wide property on behalf of a resource agent. */
  | { readonly kind: "property"; readonly name: string; readonly value: string | null } & FromAgent;

/**
 * A request for a runtime setting that lasts until it is undone. `name` is a resource, group or
 * clone.
 */
export type RuntimeSettingRequest =
  | { readonly kind: "target"; readonly name: string; readonly role: "started" | "stopped" }
  /** With `on: false`, hb neither starts nor stops the resource, but still monitors it. */
  | { readonly kind: "manage"; readonly name: string; readonly on: boolean }
  /** Stops the resource, then starts it on the same node. */
  | { readonly kind: "restart"; readonly name: string }
  /**
   * In maintenance mode, hb starts, stops and monitors nothing. A null `node` selects the whole
   * cluster.
   */
  | { readonly kind: "maintenance"; readonly node: NodeName | null; readonly on: boolean }
    & Expiring;

interface Expiring {
  /** The setting expires after this time. If absent, it lasts until it is undone. */
  readonly lasts?: Millis | undefined;
}

interface Forced {
  /** Accepts the command even if a service would stop. See `requests/guard.ts`. */
  readonly force?: boolean | undefined;
}

interface FromAgent {
  /**
   * True if a resource agent sent the request to record its state. Such an attribute or property needs
   * no quorum, and such a standby or ban is not guarded.
   */
  readonly fromAgent?: boolean | undefined;
}

export interface BanRequest extends BanScope, Expiring, Forced, FromAgent {
  readonly kind: "ban";
  /** Refuses the command if any service would stop. */
  readonly keepServices?: boolean;
  readonly name: string;
  /**
   * The ID of the ban. If null, hb generates the ID `cli-ban-RESOURCE-on-NODE`, and the ban must
   * name exactly one node.
   */
  readonly id: string | null;
  /**
   * A precondition for a compare-and-swap update. If it is a scope (nodes and role), a ban with
   * this ID and scope must already exist. If it is null, no ban with this ID may exist.
   */
  readonly replaces?: BanScope | null | undefined;
  /** Checks the request locally and stores nothing. */
  readonly validateOnly?: boolean | undefined;
}

/** A request to remove bans (`hb clear`). It also cancels a pending move. */
export interface ClearBanRequest {
  readonly kind: "clear";
  readonly name: string;
  /** The node whose bans are lifted. Null selects all nodes. */
  readonly node: NodeName | null;
  /** If true, only bans of the promoted role are lifted. */
  readonly promoted: boolean;
  /**
   * The ID of the ban to lift. Null selects the bans with a generated ID,
   * `cli-ban-RESOURCE-on-NODE`.
   */
  readonly id: string | null;
  /**
   * The current phase, if the ban is removed in two phases (see lift_ban.ts). That is necessary for
   * bans of the form "all nodes except these", which DRBD's fence-peer handler creates.
   */
  readonly stage?: "announce" | "commit" | undefined;
}

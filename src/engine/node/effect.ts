/** The side effects that the engine requests. The driver executes them in order. */
import type { ServiceToHealthCheckViaVip } from "../../config/mod.ts";
import type { ResourceAgentOperation } from "../executor/mod.ts";
import type { ArbiterRequest } from "../arbiter/mod.ts";
import type { FenceAgentOperation } from "../fencing/mod.ts";
import type {
  Event,
  InheritedLease,
  NodeName,
  ResourceConfig,
  ResourceId,
  SiteInterest,
} from "../../model/mod.ts";
import type { ReconfigurationEffect } from "../reconfiguration/mod.ts";
import type { EventHistoryMessage, WireMessage } from "../wire/mod.ts";
import type { SavedState } from "./saved_state.ts";

export type Effect =
  /**
   * Sends a datagram over every link. The recipient is the node `to`, or all peers if `to` is null.
   */
  | {
    readonly kind: "send";
    readonly datagram: Uint8Array;
    readonly to: NodeName | null;
    /**
     * The kind of message in the datagram. It determines the datagram's priority on a slow link.
     * Absent if this node only forwards another node's datagram.
     */
    readonly messageKind?: WireMessage["kind"];
    /**
     * The peers that are known to receive this node's datagrams. Without this confirmation, the
     * kernel probes them with ARP, and after three lost probes sends them nothing for seconds.
     */
    readonly confirmed?: readonly NodeName[];
  }
  | { readonly kind: "runAgent"; readonly operation: ResourceAgentOperation }
  /** Kills an operation's process group. An `agentFinished` input still follows. */
  | { readonly kind: "cancelAgent"; readonly operation: number }
  /**
   * Calls a fence device's agent. The engine later receives the result as a `fenceFinished` input.
   */
  | { readonly kind: "runFence"; readonly operation: FenceAgentOperation }
  /**
   * Sends a request to the arbiter (etcd). The engine later receives the result as an
   * `arbiterAnswered` input.
   */
  | { readonly kind: "askArbiter"; readonly request: ArbiterRequest }
  /** Feeds the watchdog device, which restarts its timeout. */
  | { readonly kind: "feedWatchdog" }
  /**
   * Pings all ping nodes now, in addition to the periodic pings. A `pingAnswered` input may follow.
   */
  | { readonly kind: "ping" }
  /**
   * Pings the resources' virtual IPs, except for addresses that this host has itself. A
   * `virtualIpAnswered` input may follow.
   */
  | { readonly kind: "pingVirtualIps"; readonly resources: readonly ResourceConfig[] }
  /** Checks services through their virtual IPs on the peer. `serviceAnswered` inputs may follow. */
  | { readonly kind: "checkServices"; readonly services: readonly ServiceToHealthCheckViaVip[] }
  /**
   * Verifies that this host could start the resources. The engine later receives the result as a
   * `readinessVerified` input.
   */
  | {
    readonly kind: "verifyReadiness";
    readonly resources: readonly ResourceConfig[];
    /** A command or a failed start needs a new result, so no preflight may be omitted. */
    readonly isRequested: boolean;
  }
  /** Searches for the users of the disks, reports them, and then sends `disksSearched`. */
  | { readonly kind: "searchDisks" }
  /** Hashes the compared files again. A later `hostObserved` input repeats the request's number. */
  | { readonly kind: "scanFiles"; readonly request: number }
  /** Replaces the sites that the daemon requests. `hostObserved` inputs bring their answers. */
  | { readonly kind: "watchSites"; readonly interest: SiteInterest }
  /** Forgets the failed unmounts of a resource, or of all if it is null. */
  | { readonly kind: "cleanUp"; readonly resource: ResourceId | null }
  /** Self-fences this host immediately, as configured by `panic` in [fencing]. */
  | { readonly kind: "panic"; readonly why: string }
  /**
   * Hands a peer's message about event history to the daemon. The message is either a request for
   * this node's events, or a response with the peer's events. The engine does not interpret it.
   */
  | {
    readonly kind: "transferReceived";
    readonly from: NodeName;
    readonly message: EventHistoryMessage;
  }
  | ReconfigurationEffect
  /** Writes the node's saved state to the disk. The engine later receives a `persisted` input. */
  | { readonly kind: "persist"; readonly state: SavedState }
  /**
   * Writes this node's lease to /run, so that a restarted daemon can keep resources running until
   * the lease expires. The file does not survive a reboot. Writes are frequent, and losing one is
   * acceptable. `left` is null if there is no lease to pass on.
   */
  | { readonly kind: "lease"; readonly left: InheritedLease | null }
  /** Publishes an event to the log, the status and notifications. */
  | { readonly kind: "report"; readonly event: Event }
  /**
   * Answers a request. If the request is refused, `problem` gives the reason. If it is accepted,
   * the reply may include a `warning`.
   */
  | {
    readonly kind: "reply";
    readonly id: number;
    readonly problem: string | null;
    readonly warning?: string;
    /** Accompanies a problem that should pass by itself, so that the client may try again. */
    readonly waitsFor?: string;
  }
  /**
   * Exits the daemon. `code` is one of:
   * - 0: all resources were handed over.
   * - 1: a resource failed to stop.
   * - "again": the daemon restarts immediately, and adopts the running resources.
   */
  | { readonly kind: "exit"; readonly code: EngineExitCode };

export type EngineExitCode = 0 | 1 | "again";

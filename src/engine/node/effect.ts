/** All effects of the engine. `io` carries them out in order. */
import type { Operation } from "../executor/mod.ts";
import type { ArbiterRequest } from "../arbiter/mod.ts";
import type { FenceOperation } from "../fencing/mod.ts";
import type { Event, LeaseLeft, NodeName, ResourceConfig } from "../../model/mod.ts";
import type { ConfigEffect } from "../reconfiguration/mod.ts";
import type { EventTransfer, SentMessage } from "../wire/mod.ts";
import type { SavedState } from "./saved_state.ts";

export type Effect =
  /** Sends over every link. `to` null: to every peer. */
  | {
    readonly kind: "send";
    readonly datagram: Uint8Array;
    readonly to: NodeName | null;
    /** By this a slow link chooses what goes first; absent: it is another node's, and is handed on. */
    readonly says?: SentMessage["kind"];
  }
  | { readonly kind: "runAgent"; readonly operation: Operation }
  /** Ends an operation with its process group; `agentFinished` follows all the same. */
  | { readonly kind: "cancelAgent"; readonly operation: number }
  /** Calls a fence device's agent; `fenceFinished` follows. */
  | { readonly kind: "runFence"; readonly operation: FenceOperation }
  /** Asks the arbiter's store; `arbiterAnswered` follows. */
  | { readonly kind: "askArbiter"; readonly request: ArbiterRequest }
  /** Feeds the watchdog device, which then waits for its whole timeout again. */
  | { readonly kind: "feedWatchdog" }
  /** Pings all ping nodes now, in addition to their interval; `pingAnswered` may follow. */
  | { readonly kind: "ping" }
  /** Pings the resources' addresses that this host does not have; `virtualIpAnswered` may follow. */
  | { readonly kind: "pingVirtualIps"; readonly resources: readonly ResourceConfig[] }
  /** Verifies that this host could start the resources; `readinessVerified` follows. */
  | { readonly kind: "verifyReadiness"; readonly resources: readonly ResourceConfig[] }
  /** Ends this host at once, as `panic` in [fencing] says. */
  | { readonly kind: "panic"; readonly why: string }
  /** A peer's message of an event transfer, which the engine does not read. */
  | { readonly kind: "transferReceived"; readonly from: NodeName; readonly message: EventTransfer }
  | ConfigEffect
  /** Writes the state to the disk; `persisted` follows. */
  | { readonly kind: "persist"; readonly state: SavedState }
  /**
   * Writes the lease to /run, where it outlives the daemon and not the boot. It comes often, and may be lost.
   * For so long the next life may keep the resources that it finds. Null: this node leaves none.
   */
  | { readonly kind: "lease"; readonly left: LeaseLeft | null }
  /** Tells an event to log, status and notifications. */
  | { readonly kind: "report"; readonly event: Event }
  /** Answers a request. `problem` is the reason for a refusal; an accepted one may have a `warning`. */
  | {
    readonly kind: "reply";
    readonly id: number;
    readonly problem: string | null;
    readonly warning?: string;
  }
  /**
   * Ends the daemon. 0: all resources are handed over. 1: one could not be stopped. again: the process starts
   * anew at once, and its next engine adopts the resources that run.
   */
  | { readonly kind: "exit"; readonly code: ExitCode };

export type ExitCode = 0 | 1 | "again";

/**
 * Decides whether a peer's resources have stopped. This is the table "Stop evidence" in
 * src/engine/safety.md. `peer_facts.ts` collects the facts.
 *
 * Missing heartbeats prove nothing, because the peer may be running behind a network partition.
 * Invariant: a peer is `gone` only with evidence, and without evidence it may run any resource.
 */
import type {
  GenerationEndReason,
  ResourceId,
  ResourceStopEvidence,
  SafetyPolicy,
  UncleanReason,
} from "../../model/mod.ts";

/** The messages that this daemon has received from a peer. */
export type Contact =
  /** Heartbeats and a current report. */
  | "reporting"
  /** Heartbeats, but no current report. */
  | "alive"
  /** Nothing yet, and the wait for a first heartbeat continues. */
  | "awaited"
  /** Nothing yet, but the peer was just added, so no heartbeat is due. */
  | "unexpected"
  /** Nothing, and the wait is over. */
  | "unheard"
  /** Heartbeats, but none for `deadtime`. */
  | "silent"
  /** A final heartbeat and the final report. */
  | "left"
  /** A final heartbeat. The final report may still be in transit. */
  | "leftReportDue"
  /** A final heartbeat, and no final report within `deadtime`. */
  | "leftReportLost";

export interface PeerFacts {
  readonly contact: Contact;
  readonly isWitness: boolean;
  /** How its last daemon ended, according to its node entry. */
  readonly ending: GenerationEndReason | null;
  /** Its lease has expired, and the DC knows every exemption that it was granted. */
  readonly isAbsent: boolean;
  /** It cannot have restarted since its final heartbeat. */
  readonly isShutdownFinal: boolean;
  /** Another member has seen a later generation of it. */
  readonly hasReturned: boolean;
  /** A resource that failed to stop, according to its final report. */
  readonly failedStop: ResourceId | null;
  /** A virtual IP has answered a ping, so the address hold applies to this peer. */
  readonly answersPing: boolean;
  /** Its watchdog must have reset it by now, unless it has stopped its resources. */
  readonly isReset: boolean;
}

/** The resources that may still run on a peer that is gone. */
export type Uncovered =
  | "none"
  /** Those in its lease exemption, and those that may have been started there manually. */
  | "exempt"
  /** As `exempt`, and those that its final report shows. */
  | "leftRunning"
  /** As `exempt`, and those for which a timeout is no proof (`resourcesNeedingProof`). */
  | "unproven"
  | "all";

export type Verdict =
  /** The report shows the state of each resource. */
  | { readonly kind: "reporting"; readonly evidence: "reported" }
  | { readonly kind: "gone"; readonly evidence: ResourceStopEvidence; readonly except: Uncovered }
  | { readonly kind: "joining"; readonly evidence: "neverEligible" | null }
  | { readonly kind: "silent"; readonly evidence: null; readonly isFencingDue: boolean }
  /** Only fencing can provide evidence. */
  | { readonly kind: "unclean"; readonly evidence: null; readonly why: UncleanReason };

type Policy = Pick<
  SafetyPolicy,
  "stopsWithoutQuorum" | "ignoresQuorum" | "needsLease" | "fences" | "distrustsUnheard"
>;

const NEVER_ELIGIBLE: Verdict = { kind: "gone", evidence: "neverEligible", except: "none" };
const SHUT_DOWN: Verdict = { kind: "gone", evidence: "reported", except: "exempt" };

export function stopEvidenceOf(facts: PeerFacts, policy: Policy): Verdict {
  const { contact, ending, failedStop } = facts;
  if (ending === "fenced" || ending === "off") {
    return { kind: "gone", evidence: "fenced", except: "exempt" };
  }
  // If every partition runs all resources anyway, waiting for the lease protects nothing.
  const isTimedOut = facts.isAbsent || (policy.ignoresQuorum && !facts.hasReturned);
  switch (contact) {
    case "reporting":
      return { kind: "reporting", evidence: "reported" };
    case "alive":
    case "leftReportDue":
      return unknown(facts, policy);
    case "awaited":
    case "unexpected":
    case "unheard":
      if (ending === "added") return NEVER_ELIGIBLE;
      if (ending === "left") return SHUT_DOWN;
      if (contact === "awaited" || !isTimedOut) return unknown(facts, policy);
      return policy.distrustsUnheard
        ? failed({ kind: "unheard" }, facts, policy)
        : timedOut("exempt", facts, policy);
    case "silent":
    case "leftReportLost":
      if (ending === "left") return SHUT_DOWN;
      return isTimedOut ? failed({ kind: "silent" }, facts, policy) : unknown(facts, policy);
    case "left": {
      const isFinal = isTimedOut || facts.isShutdownFinal;
      if (!isFinal && policy.stopsWithoutQuorum) return unknown(facts, policy);
      // The shutdown proves nothing about a later generation, which has only timed out.
      if (facts.hasReturned && isTimedOut && !facts.isShutdownFinal) {
        return ending === "left" ? SHUT_DOWN : failed({ kind: "silent" }, facts, policy);
      }
      return failedStop !== null && policy.fences
        ? failed({ kind: "leftRunning", resource: failedStop }, facts, policy)
        : { kind: "gone", evidence: "reported", except: "leftRunning" };
    }
  }
}

function failed(why: UncleanReason, facts: PeerFacts, policy: Policy): Verdict {
  if (facts.isWitness) return NEVER_ELIGIBLE;
  if (policy.fences) return { kind: "unclean", evidence: null, why };
  return timedOut(facts.isReset ? "exempt" : "unproven", facts, policy);
}

function timedOut(except: Uncovered, { answersPing }: PeerFacts, { needsLease }: Policy): Verdict {
  return needsLease
    ? { kind: "gone", evidence: "leaseExpired", except }
    : { kind: "gone", evidence: "assumed", except: answersPing ? "all" : except };
}

function unknown({ contact, isWitness }: PeerFacts, policy: Policy): Verdict {
  if (contact === "alive" || contact === "awaited" || contact === "unexpected") {
    return { kind: "joining", evidence: isWitness ? "neverEligible" : null };
  }
  if (isWitness) return NEVER_ELIGIBLE;
  const isMissing = contact === "silent" || (contact === "unheard" && policy.distrustsUnheard);
  return { kind: "silent", evidence: null, isFencingDue: isMissing && policy.fences };
}

/**
 * Decides how far hb may go for a failing health check.
 *
 * A check is an ordinary client, so it also fails if the service is only full or its backend is
 * slow. A restart then cuts the clients that were being served. Therefore, the more a reaction
 * destroys, the more evidence it needs. The DC may do less: it compares the nodes
 * (`check_comparison.ts`). docs/operate/health-checks.md has a summary.
 */
import {
  CHECK_REACTIONS,
  type CheckReaction,
  type CheckSymptom,
  type Millis,
} from "../../../model/mod.ts";

export interface CheckFacts {
  readonly symptom: Exclude<CheckSymptom, "waiting">;
  /** How long the service has done no better. */
  readonly lasted: Millis;
  /** The evidence of `Life`, from any attempt of the last minute. */
  readonly servesClients: boolean;
  readonly mayRespond: boolean;
  /** The evidence of `Life`, from the last attempt. */
  readonly hasRequests: boolean;
  /** False if `fall` is set, or if waiting cannot help. */
  readonly isPatient: boolean;
  /** A move takes only the followers of a clone instance, and stops or demotes no instance. */
  readonly isCloned: boolean;
  /** Another node tests its own instance, so the DC can see whether a move helps. */
  readonly hasPeer: boolean;
  /** The fault arrived with the virtual IP, and the back-off has not ended. */
  readonly followsAddress: boolean;
  /** systemd restarts the unit on request, and a stop would cancel that job. */
  readonly isRestarting?: boolean;
  /** The process lives, and may be reloading, as HAProxy does, or recovering, as a database does. */
  readonly mayReopen: boolean;
  /** How long the service usually takes to start. */
  readonly startTime: Millis;
  /** The node's recent failures before this one. */
  readonly failures: number;
}

/** A backend restarts, or a peak ends, within this time. */
export const BRIEF: Millis = 5000;
/** A service may pause for this long, as for a garbage collection or one slow request. */
export const PAUSE: Millis = 10_000;
const SLOW: Millis = 30_000;
const LONGEST: Millis = 60_000;
/** Few clients wait this long for a response, so a restart destroys little. */
const HOPELESS: Millis = 120_000;

/** When each reaction is due. A missing one never is. */
type Delays = Readonly<Partial<Record<CheckReaction, Millis>>>;

function delaysFor(facts: CheckFacts): Delays {
  const { symptom, isPatient, isCloned, hasPeer, startTime, failures } = facts;
  const wait = (time: Millis): Millis => isPatient ? Math.min(LONGEST, time) : 0;
  const pause = Math.max(PAUSE, 3 * startTime);
  const slow = wait(Math.max(pause, SLOW * 2 ** failures));
  const count = hasPeer ? 0 : slow;
  const isCovered = isCloned && hasPeer;
  switch (symptom) {
    case "down":
      if (hasPeer && facts.isRestarting) return { move: 0 };
      if (!facts.mayReopen) return { restart: 0 };
      return isCloned ? { move: 0, restart: PAUSE } : { count: 0, restart: wait(PAUSE) };
    case "wrong":
      if (hasPeer) return { move: 0 };
      return { move: isPatient && facts.servesClients ? HOPELESS : wait(BRIEF * 2 ** failures) };
    case "flaky":
      return hasPeer ? { move: 0 } : {};
    case "busy":
      return isPatient ? { count, ...isCloned && { drain: 0 } } : { move: 0 };
    case "slow":
      return {
        count,
        ...isCovered && { drain: 0 },
        move: isPatient && facts.servesClients ? HOPELESS : isCovered ? 0 : slow,
        ...!facts.mayRespond && { restart: HOPELESS },
      };
    case "frozen":
      // Long requests that occupy all workers look the same.
      if (!isCloned) return { count: 0, restart: facts.hasRequests ? slow : wait(pause) };
      return { move: 0, restart: isPatient && facts.hasRequests ? HOPELESS : PAUSE };
  }
}

export function reactionTo(facts: CheckFacts): CheckReaction {
  const { symptom, lasted, followsAddress } = facts;
  if (followsAddress && symptom !== "down" && symptom !== "frozen") return "hold";
  const delays = delaysFor(facts);
  return CHECK_REACTIONS.findLast((one) => delays[one] !== undefined && lasted >= delays[one]) ??
    "warn";
}

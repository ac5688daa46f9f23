/** The result of one simulator run. */
import { Violation } from "../checks/violation.ts";

export interface SimulationResult {
  readonly summary: string;
  readonly events: number;
  /** The simulated duration, in seconds. */
  readonly seconds: number;
  /** The violated rule or the engine's error. Null if the run passed. */
  readonly violation: string | null;
  readonly log: readonly string[];
}

/**
 * Runs `work`. Returns the message of a `Violation`, the stack of any other error, or null on
 * success.
 */
export function catchViolation(work: () => void): string | null {
  try {
    work();
    return null;
  } catch (error) {
    return error instanceof Violation ? error.message : (error as Error).stack ?? String(error);
  }
}

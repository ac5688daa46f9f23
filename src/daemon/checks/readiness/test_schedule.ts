/**
 * Decides when the daemon repeats a known server's syntax test. The first test, and one that a
 * command requests, always run. A periodic test is omitted if it is costly and no input has changed.
 * The last result then stands. A deployment's own test takes the place of a costly one.
 */
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import type { DeploymentStage } from "../../../host/facts/deployment.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import {
  type Instant,
  type Millis,
  millisBetween,
  type ResourceConfig,
} from "../../../model/mod.ts";
import type { Scan } from "../observe/scan_format.ts";
import type { ScanOutcome } from "../observe/scanner.ts";
import { INPUT_TIMEOUT, readInstallation } from "./test_inputs.ts";

type Problem = StandbyReadinessProblem | null;

const SCAN_WAIT: Millis = 10_000;
/** The longest time that `TestSchedule.run` adds to the test. */
export const DECISION_TIMEOUT: Millis = SCAN_WAIT + INPUT_TIMEOUT;

/** A test uses 1 % of the time. */
const BACKOFF = 100;
const USUAL_PAUSE: Millis = 60_000;
const MAX_PAUSE: Millis = 3_600_000;
const MAX_UNKNOWN_PAUSE: Millis = 600_000;

/**
 * Returns how long a result stands if no input changes. A failure is always tested again, because
 * its remedy may be outside the inputs, such as a new directory for logs.
 */
export function pauseAfter(problem: Problem, duration: Millis): Millis {
  const pause = BACKOFF * duration;
  if (pause <= USUAL_PAUSE) return 0;
  if (problem === null) return Math.min(pause, MAX_PAUSE);
  return ["inconclusive", "timeout"].includes(problem.kind)
    ? Math.min(pause, MAX_UNKNOWN_PAUSE)
    : 0;
}

interface Result {
  readonly problem: Problem;
  readonly began: Instant;
  readonly duration: Millis;
  readonly pause: Millis;
  /** From `readInstallation`, before the test. */
  readonly installation: string | null;
}

/** @param scan of the resource's files, if one has just ended. */
export type PreflightTest = (scan?: Scan) => Promise<Problem>;

interface Actions {
  readonly test: PreflightTest;
  readonly scan: () => Promise<ScanOutcome>;
  readonly deployment?: DeploymentStage;
}

export class TestSchedule {
  #last: Result | null = null;

  constructor(private readonly resource: Pick<ResourceConfig, "agent" | "preflight">) {}

  async run(isRequested: boolean, { test, scan, deployment }: Actions): Promise<Problem> {
    const { agent, preflight: [program = ""] = [] } = this.resource;
    const installation = await readInstallation(agent, program);
    const costly = this.#last?.pause && this.#last.problem === null ? this.#last : null;
    if (costly !== null && deployment === "trying" && !isRequested) return null;
    // The scan must have seen the files before the time from which a result stands.
    const hasFailed = this.#last?.problem && this.#last.pause === 0;
    const scanned = hasFailed ? null : await awaitWithTimeout(SCAN_WAIT, settled(scan));
    if (costly?.installation === installation && deployment === "passed") {
      this.#last = { ...costly, began: bootNow() };
      return null;
    }
    const last = isRequested ? null : this.#last;
    if (last !== null && stillStands(last, installation, scanned)) return last.problem;
    const began = bootNow();
    const problem = await test(scanned?.scan);
    const duration = millisBetween(began, bootNow());
    // One slow run may have been a stall, as during a boot.
    const pause = pauseAfter(problem, Math.min(duration, this.#last?.duration ?? 0));
    this.#last = { problem, began, duration, pause, installation };
    return problem;
  }
}

/** A scan that finds other files to watch cannot date them, but the next one can. */
async function settled(scan: Actions["scan"]): Promise<ScanOutcome> {
  const first = await scan();
  return first.unchangedSince === null && first.scan.watch !== null ? await scan() : first;
}

function stillStands(
  last: Result,
  installation: string | null,
  scanned: ScanOutcome | null,
): boolean {
  // Without a file to watch, hb would miss every edit.
  const since = scanned?.scan.files && scanned.scan.watch ? scanned.unchangedSince : null;
  return since !== null && since <= last.began &&
    installation !== null && installation === last.installation &&
    millisBetween(last.began, bootNow()) < last.pause;
}

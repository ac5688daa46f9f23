/**
 * Runs scans (`scan_format.ts`) in a child process with limits on time and memory.
 *
 * Starting hb costs a tenth of a second of processor time, so a result is reused while its watch
 * prints the same digest. That digest is taken before the scan, so a change during the scan causes
 * another.
 */
import { CHILD_PROCESS_BASE_ENV } from "../../../host/facts/host.ts";
import { SHELL_PATH } from "../../../host/process/child.ts";
import { describeProgramFailure, runProgram } from "../../../host/process/program.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { ownCommand } from "../../../host/system/own_process.ts";
import {
  FILE_SCAN_OPTION,
  type Instant,
  type Millis,
  millisBetween,
  parseJson,
} from "../../../model/mod.ts";
import {
  failedScan,
  MAX_RESULT_BYTES,
  type Scan,
  SCAN_RESULT,
  SCAN_TIMEOUT,
  type ScanRequest,
} from "./scan_format.ts";

/** A watch misses a change of the unit's start command. */
const MAX_AGE: Millis = 600_000;
const WATCH_TIMEOUT: Millis = 30_000;
/** V8 reserves half of this for code, without using it. */
const MAX_DATA_KIB = 1024 * 1024;
/** If the host runs out of memory, the kernel should kill the scan, and not a service. */
const LIMITED = `ulimit -c 0; ulimit -d ${MAX_DATA_KIB}; ulimit -t ${SCAN_TIMEOUT / 1000}
echo 1000 >/proc/self/oom_score_adj; exec nice "$@"`;

interface Reading {
  readonly scan: Scan;
  readonly at: Instant;
  /** The watch's digest before the scan, or null if it is unknown. */
  readonly digest: string | null;
  /** When the watch first printed that digest. */
  readonly since: Instant;
}

export interface ScanOutcome {
  readonly scan: Scan;
  /** No watched file has changed since this time. Null if that is unknown. */
  readonly unchangedSince: Instant | null;
  /** The time that the next call will need too, even if no file changes. */
  readonly cost: Millis;
}

export class FileScanner {
  /** By the request's JSON. */
  readonly #readings = new Map<string, Reading>();
  #queue: Promise<unknown> = Promise.resolve();

  /** @param hb the command that runs hb. */
  constructor(
    private readonly hb: readonly string[] = ownCommand(),
    private readonly timeout: Millis = SCAN_TIMEOUT,
  ) {}

  /** Scans run one after another, which limits their memory and keeps their results in order. */
  scan(request: ScanRequest): Promise<ScanOutcome> {
    const outcome = this.#queue.then(() => this.#scanIfChanged(request));
    this.#queue = Promise.allSettled([outcome]).then(() => {});
    return outcome;
  }

  async #scanIfChanged(request: ScanRequest): Promise<ScanOutcome> {
    const [began, name] = [bootNow(), JSON.stringify(request)];
    const last = this.#readings.get(name);
    for (const [key, { at }] of this.#readings) {
      if (millisBetween(at, began) >= 2 * MAX_AGE) this.#readings.delete(key);
    }
    const watch = last?.scan.watch ?? null;
    const digest = watch === null ? null : await digestOf(watch);
    const watching = millisBetween(began, bootNow());
    const isSame = digest !== null && digest === last?.digest;
    const since = isSame ? last.since : began;
    if (isSame && millisBetween(last.at, began) < MAX_AGE) {
      return { scan: last.scan, unchangedSince: since, cost: watching };
    }
    const scan = await this.#runChild({ ...request, known: last?.scan.large });
    // A new gap may come from a passing error, so a second scan must confirm it.
    const isSettled = scan.watch === watch && (scan.gap === null || scan.gap === last?.scan.gap);
    this.#readings.set(name, { scan, at: began, digest: isSettled ? digest : null, since });
    const cost = scan.watch === null ? millisBetween(began, bootNow()) : watching;
    return { scan, unchangedSince: isSettled && digest !== null ? since : null, cost };
  }

  async #runChild(request: ScanRequest): Promise<Scan> {
    const outcome = await runProgram(shell(LIMITED, ...this.hb, FILE_SCAN_OPTION), {
      timeout: this.timeout,
      input: JSON.stringify(request),
      keep: "stdout",
      keptBytes: MAX_RESULT_BYTES,
    });
    if (outcome.kind === "exited" && outcome.status === 0) {
      return parseJson(SCAN_RESULT, outcome.output) ?? failedScan("the scan's result is invalid");
    }
    const why = describeProgramFailure(
      outcome.kind === "exited" ? { ...outcome, output: "" } : outcome,
      `it timed out after ${this.timeout / 1000} s`,
    );
    return failedScan(`the scan failed: ${why}`);
  }
}

/** The daemon has one, so that a drain reuses the periodic scans. */
export const fileScanner: FileScanner = new FileScanner();

const shell = (script: string, ...args: readonly string[]): Parameters<typeof runProgram>[0] => ({
  programs: [SHELL_PATH],
  args: ["-c", script, "sh", ...args],
  env: CHILD_PROCESS_BASE_ENV,
});

async function digestOf(watch: string): Promise<string | null> {
  const outcome = await runProgram(shell("exec nice sh"), {
    timeout: WATCH_TIMEOUT,
    input: `{ :\n${watch}\n} 2>&1 | sha256sum\n`,
  });
  return outcome.kind === "exited" && outcome.status === 0 ? outcome.output : null;
}

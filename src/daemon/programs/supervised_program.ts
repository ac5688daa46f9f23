/**
 * Supervises one [[run]] program for as long as it is configured.
 *
 * A program that exits is restarted after an exponential back-off. To stop it, the daemon sends
 * SIGTERM to its process group, and later SIGKILL to all its descendants.
 *
 * The process is recorded in /run, so that a restarted daemon kills it before starting a new one.
 * So two copies never run together.
 */
import {
  findSecretsInParams,
  type Instant,
  type Millis,
  millisBetween,
  redactSecretsInText,
  type SupervisedProgramConfig,
} from "../../model/mod.ts";
import type { SupervisedProgramStatus } from "../../views/status/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { type SpawnedChild, startChild } from "../../host/process/child.ts";
import { diagnoseExecFailure } from "../../host/process/exec_problem.ts";
import {
  killProcessTreeById,
  PROCESS_TREE_ID_VARIABLE,
  signalProcessGroup,
} from "../../host/process/kill.ts";
import { EXEC_AS_USER_SCRIPT, EXIT_NO_SUCH_USER } from "../../host/process/as_user.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { processStartTimeOf } from "../../host/process/start_time.ts";
import { LinePipe } from "./line_pipe.ts";
import { CHILD_PROCESS_BASE_ENV } from "../../host/facts/host.ts";
import { clearInterval, setInterval, setTimeout } from "../../host/system/timers.ts";

/** A program that has run this long counts as healthy, and its back-off is reset. */
const STEADY_AFTER: Millis = 60_000;
const MAX_PAUSE: Millis = 300_000;

/** Returns the restart delay after this many consecutive exits: 1 s, 2 s, 4 s … 5 min. */
export const restartDelayAfterExits = (ends: number): Millis =>
  Math.min(1000 * 2 ** (ends - 1), MAX_PAUSE);

/** The grace period between SIGTERM and SIGKILL. */
const ENDS_WITHIN: Millis = 5000;
const POLL_INTERVAL: Millis = 50;
const READ_EVERY: Millis = 250;

/** The exit status with which a program asks not to be restarted. Source: ha.cf(5), respawn. */
const NO_RESPAWN_STATUS = 100;

/**
 * A shell script that runs the program as its configured user, with all of that user's groups. It
 * also removes the OOM killer protection that the program inherits from the daemon.
 */
const AS_USER = `umask 022
cd /
read -r score </proc/self/oom_score_adj
case $score in -*) echo 0 >/proc/self/oom_score_adj ;; esac
${EXEC_AS_USER_SCRIPT}`;

export type SupervisedProgramLogger = (level: "info" | "warning", text: string) => void;

export class SupervisedProgram {
  readonly #end = new AbortController();
  readonly #over: Promise<void>;
  readonly #secrets: readonly string[];
  #since: Instant = bootNow();
  #state: SupervisedProgramStatus["state"] = "waits";
  #ends = 0;
  #why: string | null = null;

  /**
   * @param note the path of the PID file, by which a restarted daemon finds the program.
   * @param free a promise that resolves when any previous program of this name has exited.
   */
  constructor(
    readonly config: SupervisedProgramConfig,
    private readonly note: string,
    free: Promise<void>,
    private readonly log: SupervisedProgramLogger,
  ) {
    this.#secrets = findSecretsInParams({ words: config.command.join(" ") });
    this.#over = free.then(() => this.#keepRunning());
  }

  get view(): SupervisedProgramStatus {
    const { name, user } = this.config;
    const age = millisBetween(this.#since, bootNow());
    const ends = this.#state === "runs" && age >= STEADY_AFTER ? 0 : this.#ends;
    return { name, user, state: this.#state, for: age, ends, why: this.#why };
  }

  /** Resolves when the program and its descendants have exited. */
  stop(): Promise<void> {
    this.#end.abort();
    return this.#over;
  }

  async #keepRunning(): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      const why = await this.#runOnce();
      if (signal.aborted) break;
      this.#ends = this.view.ends + 1;
      this.#why = why.text;
      this.#since = bootNow();
      this.#state = why.isFinal ? "over" : "waits";
      const { name } = this.config;
      if (why.isFinal) {
        return this.log(
          "info",
          `[[run]] program ${name} exited and will not be restarted: ${why.text}`,
        );
      }
      const pause = restartDelayAfterExits(this.#ends);
      this.log(
        "warning",
        `[[run]] program ${name} exited: ${why.text}; restarting in ${pause / 1000} s`,
      );
      await awaitWithTimeout(pause, new Promise(() => {}), signal);
    }
  }

  async #runOnce(): Promise<Ending> {
    const { command, user } = this.config;
    const output = new LinePipe();
    const logOutput = (isLast = false) => {
      for (const line of output.read(isLast)) {
        this.log("info", `${this.config.name}: ${redactSecretsInText(line, this.#secrets)}`);
      }
    };
    const reading = setInterval(logOutput, READ_EVERY);
    try {
      const child = await startChild({
        script: AS_USER,
        operands: ["sh", ...command],
        env: {
          ...CHILD_PROCESS_BASE_ENV,
          USER: user,
          LOGNAME: user,
          [PROCESS_TREE_ID_VARIABLE]: this.note,
        },
        stdin: "/dev/null",
        stdout: output.path,
        stderr: output.path,
      });
      if (!child.ok) return { text: `it cannot be started: ${child.problem.text}`, isFinal: false };
      writeNote(this.note, child.value);
      this.#since = bootNow();
      this.#state = "runs";
      const status = await this.#ending(child.value);
      logOutput(true);
      return await explain(status, this.config, CHILD_PROCESS_BASE_ENV.PATH);
    } finally {
      clearInterval(reading);
      output.close();
    }
  }

  /** Returns the exit status, after the program's descendants have been killed too. */
  async #ending({ pid, ended }: SpawnedChild): Promise<number> {
    const { signal } = this.#end;
    const { promise: unwanted, resolve } = Promise.withResolvers<null>();
    const stop = (): void => resolve(null);
    signal.addEventListener("abort", stop);
    if (signal.aborted) stop();
    if (await Promise.race([ended, unwanted]) === null) {
      signalProcessGroup(pid, "SIGTERM");
      await awaitWithTimeout(ENDS_WITHIN, ended);
    }
    signal.removeEventListener("abort", stop);
    signalProcessGroup(pid);
    await killProcessTreeById(this.note);
    const status = await ended;
    removeNote(this.note);
    return status;
  }
}

interface Ending {
  readonly text: string;
  /** True if the program must not be restarted. */
  readonly isFinal: boolean;
}

async function explain(
  status: number,
  { command: [program = ""], user }: SupervisedProgramConfig,
  path: string,
): Promise<Ending> {
  const text = `exit status ${status}`;
  if (status === NO_RESPAWN_STATUS) return { text, isFinal: true };
  if (status === EXIT_NO_SUCH_USER && (await runHostUtility(["id", "--", user])).status !== 0) {
    return { text: `user ${user} does not exist`, isFinal: false };
  }
  const known = status === 126 || status === 127 ? await diagnoseExecFailure(program, path) : null;
  return { text: known?.why ?? text, isFinal: false };
}

/**
 * Saves the program's PID and start time in a file, so that a restarted daemon can find the
 * process. Write errors are ignored. Without the file, hb can find the process only by the
 * environment variable that hb gave it.
 */
function writeNote(path: string, { pid, startedAt }: SpawnedChild): void {
  try {
    Deno.writeTextFileSync(path, `${pid} ${startedAt}`);
  } catch {
    return;
  }
}

function removeNote(path: string): void {
  try {
    Deno.removeSync(path);
  } catch {
    return;
  }
}

/** Terminates a program that an earlier daemon left running. */
export async function killLeftoverProgram(note: string): Promise<void> {
  const [pid = "", startedAt] = (await Deno.readTextFile(note).catch(() => "")).split(" ");
  const runs = () => pid !== "" && processStartTimeOf(Number(pid)) === startedAt;
  if (runs()) signalProcessGroup(Number(pid), "SIGTERM");
  for (const begun = bootNow(); runs() && millisBetween(begun, bootNow()) < ENDS_WITHIN;) {
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL));
  }
  if (runs()) signalProcessGroup(Number(pid));
  await killProcessTreeById(note);
  removeNote(note);
}

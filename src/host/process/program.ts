/**
 * Runs a program with a timeout, captures its output, and kills its descendants if it times out.
 */
import type { RawAgentRunResult, ResourceAgentCommandAndEnv } from "../../engine/executor/mod.ts";
import { instantAfter, type Millis, redactSecretsInText } from "../../model/mod.ts";
import { DEFAULT_OUTPUT_TAIL_BYTES, ProgramInputPipe, ProgramOutputFile } from "./stdio.ts";
import { SHELL_PATH, type ShellSpawnOptions, type SpawnedChild, startChild } from "./child.ts";
import { bootNow } from "../system/clock.ts";
import { isOutOfOsResourcesErrno } from "../system/libc.ts";
import {
  killProcessTreeById,
  newProcessTreeId,
  PROCESS_TREE_ID_VARIABLE,
  signalProcessGroup,
} from "./kill.ts";
import { diagnoseExecFailure, isFile } from "./exec_problem.ts";
import { awaitWithTimeout } from "../system/time_limit.ts";
import { clearInterval, setInterval } from "../system/timers.ts";

export interface RunProgramOptions {
  readonly timeout: Millis;
  /** Called whenever the time is up. Returns the additional time that the program gets, or 0. */
  readonly extension?: () => Millis;
  /** Called when the process has been spawned. */
  readonly spawned?: (child: SpawnedChild) => void;
  /** Called periodically with the end of the output so far, in which secrets are not redacted. */
  readonly onOutput?: (text: string) => void;
  /**
   * The value for the environment variable HB_RUN, by which hb identifies the program's
   * descendants.
   *
   * By default, a timeout kills all descendants. If this option is set, descendants that have left
   * the process group survive. After a `start` action, such a process may be the service itself.
   */
  readonly sparedMark?: string;
  /** The text for standard input, if any. */
  readonly input?: string;
  /** Aborting this signal ends the program as if it had timed out. */
  readonly signal?: AbortSignal;
  /** The streams to capture: standard output and error (the default), or only standard output. */
  readonly keep?: "all" | "stdout";
  /** How many bytes at the end of the output are kept; 4 KiB by default. */
  readonly keptBytes?: number;
  /** Strings that are redacted from the output. */
  readonly secrets?: readonly string[];
}

const RETRY_DELAY: Millis = 250;

/**
 * Retries `run` while the spawn fails for a transient reason: the host lacks memory or descriptors,
 * or the file is still being written.
 */
export async function retryTransientSpawn(
  run: () => Promise<RawAgentRunResult>,
  timeout: Millis,
  signal?: AbortSignal,
): Promise<RawAgentRunResult> {
  const until = instantAfter(bootNow(), timeout - RETRY_DELAY);
  for (;;) {
    const outcome = await run();
    const isBegun = outcome.kind !== "notSpawned" || outcome.transient !== true;
    if (isBegun || bootNow() >= until) return outcome;
    await awaitWithTimeout(RETRY_DELAY, new Promise<never>(() => {}), signal);
    if (signal?.aborted) return outcome;
  }
}

/**
 * Runs a program and waits for it to exit. If it exits in time, any daemons that it started keep
 * running. If it times out, hb kills its process group and any descendants that have left that
 * group.
 */
export async function runProgram(
  invocation: ResourceAgentCommandAndEnv,
  options: RunProgramOptions,
): Promise<RawAgentRunResult> {
  const output = new ProgramOutputFile(options.keptBytes);
  const trimming = setInterval(() => {
    output.trim();
    options.onOutput?.(output.read(options.keptBytes ?? DEFAULT_OUTPUT_TAIL_BYTES));
  }, TRIM_EVERY);
  const input = options.input === undefined ? null : new ProgramInputPipe(options.input);
  try {
    if (output.isLacking || input?.isLacking) {
      return { kind: "notSpawned", why: LACKING, transient: true };
    }
    const mark = options.sparedMark ?? newProcessTreeId();
    const start = startOf(invocation, options, mark, output.path, input?.path);
    const child = await startChild(start);
    if (!child.ok) {
      const { name, text } = child.problem;
      const why = `Cannot start ${invocation.programs[0]}: ${text}`;
      return isOutOfOsResourcesErrno(name)
        ? { kind: "notSpawned", why: `${why}; ${FREE_SOME}`, transient: true }
        : { kind: "notSpawned", why };
    }
    options.spawned?.(child.value);
    const outcome = await ending(child.value, invocation, options, output);
    if (outcome.kind === "timedOut" && options.sparedMark === undefined) {
      await killProcessTreeById(mark);
    }
    return outcome;
  } finally {
    clearInterval(trimming);
    output.close();
    input?.close();
  }
}

/**
 * Describes why a program failed, or returns null if it succeeded.
 *
 * @param timedOut the message to return if the program timed out.
 */
export function describeProgramFailure(
  outcome: RawAgentRunResult,
  timedOut: string,
): string | null {
  if (outcome.kind === "notSpawned") return outcome.why;
  if (outcome.kind === "timedOut") return timedOut;
  if (outcome.status === 0) return null;
  return [`exit status ${outcome.status}`, outcome.output.trim()].filter(Boolean).join("; ");
}

const TRIM_EVERY: Millis = 250;

const FREE_SOME = "check this host's memory, process and open-file limits";

const LACKING = `no file descriptors are available for the agent's input and output; ${FREE_SOME}`;

/**
 * How long to wait for a process to exit after SIGKILL. A process normally dies immediately, unless
 * it is blocked in the kernel, for example by a dead file server.
 */
const DEATH_WITHIN: Millis = 1000;

/**
 * Shell commands that reset the settings that agents must not inherit from the daemon, such as OOM
 * killer protection. They are on one line, so that an appended script keeps its line numbers.
 */
const PREAMBLE = "umask 022; cd /; read -r score </proc/self/oom_score_adj; " +
  "case $score in -*) echo 0 >/proc/self/oom_score_adj ;; esac; unset score; ";

/**
 * A shell script that takes several candidate paths and selects the first one that exists. The
 * search runs in the shell because disk access would block the daemon's main thread.
 *
 * If the program is missing or the exec fails, the script's EXIT trap kills the shell with SIGUSR2.
 * dash runs that trap after a failed exec, but bash needs the option `execfail` to do so.
 */
const WRAPPER = `${PREAMBLE}program=
while [ "$1" != -- ]; do
  [ -n "$program" ] || [ ! -f "$1" ] || program=$1
  shift
done
shift
trap 'kill -USR2 $$' EXIT
[ -z "$BASH_VERSION" ] || shopt -s execfail
[ -n "$program" ] || exit
`;

const EXEC = 'exec "$program" "$@"';

/**
 * Utilities that SELinux confines. It denies them the in-memory output file, but not a pipe. They
 * print only text, and leave no process that would keep the pipe open.
 */
const CONFINED = /\/s?bin\/(chronyc|drbdadm|groupadd|ip|nft)$/;

/** The shell's status 126 means that the exec failed, so the wrapper's trap stays set. */
const THROUGH_PIPE = `text=$("$program" "$@" 2>&1); status=$?
printf %s "$text"; [ $status = 126 ] || trap - EXIT; exit $status`;

/**
 * The exit status of the launcher shell if it cannot execute the program. The shell reports that
 * failure by killing itself with SIGUSR2 (signal 12).
 */
const NOT_BEGUN = 128 + 12;

/**
 * True if the exit status suggests that the program never ran:
 * - 126 or 127: `env` may have been unable to run the interpreter.
 * - 1 or 2: the shell may have rejected the option in a `#!/bin/sh -e` line with a CRLF ending.
 */
const isMaybeNotBegun = (status: number, output: string): boolean =>
  status === 126 || status === 127 || (status === 1 || status === 2) && /\boption\b/i.test(output);

/**
 * Returns the shell script and arguments that launch the program. hb launches programs through a
 * shell. If the program is itself `sh -c SCRIPT`, that shell runs SCRIPT directly, which saves one
 * exec.
 */
function scriptOf(
  { programs, args }: ResourceAgentCommandAndEnv,
): Pick<ShellSpawnOptions, "script" | "operands"> {
  const [option, script, ...operands] = args;
  const launch = CONFINED.test(programs[0]) ? THROUGH_PIPE : EXEC;
  return programs[0] === SHELL_PATH && option === "-c" && script !== undefined
    ? { script: PREAMBLE + script, operands }
    : { script: WRAPPER + launch, operands: ["sh", ...programs, "--", ...args] };
}

function startOf(
  invocation: ResourceAgentCommandAndEnv,
  { keep = "all" }: RunProgramOptions,
  mark: string,
  output: string,
  input = "/dev/null",
): ShellSpawnOptions {
  return {
    ...scriptOf(invocation),
    env: { ...invocation.env, [PROCESS_TREE_ID_VARIABLE]: mark },
    stdin: input,
    stdout: output,
    stderr: keep === "all" ? output : "/dev/null",
  };
}

async function ending(
  child: SpawnedChild,
  invocation: ResourceAgentCommandAndEnv,
  { timeout, extension, signal, keptBytes = DEFAULT_OUTPUT_TAIL_BYTES, secrets = [] }:
    RunProgramOptions,
  output: ProgramOutputFile,
): Promise<RawAgentRunResult> {
  const start = bootNow();
  const readOutput = (inTime: boolean) => {
    const text = output.read(keptBytes);
    return redactSecretsInText(
      text,
      secrets,
      !inTime || new TextEncoder().encode(text).length >= keptBytes,
    );
  };
  let status = await awaitWithTimeout(timeout, child.ended, signal);
  while (status === null && !signal?.aborted) {
    const more = extension?.() ?? 0;
    if (more <= 0) break;
    status = await awaitWithTimeout(more, child.ended, signal);
  }
  if (status !== null) {
    const output = readOutput(true);
    const notBegun = await whyNotBegun(status, invocation, output);
    return notBegun ?? { kind: "exited", status, output, notes: [] };
  }
  const after = bootNow() - start;
  signalProcessGroup(child.pid);
  const died = await awaitWithTimeout(DEATH_WITHIN, child.ended);
  const stuck = died === null ? "\nthe process survived SIGKILL: it is blocked in the kernel" : "";
  return { kind: "timedOut", after, output: readOutput(false) + stuck };
}

type NotSpawned = RawAgentRunResult & { readonly kind: "notSpawned" };

/**
 * Returns the reason why the program could not be executed. Returns null if it did run, which means
 * that `status` is the program's exit status.
 */
async function whyNotBegun(
  status: number,
  { programs, env }: ResourceAgentCommandAndEnv,
  output: string,
): Promise<NotSpawned | null> {
  if (status !== NOT_BEGUN && !isMaybeNotBegun(status, output)) return null;
  const found = await Promise.all(programs.map(isFile));
  const program = programs[found.indexOf(true)];
  if (program === undefined) return { kind: "notSpawned", why: whyNowhere(programs) };
  const known = await diagnoseExecFailure(program, env["PATH"] ?? "");
  if (known !== null) return { kind: "notSpawned", ...known };
  // After a failed exec, the launcher shell prints an error and kills itself with SIGUSR2. Without
  // that error message, the program did run, and it was the program that received SIGUSR2.
  const refusal = output.split("\n").find((line) => line.startsWith("sh: "));
  if (status !== NOT_BEGUN || refusal === undefined) return null;
  const why = `${program} cannot be executed: ${refusal.slice(refusal.lastIndexOf(": ") + 2)}`;
  return {
    kind: "notSpawned",
    why,
    ...refusal.endsWith(" busy") ? { transient: true } : {},
    ...refusal.endsWith(" denied") ? { forbidden: true } : {},
  };
}

function whyNowhere(programs: ResourceAgentCommandAndEnv["programs"]): string {
  const [first] = programs;
  if (programs.length === 1) return `${first} does not exist; install it`;
  const folders = programs.map((program) => program.slice(0, program.lastIndexOf("/")));
  return `${first.slice(first.lastIndexOf("/") + 1)} was not found in ${folders.join(", ")}; ` +
    "install it";
}

/**
 * A health check that runs a program. To run it as another user, a wrapper switches users and then
 * calls exec. No wrapper process remains, so a check that uses `pgrep -f` cannot match it by
 * mistake.
 */
import {
  extractAgentExitReason,
  type ResourceAgentCommandAndEnv,
} from "../../../engine/executor/mod.ts";
import {
  findSecretsInParams,
  formatMillis,
  type HealthCheckResult,
  reportsFullServer,
  type SingleHealthCheckRunSettings,
} from "../../../model/mod.ts";
import { CHILD_PROCESS_PATH_DIRS } from "../../../host/facts/host.ts";
import { EXEC_AS_USER_SCRIPT, EXIT_NO_SUCH_USER } from "../../../host/process/as_user.ts";
import { newProcessTreeId } from "../../../host/process/kill.ts";
import { runProgram } from "../../../host/process/program.ts";

export interface CommandCheckOptions {
  readonly signal?: AbortSignal;
  /** Additional environment variables. */
  readonly env?: ResourceAgentCommandAndEnv["env"];
  /**
   * Whether a timeout also kills descendants that have left the command's process group. By
   * default they survive, as in keepalived, because a tracking script may start its service.
   */
  readonly killsDaemons?: boolean;
  /** Reduces the output of a failed command to one line. The default is its last line. */
  readonly summarize?: (output: string) => string | Promise<string>;
}

export async function runCommandCheck(
  { command = [], user, timeout }: SingleHealthCheckRunSettings,
  { signal, env = {}, killsDaemons = false, summarize = extractAgentExitReason }:
    CommandCheckOptions,
): Promise<HealthCheckResult> {
  const secrets = findSecretsInParams({ ...env, words: command.join(" ") });
  const spared = killsDaemons ? {} : { sparedMark: newProcessTreeId() };
  const options = { timeout, signal, secrets, ...spared };
  const outcome = await runProgram(invocationOf(command, user, env), options);
  if (outcome.kind === "notSpawned") {
    const cause = outcome.transient ? "exhausted" : "setup";
    return { verdict: "unknown", cause, detail: outcome.why };
  }
  if (outcome.kind === "timedOut") {
    const detail = `timed out after ${formatMillis(timeout)}`;
    // hb cannot see what the service does for its other clients.
    return { verdict: "failed", cause: "timeout", detail, hasRequests: true };
  }
  const { status } = outcome;
  if (status === 0) return { verdict: "passed", cause: null, detail: "exit status 0" };
  if (reportsFullServer(command, outcome.output)) {
    // `hb setup` gives this check a `fall`, so any failure would cut all of those connections.
    return { verdict: "unknown", cause: "setup", detail: "the server has no free connection" };
  }
  const line = await summarize(outcome.output);
  const wrapperFailed = user !== undefined && [EXIT_NO_SUCH_USER, 126, 127].includes(status) &&
    /^(id|setpriv|hb-check): /.test(line);
  return wrapperFailed
    ? { verdict: "unknown", cause: "setup", detail: line }
    : { verdict: "failed", cause: "exit", detail: `exit status ${status}${line && `: ${line}`}` };
}

function invocationOf(
  command: readonly string[],
  user: string | undefined,
  extra: ResourceAgentCommandAndEnv["env"],
): ResourceAgentCommandAndEnv {
  const env = {
    PATH: CHILD_PROCESS_PATH_DIRS.join(":"),
    LC_ALL: "C",
    HOME: "/root",
    USER: user ?? "root",
    LOGNAME: user ?? "root",
    ...extra,
  };
  if (user !== undefined) {
    return {
      programs: ["/bin/sh"],
      args: ["-c", EXEC_AS_USER_SCRIPT, "hb-check", ...command],
      env,
    };
  }
  const [program = "", ...args] = command;
  const [first = program, ...others] = program.includes("/")
    ? []
    : CHILD_PROCESS_PATH_DIRS.map((directory) => `${directory}/${program}`);
  return { programs: [first, ...others], args, env };
}

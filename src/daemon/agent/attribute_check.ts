/**
 * Implements the agent `ocf:hb:check`, which sets a node attribute from the result of a check. The
 * first result applies immediately. After that, the attribute changes only after `rise` consecutive
 * successes or `fall` consecutive failures. A state file preserves this count across daemon
 * restarts.
 */
import {
  type AgentExecutionEnvironment,
  agentInvocationOf,
  commandTimeoutOfCheckAgent,
  explainInvalidCheckAgentParams,
  fileCheckWeightOf,
  nodeAttributeForCheckResult,
  type RawAgentRunResult,
  type ResourceAgentOperation,
  withDatabaseDefaults,
} from "../../engine/executor/mod.ts";
import {
  advanceRiseFallCounter,
  type HealthCheckResult,
  type HealthCheckStatus,
  type ResourceConfig,
  type RiseFallCounter,
} from "../../model/mod.ts";
import { runHealthCheckOnce } from "../checks/probe/run_check.ts";
import {
  checkTrackedFile,
  failedTrackFileCheckResult,
  initializeTrackedFile,
} from "../checks/probe/tracked_file.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { INSECURE, REFUSE_INSECURE } from "./script_security.ts";

const OCF = { success: 0, unimplemented: 3, notInstalled: 5, notConfigured: 6, notRunning: 7 };

const exited = (status: number, reason = ""): RawAgentRunResult & { kind: "exited" } => ({
  kind: "exited",
  status,
  output: reason && `ocf-exit-reason:${reason}`,
  notes: [],
});

export async function runCheckAgentOperation(
  given: ResourceAgentOperation,
  host: AgentExecutionEnvironment,
  signal: AbortSignal,
): Promise<RawAgentRunResult> {
  const operation = { ...given, resource: withDatabaseDefaults(given.resource) };
  const { action, resource } = operation;
  const { params } = resource;
  const path = `${host.stateDir}/check-${resource.id}`;
  const name = nodeAttributeForCheckResult(resource);
  if (action === "stop") {
    await Deno.remove(path).catch(ignoreMissing);
    return { ...exited(OCF.success), attribute: { name, value: null } };
  }
  if (action === "start") {
    const validation = await validateAttributeCheck(resource);
    if (validation.status !== OCF.success) return validation;
    if (params["file"] && params["init_file"]) {
      await initializeTrackedFile(
        params["file"],
        params["init_file"],
        params["overwrite"] === "true",
      );
    }
  } else if (action !== "probe" && action !== "monitor") return exited(OCF.unimplemented);

  const before = action === "start" ? null : readState(path);
  if (action !== "start" && before === null) return exited(OCF.notRunning);
  const hasScore = fileCheckWeightOf(params) !== 0;
  if (action === "probe" && !hasScore) {
    const healthy = before?.healthy === true;
    const checkStatus = statusOf(resource, healthy, "saved result");
    return { ...exited(OCF.success), attribute: { name, value: healthy ? "1" : "0" }, checkStatus };
  }
  const { result, score } = await attempt(operation, host, signal);
  if (result.cause === "exhausted" || signal.aborted) {
    return { kind: "notSpawned", why: result.detail, transient: true };
  }
  const isInsecure = Boolean(params["if_insecure"]) && result.detail.includes(INSECURE);
  const hasPassed = isInsecure ? params["if_insecure"] === "pass" : result.verdict === "passed";
  const countsImmediately = hasScore || (before === null && params["init_fail"] !== "true");
  const needed = (param: string): number => countsImmediately ? 1 : Number(params[param] || 1);
  const count = advanceRiseFallCounter(
    before ?? { healthy: false, streak: 0 },
    // A check that cannot run counts as failed, so that the node does not stay eligible for
    // resources.
    { verdict: hasPassed ? "passed" : "failed" },
    { rise: needed("rise"), fall: needed("fall") },
  );
  if (count.healthy !== before?.healthy || count.streak !== before.streak) writeState(path, count);
  const value = String(hasScore ? score : Number(count.healthy));
  const checkStatus = isInsecure
    ? statusOf({ ...resource, params: { ...params, warn: "true" } }, false, result.detail)
    : count.streak === 0
    ? statusOf(resource, count.healthy, result.detail)
    : undefined;
  return { ...exited(OCF.success), attribute: { name, value }, checkStatus };
}

function statusOf(
  { params }: ResourceConfig,
  healthy: boolean,
  detail: string,
): HealthCheckStatus | undefined {
  if (params["warn"] === "false") return undefined;
  // Show only the program's name, because the rest of the command line may contain secrets.
  const program = /^[\w./-]+(?=\s|$)/.exec(params["command"] ?? "")?.[0] ?? "command";
  return {
    name: params["file"] || params["database"] || program,
    state: healthy ? "passing" : "failing",
    detail,
  };
}

export async function validateAttributeCheck(
  { params }: ResourceConfig,
): Promise<RawAgentRunResult & { kind: "exited" }> {
  const problem = explainInvalidCheckAgentParams(params);
  if (problem !== null) return exited(OCF.notConfigured, problem);
  const { user } = params;
  const lookup = user ? await lookUpUser(user) : null;
  return lookup?.cause === "exit"
    ? exited(OCF.notInstalled, `user ${user} does not exist`)
    : exited(OCF.success);
}

const lookUpUser = (user: string): Promise<HealthCheckResult> =>
  runHealthCheckOnce({ command: ["id", "--", user], timeout: 5000 });

const userExists = new Map<string, boolean>();

/**
 * Returns the account that runs the check, or undefined for root. The parameter `user` takes
 * precedence. Without it, `default_user` applies, unless that account is known not to exist. hb
 * looks the account up again at each start.
 */
async function userOf(
  { action, resource: { params } }: ResourceAgentOperation,
): Promise<string | undefined> {
  const { user, default_user: fallback } = params;
  if (user || !fallback) return user || undefined;
  if (action === "start" || !userExists.has(fallback)) {
    const { cause } = await lookUpUser(fallback);
    if (cause === null || cause === "exit") userExists.set(fallback, cause === null);
  }
  return userExists.get(fallback) === false ? undefined : fallback;
}

/** As in keepalived, the first word of a command is its program. */
const FIRST_WORD = /(?:"[^"]*"|'[^']*'|\\.|[^\s;&|<>()])+/;

async function attempt(
  operation: ResourceAgentOperation,
  host: AgentExecutionEnvironment,
  signal: AbortSignal,
): Promise<{ readonly result: HealthCheckResult; readonly score?: number }> {
  const { params } = operation.resource;
  const timeout = commandTimeoutOfCheckAgent(operation);
  if (params["file"]) {
    return await awaitWithTimeout(
      timeout,
      checkTrackedFile(params["file"], fileCheckWeightOf(params)),
      signal,
    ) ??
      failedTrackFileCheckResult("reading the file timed out");
  }
  // The command is passed in the environment, because a `pgrep -f` check would otherwise match the
  // shell's own arguments.
  const command = ["/bin/sh", "-c", 'eval "$HB_GUARD"; eval "$OCF_RESKEY_command"'];
  const [program = ""] = FIRST_WORD.exec(params["command"] ?? "") ?? [];
  const guard = params["if_insecure"] ? `set -- ${program}\n${REFUSE_INSECURE}\nset --` : "";
  const env = { ...agentInvocationOf(operation, host)?.env, LC_ALL: "", HB_GUARD: guard };
  return {
    result: await runHealthCheckOnce(
      { command, user: await userOf(operation), timeout },
      { env, signal },
    ),
  };
}

/**
 * Reads the health check's state file, which has the same format as in earlier hb versions. A
 * synchronous read is safe, because the file is in /run and not on a disk.
 */
function readState(path: string): RiseFallCounter | null {
  try {
    const [result, streak] = Deno.readTextFileSync(path).split(" ");
    return { healthy: result === "1", streak: Number(streak) || 0 };
  } catch (error) {
    return ignoreMissing(error);
  }
}

function writeState(path: string, { healthy, streak }: RiseFallCounter): void {
  Deno.writeTextFileSync(`${path}~`, `${Number(healthy)} ${streak}\n`);
  Deno.renameSync(`${path}~`, path);
}

function ignoreMissing(error: unknown): null {
  if (error instanceof Deno.errors.NotFound) return null;
  throw error;
}

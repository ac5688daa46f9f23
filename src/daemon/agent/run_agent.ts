/** Runs the operations of agents of all classes, and reports their results. */
import {
  type AgentExecutionEnvironment,
  agentInvocationOf,
  type AgentLogMessage,
  AgentOutputLogFilter,
  type AgentQueryAction,
  agentQueryInvocationOf,
  CHECK_AGENT_METADATA_XML,
  interpretAgentOutcome,
  isCheckAgent,
  needsStatusCheckAfterStop,
  type RawAgentRunResult,
  type RefusedPacemakerCommand,
  reinterpretStopFromStatusCall,
  type ResourceAgentOperation,
} from "../../engine/executor/mod.ts";
import {
  type AgentAction,
  findSecretsInParams,
  instantAfter,
  isInProcessAgent,
  isVirtualIp,
  type Millis,
  millisBetween,
  type ResourceConfig,
  type ResourceId,
} from "../../model/mod.ts";
import type { SpawnedChild } from "../../host/process/child.ts";
import {
  retryTransientSpawn,
  runProgram,
  type RunProgramOptions,
} from "../../host/process/program.ts";
import { WatchedChecks } from "../checks/probe/watched_checks.ts";
import { resumeSuspendedService } from "./resume_service.ts";
import { bootNow, monotonicNow } from "../../host/system/clock.ts";
import { runCheckAgentOperation, validateAttributeCheck } from "./attribute_check.ts";
import { OrphanedAgentProcessTracker } from "./leftovers.ts";
import { killProcessTreeById, newProcessTreeId } from "../../host/process/kill.ts";
import { ServiceExitWatcher } from "./service_exit_watcher.ts";
import { SystemdUnitAdoptionPolicy } from "./start_sequence.ts";
import { querySystemd, UnitRestarts } from "./unit_restarts.ts";
import type { StandInStandby } from "../vip/stand_in/standby.ts";
import { queueVipAddressChanges, runVipAction } from "../vip/vip.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { workPriorityOfAction, workQueue } from "../../host/system/work_queue.ts";
import { isTryingFiles } from "../../host/facts/deployment.ts";

/** Runs the agent. A wrapper can end it before or after its timeout. */
export type RunAgent = (limits?: Limits) => Promise<RawAgentRunResult>;

type Limits = Pick<RunProgramOptions, "signal" | "extension" | "onOutput">;

interface OperationWrapper {
  around(
    operation: ResourceAgentOperation,
    run: RunAgent,
  ): Promise<RawAgentRunResult>;
  /** Also called for a built-in agent. */
  after(operation: ResourceAgentOperation): Promise<void>;
}

export class AgentRunner {
  readonly #running = new Map<number, AbortController>();
  readonly #leftovers: OrphanedAgentProcessTracker;
  /**
   * The processes that timed-out agents left behind, by resource. hb does not kill them until the
   * resource stops, because one of them may be the service. Each string is the value of an
   * environment variable that identifies the processes of one agent call.
   */
  readonly #spared = new Map<ResourceId, readonly string[]>();
  readonly #startMarks = new Map<ResourceId, string>();
  readonly #services: ServiceExitWatcher;
  readonly #starts = new SystemdUnitAdoptionPolicy(monotonicNow);
  readonly #restarts = new UnitRestarts(monotonicNow, querySystemd);
  readonly #checks = new WatchedChecks();
  readonly #output = new AgentOutputLogFilter();
  readonly #lastOperations = new Map<ResourceId, ResourceAgentOperation>();

  /**
   * Creates a runner that reports through these callbacks.
   * @param finished called once when an operation ends, but never synchronously from `run`.
   * @param died called when a process of a running resource has exited.
   * @param log receives the agent's output, before `finished` is called.
   */
  constructor(
    private readonly host: AgentExecutionEnvironment,
    private readonly finished: (id: number, outcome: RawAgentRunResult, took: Millis) => void,
    died: (id: ResourceId) => void = () => {},
    private readonly log: (message: AgentLogMessage) => void = () => {},
    private readonly drainer?: Pick<StandInStandby, "around">,
    private readonly databases?: OperationWrapper,
  ) {
    this.#leftovers = new OrphanedAgentProcessTracker(host.stateDir);
    this.#services = new ServiceExitWatcher(died);
  }

  /**
   * Logs that an agent called a Pacemaker command and hb refused the call. Logs nothing if this
   * daemon has never run that resource's agent.
   */
  logRefusal(call: RefusedPacemakerCommand): void {
    const operation = this.#lastOperations.get(call.resource);
    if (operation === undefined) return;
    const secrets = secretsOf(operation.resource, operation.secrets);
    for (const message of this.#output.refusal(call, secrets, bootNow())) this.log(message);
  }

  run(operation: ResourceAgentOperation): void {
    const controller = new AbortController();
    this.#running.set(operation.id, controller);
    const start = bootNow();
    this.#execute(operation, controller.signal).then((outcome) => {
      this.#running.delete(operation.id);
      // Round the duration to 0.1 ms. It is included in every report to the DC, so extra digits
      // would waste space.
      this.finished(operation.id, outcome, Math.round(10 * (bootNow() - start)) / 10);
    });
  }

  async #execute(
    operation: ResourceAgentOperation,
    signal: AbortSignal,
  ): Promise<RawAgentRunResult> {
    const { attempt, resource: { id } } = operation;
    if (attempt !== undefined) {
      const result = await workQueue.run(
        "monitor",
        () => this.#checks.run(id, attempt, signal),
        signal,
      );
      if (result === null) return CANCELLED;
      // Without a known process, a restart during a deployment would load the rejected files.
      const checkResult = result.verdict === "failed" &&
          (this.#services.hasProcess(id) || (result.cause === "refused" && await isTryingFiles()))
        ? { ...result, hasProcess: true } as const
        : result;
      return await this.#restarts.annotate(operation, { ...DONE, checkResult }, signal);
    }
    this.#lastOperations.set(id, operation);
    if (CHANGES_STATE.has(operation.action)) this.#checks.forget(id);
    if (operation.resumesService) {
      resumeSuspendedService(operation, this.#startMarks.get(id)).catch((error) =>
        this.log({ level: "warning", text: `Cannot send SIGCONT to ${id}: ${error}` })
      );
    }
    // An agent that the last daemon has left must exit before anything judges or stops the resource.
    if (!isInProcessAgent(operation.resource.agent)) {
      await this.#leftovers.settle(id, signal);
      if (signal.aborted) return CANCELLED;
    }
    const run: RunAgent = ({ signal: early, ...limits } = {}) => {
      early?.addEventListener("abort", () => this.cancel(operation.id));
      return this.#runTracked(operation, signal, limits);
    };
    // A built-in agent has no processes to track.
    const outcome = isVirtualIp(operation.resource.agent)
      ? await this.#runVip(operation, signal)
      : isInProcessAgent(operation.resource.agent)
      ? await this.#runQueued(operation, { signal })
      : await (this.databases?.around(operation, run) ?? run());
    await this.databases?.after(operation);
    for (const message of this.#output.messages(operation, outcome, bootNow())) this.log(message);
    return await this.#restarts.annotate(operation, outcome, signal);
  }

  #runVip(operation: ResourceAgentOperation, signal: AbortSignal): Promise<RawAgentRunResult> {
    const run = (isDraining: boolean): Promise<RawAgentRunResult> => {
      queueVipAddressChanges(operation, signal, this.host.node, isDraining);
      return this.#runQueued(operation, { signal });
    };
    return this.drainer?.around(operation, run) ?? run(false);
  }

  /**
   * Runs the operation through the daemon's work queue. Its timeout begins only when it leaves the
   * queue.
   */
  async #runQueued(
    operation: ResourceAgentOperation,
    options: RunOptions & { signal: AbortSignal },
  ): Promise<RawAgentRunResult> {
    const begin = (): Promise<RawAgentRunResult> =>
      runAgentOperation(operation, this.host, options);
    return await workQueue.run(workPriorityOfAction(operation.action), begin, options.signal) ??
      CANCELLED;
  }

  /** Runs the operation, and tracks its processes. */
  async #runTracked(
    operation: ResourceAgentOperation,
    signal: AbortSignal,
    limits: Omit<Limits, "signal">,
  ): Promise<RawAgentRunResult> {
    const { resource: { id }, action } = operation;
    const spared = LEAVES_SERVICE.has(action) ? { sparedMark: newProcessTreeId() } : {};
    const changes = CHANGES_STATE.has(action);
    const spawned = (child: SpawnedChild) =>
      changes
        ? this.#leftovers.note(id, child, instantAfter(bootNow(), operation.timeout))
        : undefined;
    const outcome = await this.#runQueued(this.#starts.begin(operation), {
      signal,
      ...limits,
      spawned,
      ...spared,
    });
    if (changes) this.#leftovers.forget(id);
    const { sparedMark: mark } = spared;
    if (action === "start" && mark !== undefined) this.#startMarks.set(id, mark);
    if (outcome.kind === "timedOut" && mark !== undefined) {
      this.#spared.set(id, [...this.#spared.get(id) ?? [], mark]);
    }
    const { verdict } = interpretAgentOutcome(operation.resource.agent, action, outcome);
    this.#starts.end(operation, verdict);
    const runs = verdict === "running" || (verdict === "done" && action === "start");
    if (runs) void this.#services.watchMainProcess(operation, outcome);
    if (action === "stop" && verdict === "done") await this.#endSpared(id);
    return outcome;
  }

  /**
   * Kills the processes that timed-out agents of this resource left behind. It is called only after
   * the resource has stopped, because until then one of them may be the service.
   */
  async #endSpared(id: ResourceId): Promise<void> {
    const marks = this.#spared.get(id) ?? [];
    this.#spared.delete(id);
    for (const mark of marks) await killProcessTreeById(mark);
  }

  /** Aborts a running operation as if it had timed out. */
  cancel(id: number): void {
    this.#running.get(id)?.abort();
  }
}

/**
 * The agent actions that may launch the service. The service's process can outlive the agent,
 * outside of the agent's process group.
 */
const LEAVES_SERVICE: ReadonlySet<AgentAction> = new Set([
  "start",
  "promote",
  "reload",
  "migrate_from",
]);

/**
 * The agent actions that change a resource's state. A probe's result is unreliable while one of
 * them is still running.
 */
const CHANGES_STATE: ReadonlySet<AgentAction> = new Set([
  ...LEAVES_SERVICE,
  "stop",
  "demote",
  "migrate_to",
]);

/** Runs one operation to its end. Never rejects. */
export const runAgentOperation = (
  operation: ResourceAgentOperation,
  host: AgentExecutionEnvironment,
  options: RunOptions = {},
): Promise<RawAgentRunResult> =>
  retryTransientSpawn(() => runOnce(operation, host, options), operation.timeout, options.signal);

type RunOptions = Limits & Pick<RunProgramOptions, "spawned" | "sparedMark">;

async function runOnce(
  operation: ResourceAgentOperation,
  host: AgentExecutionEnvironment,
  options: RunOptions,
): Promise<RawAgentRunResult> {
  if (isVirtualIp(operation.resource.agent)) {
    return await runBuiltIn(
      operation,
      (one, signal) => runVipAction(one, signal, host.node),
      options.signal,
    );
  }
  if (isCheckAgent(operation.resource.agent)) {
    return await runBuiltIn(
      operation,
      (one, signal) => runCheckAgentOperation(one, host, signal),
      options.signal,
    );
  }
  const invocation = agentInvocationOf(operation, host);
  if (invocation === null) return DONE;
  const { timeout, resource, secrets: named } = operation;
  const secrets = secretsOf(resource, named);
  const start = bootNow();
  const outcome = await runProgram(invocation, { timeout, secrets, ...options });
  const question = needsStatusCheckAfterStop(operation, outcome)
    ? agentInvocationOf({ ...operation, action: "probe" }, host)
    : null;
  if (question === null) return outcome;
  const left = Math.max(0, timeout - millisBetween(start, bootNow()));
  const { signal } = options;
  const answer = await runProgram(question, { timeout: left, secrets, signal });
  return reinterpretStopFromStatusCall(resource.agent, outcome, answer);
}

/**
 * Runs an OCF agent to get its meta-data or to validate its parameters. For `meta-data`, only
 * standard output is kept, up to 1 MiB.
 * @returns null if the agent's class does not support the query.
 */
export async function runAgentMetadataOrValidation(
  resource: ResourceConfig,
  query: AgentQueryAction,
  host: AgentExecutionEnvironment,
  timeout: Millis,
): Promise<RawAgentRunResult | null> {
  if (isCheckAgent(resource.agent)) {
    return query === "meta-data"
      ? { kind: "exited", status: 0, output: CHECK_AGENT_METADATA_XML, notes: [] }
      : await validateAttributeCheck(resource);
  }
  const invocation = agentQueryInvocationOf(resource, query, host);
  if (invocation === null) return null;
  if (query !== "meta-data") {
    return await runProgram(invocation, { timeout, secrets: secretsOf(resource) });
  }
  return await runProgram(invocation, { timeout, keep: "stdout", keptBytes: 1024 * 1024 });
}

const secretsOf = ({ agent, params }: ResourceConfig, named: readonly string[] = []) =>
  findSecretsInParams(
    agent.class === "heartbeat" ? { ...params, args: agent.args.join(" ") } : params,
    named,
  );

const CANCELLED: RawAgentRunResult = { kind: "timedOut", after: 0, output: "" };
const DONE: RawAgentRunResult & { kind: "exited" } = {
  kind: "exited",
  status: 0,
  output: "",
  notes: [],
};

async function runBuiltIn(
  operation: ResourceAgentOperation,
  run: (operation: ResourceAgentOperation, signal: AbortSignal) => Promise<RawAgentRunResult>,
  signal?: AbortSignal,
): Promise<RawAgentRunResult> {
  const controller = new AbortController();
  const start = bootNow();
  // Pass a cancellation on to the built-in agent immediately. With any delay, the work queue could
  // start another task of the cancelled operation.
  signal?.addEventListener("abort", () => controller.abort());
  const running = run(operation, controller.signal)
    .catch((error): RawAgentRunResult => ({
      kind: "exited",
      status: 1,
      output: String(error),
      notes: [],
    }));
  const outcome = await awaitWithTimeout(operation.timeout, running, signal);
  if (outcome !== null) return outcome;
  controller.abort();
  return { kind: "timedOut", after: bootNow() - start, output: "" };
}

/**
 * Runs the agents of fence devices, and reports the results.
 *
 * The caller (`FenceExecutor`) runs one operation per device at a time, with one exception: a
 * fencing action cancels a running monitor. A hung monitor must not delay a failover, and many
 * devices allow only one login. The power-on that completes a reboot follows the reboot's result, and
 * yields to a fencing action too.
 */
import type { FenceAgentOperation, FenceAgentResult } from "../../engine/fencing/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type FenceDeviceConfig,
  type FenceDeviceName,
  findSecretsInParams,
  type Instant,
  type Millis,
  millisBetween,
  usesSbdFenceAgent,
} from "../../model/mod.ts";
import { runProgram } from "../../host/process/program.ts";
import { bootNow } from "../../host/system/clock.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { buildFenceAgentCall, FenceMetadataCache } from "./agents.ts";
import {
  failedFenceOutcome,
  fenceAgentEnv,
  type FenceAgentInvocation,
  type FenceAgentPathsAndNames,
  fencePlugOf,
  fenceProgramPaths,
  interpretFenceAgentOutcome,
} from "./call.ts";
import { migrationQueryOf } from "./libvirt.ts";
import { buildStonithPluginCall } from "./plugin_call.ts";
import { powerOff, switchesPower } from "./power_cycle.ts";

interface Cancellable {
  readonly controller: AbortController;
  readonly ended: Promise<FenceAgentResult>;
}

export class FenceOperationRunner {
  readonly #agents: FenceMetadataCache;
  readonly #monitors = new Map<FenceDeviceName, Cancellable>();
  readonly #powerOns = new Map<FenceDeviceName, Cancellable>();
  /** When a reboot that lacks its power-on sent `off`, by device and target. A retry completes it. */
  readonly #switchedOff = new Map<string, Instant>();

  /**
   * @param finished receives the result of each operation, exactly once. It is always called
   * asynchronously.
   */
  constructor(
    private readonly host: FenceAgentPathsAndNames,
    private readonly finished: (id: number, outcome: FenceAgentResult, took: Millis) => void,
    private readonly onProblem: (problem: string) => void = () => {},
  ) {
    this.#agents = new FenceMetadataCache(host);
  }

  run(operation: FenceAgentOperation): void {
    const start = bootNow();
    const ended = operation.action === "monitor"
      ? this.#monitor(operation)
      : this.#fence(operation);
    ended.then((outcome) => this.finished(operation.id, outcome, millisBetween(start, bootNow())));
  }

  /** Lists the call in `running` until it ends, so that a fencing action can cancel it. */
  async #runCancellable(
    operation: FenceAgentOperation,
    running: Map<FenceDeviceName, Cancellable>,
  ): Promise<{ readonly outcome: FenceAgentResult; readonly isCancelled: boolean }> {
    const { name } = operation.device;
    const controller = new AbortController();
    const ended = runFenceOperation(operation, this.host, this.#agents, controller.signal);
    running.set(name, { controller, ended });
    const outcome = await ended;
    if (running.get(name)?.controller === controller) running.delete(name);
    return { outcome, isCancelled: controller.signal.aborted };
  }

  async #monitor(operation: FenceAgentOperation): Promise<FenceAgentResult> {
    const start = bootNow();
    const { outcome, isCancelled } = await this.#runCancellable(
      operation.isHypervisor
        ? { ...operation, action: "status", target: this.host.node }
        : operation,
      this.#monitors,
    );
    if (isCancelled) {
      return failedFenceOutcome("monitor cancelled because the device is needed to fence a node");
    }
    const { isHypervisor: _, mayLackMachine, ...plain } = operation;
    const left = Math.round(operation.timeout - millisBetween(start, bootNow()));
    return outcome.kind === "failed" && mayLackMachine && left > 0
      ? await this.#monitor({ ...plain, timeout: left })
      : outcome;
  }

  async #fence(operation: FenceAgentOperation): Promise<FenceAgentResult> {
    const { device, action, timeout } = operation;
    const start = bootNow();
    const powerOn = this.#powerOns.get(device.name);
    if (powerOn) await awaitWithTimeout(POWER_ON_GRACE, powerOn.ended);
    for (const other of [this.#monitors.get(device.name), powerOn]) {
      other?.controller.abort();
      await other?.ended;
    }
    const traits = device.agent.kind === "fence"
      ? await this.#agents.traitsOf(device.agent.name, timeout * METADATA_SHARE)
      : null;
    if (operation.endsReboot && traits?.actions?.includes("reboot") === false) {
      return failedFenceOutcome("its agent cannot reboot, so what it has cut stays off");
    }
    const key = `${device.name} ${operation.target}`;
    const run = (step: FenceAgentOperation): Promise<FenceAgentResult> => {
      const left = Math.max(0, Math.round(timeout - millisBetween(start, bootNow())));
      return runFenceOperation({ ...step, timeout: left }, this.host, this.#agents);
    };
    const call = (action: FenceAgentOperation["action"]): Promise<FenceAgentResult> => {
      if (action === "off") this.#switchedOff.set(key, bootNow());
      return run({ ...operation, action });
    };
    if (traits === null || !switchesPower(operation, this.host.node, traits)) {
      return await runFenceOperation(operation, this.host, this.#agents);
    }
    const result = await powerOff(call, action === "reboot");
    const query = result.kind === "isOff" ? migrationQueryOf(operation) : null;
    if (query !== null) {
      const reason = await run(query);
      if (reason.kind === "failed") return reason;
      if (reason.kind === "done") {
        return failedFenceOutcome(`${operation.target} has migrated to another hypervisor`);
      }
    }
    if (result.kind === "failed" && action === "reboot") return result;
    const offAt = this.#switchedOff.get(key);
    const isOwn = offAt !== undefined && millisBetween(offAt, bootNow()) < RETRY_WINDOW;
    this.#switchedOff.delete(key);
    if (!isOwn || action !== "reboot") return result;
    void this.#powerOn(operation);
    return { kind: "done" };
  }

  async #powerOn(operation: FenceAgentOperation): Promise<void> {
    const { device: { name }, target } = operation;
    const { outcome } = await this.#runCancellable({ ...operation, action: "on" }, this.#powerOns);
    if (outcome.kind !== "failed") return;
    this.onProblem(
      `Power-on failed: ${name} has fenced ${target}, but cannot power it on again: ` +
        `${outcome.why}. Check the host, then run: hb fence ${target} --action on`,
    );
  }
}

/** A device that fences two nodes in turn needs this long to send the first its power-on. */
const POWER_ON_GRACE: Millis = 5000;

const RETRY_WINDOW: Millis = 600_000;

/** The fraction of an operation's timeout that the meta-data query may use. */
const METADATA_SHARE = 0.25;

/** Runs one operation to its end. Never rejects. */
export async function runFenceOperation(
  operation: FenceAgentOperation,
  host: FenceAgentPathsAndNames,
  agents = new FenceMetadataCache(host),
  signal?: AbortSignal,
): Promise<FenceAgentResult> {
  const start = bootNow();
  const call = await callOf(operation, host, agents, signal);
  if (!call.ok) return failedFenceOutcome(call.problem);
  const outcome = await runProgram(call.value, {
    timeout: Math.max(0, operation.timeout - millisBetween(start, bootNow())),
    secrets: secretsOf(operation.device),
    input: call.value.input,
    signal,
  });
  if (
    usesSbdFenceAgent(operation.device) && outcome.kind === "exited" &&
    /Already OFF/.test(outcome.output)
  ) {
    // fence_sbd prints "Already OFF" if an earlier, interrupted call left a poison pill on the
    // shared disk. It then skips sbd's `msgwait` delay, so the target node may still be running. To
    // be safe, wait until the operation's timeout, which is longer than `msgwait`.
    await new Promise((resolve) =>
      setTimeout(resolve, Math.max(0, operation.timeout - millisBetween(start, bootNow())))
    );
  }
  return interpretFenceAgentOutcome(operation, outcome);
}

const secretsOf = ({ agent, params }: FenceDeviceConfig): readonly string[] =>
  findSecretsInParams(
    agent.kind === "command" ? { ...params, command: agent.command.join(" ") } : params,
  );

/**
 * Builds the command line that calls the fence device's agent. Returns an error message if no
 * program can be called, as with manual or watchdog fencing.
 */
async function callOf(
  operation: FenceAgentOperation,
  host: FenceAgentPathsAndNames,
  agents: FenceMetadataCache,
  signal?: AbortSignal,
): Promise<Result<FenceAgentInvocation, string>> {
  const { agent } = operation.device;
  switch (agent.kind) {
    case "fence": {
      const bound = operation.timeout * METADATA_SHARE;
      const traits = await agents.traitsOf(agent.name, bound, signal);
      return buildFenceAgentCall(agent.name, operation, traits, host);
    }
    case "stonith":
      return buildStonithPluginCall(agent.name, operation, host);
    case "command":
      return commandCall(agent.command, operation, host);
    case "manual":
      return refuse("manual fencing requires an administrator to run: hb fence confirm NODE");
    case "watchdog":
      return refuse("watchdog fencing has no agent to call; the target node resets itself");
  }
}

/**
 * Builds the command line for a fence device that runs a custom command. It is `COMMAND… monitor`
 * or `COMMAND… off|on|reboot|status NODE`. NODE is the name by which the device knows the target.
 * The device's parameters are passed as environment variables.
 */
function commandCall(
  [program, ...args]: readonly string[],
  operation: FenceAgentOperation,
  host: FenceAgentPathsAndNames,
): Result<FenceAgentInvocation, string> {
  if (program === undefined) return refuse("the fence command is empty");
  const { action, device, target } = operation;
  return ok({
    programs: fenceProgramPaths(program, host),
    args: [...args, action, ...target === null ? [] : [fencePlugOf(operation)]],
    env: { ...device.params, ...fenceAgentEnv(host) },
  });
}

/**
 * Calls the agents of the fence-agents package, and reads their meta-data. Options are passed as
 * `name=value` lines on standard input, where other users cannot read them.
 *
 * If an agent lacks an action, another action replaces it, as in Pacemaker (fenced, "Remapping").
 * Sources: FenceAgentAPI.md of ClusterLabs' fence-agents, and the meta-data of fence_* (4.12).
 */
import type { FenceAgentOperation } from "../../engine/fencing/mod.ts";
import { type AgentMetadata, parseAgentMetadataXml } from "../../engine/executor/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { hideIpmiPassword, type Millis, reservationKey } from "../../model/mod.ts";
import { runProgram } from "../../host/process/program.ts";
import {
  fenceAgentEnv,
  type FenceAgentInvocation,
  type FenceAgentPathsAndNames,
  fencePlugOf,
  fenceProgramPaths,
} from "./call.ts";

const MAX_BYTES = 1024 * 1024;

/** The part of an agent's meta-data that hb uses. */
export interface FenceTraits {
  /**
   * The names of the agent parameter that selects the node to fence, `plug` or `port`. Empty if the
   * device controls only one node.
   */
  readonly plug: readonly string[];
  /** The agent's actions. Null if they are unknown, in which case every action is attempted. */
  readonly actions: readonly string[] | null;
  readonly canDisableTimeouts: boolean;
  readonly runsIpmitool?: boolean;
  /** How the agent reboots by default: `onoff` or `cycle`. */
  readonly method?: string | null;
}

/**
 * The capabilities that hb assumes for a fence agent whose meta-data is unavailable. The target is
 * passed in both the `plug` and `port` options. That is safe, because agents ignore unknown
 * options.
 */
const UNKNOWN_TRAITS: FenceTraits = {
  plug: ["plug", "port"],
  actions: null,
  canDisableTimeouts: false,
};

/** Reads the meta-data of each agent once. */
export class FenceMetadataCache {
  readonly #known = new Map<string, FenceTraits>();

  constructor(private readonly host: FenceAgentPathsAndNames) {}

  /**
   * Returns the actions and parameters that the fence agent supports. A query that fails or takes
   * longer than `bound` is not cached.
   */
  async traitsOf(name: string, bound: Millis, signal?: AbortSignal): Promise<FenceTraits> {
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const metadata = await queryFenceMetadata(name, this.host, bound, signal);
    if (!metadata.ok) return UNKNOWN_TRAITS;
    const traits = traitsIn(metadata.value);
    this.#known.set(name, traits);
    return traits;
  }
}

/** Queries and parses a fence agent's meta-data. */
export async function queryFenceMetadata(
  name: string,
  host: FenceAgentPathsAndNames,
  timeout: Millis,
  signal?: AbortSignal,
): Promise<Result<AgentMetadata, string>> {
  const outcome = await runProgram(agentQuestion(name, host), {
    timeout,
    keep: "stdout",
    keptBytes: MAX_BYTES,
    input: linesOf([["action", "metadata"]]),
    signal,
  });
  switch (outcome.kind) {
    case "exited":
      return outcome.status === 0
        ? parseAgentMetadataXml(outcome.output)
        : refuse(`${name} did not return its metadata: exit status ${outcome.status}`);
    case "timedOut":
      return refuse(`${name} did not return its metadata in time`);
    case "notSpawned":
      return refuse(outcome.why);
  }
}

/**
 * Extracts the supported actions and parameters from a fence agent's meta-data. `plug` is preferred
 * to its older name, `port`.
 */
function traitsIn({ parameters, actions }: AgentMetadata): FenceTraits {
  const names = parameters.map(({ name }) => name);
  const plug = ["plug", "port"].filter((name) => names.includes(name)).slice(0, 1);
  return {
    plug,
    actions: actions.length === 0 ? null : actions.map(({ name }) => name),
    canDisableTimeouts: names.includes("disable_timeout"),
    runsIpmitool: names.includes("ipmitool_path") && names.includes("sudo_path"),
    method: parameters.find(({ name }) => name === "method")?.default,
  };
}

/** Builds the call of a fence agent, or returns why the agent cannot perform the action. */
export function buildFenceAgentCall(
  name: string,
  operation: FenceAgentOperation,
  traits: FenceTraits,
  host: FenceAgentPathsAndNames,
): Result<FenceAgentInvocation, string> {
  const { device, target } = operation;
  const action = actionOf(name, operation.action, traits);
  if (!action.ok) return action;
  // fence_xvm rejects a second name for its target.
  const isNamed = UNKNOWN_TRAITS.plug.some((option) => Object.hasOwn(device.params, option));
  const plugs = isNamed ? [] : traits.plug.map((option) => [option, fencePlugOf(operation)]);
  const ofTarget = target === null ? {} : { nodename: target, ...Object.fromEntries(plugs) };
  const { params, env } = traits.runsIpmitool
    ? hideIpmiPassword(device.params)
    : { params: device.params, env: {} };
  const options = Object.entries<string>({
    ...ofTarget,
    ...name === "fence_scsi" && target !== null
      ? { key: reservationKey(host.cluster, target) }
      : {},
    ...traits.canDisableTimeouts && !Object.keys(device.params).some(isTimeoutParam)
      ? { disable_timeout: "true" }
      : {},
    ...params,
    action: action.value,
  });
  const broken = options.find(([, value]) => value.includes("\n"));
  if (broken !== undefined) return refuse(`the value of ${broken[0]} has more than one line`);
  const call = agentQuestion(name, host);
  return ok({ ...call, env: { ...call.env, ...env }, input: linesOf(options) });
}

/**
 * Returns true for a parameter that sets one of a fence agent's internal timeouts. If the user sets
 * none of them, hb passes `disable_timeout`, as Pacemaker does. Only the device's `timeout` then
 * applies.
 */
const isTimeoutParam = (name: string): boolean =>
  /^(disable|power|shell|login)[_-]timeout$/.test(name);

const agentQuestion = (name: string, host: FenceAgentPathsAndNames) => ({
  programs: fenceProgramPaths(name, host),
  args: [],
  env: fenceAgentEnv(host),
});

const linesOf = (options: readonly (readonly [string, string])[]): string =>
  options.map(([name, value]) => `${name}=${value}\n`).join("");

/**
 * Maps a fence action to one that the agent supports. If the agent lacks `reboot`, hb runs only
 * `off`. It does not run `on` afterwards, because fence_scsi and fence_brocade would then restore
 * the fenced node's disk access.
 */
function actionOf(
  name: string,
  action: FenceAgentOperation["action"],
  { actions }: FenceTraits,
): Result<string, string> {
  if (actions === null) return ok(action);
  if (!actions.includes("off") && !actions.includes("reboot")) {
    return refuse(`${name} supports neither off nor reboot; use another fence agent`);
  }
  if (action === "monitor" || actions.includes(action)) return ok(action);
  switch (action) {
    case "reboot":
      return ok("off");
    case "status":
      return refuse(`${name} does not support the status action; set verify = false`);
    case "on":
      return refuse(`${name} does not support the on action`);
    case "off":
      return refuse(`${name} does not support the off action; set action = "reboot"`);
  }
}

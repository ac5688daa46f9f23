/** Derives valid parameters and default operations from an agent's meta-data, as pcs does. */
import type { AgentActionMetadata, AgentMetadata } from "../../../engine/executor/mod.ts";
import type { Result } from "../../../base/mod.ts";
import { throwPcsError } from "./command_line.ts";

export interface AgentNameAndMetadata {
  /** The full name, for example ocf:heartbeat:IPaddr2 or stonith:fence_ipmilan. */
  readonly name: string;
  /**
   * The agent's meta-data, or the error from reading it. Null if agents of this class have none.
   */
  readonly metadata: Result<AgentMetadata, string> | null;
}

/** Maps each agent name, as it was typed, to the matching agents on this host. */
export type PcsAgentsByName = ReadonlyMap<string, readonly AgentNameAndMetadata[]>;

export function findPcsAgent(
  typed: string,
  agents: PcsAgentsByName,
  force: boolean,
): AgentNameAndMetadata {
  const matches = agents.get(typed) ?? [];
  const [agent] = matches;
  if (agent === undefined) {
    throwPcsError(
      `no installed agent is named '${typed}'; use a full name such as ocf:heartbeat:IPaddr2 or systemd:nginx (see hb agent list)`,
    );
  }
  if (matches.length > 1) {
    throwPcsError(
      `several agents match '${typed}'; use ${matches.map(({ name }) => name).join(" or ")}`,
    );
  }
  if (agent.metadata?.ok === false && !force) {
    throwPcsError(
      `cannot read the meta-data of ${agent.name}: ${agent.metadata.problem}; install the agent, or use --force`,
    );
  }
  return agent;
}

/**
 * Matches the parameters that Pacemaker accepts on any resource or fence device, although the
 * agent's meta-data does not list them.
 */
const IMPLICIT = /^(?:pcmk_\w+|priority|provides|trace_ra|trace_file)$/;

export function checkAgentParameterNames(
  { name, metadata }: AgentNameAndMetadata,
  given: readonly string[],
): void {
  if (!metadata?.ok) return;
  const known = metadata.value.parameters.map((parameter) => parameter.name);
  const unknown = given.find((key) => !known.includes(key) && !IMPLICIT.test(key));
  if (unknown === undefined) return;
  throwPcsError(
    `${name} has no parameter '${unknown}'; use --force, or one of: ${known.join(", ")}`,
  );
}

export function checkRequiredParameters(
  { name, metadata }: AgentNameAndMetadata,
  given: readonly string[],
): void {
  if (!metadata?.ok) return;
  const present = [...given, ...name.startsWith("stonith:") ? ["action", "port", "plug"] : []];
  const missing = metadata.value.parameters.find(({ name, oldName, required, deprecated }) =>
    required && !deprecated && !present.includes(name) && !present.includes(oldName)
  );
  if (missing !== undefined) throwPcsError(`${name} requires the parameter '${missing.name}'`);
}

/** The attributes of an operation, including its name. */
export type PcsOperationAttributes = Readonly<Record<string, string>>;

/**
 * The monitor interval and operation timeout that Pacemaker advises for agent classes that provide
 * no meta-data.
 */
const BUILT_IN: Readonly<Record<string, { timeout: string; interval: string }>> = {
  systemd: { timeout: "100s", interval: "60s" },
  service: { timeout: "100s", interval: "60s" },
  lsb: { timeout: "15s", interval: "15s" },
};

/**
 * Returns the operations that pcs adds by default. They always include a monitor, even if the agent
 * advises none.
 */
export function defaultOperationsOfAgent(
  { name, metadata }: AgentNameAndMetadata,
  isPromotable: boolean,
): readonly PcsOperationAttributes[] {
  const builtIn = BUILT_IN[name.split(":")[0] ?? ""];
  if (builtIn !== undefined) {
    const { timeout } = builtIn;
    return [{ name: "monitor", ...builtIn }, { name: "start", timeout }, { name: "stop", timeout }];
  }
  const all = metadata?.ok ? metadata.value.actions.map(operationOf) : [];
  // Keep the operations that have a role if the resource is promotable. Do the same if all of the
  // agent's monitors have a role. Such a resource will probably be made promotable later.
  const keepsRoles = isPromotable || all.every(({ name, role }) => name !== "monitor" || role);
  const advised = all.filter(({ name, role }) =>
    name === "promote" || name === "demote" ? isPromotable : keepsRoles || !role
  );
  return advised.some(({ name }) => name === "monitor")
    ? advised
    : [...advised, { name: "monitor" }];
}

const operationOf = (
  { name, timeout, interval, depth, role, startDelay }: AgentActionMetadata,
): PcsOperationAttributes => ({
  name,
  ...timeout ? { timeout: `${timeout}ms` } : {},
  ...name === "monitor" && interval !== null ? { interval: `${interval}ms` } : {},
  ...name === "monitor" && startDelay ? { "start-delay": `${startDelay}ms` } : {},
  ...depth > 0 ? { OCF_CHECK_LEVEL: String(depth) } : {},
  ...role ? { role } : {},
});

/** Test fixtures for agents: a host, resources and operations. */
import {
  type AgentAction,
  asNodeName,
  asResourceId,
  parseAgentRef,
  type ResourceConfig,
} from "../../../../src/model/mod.ts";
import type {
  AgentExecutionEnvironment,
  ResourceAgentOperation,
} from "../../../../src/engine/executor/mod.ts";

export const HOST: AgentExecutionEnvironment = {
  cluster: "web",
  node: asNodeName("node1"),
  stateDir: "/run/hb/agents",
  ocfRoot: "/usr/lib/ocf",
  initDir: "/etc/init.d",
  heartbeatDir: "/etc/ha.d/resource.d",
  tools: "/run/hb/bin",
  socket: "/run/hb/hb.sock",
};

/** Builds a resource. `agent` uses the syntax of cluster.toml. */
export function resource(
  agent: string,
  params: Readonly<Record<string, string>> = {},
): ResourceConfig {
  const parsed = parseAgentRef(agent);
  if (!parsed.ok) throw new Error(parsed.problem);
  return {
    id: asResourceId("r1"),
    agent: parsed.value,
    params,
    prefer: [],
    monitors: [],
    timeouts: {},
    onFail: {},
    meta: {},
    utilization: {},
    migrationThreshold: 1_000_000,
    failureTimeout: 0,
    stickiness: 0,
  };
}

let operations = 0;

export const operation = (
  agent: string | ResourceConfig,
  action: AgentAction,
  changes: Partial<ResourceAgentOperation> = {},
): ResourceAgentOperation => ({
  id: ++operations,
  resource: typeof agent === "string" ? resource(agent) : agent,
  action,
  depth: 0,
  interval: 0,
  role: null,
  meta: {},
  timeout: 20_000,
  ...changes,
});

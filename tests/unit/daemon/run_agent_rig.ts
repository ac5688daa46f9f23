/** Runs agents in a temporary directory. */
import {
  type AgentExecutionEnvironment,
  interpretAgentOutcome,
  type ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import { runAgentOperation } from "../../../src/daemon/agent/run_agent.ts";
import { HOST } from "../engine/executor/agents.ts";

/** Runs `act` with a host whose scripts and state are in a temporary directory. */
export async function onHost(
  act: (host: AgentExecutionEnvironment, dir: string) => Promise<void>,
): Promise<void> {
  const dir = await Deno.makeTempDir();
  try {
    const host = { ...HOST, stateDir: dir, initDir: dir, heartbeatDir: `${dir}/resource.d` };
    await act(host, dir);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

export async function run(
  operation: ResourceAgentOperation,
  host: AgentExecutionEnvironment,
): Promise<string> {
  const outcome = await runAgentOperation(operation, host);
  const { verdict, text, reason } = interpretAgentOutcome(
    operation.resource.agent,
    operation.action,
    outcome,
  );
  return `${verdict} (${text}) ${reason}`.trim();
}

/** Runs `ocf:hb:check` as the daemon does. */
import {
  type AgentExecutionEnvironment,
  interpretAgentOutcome,
} from "../../../src/engine/executor/mod.ts";
import { runAgentOperation } from "../../../src/daemon/agent/run_agent.ts";
import type { AgentAction } from "../../../src/model/mod.ts";
import { HOST, operation, resource } from "../engine/executor/agents.ts";

interface CheckFixture {
  /**
   * Runs one action of the check agent. Returns the result as the engine interprets it, followed by
   * the reason, for example "failed command is missing".
   */
  readonly act: (action: AgentAction, params?: Readonly<Record<string, string>>) => Promise<string>;
  /**
   * Returns all values that the check agent has written to its node attribute so far, separated by
   * spaces.
   */
  readonly reportedValues: () => string;
  readonly dir: string;
}

export async function withCheck(play: (stage: CheckFixture) => Promise<void>): Promise<void> {
  const dir = await Deno.makeTempDir();
  const values: string[] = [];
  const host: AgentExecutionEnvironment = { ...HOST, stateDir: dir, tools: dir };
  const act: CheckFixture["act"] = async (action, params = {}) => {
    const check = resource("ocf:hb:check", {
      command: `test -e ${dir}/well`,
      timeout: "15",
      ...params,
    });
    const run = operation(check, action, { interval: action === "monitor" ? 1000 : 0 });
    const outcome = await runAgentOperation(run, host);
    if (outcome.kind === "exited" && outcome.attribute) {
      values.push(outcome.attribute.value ?? "deleted");
    }
    const { verdict, reason } = interpretAgentOutcome(check.agent, action, outcome);
    return `${verdict} ${reason}`.trim();
  };
  const reportedValues = () => values.join(" ");
  try {
    await play({ act, reportedValues, dir });
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

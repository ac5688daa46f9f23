/**
 * Finds a syntax test that reads other files than the server, because the unit's ExecStart has
 * changed. hb does not replace the test, because the administrator may have chosen it.
 */
import { shellCommand } from "../../../base/mod.ts";
import { formatTomlValue } from "../../../config/mod.ts";
import {
  isSyntaxTest,
  knownProgramsOf,
  type ResourceConfig,
  serverConfigurationOf,
} from "../../../model/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { readText } from "../../../host/file/text_file.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { readStartCommand, type Shell } from "../../../host/facts/start_command.ts";

type Problem = StandbyReadinessProblem | null;

const runScript = (script: string) => runHostUtility(["sh", "-c", script], 10_000, 65_536);

const THIS_HOST: Shell = {
  run: async (script) => (await runScript(script)).output,
  succeeds: async (script) => (await runScript(script)).status === 0,
  read: (path) => readText(path, 0.25).then((text) => text.ok ? text.value : null),
};

/**
 * Runs the preflight. If the test that suits the unit has the opposite result, the problem names the
 * command that replaces it.
 */
export async function runPreflightBesideUnit(
  { id, agent, preflight = [] }: Pick<ResourceConfig, "id" | "agent" | "preflight">,
  run: (command: readonly string[]) => Promise<Problem>,
  host: Shell = THIS_HOST,
): Promise<Problem> {
  const problem = await run(preflight);
  const programs = knownProgramsOf(agent.type);
  if (agent.class !== "systemd" || programs.length === 0 || !isSyntaxTest(preflight)) {
    return problem;
  }
  const started = serverConfigurationOf(programs, await readStartCommand(host, agent.type));
  if (started === null || started.test.join() === preflight.join()) return problem;
  const isCovered = started.selectors.every((value) =>
    preflight.some((one) => one.endsWith(value))
  );
  if (problem === null ? isCovered : problem.kind !== "preflight") return problem;
  const other = await run(started.test);
  if (problem === null ? other?.kind !== "preflight" : other !== null) return problem;
  const repair = shellCommand([
    "hb",
    "set",
    `resource.${id}.preflight`,
    formatTomlValue(started.test),
  ]);
  const reason = `its preflight tests other files than its unit starts. Run: ${repair}. ` +
    `The ${(problem ?? other)?.reason}`;
  // hb may have misread the unit, so only the configured test can raise an alarm.
  return { kind: problem === null ? "inconclusive" : "preflight", reason };
}

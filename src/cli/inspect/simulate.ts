/**
 * `hb simulate`: predicts the cluster's next actions and the resulting state, without changing
 * anything.
 */
import { ok, refuse } from "../../base/mod.ts";
import {
  buildSimulationResultJson,
  describeOrderingCycle,
  renderSimulationLines,
} from "../../views/simulation/mod.ts";
import { AGAINST_ACTIVE_CONFIG_OPTION_VALUE } from "../check/against.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { CONTROL_SOCKET_OPTION, fetchConfigText, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { jsonLines } from "../format.ts";
import {
  prepareSimulation,
  SIMULATED_EVENT_OPTIONS,
  SIMULATION_SOURCE_OPTIONS,
} from "./simulation_source.ts";
import type { CliIo } from "../io.ts";

export const simulateCommand: Command = {
  name: "simulate",
  operands: `[FILE|${AGAINST_ACTIVE_CONFIG_OPTION_VALUE}]`,
  summary: "Simulate the cluster's next actions and the resulting state",
  details:
    `FILE is a cluster.toml. Specify "${AGAINST_ACTIVE_CONFIG_OPTION_VALUE}" to read the live\n` +
    "state. The cluster does not change. The output has the format of crm_simulate -S.",
  examples: [
    { args: "running --node-down node1", purpose: "Show what would happen if node1 failed" },
  ],
  options: [
    ...SIMULATION_SOURCE_OPTIONS,
    ...SIMULATED_EVENT_OPTIONS,
    CONTROL_SOCKET_OPTION,
    { name: "verify", help: "Only report configuration problems, as crm_verify does" },
    { name: "scores", help: "Show each resource's score on each node" },
    { name: "json", help: "Print JSON, with reasons and scores" },
  ],
  run: async (given, io) => {
    const [file] = given.operands;
    const cluster = file === undefined
      ? null
      : { file, running: file === AGAINST_ACTIVE_CONFIG_OPTION_VALUE };
    const source = await prepareSimulation(given, withRunning(given, io), cluster);
    if (!source.ok) return printCommandFailure(source.problem, io);
    if (given.flags.has("verify")) return ExitCode.done;
    const simulation = source.value.simulate();
    if (given.flags.has("json")) {
      io.print(jsonLines(buildSimulationResultJson(simulation)));
    } else {
      const options = { date: source.value.date, scores: given.flags.has("scores") };
      io.tabulate(renderSimulationLines(simulation, options));
    }
    const stuck = describeOrderingCycle(simulation);
    if (stuck === null) return ExitCode.done;
    io.printError(stuck);
    return ExitCode.couldNot;
  },
};

/**
 * Returns a copy of `io`, the CLI's I/O interface, with a changed `readFile`. Reading the file
 * name "running" returns the daemon's active configuration.
 */
const withRunning = (given: ParsedArgs, io: CliIo): CliIo => ({
  ...io,
  readFile: async (path, largest) => {
    if (path !== AGAINST_ACTIVE_CONFIG_OPTION_VALUE) return await io.readFile(path, largest);
    const text = await fetchConfigText(given, io);
    return text.ok ? ok(text.value) : refuse(text.problem.text);
  },
});

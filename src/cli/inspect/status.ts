/** `hb status`: shows the cluster status, with crm_mon's layout and short options. */
import {
  formatElapsedTime,
  nagiosResultForMissingStatus,
  nagiosResultOf,
  RECHECK_FAILOVER_STATUS_URL_PATH,
  renderStatusText,
  type StatusContentCliFlags,
} from "../../views/status/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import {
  CONTROL_SOCKET_OPTION,
  controlSocketPath,
  fetchDaemonStatus,
  fetchDaemonText,
  parseStatusDocument,
  printCommandFailure,
} from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { jsonLines } from "../format.ts";
import type { CliIo } from "../io.ts";

/** The refresh interval of `--watch`, in milliseconds. */
const REFRESH = 1000;

export const statusCommand: Command = {
  name: "status",
  operands: "",
  summary: "Show the state of nodes and resources, and any warnings",
  details: "The layout and the short options match crm_mon.",
  examples: [
    { args: "-1Afr", purpose: "Include attributes, fail counts and inactive resources" },
  ],
  options: [
    { name: "once", letter: "1", help: "Print the status once (default)" },
    { name: "attributes", letter: "A", help: "Show node attributes" },
    { name: "failcounts", letter: "f", help: "Show fail counts" },
    {
      name: "inactive",
      letter: "r",
      help: "Also show inactive resources and recent events",
    },
    { name: "by-node", letter: "n", help: "Group resources by node" },
    { name: "operations", letter: "o", help: "Show the operations of each resource" },
    { name: "timing", letter: "t", help: "Show operations with timing details" },
    { name: "fencing", letter: "m", help: "Show fence devices and the fencing history" },
    { name: "json", help: "Print the full status as JSON" },
    { name: "nagios", help: "Print one line and exit with 0 OK, 1 WARN, 2 CRIT or 3 UNKNOWN" },
    { name: "watch", help: "Refresh every second" },
    CONTROL_SOCKET_OPTION,
  ],
  run: async (given, io) => {
    if (given.flags.has("nagios")) return await showNagios(given, io);
    const show = given.flags.has("json") ? showJson : showScreen;
    if (!given.flags.has("watch")) return await show(given, io);
    for (;;) {
      if (io.colour) io.clear();
      await show(given, io);
      await io.pause(REFRESH);
    }
  },
};

async function showScreen(given: ParsedArgs, io: CliIo): Promise<ExitCode> {
  const document = await fetchDaemonStatus(given, io, RECHECK_FAILOVER_STATUS_URL_PATH);
  if (!document.ok) {
    if (document.problem.code === ExitCode.noDaemon) await showLast(given, io);
    return printCommandFailure(document.problem, io);
  }
  const format = { colour: io.colour, headline: io.isTerminal };
  io.draw(renderStatusText(document.value, flagsOf(given), format));
  return ExitCode.done;
}

/**
 * Shows the last status that the daemon saved, if the daemon is not running. A notice with the age
 * of that status comes first, because the cluster may have changed since.
 */
async function showLast(given: ParsedArgs, io: CliIo): Promise<void> {
  const text = await io.readFile(
    controlSocketPath(given, io).replace(/[^/]*$/, "status.json"),
  );
  const last = text.ok ? parseStatusDocument(text.value) : null;
  if (last === null) return;
  const age = formatElapsedTime(io.wallClock() * 1000 - last.madeAt);
  io.print([
    `hb is not running on this node. This status was saved ${age} ago and may be out of date:`,
    "",
  ]);
  io.draw(renderStatusText(last, flagsOf(given), { colour: io.colour }));
}

async function showJson(given: ParsedArgs, io: CliIo): Promise<ExitCode> {
  const body = await fetchDaemonText(RECHECK_FAILOVER_STATUS_URL_PATH, given, io);
  if (!body.ok) return printCommandFailure(body.problem, io);
  io.print(jsonLines(JSON.parse(body.value)));
  return ExitCode.done;
}

/**
 * Prints exactly one Nagios line, even on an error, because a monitoring system accepts no other
 * output.
 */
async function showNagios(given: ParsedArgs, io: CliIo): Promise<number> {
  const document = await fetchDaemonStatus(given, io, RECHECK_FAILOVER_STATUS_URL_PATH);
  const { code, line } = document.ok
    ? nagiosResultOf(document.value)
    : nagiosResultForMissingStatus(document.problem.text);
  io.print(line);
  return code;
}

const flagsOf = ({ flags }: ParsedArgs): StatusContentCliFlags => ({
  attributes: flags.has("attributes"),
  failcounts: flags.has("failcounts"),
  inactive: flags.has("inactive"),
  byNode: flags.has("by-node"),
  operations: flags.has("operations"),
  timing: flags.has("timing"),
  fencing: flags.has("fencing"),
});

/** `hb tool`: the commands of Pacemaker and Heartbeat, for resource agents and administrators. */
import {
  type ConfigEditToApply,
  didToolCallFailWithMessage,
  FAILED_TOOL_CALL_URL_PATH,
  type HbCommandsToRun,
  IMITATED_TOOL_NAMES,
  type ImitatedToolDependencies,
  runImitatedTool,
} from "../interop/tools/mod.ts";
import { ok, refuse, type Result } from "../base/mod.ts";
import { asNodeName } from "../model/mod.ts";
import type { Command, CommandRegistry, ParsedArgs } from "./command.ts";
import { submit } from "./control/submit.ts";
import {
  type CommandFailure,
  fetchConfigText,
  fetchDaemonStatus,
  postToDaemon,
} from "./daemon_client.ts";
import { ExitCode, printUsageError } from "./exit_code.ts";
import { wrapWords } from "./help/help.ts";
import type { CliIo } from "./io.ts";

export const toolCommand: Command = {
  name: "tool",
  operands: "NAME [ARGUMENT…]",
  fewest: 0,
  summary: "Emulate a Pacemaker or Heartbeat command",
  details:
    "Options, output and exit statuses match Pacemaker 2.1, Heartbeat 3 and crmsh 4 for the\n" +
    "supported features. hb install links Pacemaker's commands into /usr/sbin if the originals\n" +
    "are absent. You can also create symlinks yourself:\n\n" +
    "  ln -s $(command -v hb) /usr/local/sbin/crm_mon\n" +
    "  for name in $(hb tool --names); do ln -s $(command -v hb) /usr/local/sbin/$name; done\n\n" +
    "NAME is one of:\n" +
    wrapWords(IMITATED_TOOL_NAMES).join("\n"),
  examples: [{ args: "crm_mon -1", purpose: "Print the cluster status as crm_mon does" }],
  options: [{ name: "names", help: "Print the command names, one per line" }],
  verbatim: true,
  run: async (given, io, commands) => {
    if (given.flags.has("names")) {
      io.print(IMITATED_TOOL_NAMES);
      return ExitCode.done;
    }
    const resource = io.environment("OCF_RESOURCE_INSTANCE");
    return resource
      ? await emulateForAgent(resource, given, io, commands)
      : await emulate(given, io, commands);
  },
};

/**
 * Runs an emulated Pacemaker command that a resource agent has called. If hb rejects the command,
 * this also logs the error through the daemon.
 */
async function emulateForAgent(
  resource: string,
  given: ParsedArgs,
  io: CliIo,
  commands: CommandRegistry,
): Promise<number> {
  const errors: string[] = [];
  const printError: CliIo["printError"] = (lines) => {
    errors.push(...[lines].flat());
    io.printError(lines);
  };
  const status = await emulate(given, { ...io, printError }, commands);
  if (status !== DISCONNECTED && didToolCallFailWithMessage(status, errors)) {
    const call = { resource, command: given.operands, status, errors };
    await postToDaemon("log the refusal", FAILED_TOOL_CALL_URL_PATH, call, given, io);
  }
  return status;
}

async function emulate(
  given: ParsedArgs,
  io: CliIo,
  commands: CommandRegistry,
): Promise<number> {
  const [name, ...args] = given.operands;
  const outcome = await runImitatedTool(name ?? "", args, toolIo(given, io, commands));
  if (typeof outcome === "number") return outcome;
  if (outcome !== null) return await runInstead(outcome, given, io, commands);
  return printUsageError(
    "tool",
    name === undefined ? "missing command name" : `unknown command ${name}`,
    io,
  );
}

async function runInstead(
  outcome: HbCommandsToRun | ConfigEditToApply,
  given: ParsedArgs,
  io: CliIo,
  { run }: CommandRegistry,
): Promise<number> {
  const commands = "hb" in outcome ? outcome.hb : outcome.afterwards ?? [];
  const steps = commands.map((words) => () => run(words, { ...io, isImitating: true }));
  if ("edit" in outcome) {
    const { editConfigOnAllNodes } = await import("./config/change_config.ts");
    const forceChecks = given.operands.some((word) => word === "--force" || word === "-F");
    steps.unshift(() =>
      editConfigOnAllNodes({ ...outcome, forceChecks, isUnjudged: true }, given, io)
    );
  }
  for (const step of steps) {
    const status = await step();
    if (status !== ExitCode.done) {
      return outcome.failed ?? (status === ExitCode.noDaemon ? DISCONNECTED : status);
    }
  }
  return ExitCode.done;
}

/** Pacemaker's CRM_EX_DISCONNECT. */
const DISCONNECTED = 102;

/**
 * Provides the emulated Pacemaker commands with their output functions and their connection to the
 * daemon. If a resource agent calls a command, $HB_SOCKET holds the path of the daemon's socket.
 */
const toolIo = (
  given: ParsedArgs,
  io: CliIo,
  commands: CommandRegistry,
): ImitatedToolDependencies => ({
  print: (line) => io.tabulate([line]),
  printError: io.printError,
  environment: io.environment,
  status: async (ifStopped) => {
    const answer = await fetchDaemonStatus(given, io);
    return ifStopped !== undefined && !answer.ok && answer.problem.isStopped
      ? refuse(ifStopped)
      : reasonOnly(answer);
  },
  config: async () => reasonOnly(await fetchConfigText(given, io)),
  ask: async (path, body) => {
    const taken = await submit({ what: "apply the change", path, body }, given, io);
    return taken.ok ? null : taken.problem.text;
  },
  // Let commands such as crm_mon refresh continuously only on a color terminal. Otherwise they
  // print once.
  watched: io.colour,
  clock: io,
  describeAgents: async (config) => {
    const { queryAgentMetadata } = await import("./check/agent_metadata.ts");
    return queryAgentMetadata(
      config,
      asNodeName(io.hostname()),
      io.hostFacts(config.keysFile),
      io,
    );
  },
  host: {
    readFile: (path) => io.readFile(path, MAX_BATCH),
    writeFile: (path, text) => io.writeBytes(path, new TextEncoder().encode(text)),
    findAgents: async (names) => (await import("./pcs_agents.ts")).resolvePcsAgents(names, io),
    listAgents: async () => (await import("./pcs_agents.ts")).listResourceAndFenceAgents(io),
    administer: async (request) =>
      request.action === "setup"
        ? (await import("./setup/pcs_setup.ts")).runPcsClusterSetup(request, io)
        : (await import("./setup/pcs_nodes.ts")).runPcsAuthOrServiceCommand(request, given, io),
    run: (request) => runInstead(request, given, io, commands),
    awaitIdle: async (timeout, started) =>
      (await import("./control/await_idle.ts")).waitUntilClusterIsIdle(
        timeout,
        started,
        given,
        io,
      ),
  },
});

/**
 * The size limit in MiB for reading a CIB file that pcs edits. A CIB is about ten times as large as
 * its cluster.toml.
 */
const MAX_BATCH = 128;

const reasonOnly = <Value>(answer: Result<Value, CommandFailure>): Result<Value, string> =>
  answer.ok ? ok(answer.value) : refuse(answer.problem.text);

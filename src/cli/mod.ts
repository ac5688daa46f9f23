/**
 * The `hb` commands. Each command parses its arguments, calls other modules and prints the result.
 *
 * `mod.ts` selects the `Command`, `arguments.ts` parses its arguments, and the command reaches the
 * control socket, files and terminal through `CliIo`. A call through a symlink such as `crm_mon`
 * becomes `hb tool crm_mon`. `interop/tools` handles that call, and may run hb commands in turn.
 *
 * The top level has the code that the commands share, and `hb run`, `hb tool` and `hb version`. The
 * other commands are in these directories:
 *
 *     check/     check and agent: validate a configuration, its host and its agents
 *     config/    apply, set, config and the commands that edit cluster.toml; convert, keygen
 *     control/   move, ban, standby, start, stop, maintenance, cleanup, fence, drill and others
 *     demo/      demo; lab/ runs clusters in network namespaces, also for the tests
 *     deploy/    deploy: copies a service's files to the other nodes over SSH
 *     help/      the text of hb help, the man pages and bash completion
 *     inspect/   status, why, history, explain, simulate, failcount, node and resource lists
 *     install/   install: the executable, systemd units, symlinks and firewall ports
 *     rejoin/    rejoin: makes a former PostgreSQL primary a standby
 *     report/    report: collects a diagnostic archive from all nodes
 *     setup/     setup, node add, link add, service add and the others that work over SSH
 *     ssh/       the root shell, procedure, errors and queries that setup/ and deploy/ share
 *
 * Invariants
 * - Usage, help and argument validation come from one table of commands, so they always agree.
 * - Commands do their I/O through `CliIo`. `hb demo` is the exception.
 * - Results go to standard output and errors to standard error.
 * - The exit status identifies the cause of a failure (`exit_code.ts`).
 *
 * Commands load on demand. Loading all of hb would take longer than most commands run, and would
 * delay the daemon's first heartbeat.
 */
import { findClosestSpelling, ok } from "../base/mod.ts";
import { DISK_USERS_OPTION, FILE_SCAN_OPTION, PGSQL_LOGIN_OPTION } from "../model/mod.ts";
import { parseArguments } from "./arguments.ts";
import { printInternalError } from "./bug.ts";
import type { Command, CommandWithHeading, ParsedArgs } from "./command.ts";
import { ExitCode, printUsageError } from "./exit_code.ts";
import { formatCommandHelp, formatHelpOverview } from "./help/help.ts";
import { productionCliIo } from "./production_io.ts";
import { type CliIo, type UnescapedCliIo, withControlCharsEscapedInOutput } from "./io.ts";

const help: Command = {
  name: "help",
  operands: "[COMMAND] [KEY]",
  summary: "List all commands, or describe one command",
  details: "hb help config describes the keys of cluster.toml, or only KEY.",
  examples: [
    { args: "config deadtime", purpose: "Describe the configuration key deadtime" },
  ],
  options: [],
  run: async ({ operands: [name, key] }, io) => {
    if (Object.hasOwn(COMMANDS, `${name} ${key}`)) return await explain(`${name} ${key}`, io);
    if (name !== "config") {
      return key === undefined
        ? await explain(name, io)
        : printUsageError("help", `too many arguments: ${JSON.stringify(key)}`, io);
    }
    const { configKeyHelp, allConfigKeysHelp } = await import("./help/config_help.ts");
    if (key === undefined) {
      const status = await explain(name, io);
      io.print(allConfigKeysHelp());
      return status;
    }
    const found = configKeyHelp(key);
    if (found.ok) io.print(found.value);
    else io.printError([`Cannot explain ${key}: ${found.problem}`, "Try: hb help config"]);
    return found.ok ? ExitCode.done : ExitCode.usage;
  },
};

type Loaders = Readonly<Record<string, () => Promise<Command>>>;

/** The table of commands, in the order of the help. The headings follow the manual's sections. */
const COMMANDS_BY_HEADING: Readonly<Record<string, Loaders>> = {
  "Start": {
    demo: async () => (await import("./demo/demo.ts")).demoCommand,
    install: async () => (await import("./install/install.ts")).installCommand,
    setup: async () => (await import("./setup/setup.ts")).setupCommand,
    keygen: async () => (await import("./config/keygen.ts")).keygenCommand,
    run: async () => (await import("./run.ts")).runDaemonCommand,
  },
  "Operate: inspect": {
    status: async () => (await import("./inspect/status.ts")).statusCommand,
    why: async () => (await import("./inspect/why.ts")).whyCommand,
    history: async () => (await import("./inspect/history.ts")).historyCommand,
    explain: async () => (await import("./inspect/explain.ts")).explainCommand,
    simulate: async () => (await import("./inspect/simulate.ts")).simulateCommand,
    failcount: async () => (await import("./inspect/failcount.ts")).failcountCommand,
    check: async () => (await import("./check/check.ts")).checkCommand,
    report: async () => (await import("./report/report.ts")).diagnosticReportCommand,
    agent: async () => (await import("./check/agent.ts")).agentCommand,
    "node list": async () => (await import("./inspect/list.ts")).nodeListCommand,
    "resource list": async () => (await import("./inspect/list.ts")).resourceListCommand,
    "constraint list": async () => (await import("./config/constraint.ts")).constraintListCommand,
  },
  "Operate: control": {
    standby: async () => (await import("./control/standby.ts")).standbyCommand,
    online: async () => (await import("./control/online.ts")).onlineCommand,
    start: async () => (await import("./control/start_stop.ts")).startCommand,
    stop: async () => (await import("./control/start_stop.ts")).stopCommand,
    restart: async () => (await import("./control/start_stop.ts")).restartCommand,
    reload: async () => (await import("./control/reload.ts")).reloadCommand,
    move: async () => (await import("./control/move.ts")).moveCommand,
    ban: async () => (await import("./control/ban.ts")).banCommand,
    clear: async () => (await import("./control/ban.ts")).clearBansCommand,
    takeover: async () => (await import("./control/takeover.ts")).takeoverCommand,
    drill: async () => (await import("./control/drill.ts")).drillCommand,
    cleanup: async () => (await import("./control/cleanup.ts")).cleanupCommand,
    "accept-data-loss": async () =>
      (await import("./control/accept_data_loss.ts")).acceptDataLossCommand,
    acknowledge: async () => (await import("./control/acknowledge.ts")).acknowledgeCommand,
    rejoin: async () => (await import("./rejoin/rejoin.ts")).rejoinCommand,
    unmanage: async () => (await import("./control/manage.ts")).unmanageCommand,
    manage: async () => (await import("./control/manage.ts")).manageCommand,
    maintenance: async () => (await import("./control/manage.ts")).maintenanceCommand,
    fence: async () => (await import("./control/fence.ts")).fenceCommand,
    attribute: async () => (await import("./control/attribute.ts")).attributeCommand,
  },
  "Operate: configure": {
    config: async () => (await import("./config/config.ts")).configCommand,
    "config edit": async () => (await import("./config/config_edit.ts")).configEditCommand,
    "config history": async () => (await import("./config/config_history.ts")).configHistoryCommand,
    "config diff": async () => (await import("./config/config_history.ts")).configDiffCommand,
    "config rollback": async () =>
      (await import("./config/config_history.ts")).configRollbackCommand,
    "config schema": async () => (await import("./config/config_schema.ts")).configSchemaCommand,
    apply: async () => (await import("./config/apply.ts")).applyCommand,
    set: async () => (await import("./config/apply.ts")).setConfigValueCommand,
    "node add": async () => (await import("./setup/node_add.ts")).nodeAddCommand,
    "node remove": async () => (await import("./setup/node_remove.ts")).nodeRemoveCommand,
    "link add": async () => (await import("./setup/link.ts")).linkAddCommand,
    "link remove": async () => (await import("./setup/link.ts")).linkRemoveCommand,
    "service add": async () => (await import("./setup/service_add.ts")).serviceAddCommand,
    "resource add": async () => (await import("./config/edit_resources.ts")).resourceAddCommand,
    "resource remove": async () =>
      (await import("./config/edit_resources.ts")).resourceRemoveCommand,
    "group add": async () => (await import("./config/edit_resources.ts")).groupAddCommand,
    "group remove": async () => (await import("./config/edit_resources.ts")).groupRemoveCommand,
    "clone add": async () => (await import("./config/edit_resources.ts")).cloneAddCommand,
    "clone remove": async () => (await import("./config/edit_resources.ts")).cloneRemoveCommand,
    "constraint add": async () => (await import("./config/constraint.ts")).constraintAddCommand,
    "constraint remove": async () =>
      (await import("./config/constraint.ts")).constraintRemoveCommand,
    "fence add": async () => (await import("./config/edit_fence_devices.ts")).fenceAddCommand,
    "fence remove": async () => (await import("./config/edit_fence_devices.ts")).fenceRemoveCommand,
    "alert add": async () => (await import("./config/edit_alerts.ts")).alertAddCommand,
    "alert remove": async () => (await import("./config/edit_alerts.ts")).alertRemoveCommand,
    "alert test": async () => (await import("./setup/alert_trial.ts")).alertTestCommand,
    deploy: async () => (await import("./deploy/deploy.ts")).deployCommand,
    "key rotate": async () => (await import("./setup/key_rotate.ts")).keyRotateCommand,
  },
  "Migrate": {
    convert: async () => (await import("./config/convert.ts")).convertCommand,
    tool: async () => (await import("./tool.ts")).toolCommand,
  },
  "Reference": {
    help: () => Promise.resolve(help),
    completion: async () => (await import("./help/completion.ts")).completionCommand,
    version: async () => (await import("./version.ts")).versionCommand,
  },
};

const COMMANDS: Loaders = Object.assign({}, ...Object.values(COMMANDS_BY_HEADING));

/** Loads every command, in the order of the help. */
export const allCommands = (): Promise<readonly CommandWithHeading[]> =>
  Promise.all(
    Object.entries(COMMANDS_BY_HEADING).flatMap(([heading, loaders]) =>
      Object.values(loaders).map(async (load) => ({ ...await load(), heading }))
    ),
  );

/** Loads the named command, or returns undefined if it does not exist. */
const commandOf = (name: string): Promise<Command> | undefined =>
  Object.hasOwn(COMMANDS, name) ? COMMANDS[name]?.() : undefined;

/** The entry point of the executable. Runs the command line and returns the exit status. */
export async function main(
  args: readonly string[],
  outside: UnescapedCliIo = productionCliIo,
): Promise<number> {
  const io = withControlCharsEscapedInOutput(outside);
  try {
    return await runCommand(await withCalledName(args, io), io);
  } catch (error) {
    return printInternalError(error, args, io);
  }
}

/**
 * If hb was invoked through a symlink such as crm_mon, rewrites the arguments to `hb tool NAME …`.
 *
 * For program names such as `hb`, `hb-0.2` and `deno`, it returns early. Importing the list of
 * tools would delay the daemon's first heartbeat.
 */
async function withCalledName(
  args: readonly string[],
  { calledAs }: CliIo,
): Promise<readonly string[]> {
  if (/^(hb|deno)\b/.test(calledAs)) return args;
  const { IMITATED_TOOL_NAMES } = await import("../interop/tools/mod.ts");
  return IMITATED_TOOL_NAMES.includes(calledAs) ? ["tool", calledAs, ...args] : args;
}

/** Parses the arguments, runs the named hb command and returns its exit status. */
async function runCommand(args: readonly string[], io: CliIo): Promise<number> {
  if (args[0] === PGSQL_LOGIN_OPTION) {
    io.print(await (await import("../daemon/mod.ts")).runPgsqlLoginLazily(args.slice(1)));
    return ExitCode.done;
  }
  if (args[0] === FILE_SCAN_OPTION) {
    io.print(await (await import("../daemon/mod.ts")).runFileScanLazily());
    return ExitCode.done;
  }
  if (args[0] === DISK_USERS_OPTION) {
    const isServed = await (await import("../daemon/mod.ts")).serveDiskRequestLazily(io.print);
    return isServed ? ExitCode.done : ExitCode.usage;
  }
  const [name, ...rest] = joinSubcommand(spellOutName(args));
  if (name === undefined) {
    io.printError(await overview());
    return ExitCode.usage;
  }
  const command = await commandOf(name);
  if (command === undefined) {
    const verbs = subcommandsOf(name).map((each) => each.slice(name.length + 1));
    if (verbs.length === 0) return refuseName(name, io);
    if (rest[0] === "--help" || rest[0] === "-h") return await explain(name, io);
    return printUsageError(name, `expected one of these subcommands: ${verbs.join(", ")}`, io);
  }
  const given = isForOthers(command, rest) ? ok(untouched(rest)) : parseArguments(command, rest);
  if (!given.ok) return printUsageError(name, given.problem, io);
  if (given.value.flags.has("help")) return await explain(name, io);
  // Report uncaught errors as bugs, except for `hb run`, whose daemon installs its own handler.
  if (name !== "run") io.onStray((error) => printInternalError(error, args, io));
  return await command.run(given.value, io, { all: allCommands, run: runCommand });
}

/**
 * Joins the first two arguments into one if they name a two-word command, as in `hb config edit`.
 */
function joinSubcommand(args: readonly string[]): readonly string[] {
  const name = args.slice(0, 2).join(" ");
  return Object.hasOwn(COMMANDS, name) ? [name, ...args.slice(2)] : args;
}

const subcommandsOf = (word: string): readonly string[] =>
  Object.keys(COMMANDS).filter((name) => name.startsWith(`${word} `));

const isForOthers = ({ verbatim }: Command, [first = "-"]: readonly string[]): boolean =>
  verbatim === true && !first.startsWith("-");

const untouched = (operands: readonly string[]): ParsedArgs => ({
  operands,
  flags: new Set(),
  values: new Map(),
  lists: new Map(),
});

/** Accepts `hb --help` and `hb --version` as aliases of the commands. */
function spellOutName(args: readonly string[]): readonly string[] {
  const [first, ...rest] = args;
  if (first === "--help" || first === "-h") return ["help", ...rest];
  if (first === "--version" || first === "-V") return ["version", ...rest];
  return args;
}

const overview = async (): Promise<readonly string[]> =>
  formatHelpOverview(
    await allCommands(),
    (await import("../interop/tools/mod.ts")).IMITATED_TOOL_NAMES,
  );

async function explain(name: string | undefined, io: CliIo): Promise<number> {
  if (name === undefined) {
    io.print(await overview());
    return ExitCode.done;
  }
  const names = Object.hasOwn(COMMANDS, name) ? [name] : subcommandsOf(name);
  if (names.length === 0) return refuseName(name, io);
  const commands = await Promise.all(names.flatMap((each) => commandOf(each) ?? []));
  io.print(commands.flatMap((command) => ["", ...formatCommandHelp(command)]).slice(1));
  return ExitCode.done;
}

function refuseName(name: string, io: CliIo): number {
  const meant = name === "uninstall"
    ? "install --uninstall"
    : findClosestSpelling(name, Object.keys(COMMANDS));
  const question = meant === null ? "" : `; did you mean "${meant}"?`;
  io.printError([`Cannot run hb ${name}: there is no such command${question}`, "Try: hb help"]);
  return ExitCode.usage;
}

/** The `pcs` tool: chooses between a listing, a runtime command and a configuration change. */
import { parseDurationMillis } from "../../../config/mod.ts";
import {
  findPcsListingSubcommand,
  findPcsSubcommand,
  parsePcsCommandLine,
  PCS_EDIT_SUBCOMMANDS,
  PCS_LISTING_SUBCOMMANDS,
  type PcsCommandLine,
  type PcsEditSubcommand,
  PcsError,
  type PcsListingSubcommandName,
  type PcsSubcommand,
  type PcsSyntax,
  rejectUnsupportedPcsCommand,
  throwPcsError,
  validatePcsArguments,
} from "../../convert/mod.ts";
import type { ClusterConfig, Millis } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { resourceGroupAndCloneNames } from "../../../views/status/mod.ts";
import { redactConfigUnlessSecretsWanted } from "../shown_config.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "../tool.ts";
import { parseConfigInPcsBatchFile, readPcsBatchFile } from "./batch.ts";
import { PCS_CLUSTER_SUBCOMMANDS } from "./cluster.ts";
import { applyPcsEditToBatchFile, applyPcsEditToCluster, splitOffRuntimeSettings } from "./edit.ts";
import { requirePcsToolDependencies, unwrapOrThrowPcsError } from "./host.ts";
import { PCS_LISTING_FORMATTERS } from "./listings.ts";
import { PCS_QUERY_COMMANDS } from "./queries.ts";
import { PCS_RUNTIME_COMMANDS } from "./runtime.ts";

const COMMANDS = { ...PCS_RUNTIME_COMMANDS, ...PCS_CLUSTER_SUBCOMMANDS, ...PCS_QUERY_COMMANDS };

/** Runs a pcs command. As in the real pcs, the exit status of every failure is 1. */
export async function runImitatedPcsCommand(
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  try {
    const outcome = await dispatch(withDefaultVerb(parsePcsCommandLine(call.args)), call);
    if (typeof outcome !== "number") return { ...outcome, failed: ToolExitStatus.error };
    return outcome === ToolExitStatus.ok ? ToolExitStatus.ok : ToolExitStatus.error;
  } catch (error) {
    if (error instanceof PcsError) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.error, error.message);
    }
    throw error;
  }
}

/**
 * Resolves `pcs resource` and `pcs stonith` without a verb, or with `show`, to `status` or
 * `config`. A batch file has no status, so `-f` selects `config`.
 */
function withDefaultVerb({ words, options }: PcsCommandLine): PcsCommandLine {
  const [noun = "", verb = "status", ...rest] = words;
  if (!["resource", "stonith"].includes(noun) || !["status", "show"].includes(verb)) {
    return { words, options };
  }
  const isConfig = options.has("-f") || (verb === "show" && rest.length > 0);
  return { words: [noun, isConfig ? "config" : "status", ...rest], options };
}

async function dispatch(
  line: PcsCommandLine,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const { words, options } = line;
  const asksHelp = options.has("-h") || options.has("--help") || words.slice(0, 2).includes("help");
  if (asksHelp || words.length === 0) {
    call.print([
      "hb supports these pcs commands:",
      ...usages(words.find((word) => word !== "help")),
    ]);
    return asksHelp ? ToolExitStatus.ok : ToolExitStatus.error;
  }
  const runtime = findPcsSubcommand(COMMANDS, line);
  // The list of unsupported commands also serves hb convert, which cannot confirm a fencing.
  if (runtime?.name !== "stonith confirm") rejectUnsupportedPcsCommand(line);
  const listing = findPcsListingSubcommand(line);
  if (listing !== null) return await list(listing, call);
  const edit = findPcsSubcommand(PCS_EDIT_SUBCOMMANDS, line);
  const file = options.get("-f");
  if (file !== undefined) {
    if (options.has("--wait")) throwPcsError("-f cannot be combined with --wait");
    if (runtime !== null && edit === null) {
      throwPcsError(`pcs ${runtime.name} needs the running cluster; run it without -f`);
    }
    return await applyPcsEditToBatchFile(checked(edit ?? rejectUnknown(line), call), file, call);
  }
  const timeout = waitTimeOf(line);
  if (runtime !== null) {
    const outcome = await runtime.entry.run(checked(runtime, call), call, timeout);
    return runtime.entry.waitsItself ? outcome : await finish(outcome, runtime, timeout, call);
  }
  if (edit !== null) {
    return await finish(await change(checked(edit, call), call), edit, timeout, call);
  }
  const [noun, name = ""] = words;
  const status = noun === "resource" && words.length === 2 ? await call.status() : null;
  if (!status?.ok || !resourceGroupAndCloneNames(status.value.snapshot).includes(name)) {
    rejectUnknown(line);
  }
  return await dispatch({ options, words: ["resource", "status", name] }, call);
}

function checked<Entry extends PcsSyntax>(
  command: PcsSubcommand<Entry>,
  call: ImitatedToolInvocation,
): PcsSubcommand<Entry> {
  call.printError(validatePcsArguments(command).map((warning) => `Warning: ${warning}`));
  return command;
}

function rejectUnknown({ words }: PcsCommandLine): never {
  const length = /^(?:op|group|level|colocation|failcount)$/.test(words[1] ?? "") ? 3 : 2;
  throwPcsError(
    `hb does not support pcs ${
      words.slice(0, length).join(" ")
    }; see pcs help, or use hb config edit`,
  );
}

const usages = (noun: string | undefined): readonly string[] =>
  [
    ...Object.entries({ ...PCS_EDIT_SUBCOMMANDS, ...COMMANDS }).map(([name, { usage }]) =>
      `${name} ${usage}`.trimEnd()
    ),
    ...PCS_LISTING_SUBCOMMANDS,
  ].filter((usage) => noun === undefined || usage.split(" ")[0]?.split("|").includes(noun))
    .toSorted().map((usage) => `  pcs ${usage}`);

async function list(
  listing: PcsSubcommand<PcsListingSubcommandName>,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  // --full and --all are accepted but change nothing, because hb always lists ids and expired
  // constraints.
  checked({ ...listing, entry: { usage: "[NAME…] [--full] [--all] [--show-secrets]" } }, call);
  const { entry, words, options } = listing;
  if (entry === "property" && options.has("--all")) {
    call.printError("Warning: hb lists default values in hb help config");
  }
  const print = async (
    real: ClusterConfig,
    text: string,
    snapshot: ClusterStatusSnapshot | null,
  ) => {
    // Redact secrets only for the `config` listings, because no other listing prints resource
    // parameters. Redaction is slow, because it waits for the agents' meta-data.
    const config = entry.endsWith("config")
      ? await redactConfigUnlessSecretsWanted(call, real, options.has("--show-secrets"))
      : real;
    call.print(PCS_LISTING_FORMATTERS[entry]({ config, text, snapshot }, words));
    return ToolExitStatus.ok;
  };
  const file = options.get("-f");
  if (file !== undefined) {
    const batch = await readPcsBatchFile(file, call);
    return await print(parseConfigInPcsBatchFile(batch, file), batch.text, null);
  }
  return await withActiveConfig(
    call,
    (config, text) => withClusterStatus(call, ({ snapshot }) => print(config, text, snapshot)),
  );
}

async function change(
  command: PcsSubcommand<PcsEditSubcommand>,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const { words, hb } = splitOffRuntimeSettings(
    command,
    unwrapOrThrowPcsError(await call.status()).snapshot,
  );
  if (words.length === 0 && hb.length > 0) return { hb };
  const status = await withActiveConfig(
    call,
    (config) => applyPcsEditToCluster({ ...command, words }, config, call),
  );
  return status === ToolExitStatus.ok ? { hb } : status;
}

function waitTimeOf({ options }: PcsCommandLine): Millis | null {
  const given = options.get("--wait");
  if (given === undefined) return null;
  return parseDurationMillis((given || "60m").replace(/^\d+$/, "$&s").replace(/min$/, "m")) ||
    throwPcsError(`invalid --wait time '${given}'; use a number of seconds`);
}

/** Implements `--wait`: completes the pcs command, then waits until the cluster is idle. */
async function finish(
  outcome: ImitatedToolOutcome,
  command: PcsSubcommand<PcsSyntax>,
  timeout: Millis | null,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  if (timeout === null || !command.entry.usage.includes("--wait")) return outcome;
  const host = requirePcsToolDependencies(call);
  const status = typeof outcome === "number" ? outcome : await host.run(
    "hb" in outcome
      ? { hb: outcome.hb.map((words) => [...words, "--timeout", `${timeout}ms`]) }
      : outcome,
  );
  if (status !== ToolExitStatus.ok) return status;
  const problem = await host.awaitIdle(
    timeout,
    command.name === "resource create" ? command.words[0] : undefined,
  );
  return problem === null
    ? ToolExitStatus.ok
    : throwPcsError(`the change is active, but ${problem}`);
}

/** The common part of the commands that add objects to cluster.toml or remove them. */
import {
  addConfigObject,
  composeTomlEdits,
  type ConfigObjectKind,
  type ConfigTextTransform,
  setConfigValueFromUserInput,
  type TomlTable,
} from "../../config/mod.ts";
import { ok, parseNameValuePairs, refuse, type Result } from "../../base/mod.ts";
import { CONFIG_CHANGE_OPTIONS, editConfigOnAllNodes } from "./change_config.ts";
import type { Command, CommandOption, ParsedArgs } from "../command.ts";
import { printUsageError } from "../exit_code.ts";
import type { CliIo } from "../io.ts";

/** An edit of cluster.toml that is ready to apply, or a usage error. */
export type PreparedConfigEdit = Result<ConfigTextTransform, string>;

interface EditCommand extends Omit<Command, "run"> {
  /**
   * How many of the command's operands are recorded in the configuration history; by default all.
   * The remaining operands are left out because they may contain passwords.
   */
  readonly publicOperands?: number;
  readonly prepare: (given: ParsedArgs, io: CliIo) => PreparedConfigEdit;
}

export const EDIT_NOTE =
  "This command edits cluster.toml on all nodes, like hb apply, and requires root.";

export const defineEditCommand = (
  { prepare, publicOperands, ...command }: EditCommand,
): Command => ({
  ...command,
  details: `${command.details}\n\n${EDIT_NOTE}`,
  options: [...command.options, ...CONFIG_CHANGE_OPTIONS],
  run: (given, io) => {
    const edit = prepare(given, io);
    if (!edit.ok) return printUsageError(command.name, edit.problem, io);
    const [noun, verb] = command.name.split(" ");
    const what = [verb, noun, ...given.operands.slice(0, publicOperands)].join(" ");
    return editConfigOnAllNodes({ what, edit: edit.value }, given, io);
  },
});

export const defineSetKeyValueCliFlag = (table: string): CommandOption => ({
  name: "set",
  value: "KEY=VALUE",
  many: true,
  help: `Set a key of [[${table}]]; repeatable`,
});

/**
 * Parses KEY=VALUE arguments. Error messages do not quote the arguments, because they may contain
 * passwords.
 */
function readKeyValues(
  words: readonly string[],
  noun: string,
): Result<ReadonlyMap<string, string>, string> {
  const pairs = parseNameValuePairs(words);
  if (pairs.ok) return pairs;
  const fault = pairs.problem;
  return refuse(
    fault.kind === "repeated"
      ? `${fault.name} is specified twice`
      : `${noun} ${fault.index + 1} must have the form KEY=VALUE`,
  );
}

/**
 * Extends an edit of cluster.toml with the command's `--set KEY=VALUE` options. Each option sets a
 * key in the table that `kind` and `name` identify.
 */
export function appendEditsFromSetFlags(
  edit: ConfigTextTransform,
  kind: ConfigObjectKind | "alert",
  name: string,
  given: ParsedArgs,
): PreparedConfigEdit {
  const pairs = readKeyValues(given.lists.get("set") ?? [], "--set option");
  if (!pairs.ok) return pairs;
  if (pairs.value.has("name")) return refuse("--set cannot change the name");
  const settings = [...pairs.value].map(([key, value]) =>
    setConfigValueFromUserInput([kind, name, ...key.split(".")], value)
  );
  return ok(composeTomlEdits([edit, ...settings]));
}

/**
 * Builds the edit of cluster.toml that adds a resource or fence device, from the operands NAME
 * AGENT [PARAM=VALUE…].
 */
export function buildAddResourceOrFenceEdit(
  kind: "resource" | "fence",
  given: ParsedArgs,
): PreparedConfigEdit {
  const [name = "", agent = "", ...words] = given.operands;
  if (/^[\w-]+=/.test(agent)) return refuse("the name and the agent must precede the parameters");
  const pairs = readKeyValues(words, "parameter");
  if (!pairs.ok) return pairs;
  const params: TomlTable = words.length === 0 ? {} : { params: Object.fromEntries(pairs.value) };
  return appendEditsFromSetFlags(
    addConfigObject(kind, { name, agent, ...params }),
    kind,
    name,
    given,
  );
}

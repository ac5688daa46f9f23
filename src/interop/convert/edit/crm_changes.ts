/** Parses `crm configure` commands into `CibChange`s, using the same crm parser as `hb convert`. */
import type { XmlElement } from "../../cib/mod.ts";
import { getOwnProperty, ok, refuse, type Result } from "../../../base/mod.ts";
import { parseCrmCommand } from "../pacemaker/crm_commands.ts";
import { type CrmCommand, CrmSyntaxError, splitCrmCommands } from "../pacemaker/crm_tokens.ts";
import type { CibChange, NameValuePairUpdates } from "./cib_change.ts";

/**
 * The crm commands that define objects. `crm configure load update` applies them in this order, not
 * in file order. A file may therefore use an object before its definition.
 */
const CRM_DEFINITIONS: readonly string[] = [
  "primitive",
  "group",
  "clone",
  "ms",
  "master",
  "monitor",
  "location",
  "colocation",
  "collocation",
  "order",
  "fencing_topology",
  "property",
  "rsc_defaults",
  "op_defaults",
];

const EQUIVALENTS: Readonly<Record<string, string>> = {
  node: "hb attribute, or a [[node]] in hb config edit",
  rsc_template: "a [[template]] in hb config edit",
  tag: "a [[tag]] in hb config edit",
  alert: "an [[alert]] in hb config edit",
  bundle: "a clone of ocf:heartbeat:podman",
  modgroup: "hb group add or hb group remove",
  set: "crm resource param RESOURCE set NAME VALUE",
  show: "crm configure show as a separate command",
  save: "crm configure show > FILE",
  erase: "hb apply FILE",
  ptest: "hb simulate running",
  simulate: "hb simulate running",
};

type Parsed = Result<readonly CibChange[], string>;

/** Parses one command from arguments that the shell has already split and unquoted. */
export const parseCrmConfigureArguments = (args: readonly string[]): Parsed =>
  attempt({ words: args.map((text) => ({ text, at: { line: 1, column: 1 } })), source: "" }, false);

interface Script {
  readonly file: string;
  readonly text: string;
  /**
   * If true, the script behaves like `crm configure load update`: its definitions replace existing
   * objects and may appear in any order.
   */
  readonly replace: boolean;
  /** The current output of `crm configure show`, with and without secrets. */
  readonly listing: string;
}

export function readCrmScript({ file, text, replace, listing }: Script): Parsed {
  const all = splitCrmCommands(text);
  const end = all.findIndex((command) => ["quit", "exit", "bye"].includes(nameOf(command)));
  const given = (end < 0 ? all : all.slice(0, end))
    .filter((command) => !SESSION.includes(wordsOf(command).join(" ")));
  if (given.length === 0) return refuse("the input contains no changes");
  const listed = splitCrmCommands(listing);
  const isUpdate = replace && !given.some((command) => DELETE.includes(nameOf(command)));
  const commands = editsIn(given, listed.filter((one) => isUpdate || nameOf(one) === "node"));
  const rank = (command: CrmCommand): number =>
    replace ? CRM_DEFINITIONS.indexOf(nameOf(command)) : 0;
  const changes: CibChange[] = [];
  for (const command of commands.toSorted((one, other) => rank(one) - rank(other))) {
    const read = attempt(command, replace);
    const { line = 1, column = 1 } = command.words[0]?.at ?? {};
    if (!read.ok) return refuse(`${file}:${line}:${column}: ${read.problem}`);
    changes.push(...read.value);
  }
  return ok(changes);
}

/**
 * Removes whatever only repeats the listing. The listing includes defaults and runtime settings,
 * which must not be copied to cluster.toml.
 */
function editsIn(
  given: readonly CrmCommand[],
  listed: readonly CrmCommand[],
): readonly CrmCommand[] {
  const known = new Set(listed.map(withoutNodeId));
  const edited = given.filter((command) => !known.has(withoutNodeId(command)));
  // A definition replaces all parts of its object, so the unedited parts are needed too.
  const objects = new Set(edited.map(objectOf));
  const properties = new Set(listed.filter((one) => nameOf(one) === "property").flatMap(wordsOf));
  // A first fence device would enable fencing, although the input disables it.
  if (edited.some((one) => wordsOf(one)[2]?.startsWith("stonith:"))) {
    properties.delete("stonith-enabled=false");
  }
  return given.flatMap((command) => {
    const isListedProperties = nameOf(command) === "property" &&
      wordsOf(command).some((word) =>
        word.startsWith("cluster-infrastructure=") && properties.has(word)
      );
    if (!isListedProperties) return objects.has(objectOf(command)) ? command : [];
    const words = command.words.filter(({ text }, at) => at === 0 || !properties.has(text));
    return words.length > 1 ? { ...command, words } : [];
  });
}

const DELETE: readonly string[] = ["delete", "del", "rm"];

/**
 * Commands that only control an interactive crm session. They are skipped because a script is
 * validated and committed once, at its end.
 */
const SESSION: readonly string[] = ["configure", "verify", "commit", "commit force", "end", "up"];

const wordsOf = ({ words }: CrmCommand): readonly string[] => words.map(({ text }) => text);
const nameOf = (command: CrmCommand): string => wordsOf(command)[0] ?? "";
const withoutNodeId = (command: CrmCommand): string =>
  wordsOf(command).join("\n").replace(/^node\n\S+:\n/, "node\n");
const objectOf = (command: CrmCommand): string =>
  wordsOf(command).slice(0, 2).join(" ").replace(/\.part\d+$/, "");

function attempt(command: CrmCommand, replace: boolean): Parsed {
  try {
    return ok(changesOf(command, replace));
  } catch (fault) {
    if (fault instanceof CrmSyntaxError) return refuse(fault.message);
    throw fault;
  }
}

function changesOf(command: CrmCommand, replace: boolean): readonly CibChange[] {
  const [name = "", ...rest] = wordsOf(command);
  if (command.words.at(-1)?.isUnclosed) throw new CrmSyntaxError("syntax error: no closing quote");
  if (DELETE.includes(name)) {
    const ids = rest.filter((word) => word !== "--force");
    if (ids.length === 0) throw new CrmSyntaxError("incomplete command: expected a name");
    return [{ kind: "delete-only", ids, force: ids.length < rest.length }];
  }
  if (!CRM_DEFINITIONS.includes(name)) {
    const instead = getOwnProperty(EQUIVALENTS, name) ?? "hb config edit";
    throw new CrmSyntaxError(`hb does not support crm configure ${name}; use ${instead}`);
  }
  if (rest.length === 0) throw new CrmSyntaxError(`incomplete command: ${name} needs arguments`);
  const changes = (parseCrmCommand(command) ?? []).map((element): CibChange => {
    const [child = element] = element.children;
    switch (name) {
      case "property":
        return { kind: name, values: assignmentsIn(element) };
      case "rsc_defaults":
      case "op_defaults":
        return { kind: name, values: assignmentsIn(child) };
      case "monitor":
        return { kind: "op-add", id: element.attributes["rsc"] ?? "", op: child };
      default:
        return { kind: "add", element, replace };
    }
  });
  // `fencing_topology` defines the whole topology, so remove the existing levels first.
  return name === "fencing_topology" ? [{ kind: "level-remove" }, ...changes] : changes;
}

function assignmentsIn(set: XmlElement): NameValuePairUpdates {
  if (set.children.length === 0) {
    throw new CrmSyntaxError("incomplete command: expected NAME=VALUE");
  }
  return new Map(set.children.map(({ name: kind, attributes: { name, value } }) => {
    if (kind === "rule") {
      throw new CrmSyntaxError("hb does not support rule-based values; set a fixed value");
    }
    if (name === undefined || !value) {
      throw new CrmSyntaxError(`${name ?? "a setting"} has no value; write NAME=VALUE`);
    }
    return [name, value === "#default" ? null : value];
  }));
}

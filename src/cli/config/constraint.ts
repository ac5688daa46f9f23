/** `hb constraint`: adds, removes and lists location, colocation and order constraints. */
import {
  addConfigObject,
  composeTomlEdits,
  CONSTRAINT_KINDS,
  formatTomlValue,
  isConstraintObject,
  listConfigObjects,
  removeConfigObjects,
  setConfigValueFromUserInput,
} from "../../config/mod.ts";
import { ok, refuse } from "../../base/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { CONTROL_SOCKET_OPTION, fetchConfigText, printCommandFailure } from "../daemon_client.ts";
import {
  appendEditsFromSetFlags,
  defineEditCommand,
  defineSetKeyValueCliFlag,
  type PreparedConfigEdit,
} from "./edit_command.ts";
import { ExitCode } from "../exit_code.ts";
import { jsonLines } from "../format.ts";
import { formatAlignedTable } from "../help/help.ts";

/**
 * For each kind of constraint: the TOML keys of its two command-line operands, and a separator. The
 * default name of a constraint is the two operands joined by that separator.
 */
const OPERANDS = {
  location: ["resource", "node", "-"],
  colocation: ["resource", "with", "-with-"],
  order: ["first", "then", "-then-"],
} as const;

function prepareConstraint(given: ParsedArgs): PreparedConfigEdit {
  const { operands: [word, first = "", second, extra], values } = given;
  const kind = CONSTRAINT_KINDS.find((each) => each === word);
  if (kind === undefined) return refuse(`expected location, colocation or order, not ${word}`);
  if (extra !== undefined) return refuse(`too many arguments: ${JSON.stringify(extra)}`);
  const rule = values.get("rule");
  if (kind === "location") {
    if ((second === undefined) === (rule === undefined)) {
      return refuse("specify either a node or --rule");
    }
  } else if (second === undefined) return refuse(`${kind} constraints need two resources`);
  else if (rule !== undefined) return refuse("--rule applies only to location constraints");
  if (kind === "order" && values.has("score")) {
    return refuse("order constraints have no score; use --set kind=optional");
  }
  const needsScore = kind === "location" &&
    !given.lists.get("set")?.some((pair) => pair.startsWith("score_attribute="));
  const score = values.get("score") ?? (needsScore ? "INFINITY" : null);
  const [firstKey, secondKey, joint] = OPERANDS[kind];
  const name = values.get("name") ??
    `${kind}-${first}${joint}${second ?? "rule"}`.replaceAll(":", "-");
  const table = {
    name,
    [firstKey]: first,
    ...rule === undefined ? { [secondKey]: second ?? "" } : { rule },
  };
  const edits = [
    addConfigObject(kind, table),
    score === null ? ok : setConfigValueFromUserInput([kind, name, "score"], score),
  ];
  return appendEditsFromSetFlags(composeTomlEdits(edits), kind, name, given);
}

export const constraintAddCommand: Command = defineEditCommand({
  name: "constraint add",
  operands: "KIND TARGET…",
  takesScores: true,
  summary: "Add a location, colocation or order constraint",
  details: "  location RESOURCE NODE     Prefer NODE, or avoid it if the score is negative.\n" +
    "  colocation RESOURCE OTHER  Run RESOURCE with OTHER, or apart if the score is negative.\n" +
    "  order FIRST THEN           Start THEN after FIRST, and stop them in reverse order.\n\n" +
    "A resource can have a role (db:promoted) or, in an order, an action (db:promote).",
  examples: [
    { args: "location web node1 --score 100", purpose: "Prefer node1" },
    { args: "colocation vip db:promoted", purpose: "Run vip with the promoted db" },
    { args: "order db:promote vip:start", purpose: "Start vip after the promotion" },
  ],
  options: [
    { name: "score", value: "SCORE", help: "A number, INFINITY (default) or -INFINITY" },
    { name: "rule", value: "RULE", help: "Select the nodes of a location by a rule" },
    { name: "name", value: "NAME", help: "The constraint's name (default: from the operands)" },
    defineSetKeyValueCliFlag("KIND"),
  ],
  prepare: prepareConstraint,
});

export const constraintRemoveCommand: Command = defineEditCommand({
  name: "constraint remove",
  operands: "CONSTRAINT…",
  summary: "Remove constraints",
  details: "hb constraint list shows their names.",
  examples: [{ args: "location-web-node1", purpose: "Remove a location constraint" }],
  options: [],
  prepare: ({ operands }) => ok(removeConfigObjects(operands, CONSTRAINT_KINDS)),
});

export const constraintListCommand: Command = {
  name: "constraint list",
  operands: "",
  summary: "List the constraints with their names",
  details: "Unnamed constraints have generated names. For bans, see hb status.",
  examples: [{ args: "", purpose: "List the constraints of the active configuration" }],
  options: [{ name: "json", help: "Print JSON" }, CONTROL_SOCKET_OPTION],
  run: async (given, io) => {
    const text = await fetchConfigText(given, io);
    if (!text.ok) return printCommandFailure(text.problem, io);
    const constraints = listConfigObjects(text.value).filter(isConstraintObject)
      .map(({ kind, name, table: { name: _, ...settings } }) => ({ name, kind, settings }));
    const rows = constraints.map(({ name, kind, settings }) => [
      name,
      kind,
      Object.entries(settings).map(([key, value]) => `${key}=${formatTomlValue(value)}`).join(" "),
    ]);
    if (given.flags.has("json")) io.print(jsonLines({ constraints }));
    else if (rows.length === 0) io.print("No constraints are configured");
    else {
      io.print(
        formatAlignedTable([["NAME", "KIND", "SETTINGS"], ...rows]).map((line) => line.trim()),
      );
    }
    return ExitCode.done;
  },
};

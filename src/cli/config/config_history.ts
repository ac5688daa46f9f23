/** `hb config history`, `diff` and `rollback`. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { CONFIG_CHANGE_OPTIONS, editConfigOnAllNodes } from "./change_config.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { SHOW_SECRETS_OPTION } from "./config.ts";
import {
  type CommandFailure,
  CONTROL_SOCKET_OPTION,
  fetchConfigText,
  printCommandFailure,
} from "../daemon_client.ts";
import { formatEventTime } from "../inspect/event_file.ts";
import { ExitCode, printUsageError } from "../exit_code.ts";
import { jsonLines } from "../format.ts";
import { formatAlignedTable } from "../help/help.ts";
import {
  type ConfigHistory,
  fetchConfigHistory,
  fetchConfigRevision,
  isConfigRevisionLabel,
  MISSING_REVISION_HINT,
  missingRevisionRanges,
} from "./revisions.ts";
import { type ConfigTextWithDiffLabel, printConfigDiff } from "./unified_diff.ts";
import type { CliIo } from "../io.ts";

export const configHistoryCommand: Command = {
  name: "config history",
  operands: "",
  summary: "List the configuration revisions, with author and time",
  details: "Each node stores the last 100 revisions that it loaded, up to 16 MiB.",
  examples: [{ args: "", purpose: "Show who changed the configuration, and when" }],
  options: [{ name: "json", help: "Print the history as JSON" }, CONTROL_SOCKET_OPTION],
  run: async (given, io) => {
    const history = await fetchConfigHistory(given, io);
    if (!history.ok) return printCommandFailure(history.problem, io);
    const revisions = history.value.entries.map(({ label, superseded, revision }) => ({
      label,
      ...revision,
      superseded,
    }));
    io.print(
      given.flags.has("json")
        ? jsonLines({ revisions, missing: missingRevisionRanges(history.value) })
        : historyLines(history.value),
    );
    return ExitCode.done;
  },
};

function historyLines(history: ConfigHistory): readonly string[] {
  if (history.entries.length === 0) return ["No revisions are stored on this node"];
  const rows = history.entries.map(({ label, superseded, revision: { when, who, node, what } }) => [
    label,
    formatEventTime(when).replace(/\.\d+$/, ""),
    who ?? "-",
    node,
    superseded ? `${what} (superseded by a conflicting change)` : what,
  ]);
  const missing = missingRevisionRanges(history).map(({ from, to }) =>
    from === to ? from : `${from}-${to}`
  );
  return [
    ...formatAlignedTable([["REV", "TIME", "USER", "NODE", "CHANGE"], ...rows]).map((row) =>
      row.trimStart()
    ),
    ...missing.length === 0
      ? []
      : [`Revisions missing on this node: ${missing.join(", ")}`, MISSING_REVISION_HINT],
  ];
}

export const configDiffCommand: Command = {
  name: "config diff",
  operands: "[REV [REV]]",
  summary: "Compare revisions, the active configuration or the file",
  details:
    'REV is a revision (root only), "active" or "file". By default, hb compares the active\n' +
    "configuration with one REV, or with this node's file. A changed password shows as two\n" +
    "identical lines. The exit status is 0 even if there are differences.",
  examples: [
    { args: "4 5", purpose: "Show the change that revision 5 made" },
  ],
  options: [SHOW_SECRETS_OPTION, CONTROL_SOCKET_OPTION],
  run: async (given, io) => {
    const { operands } = given;
    const invalid = operands.find((word) =>
      !isConfigRevisionLabel(word) && word !== "active" && word !== "file"
    );
    if (invalid !== undefined) {
      return printUsageError(
        "config diff",
        `expected a revision number, active or file, not "${invalid}"`,
        io,
      );
    }
    const [from = "active", to = operands.length === 0 ? "file" : "active"] = operands;
    const history = await fetchConfigHistory(given, io);
    if (!history.ok) return printCommandFailure(history.problem, io);
    const before = await readOperand(from, history.value, given, io);
    if (!before.ok) return printCommandFailure(before.problem, io);
    const after = await readOperand(to, history.value, given, io);
    if (!after.ok) return printCommandFailure(after.problem, io);
    return await printConfigDiff(before.value, after.value, given, io);
  },
};

async function readOperand(
  operand: string,
  history: ConfigHistory,
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<ConfigTextWithDiffLabel, CommandFailure>> {
  if (operand === "active") {
    const text = await fetchConfigText(given, io);
    return text.ok ? ok({ name: "active configuration", text: text.value }) : text;
  }
  if (operand !== "file") return await fetchConfigRevision(operand, history, given, io);
  const text = await io.readFile(history.file);
  return text.ok
    ? ok({ name: history.file, text: text.value })
    : refuse({ code: ExitCode.couldNot, text: `Cannot read ${history.file}: ${text.problem}` });
}

export const configRollbackCommand: Command = {
  name: "config rollback",
  operands: "[REV]",
  summary: "Restore an earlier revision of the configuration",
  details: "hb applies REV as a new revision, so a second rollback undoes the first. Runtime\n" +
    "settings, such as standby, are not rolled back.",
  examples: [
    { args: "", purpose: "Undo the latest change" },
  ],
  options: [
    { name: "yes", help: "Has no effect" },
    ...CONFIG_CHANGE_OPTIONS,
  ],
  run: async (given, io) => {
    const [typed] = given.operands;
    if (typed !== undefined && !isConfigRevisionLabel(typed)) {
      return printUsageError(
        "config rollback",
        `expected a revision number, not "${typed}"`,
        io,
      );
    }
    const original = await fetchConfigText(given, io, "loaded");
    if (!original.ok) return printCommandFailure(original.problem, io);
    const history = await fetchConfigHistory(given, io);
    if (!history.ok) return printCommandFailure(history.problem, io);
    const label = typed === undefined ? parentLabel(history.value) : ok(typed);
    if (!label.ok) {
      return printCommandFailure(
        { code: ExitCode.couldNot, text: `Cannot roll back: ${label.problem}` },
        io,
      );
    }
    const target = await fetchConfigRevision(label.value, history.value, given, io);
    if (!target.ok) return printCommandFailure(target.problem, io);
    const { name, text } = target.value;
    io.print(`Rollback target: ${name}`);
    return await editConfigOnAllNodes(
      {
        what: `roll back to ${name}`,
        file: name,
        edit: (active) =>
          active === original.value
            ? ok(text)
            : refuse("the configuration changed in the meantime; see hb config history"),
      },
      given,
      io,
    );
  },
};

/**
 * Returns the label of the parent of the latest configuration revision. The parent is found by its
 * digest, because this node's history may have gaps. Rolling back to the preceding history entry
 * could undo more than one revision.
 */
function parentLabel({ entries }: ConfigHistory): Result<string, string> {
  const latest = entries.at(-1)?.revision;
  if (latest === undefined || latest.parent === null) return refuse("there is no earlier revision");
  const parent = entries.slice(0, -1).findLast(({ revision }) => revision.digest === latest.parent);
  return parent === undefined
    ? refuse(
      `the revision before ${latest.number} is not stored on this node. ${MISSING_REVISION_HINT}`,
    )
    : ok(parent.label);
}

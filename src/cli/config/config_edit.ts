/** `hb config edit`: changes the active configuration in a text editor. */
import { formatConfigProblem, parseConfig } from "../../config/mod.ts";
import type { EditableTempFile } from "../../host/mod.ts";
import { ok, refuse } from "../../base/mod.ts";
import { CONFIG_CHANGE_OPTIONS, editConfigOnAllNodes } from "./change_config.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { SHOW_SECRETS_OPTION } from "./config.ts";
import { fetchConfigText, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { printConfigDiff } from "./unified_diff.ts";
import type { CliIo } from "../io.ts";

const CONFLICT = "the active configuration changed while you were editing. Run hb config history " +
  "to see that change, then repeat your edit; applying your file would undo it";

export const configEditCommand: Command = {
  name: "config edit",
  operands: "",
  summary: "Edit the active configuration and apply it to all nodes",
  details: "hb opens a private copy in $VISUAL, $EDITOR or vi, shows the resulting actions, and\n" +
    "continues as hb apply does. It refuses the edit if the configuration has changed\n" +
    "meanwhile, and keeps an unapplied file.",
  examples: [{ args: "", purpose: "Edit the configuration" }],
  options: [
    { name: "yes", help: "Apply the edit without confirmation" },
    SHOW_SECRETS_OPTION,
    ...CONFIG_CHANGE_OPTIONS,
  ],
  run: async (given, io) => {
    const active = await fetchConfigText(given, io, "loaded");
    if (!active.ok) return printCommandFailure(active.problem, io);
    const created = await io.createDraft("cluster.toml", active.value);
    if (!created.ok) {
      io.printError(`Cannot create a temporary file: ${created.problem}`);
      return ExitCode.couldNot;
    }
    const draft = created.value;
    const code = await editAndApply(draft, active.value, given, io);
    const isApplied = code === ExitCode.done && !given.flags.has("dry-run") &&
      !given.flags.has("check");
    const saved = await io.readFile(draft.path);
    if (isApplied || (saved.ok && saved.value === active.value)) {
      const problem = await draft.remove();
      if (problem !== null) io.printError(`Cannot remove ${draft.path}: ${problem}`);
    } else io.printError(`Your edited file is kept as ${draft.path}`);
    return code;
  },
};

async function editAndApply(
  draft: EditableTempFile,
  original: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<number> {
  const editor = io.environment("VISUAL")?.trim() || io.environment("EDITOR")?.trim() || "vi";
  do {
    const status = await draft.edit(editor);
    if (status !== 0) {
      io.printError(
        `Editor failed: ${editor} exited with status ${status}; nothing was changed. ` +
          "To use another editor, set VISUAL or EDITOR",
      );
      return ExitCode.couldNot;
    }
    const text = await io.readFile(draft.path);
    if (!text.ok) {
      io.printError(`Cannot read ${draft.path}: ${text.problem}`);
      continue;
    }
    if (text.value === original) {
      io.print("No changes: the file was not modified");
      return ExitCode.done;
    }
    const { config, problems } = parseConfig(text.value, draft.path);
    if (config !== null) return await applyEdit(original, text.value, draft.path, given, io);
    io.printError(
      problems.filter(({ severity }) => severity === "error").map(formatConfigProblem),
    );
  } while (io.confirm("Edit the file again?"));
  io.printError("Cannot apply the edit: the file has errors; nothing was changed");
  return ExitCode.badConfig;
}

async function applyEdit(
  original: string,
  text: string,
  file: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<number> {
  const shown = await printConfigDiff(
    { name: "active configuration", text: original },
    { name: file, text },
    given,
    io,
  );
  if (shown !== ExitCode.done) return shown;
  return await editConfigOnAllNodes(
    {
      what: "edit the configuration",
      file,
      edit: (active) => active === original ? ok(text) : refuse(CONFLICT),
      approve: () => given.flags.has("yes") || (io.confirm("Apply these changes?") ?? true),
    },
    given,
    io,
  );
}

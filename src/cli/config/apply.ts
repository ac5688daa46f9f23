/** `hb apply` and `hb set`: change cluster.toml atomically on all nodes. */
import {
  type ConfigTextTransform,
  restoreComments,
  restoreSecrets,
  setConfigValueByDottedPath,
} from "../../config/mod.ts";
import { CONFIG_CHANGE_OPTIONS, editConfigOnAllNodes } from "./change_config.ts";
import { ok } from "../../base/mod.ts";
import type { Command } from "../command.ts";
import { readConfigSource } from "../config_file.ts";
import { ExitCode } from "../exit_code.ts";

const HOW =
  "This command requires root. Every online node validates the file and tries any changed\n" +
  "health check, then installs it and keeps cluster.toml.old. Unchanged resources are not\n" +
  "affected. An offline node receives the file when it rejoins.";

export const applyCommand: Command = {
  name: "apply",
  operands: "FILE",
  summary: "Apply a cluster.toml to all nodes, or to none if one rejects it",
  details: `${HOW}\n\n` +
    "Before --without-quorum, power the lost nodes off and run hb fence confirm for each. If\n" +
    "they still run, or start again, this causes a split brain.",
  examples: [
    { args: "new.toml", purpose: "Apply the file to all nodes" },
  ],
  options: [
    {
      name: "force",
      help: "Overwrite manual edits (with a backup); accept failing checks and newer keys",
    },
    { name: "without-quorum", help: "Remove a majority of nodes that is lost permanently" },
    ...CONFIG_CHANGE_OPTIONS.filter(({ name }) => name !== "force"),
  ],
  run: async (given, io) => {
    const file = given.operands[0] ?? "";
    const source = await readConfigSource(file, io);
    if (!source.ok) {
      io.printError(`Cannot read ${file}: ${source.problem}`);
      return ExitCode.badConfig;
    }
    const { text, isRedacted, omitsComments } = source.value;
    const edit: ConfigTextTransform = (active) => {
      const restored = restoreSecrets(text, active, !isRedacted);
      if (restored.ok && restored.value !== text) {
        io.printError(`Note: ${file} is redacted; each **** keeps its active value`);
      }
      return restored.ok && omitsComments ? ok(restoreComments(restored.value, active)) : restored;
    };
    return await editConfigOnAllNodes(
      {
        what: `apply ${file}`,
        edit,
        file,
        force: given.flags.has("force"),
        withoutQuorum: given.flags.has("without-quorum"),
      },
      given,
      io,
    );
  },
};

export const setConfigValueCommand: Command = {
  name: "set",
  operands: "PATH [VALUE]",
  takesScores: true,
  summary: "Change one value in cluster.toml on all nodes",
  details:
    "PATH is TABLE.KEY or TABLE.NAME.KEY, as in resource.vip.params.address. hb preserves the\n" +
    "file's comments and order.\n\n" +
    HOW,
  examples: [
    { args: "resource.nginx.monitor 5s", purpose: "Monitor nginx every 5 seconds" },
  ],
  options: [
    { name: "unset", help: "Restore the key's default" },
    ...CONFIG_CHANGE_OPTIONS,
  ],
  run: async (given, io) => {
    const [path = "", typed] = given.operands;
    if ((typed === undefined) !== given.flags.has("unset")) {
      io.printError(`Cannot set ${path}: specify either a value or --unset`);
      return ExitCode.usage;
    }
    const edit: ConfigTextTransform = (text) =>
      setConfigValueByDottedPath(text, path, typed ?? null);
    return await editConfigOnAllNodes({ what: `set ${path}`, edit }, given, io);
  },
};

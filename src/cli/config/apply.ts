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
  "Every online node validates the file first, and tries each new or changed health check\n" +
  "against the resources that it runs. If any node rejects the file, nothing changes.\n" +
  "Otherwise, each node saves its cluster.toml as cluster.toml.old, installs the new file\n" +
  "and loads it. Unchanged resources are not affected. An offline node receives the file\n" +
  "when it rejoins. This command requires root because the file specifies commands to run.";

export const applyCommand: Command = {
  name: "apply",
  operands: "FILE",
  summary: "Apply a cluster.toml to all nodes, or to none if one rejects it",
  details: `${HOW}\n\n` +
    "If the file is already active, hb reports that and changes nothing.\n\n" +
    "If most nodes are lost permanently, power them off and run hb fence confirm for each.\n" +
    "Then apply a file that lists only the remaining nodes, with --without-quorum. If the\n" +
    "lost nodes are still running, or start again, this causes a split brain.",
  examples: [
    { args: "new.toml --dry-run", purpose: "Preview the changes" },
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
  details: "PATH is TABLE.KEY, such as defaults.stickiness, or TABLE.NAME.KEY, such as\n" +
    "resource.nginx.monitor or resource.vip.params.address. hb preserves the file's comments\n" +
    "and order, and distributes the edited file in the same way as hb apply.\n\n" +
    HOW,
  examples: [
    { args: "resource.nginx.monitor 5s", purpose: "Monitor nginx every 5 seconds" },
    { args: "defaults.stickiness --unset", purpose: "Restore the default stickiness" },
  ],
  options: [
    { name: "unset", help: "Remove the key so that its default applies" },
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

/** `hb convert`: converts a Heartbeat, Pacemaker or keepalived configuration to cluster.toml. */
import {
  agentNamesInPcsScripts,
  type ConfigConversionResult,
  convertConfigFiles,
  type ConverterInputFile,
  convertibleFileNames,
  type StatementConversionDiagnostic,
} from "../../interop/convert/mod.ts";
import { ok, quoteShellArgument, refuse, type Result } from "../../base/mod.ts";
import type { Command } from "../command.ts";
import { ExitCode } from "../exit_code.ts";
import { resolvePcsAgents } from "../pcs_agents.ts";
import { MAX_CIB_MIB } from "../inspect/simulation_source.ts";
import type { CliIo } from "../io.ts";

export const convertCommand: Command = {
  name: "convert",
  operands: "DIR|FILE…",
  summary: "Convert a Heartbeat, Pacemaker or keepalived configuration",
  details:
    "DIR is a directory such as /etc/ha.d. FILE is ha.cf, haresources, authkeys, cib.xml,\n" +
    "keepalived.conf, the output of crm configure show, or a script of pcs commands. Run the\n" +
    "command on an old node, so that hb can detect its addresses.\n\n" +
    "hb prints cluster.toml, with notes on unconverted settings. It does so even with exit\n" +
    "status 1 (a setting needs your decision) or 78 (the input has errors).",
  examples: [
    { args: "/etc/ha.d -o converted", purpose: "Convert a Heartbeat configuration" },
  ],
  options: [
    { name: "output", letter: "o", value: "DIR", help: "Write cluster.toml and keys to DIR" },
    { name: "force", letter: "f", help: "With -o: overwrite existing files" },
  ],
  run: async (given, io) => {
    const files = await readAll(given.operands, io);
    if (!files.ok) {
      io.printError(files.problem);
      return ExitCode.couldNot;
    }
    const agents = await resolvePcsAgents(agentNamesInPcsScripts(files.value), io);
    const made = convertConfigFiles(files.value, io.randomBytes, io.hostFacts(""), agents);
    const directory = given.values.get("output");
    if (made.config === "") {
      io.printError(made.open);
      return ExitCode.couldNot;
    }
    if (directory === undefined) io.print(made.config.split("\n"));
    const problem = directory === undefined
      ? null
      : await write(made, directory, given.flags.has("force"), io);
    const remarks = made.remarks.filter(({ outcome }) => outcome !== "needless");
    const unwritten = directory === undefined ? made.attachments : [];
    const open = [
      ...made.open,
      ...unwritten.map(({ path }) => `The cluster also needs ${path}; add -o DIR to generate it`),
    ];
    const messages = [
      ...remarks.map(formatRemark),
      ...made.notes,
      ...open,
      ...warnOfPacemakerAgents(made),
    ];
    if (messages.length > 0) io.printError(messages);
    if (problem !== null) {
      io.printError(problem);
      return ExitCode.couldNot;
    }
    if (made.remarks.some(({ outcome }) => outcome === "refused")) return ExitCode.badConfig;
    const isOpen = open.length > 0 || made.remarks.some(({ outcome }) => outcome === "left");
    return isOpen ? ExitCode.couldNot : ExitCode.done;
  },
};

/**
 * Writes the converted files and prints the next steps. Returns an error message, or null on
 * success.
 */
async function write(
  { config, keys, attachments }: ConfigConversionResult,
  directory: string,
  replace: boolean,
  io: CliIo,
): Promise<string | null> {
  const problem = await io.writeFiles(directory, [
    // The file is not world-readable because it may contain the passwords of fence devices.
    { name: "cluster.toml", text: `${config}\n`, mode: 0o640 },
    { name: "keys", text: keys, mode: 0o600 },
    ...attachments.map(({ path, text, mode }) => ({ name: baseName(path), text, mode })),
  ], replace);
  if (problem === null) {
    const quoted = quoteShellArgument(directory);
    io.print([
      `Wrote ${directory}/cluster.toml and ${directory}/keys. Next steps:`,
      `  hb check ${quoted}/cluster.toml --keys ${quoted}/keys`,
      ...attachments.map(({ path }) =>
        `  copy ${directory}/${baseName(path)} to ${path} on each node`
      ),
      `  hb setup --config ${quoted}/cluster.toml HOST... --no-start`,
    ]);
    return null;
  }
  return `Cannot write cluster.toml and keys to ${directory}: ${problem.why}` +
    (problem.exists ? "; choose another directory, or add --force" : "");
}

/** These agents work while they are installed, so they do not change the exit status. */
function warnOfPacemakerAgents({ config }: ConfigConversionResult): readonly string[] {
  const agents = new Set(config.match(/(?<=^agent = ")ocf:pacemaker:[\w.-]+/gm));
  return [...agents].map((agent) =>
    `Warning: ${agent} comes with Pacemaker's packages, and a failover can fail without it. Keep ` +
    `its package, or replace the resource${
      /:pingd?$/.test(agent) ? " and its rules with [[ping]], which also affects quorum" : ""
    }`
  );
}

const baseName = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

const OUTCOME_LABELS = { changed: "changed", left: "to be decided", refused: "error" } as const;

function formatRemark({ statement, outcome, text }: StatementConversionDiagnostic): string {
  const { file, line, column } = statement;
  const word = outcome === "needless" ? "not needed" : OUTCOME_LABELS[outcome];
  return `${file}:${line}:${column}: ${word}: ${statement.text}: ${text}`;
}

async function readAll(
  paths: readonly string[],
  io: CliIo,
): Promise<Result<readonly ConverterInputFile[], string>> {
  const files: ConverterInputFile[] = [];
  for (const path of paths) {
    const directory = path.replace(/(?<=.)\/+$/, "");
    const names = await io.namesIn(directory);
    const inside = names.ok ? convertibleFileNames(names.value) : [];
    if (names.ok && inside.length === 0) {
      return refuse(
        `Cannot convert ${path}: the directory contains no ha.cf, haresources, authkeys, cib.xml, ` +
          "*.crm or keepalived.conf",
      );
    }
    for (const name of names.ok ? inside.map((each) => `${directory}/${each}`) : [path]) {
      const text = await io.readOldFile(name, MAX_CIB_MIB);
      if (!text.ok) return refuse(`Cannot read ${name}: ${text.problem}`);
      files.push({ name, text: text.value });
    }
  }
  return ok(files);
}

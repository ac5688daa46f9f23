/** Converts a script of pcs commands by applying them in order, as the `pcs` tool would. */
import { ok } from "../../../base/mod.ts";
import { isWatchdogProperty, type WatchdogTimeout } from "../pacemaker/watchdog.ts";
import { checkResourceCount } from "../resource_limit.ts";
import { baseNameOf, type SourceStatement, type StatementConversionTracker } from "../statement.ts";
import type { ConfigConversionContext, ConverterInputFile } from "../task.ts";
import type { PcsAgentsByName } from "./agents.ts";
import {
  catchPcsError,
  findPcsSubcommand,
  parseNameValueWords,
  parsePcsCommandLine,
  type PcsCommandLine,
  type PcsSubcommand,
  throwPcsError,
  validatePcsArguments,
} from "./command_line.ts";
import { agentOfPcsCommand } from "./resources.ts";
import { applyPcsCommands } from "./sequence.ts";
import { convertClusterSetup, guessNodeNamesFromPcsCommands } from "./setup.ts";
import { containsPcsCommands, parseShellCommands, ShellScriptParseError } from "./shell.ts";
import {
  findPcsListingSubcommand,
  PCS_EDIT_SUBCOMMANDS,
  type PcsEditSubcommand,
  rejectUnsupportedPcsCommand,
} from "./subcommands.ts";

/** Files of other formats, which are never scripts even if a comment mentions a pcs command. */
const OTHER_FILES = /(?:^|\/)(?:ha\.cf|haresources|authkeys)$|\.(?:conf|xml|crm)$/;

export const isPcsScript = ({ name, text }: ConverterInputFile): boolean =>
  !OTHER_FILES.test(name) && containsPcsCommands(text);

/** True if the file is the output of `pcs config` or `pcs resource config`. */
export const isPcsConfigOutput = ({ text }: ConverterInputFile): boolean =>
  /^(?:Corosync Nodes:|Pacemaker Nodes:|[ \t]*Resource: \S+ \(class=)/m.test(text);

interface Step extends PcsCommandLine {
  readonly statement: SourceStatement;
  readonly program: string;
  readonly output: string | null;
}

type Report = (statement: SourceStatement, problem: string) => void;

function readSteps({ name: file, text }: ConverterInputFile, report: Report): readonly Step[] {
  const steps: Step[] = [];
  try {
    for (const { at, words, output } of parseShellCommands(text)) {
      const start = words[0] === "sudo"
        ? words.findIndex((word, at) => at > 0 && !word.startsWith("-"))
        : 0;
      const [path = "", ...args] = words.slice(start);
      const program = baseNameOf(path);
      const line = program === "pcs"
        ? catchPcsError(() => parsePcsCommandLine(args))
        : ok({ words: args, options: new Map() });
      const shown = line.ok && program === "pcs" ? summarizePcsCommand(line.value.words) : program;
      const statement = { file, ...at, text: shown };
      if (line.ok) steps.push({ ...line.value, statement, program, output });
      else report(statement, line.problem);
    }
  } catch (error) {
    if (!(error instanceof ShellScriptParseError)) throw error;
    report(
      { file, ...error.at, text: "shell syntax" },
      `${error.message}. The conversion ends before this command`,
    );
  }
  return steps;
}

/** Returns the first words of a command, without any value that could be a secret. */
export function summarizePcsCommand(words: readonly string[]): string {
  const end = [...words.slice(0, 6), "="].findIndex((word) => !/^[\w:.@%-]+$/.test(word));
  return ["pcs", ...words.slice(0, end)].join(" ");
}

/** The agents whose meta-data the conversion of these files needs. */
export const agentNamesInPcsScripts = (files: readonly ConverterInputFile[]): readonly string[] =>
  files.filter(isPcsScript).flatMap((file) => readSteps(file, () => {})).flatMap((step) => {
    const command = findPcsSubcommand(PCS_EDIT_SUBCOMMANDS, step);
    return (command && agentOfPcsCommand(command, null)) ?? [];
  });

/**
 * Applies the pcs scripts to the cluster.toml generated from the other input files, and returns the
 * resulting lines, and the setting that is converted last.
 */
export function convertPcsScripts(
  task: ConfigConversionContext,
  scripts: readonly ConverterInputFile[],
  agents: PcsAgentsByName,
): { readonly lines: readonly string[]; readonly watchdog: WatchdogTimeout | null } {
  const { account, draft } = task;
  const steps = scripts.flatMap((file) =>
    readSteps(file, (statement, problem) => account.refused(statement, problem))
  );
  const [first] = steps;
  if (first === undefined) return { lines: draft.lines, watchdog: null };
  account.enter(...steps.map(({ statement }) => statement));
  const hasNodes = (): boolean => draft.tables("[[node]]").length > 0;
  const setups = steps.filter((step) =>
    step.program === "pcs" && findPcsSubcommand({ "cluster setup": true }, step)
  );
  for (const { statement, words, options } of setups) {
    if (hasNodes()) {
      account.left(statement, "the nodes are already defined, so this command was skipped");
    } else {
      reporting(
        account,
        statement,
        () => convertClusterSetup(task, { words: words.slice(2), options }, statement),
      );
    }
  }
  if (!hasNodes()) {
    const nodes = guessNodeNamesFromPcsCommands(steps);
    reporting(
      account,
      first.statement,
      () =>
        convertClusterSetup(task, { words: ["ha", ...nodes], options: new Map() }, first.statement),
    );
    account.left(
      first.statement,
      `assuming the nodes ${
        nodes.join(", ")
      }; add pcs cluster setup to the script, or also convert corosync.conf`,
    );
  }
  const run = new ScriptRun(draft.lines.join("\n"), account, agents);
  for (const step of steps.filter((step) => !setups.includes(step))) {
    reporting(account, step.statement, () => run.execute(step));
  }
  const lines = [...run.finish().trimEnd().split("\n"), ""];
  return { lines, watchdog: run.watchdog };
}

/** Counts the resources that the commands create, and do not delete by name. */
function countCreated(commands: readonly PcsSubcommand<PcsEditSubcommand>[]): number {
  const ids = new Set<string>();
  for (const { name, words } of commands) {
    if (name === "resource create") ids.add(words[0] ?? "");
    else if (/^resource (?:delete|remove)$/.test(name)) words.forEach((id) => ids.delete(id));
  }
  return ids.size;
}

function reporting(
  account: StatementConversionTracker,
  statement: SourceStatement,
  act: () => void,
): void {
  const result = catchPcsError(act);
  if (!result.ok) account.refused(statement, result.problem);
}

const WITHOUT_EFFECT =
  /^pcs (?:resource$|stonith$|status|host auth|quorum status|cluster (?:auth|start|stop|enable|disable|status|verify|sync|reload)|(?:resource|stonith) (?:status|show|list|describe|agents|providers|standards|cleanup|refresh|restart|failcount))/;

interface PendingEdit {
  readonly statement: SourceStatement;
  readonly command: PcsSubcommand<PcsEditSubcommand>;
}

class ScriptRun {
  /**
   * The pending edits of each CIB file that the script changes with `pcs -f`. They take effect when
   * the script runs `pcs cluster cib-push` on that file.
   */
  readonly #files = new Map<string, PendingEdit[]>();
  readonly #pending = new Set<PendingEdit>();
  /** The edits that take effect, in order. */
  readonly #pushed: PendingEdit[] = [];
  #usesCluster = false;
  watchdog: WatchdogTimeout | null = null;

  constructor(
    private readonly text: string,
    private readonly account: StatementConversionTracker,
    private readonly agents: PcsAgentsByName,
  ) {}

  execute(step: Step): void {
    const { statement, program, words, options } = step;
    if (program !== "pcs") return this.#otherProgram(step);
    if (words[0] === "cluster" && /^cib(?:-push)?$/.test(words[1] ?? "")) return this.#batch(step);
    if (WITHOUT_EFFECT.test(statement.text)) return this.#skip(statement);
    if (findPcsSubcommand({ "cluster destroy": true }, step)) {
      return this.account.left(statement, "this command discards a cluster, so it was skipped");
    }
    const supported = catchPcsError(() => rejectUnsupportedPcsCommand(step));
    if (!supported.ok) return this.account.left(statement, supported.problem);
    if (findPcsListingSubcommand(step) !== null) return this.#skip(statement);
    const command = findPcsSubcommand(PCS_EDIT_SUBCOMMANDS, step);
    if (command === null) {
      return this.account.left(
        statement,
        "this command cannot be converted; if pcs help lists it, run it after starting hb",
      );
    }
    validatePcsArguments(command).forEach((warning) => this.account.needless(statement, warning));
    // The host that runs hb convert may lack the agent. Add --force so that the resource is still
    // converted.
    const [agent] = this.agents.get(agentOfPcsCommand(command, null) ?? "") ?? [];
    const isMissing = agent?.metadata?.ok === false;
    if (isMissing) {
      this.account.left(
        statement,
        `${agent.name} provides no meta-data on this host; check the parameters and operations`,
      );
    }
    const forced = isMissing ? new Map([...options, ["--force", ""]]) : options;
    const pending = { statement, command: { ...command, options: forced } };
    const file = options.get("-f");
    this.#pending.add(pending);
    if (file === undefined) this.#push([pending]);
    else if (this.#files.has(file)) this.#files.get(file)?.push(pending);
    else this.#files.set(file, [pending]);
  }

  finish(): string {
    // Some scripts only edit a single CIB file with `pcs -f`, and never push it to the cluster.
    // Apply their edits as if the file had been pushed.
    if (!this.#usesCluster && this.#files.size === 1) this.#push([...this.#pending]);
    for (const { statement } of this.#pending) {
      this.account.left(
        statement,
        "the script never pushes this change; add pcs cluster cib-push FILE",
      );
    }
    const commands = this.#pushed.map(({ command }) => command);
    checkResourceCount(countCreated(commands));
    const { text, results } = applyPcsCommands(this.text, commands, this.agents);
    for (const [at, { statement }] of this.#pushed.entries()) {
      const result = results[at];
      if (result?.ok === false) this.account.refused(statement, result.problem);
      else {
        result?.value.forEach((note) => this.account.changed(statement, note));
        this.account.carried(statement);
      }
    }
    return text;
  }

  #skip(statement: SourceStatement): void {
    this.account.needless(statement, "this command does not change the cluster configuration");
  }

  #otherProgram({ statement, program, words }: Step): void {
    const [from = "", to = ""] = words.slice(-2);
    const copied = ["cp", "mv"].includes(program) ? this.#files.get(from) : undefined;
    if (copied !== undefined) this.#files.set(to, [...copied]);
    if (copied !== undefined || ["set", "echo", "printf", "sleep", "rm"].includes(program)) {
      this.#skip(statement);
    } else {
      this.account.left(
        statement,
        "this is not a pcs command; check whether the nodes still need it",
      );
    }
  }

  #batch({ statement, words: [, verb, ...rest], output }: Step): void {
    const file = rest.find((word) => !word.includes("=")) ?? output ?? "";
    const pairs = parseNameValueWords(rest.filter((word) => word.includes("=")), [
      "scope",
      "diff-against",
    ]);
    if ((pairs.get("scope") ?? "configuration") !== "configuration") {
      throwPcsError("hb supports only scope=configuration");
    }
    const editsOf = (name: string): readonly PendingEdit[] =>
      this.#files.get(name) ??
        throwPcsError(`the script does not create ${name}; pass that file to hb convert instead`);
    if (verb === "cib") this.#files.set(file, []);
    else {
      const original = pairs.get("diff-against");
      const unchanged = new Set(original === undefined ? [] : editsOf(original));
      this.#push(editsOf(file).filter((edit) => !unchanged.has(edit)));
    }
    this.account.carried(statement);
  }

  /** Sets the watchdog's property aside, because its conversion depends on the final devices. */
  #withoutWatchdog({ statement, command: { name, words } }: PendingEdit): readonly string[] {
    if (!name.startsWith("property ")) return words;
    const [word] = words.filter((one) => isWatchdogProperty(one.replace(/=.*/s, "")));
    if (word !== undefined) this.watchdog = { value: word.split("=")[1] ?? "", statement };
    return words.filter((one) => one !== word);
  }

  #push(edits: readonly PendingEdit[]): void {
    this.#usesCluster = true;
    for (const { statement, command } of edits.filter((edit) => this.#pending.delete(edit))) {
      const words = this.#withoutWatchdog({ statement, command });
      this.#pushed.push({ statement, command: { ...command, words } });
    }
  }
}

/** `hb completion`: generates the bash completion script and the names that it offers. */
import { CONSTRAINT_KINDS, isConstraintObject, listConfigObjects } from "../../config/mod.ts";
import type { Command, CommandOption } from "../command.ts";
import {
  CONTROL_SOCKET_OPTION,
  fetchConfigText,
  fetchDaemonStatus,
  printCommandFailure,
} from "../daemon_client.ts";
import { ExitCode, printUsageError } from "../exit_code.ts";

export const completionCommand: Command = {
  name: "completion",
  operands: "WHAT",
  summary: "Print the bash completion script, or the names that it completes",
  details: "WHAT is one of:\n" +
    "  bash         Print the completion script, which hb install also installs.\n" +
    "  nodes        Print the node names.\n" +
    "  resources    Print the resource names.\n" +
    "  constraints  Print the constraint names.\n" +
    "  devices      Print the fence device names.\n\n" +
    "For the current shell, run:\n" +
    "  . <(hb completion bash)",
  examples: [{ args: "resources", purpose: "List the resource names" }],
  options: [CONTROL_SOCKET_OPTION],
  run: async (given, io, commands) => {
    const [what = ""] = given.operands;
    if (what === "bash") {
      io.print(bashCompletion(await commands.all()).trimEnd().split("\n"));
      return ExitCode.done;
    }
    if (what === "constraints" || what === "devices") {
      const text = await fetchConfigText(given, io);
      if (!text.ok) return printCommandFailure(text.problem, io);
      const objects = listConfigObjects(text.value).filter((each) =>
        what === "devices" ? each.kind === "fence" : isConstraintObject(each)
      );
      io.print(objects.map(({ name }) => name).filter((name) => HARMLESS.test(name)));
      return ExitCode.done;
    }
    if (what !== "nodes" && what !== "resources") {
      return printUsageError(
        "completion",
        `expected bash, nodes, resources, constraints or devices, not ${what}`,
        io,
      );
    }
    const status = await fetchDaemonStatus(given, io);
    if (!status.ok) {
      io.printError(status.problem.text);
      return status.problem.code;
    }
    const { nodes, units } = status.value.snapshot;
    const resources = units.flatMap(({ name, resources }) => [name, ...resources.map(idOf)]);
    const names = what === "nodes" ? nodes.map(({ name }) => name) : resources;
    io.print([...new Set<string>(names)].filter((name) => HARMLESS.test(name)));
    return ExitCode.done;
  },
};

/** Only plain names are offered, because compgen applies shell expansion to its word list. */
const HARMLESS = /^[\w.:-]+$/;

const idOf = ({ id }: { readonly id: string }): string => id;

/**
 * Generates the bash completion script. Commands and options are built in; node and resource names
 * come from the daemon.
 */
export function bashCompletion(commands: readonly Command[]): string {
  const firstWords = [...new Set(commands.map(({ name }) => name.replace(/ .*/, "")))];
  const caseOf = (typed: string): string => {
    const words = commands.flatMap(({ name, operands, options }) => {
      if (name === typed) return [...completionsFor(operands), ...options.map(spelled)];
      return name.startsWith(`${typed} `) ? [name.slice(typed.length + 1)] : [];
    });
    return `    "${typed} "*) words="${[...words, "--help"].join(" ")}" ;;`;
  };
  const subcommands = commands.map(({ name }) => name).filter((name) => name.includes(" "));
  const cases = [...subcommands, ...firstWords].map(caseOf);
  return `# bash completion for hb
_hb() {
  local current=\${COMP_WORDS[COMP_CWORD]} words=""
  if [ "$COMP_CWORD" = 1 ]; then
    words="${firstWords.join(" ")}"
  else
    case "\${COMP_WORDS[*]:1:COMP_CWORD-1} " in
${cases.join("\n")}
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _hb hb
`;
}

/** Maps an operand's placeholder to the `hb completion` argument that lists its values. */
const NAMES_FOR: Readonly<Record<string, string>> = {
  RESOURCE: "resources",
  GROUP: "resources",
  NODE: "nodes",
  CONSTRAINT: "constraints",
  DEVICE: "devices",
};

const spelled = ({ name }: CommandOption): string => `--${name}`;

/**
 * Returns the completions for a usage string. A placeholder such as NODE queries the daemon, and
 * keywords such as `on|off` are offered literally.
 */
function completionsFor(operands: string): readonly string[] {
  return operands.split(/[\s[\]|]+/).flatMap((word) => {
    if (word === "KIND") return CONSTRAINT_KINDS;
    if (word === "TARGET…") return completionsFor("RESOURCE NODE");
    const what = NAMES_FOR[word.replace("…", "")];
    if (what !== undefined) return [`$(hb completion ${what} 2>/dev/null)`];
    return /^[a-z]+$/.test(word) ? [word] : [];
  });
}

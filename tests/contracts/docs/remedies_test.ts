/** Checks that no hb command that a message recommends is a usage error. */
import { assert, assertEquals } from "@std/assert";
import { parseArguments } from "../../../src/cli/arguments.ts";
import type { Command } from "../../../src/cli/command.ts";
import { ExitCode } from "../../../src/cli/exit_code.ts";
import { allCommands, main } from "../../../src/cli/mod.ts";
import { fakeIo } from "../../unit/cli/fake_io.ts";
import { filesIn, readPage } from "./markdown.ts";

/** The directories in which the texts of conditions are written. */
const SOURCES = ["src/model", "src/engine", "src/views/status/warnings"];

/** Removes comments, joins concatenated strings, and replaces inserted values by NAME. */
const messagesIn = (source: string): string =>
  source.replaceAll(/^ *(\/\/|\/?\*).*$/gm, "").replaceAll(/["`] \+\s+["`]/g, "")
    .replaceAll(/\$\{[^{}`]*\}/g, "NAME");

/** Returns the commands that follow a colon or a parenthesis, or that begin a string. */
function commandsIn(source: string): readonly string[] {
  const found = messagesIn(source).matchAll(
    /(?:(?:run|with|see|there|on NAME): |\(|[=>?:]\s+`)hb ((?:[\w -]|\.\w)+)/g,
  );
  // The other matches are sentences about hb, and its version.
  return [...found].map(([, words = ""]) => words.trim()).filter((one) =>
    !/^(is|NAME)\b/.test(one)
  );
}

/** No daemon runs, so a command that is accepted fails later, with another exit status. */
async function isRefused(command: string): Promise<boolean> {
  return await main(command.split(" "), fakeIo()) === ExitCode.usage;
}

Deno.test("hb accepts every command that a remedy recommends", async () => {
  const files = SOURCES.flatMap((directory) => filesIn(directory, /\.ts$/));
  const commands = new Set(files.map(readPage).flatMap(commandsIn));
  assert(commands.has("simulate running --node-down NAME"), [...commands].join("\n"));
  assert(await isRefused("simulate --node-down NAME"));
  const refused: string[] = [];
  for (const command of commands) if (await isRefused(command)) refused.push(command);
  assertEquals(refused, []);
});

/** Matches `hb`, up to two words that are not prose, and then options, placeholders and values. */
const MENTION =
  /(?<![\w/.-])hb ([a-z-]+)((?: (?!(?:is|on|and) )[a-z]+\b(?![.=/-]))?)((?: (?:--action \w+|--?[a-z][a-z-]*|running|true|false|manual|[a-z./=]*[A-Z]{2}[\w./=@…-]*(?<!\.)|[a-z_]+\.[a-z_]+))*)/g;

/**
 * Returns the usage error of a command in a sentence, or null. A sentence may name a command
 * without its operands, or an option without its value, but a command with operands must be complete.
 */
function usageErrorOf(mention: RegExpExecArray, commands: readonly Command[]): string | null {
  const [, first = "", second = "", rest = ""] = mention;
  const command = commands.find(({ name }) => name === first + second) ??
    commands.find(({ name }) => name === first);
  const args = rest.split(" ").slice(1);
  if (command === undefined) return rest.includes(" --") ? "there is no such command" : null;
  const isOperand = command.name === first && second !== "";
  if (command.verbatim || (isOperand && args.length === 0)) return null;
  const parsed = parseArguments(command, [...isOperand ? [second.trim()] : [], ...args]);
  if (parsed.ok) return null;
  const isName = args.every((word) => word.startsWith("-"));
  return isName && /^missing argument|needs a value/.test(parsed.problem) ? null : parsed.problem;
}

Deno.test("every hb command in a message has the options and operands of the command table", async () => {
  const commands = await allCommands();
  const errorsIn = (text: string): readonly string[] =>
    [...messagesIn(text).matchAll(MENTION)].flatMap((mention) => {
      const error = usageErrorOf(mention, commands);
      return error === null ? [] : [`${mention[0]}: ${error}`];
    });
  for (const wrong of ["check NAME --key NAME", "node drop NAME --yes", "start NAME --timeout"]) {
    assertEquals(errorsIn(`run hb ${wrong}.`).length, 1, wrong);
  }
  // This is the name of an option, in a comment of the converted file.
  const name = "hb convert -o DIR generates";
  const errors = filesIn("src", /\.(ts|sh)$/)
    .flatMap((file) =>
      errorsIn(readPage(file).replace(name, "")).map((error) => `${file}: ${error}`)
    );
  assertEquals(errors, []);
});

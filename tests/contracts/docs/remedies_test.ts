/** Runs each hb command that a condition recommends, to check that it is no usage error. */
import { assert, assertEquals } from "@std/assert";
import { ExitCode } from "../../../src/cli/exit_code.ts";
import { main } from "../../../src/cli/mod.ts";
import { fakeIo } from "../../unit/cli/fake_io.ts";
import { filesIn, readPage } from "./markdown.ts";

/** The directories in which the texts of conditions are written. */
const SOURCES = ["src/model", "src/engine", "src/views/status/warnings"];

/** Returns the commands that follow a colon or a parenthesis, or that begin a string. */
function commandsIn(source: string): readonly string[] {
  const code = source.replaceAll(/^ *(\/\/|\/?\*).*$/gm, "").replaceAll(/["`] \+\s+["`]/g, "")
    .replaceAll(/\$\{[^{}`]*\}/g, "NAME");
  const found = code.matchAll(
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

/** Reports an unexpected exception in any command as a bug in hb. */
import { describeBug } from "../base/mod.ts";
import { BUILD } from "./build_info.ts";
import { ExitCode } from "./exit_code.ts";
import type { CliIo } from "./io.ts";

/** Prints the error and asks for a bug report. Returns the exit status. */
export function printInternalError(
  error: unknown,
  args: readonly string[],
  io: CliIo,
): ExitCode {
  io.printError([
    `Cannot finish hb ${args.map(quoted).join(" ")}: hb has a bug: ${describeBug(error)}`,
    "Please report it. Include this output, any input file (with secrets removed) " +
    `and the version: hb ${BUILD.version} (commit ${BUILD.commit}, ${io.runtime})`,
  ]);
  const stack = error instanceof Error ? error.stack : undefined;
  if (io.environment("HB_DEBUG") === "1" && stack !== undefined) {
    io.printError(stack.split("\n"));
  } else io.printError("Run the command with HB_DEBUG=1 to print a stack trace");
  return ExitCode.bug;
}

/** Quotes an argument that contains special characters, and truncates it to 200 characters. */
const quoted = (word: string): string =>
  /^[\w./:=@,+-]+$/.test(word) ? word : JSON.stringify(word.slice(0, 200));

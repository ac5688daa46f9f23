/** `hb version`: prints the version, commit and runtime. */
import { BUILD } from "./build_info.ts";
import type { Command } from "./command.ts";
import { ExitCode } from "./exit_code.ts";

export const versionCommand: Command = {
  name: "version",
  operands: "",
  summary: "Print the version, commit and runtime of this executable",
  details: "",
  examples: [{ args: "", purpose: "Identify the installed build" }],
  options: [],
  run: (_given, io) => {
    io.print(`hb ${BUILD.version} (commit ${BUILD.commit}, ${io.runtime})`);
    return ExitCode.done;
  },
};

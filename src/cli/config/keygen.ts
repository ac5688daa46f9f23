/** `hb keygen`: generates the keys file that authenticates the cluster's messages. */
import { generateKeysFileText } from "../../config/mod.ts";
import type { Command } from "../command.ts";
import { ExitCode } from "../exit_code.ts";

export const keygenCommand: Command = {
  name: "keygen",
  operands: "",
  summary: "Generate a keys file and print it to standard output",
  details: "All nodes need the same file, owned by root and with mode 0600:\n" +
    "  umask 077; hb keygen > /etc/hb/keys",
  examples: [{ args: "", purpose: "Print a new key" }],
  options: [],
  run: (_given, io) => {
    io.print(generateKeysFileText(io.randomBytes).trimEnd().split("\n"));
    return ExitCode.done;
  },
};

/** `hb keygen`: generates the keys file that authenticates the cluster's messages. */
import { generateKeysFileText } from "../../config/mod.ts";
import type { Command } from "../command.ts";
import { ExitCode } from "../exit_code.ts";

export const keygenCommand: Command = {
  name: "keygen",
  operands: "",
  summary: "Generate a keys file and print it to standard output",
  details:
    "All nodes need the same keys file, owned by root and with mode 0600. To create it, run:\n" +
    "  umask 077; hb keygen > /etc/hb/keys\n\n" +
    "Each new key has a unique name, so one file can contain both the old and the new key\n" +
    "during a key rotation.",
  examples: [{ args: "", purpose: "Print a new key" }],
  options: [],
  run: (_given, io) => {
    io.print(generateKeysFileText(io.randomBytes).trimEnd().split("\n"));
    return ExitCode.done;
  },
};

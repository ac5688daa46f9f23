/** `hb config schema`: prints the JSON Schema of cluster.toml. */
import { buildConfigJsonSchema } from "../../config/mod.ts";
import type { Command } from "../command.ts";
import { ExitCode } from "../exit_code.ts";

export const configSchemaCommand: Command = {
  name: "config schema",
  operands: "",
  summary: "Print a JSON Schema of cluster.toml for editors",
  details:
    "For Taplo or Even Better TOML, save it as cluster.schema.json and begin cluster.toml with:\n" +
    "  #:schema ./cluster.schema.json\n\n" +
    "The packages install it as /usr/share/hb/cluster.schema.json.",
  examples: [{ args: "", purpose: "Print the schema" }],
  options: [],
  run: (_given, io) => {
    io.print(JSON.stringify(buildConfigJsonSchema(), null, 2).split("\n"));
    return ExitCode.done;
  },
};

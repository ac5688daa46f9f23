/** `hb config`: prints the active configuration of the local daemon. */
import { formatConfigAsToml, redactConfig } from "../../config/mod.ts";
import { asNodeName, type ClusterConfig } from "../../model/mod.ts";
import { queryAgentMetadata } from "../check/agent_metadata.ts";
import type { Command, CommandOption } from "../command.ts";
import { fetchActiveConfig } from "../config_file.ts";
import { CONTROL_SOCKET_OPTION, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";

export const SHOW_SECRETS_OPTION: CommandOption = {
  name: "secrets",
  help: "Do not redact secrets",
};

export const configCommand: Command = {
  name: "config",
  operands: "",
  summary: "Print the active configuration, including all defaults",
  details:
    "hb status shows any pending change. To print another file, run hb check FILE --print.\n" +
    "hb help config KEY and man cluster.toml describe the keys.",
  examples: [{ args: "", purpose: "Print the configuration with secrets redacted" }],
  options: [SHOW_SECRETS_OPTION, CONTROL_SOCKET_OPTION],
  run: async (given, io) => {
    const active = await fetchActiveConfig(given, io);
    if (!active.ok) return printCommandFailure(active.problem, io);
    const config = active.value;
    if (config === null) {
      const why = "this version of hb cannot parse it; use the same version as the daemon";
      return printCommandFailure(
        { code: ExitCode.couldNot, text: `Cannot print the active configuration: ${why}` },
        io,
      );
    }
    const facts = io.hostFacts(config.keysFile);
    const printed = given.flags.has("secrets") ? config : redactConfig(
      config,
      await queryAgentMetadata(config, asNodeName(io.hostname()), facts, io),
    );
    io.print(formatConfigLines(printed));
    return ExitCode.done;
  },
};

export const formatConfigLines = (config: ClusterConfig): readonly string[] =>
  formatConfigAsToml(config).trimEnd().split("\n");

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
  help: "Print secrets instead of redacting them",
};

export const configCommand: Command = {
  name: "config",
  operands: "",
  summary: "Print the active configuration, including all defaults",
  details:
    "The output has the format of cluster.toml. Passwords and other agent secrets appear as\n" +
    "****.\n\n" +
    "A change that affects quorum waits for the other nodes, and hb status shows it as\n" +
    "pending. To print a file that is not active, run hb check FILE --print.\n\n" +
    "See also hb config edit, hb config history, hb config diff and hb config rollback.\n\n" +
    "hb help config KEY describes one key. hb help config and man cluster.toml describe all\n" +
    "keys.",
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

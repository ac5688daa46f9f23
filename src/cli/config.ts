/** `hb config`: the configuration in force, by the daemon on this host. */
import { type AgentsSay, printConfig } from "../config/mod.ts";
import {
  type AlertConfig,
  blotted,
  type ClusterConfig,
  formatAgentRef,
  isSecretName,
  nodeName,
  type ResourceConfig,
  secretsAmong,
} from "../model/mod.ts";
import { askAgents } from "./ask_agents.ts";
import type { Command, Option } from "./command.ts";
import { configInForce } from "./config_file.ts";
import { fail, SOCKET } from "./daemon.ts";
import { ExitCode } from "./exit_code.ts";

export const SECRETS: Option = { name: "secrets", help: "Print secrets instead of redacting them" };

export const config: Command = {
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
  options: [SECRETS, SOCKET],
  run: async (given, world) => {
    const inForce = await configInForce(given, world);
    if (!inForce.ok) return fail(inForce.problem, world);
    const config = inForce.value;
    if (config === null) {
      const why = "this version of hb cannot parse it; use the same version as the daemon";
      return fail(
        { code: ExitCode.couldNot, text: `Cannot print the active configuration: ${why}` },
        world,
      );
    }
    const facts = world.hostFacts(config.keysFile);
    const told = given.flags.has("secrets")
      ? config
      : blottedConfig(config, await askAgents(config, nodeName(world.hostname()), facts, world));
    world.print(configLines(told));
    return ExitCode.done;
  },
};

export const configLines = (config: ClusterConfig): readonly string[] =>
  printConfig(config).trimEnd().split("\n");

/** @param agents know which of their parameters are private. */
export function blottedConfig(config: ClusterConfig, agents: AgentsSay): ClusterConfig {
  return {
    ...config,
    alerts: config.alerts.map(withoutAddress),
    notifyScripts: config.notifyScripts.map((each) => ({
      ...each,
      command: blotWords(each.command),
    })),
    runs: config.runs.map((run) => ({ ...run, command: blotWords(run.command) })),
    resources: config.resources.map(redactChecks).map((resource) => {
      const { agent, params } = resource;
      if (agent.class !== "heartbeat") {
        return { ...resource, params: blotParams(params, formatAgentRef(agent), agents) };
      }
      return { ...resource, agent: { ...agent, args: blotWords(agent.args) } };
    }),
    fencing: {
      ...config.fencing,
      devices: config.fencing.devices.map((device) => {
        const { agent, params } = device;
        return {
          ...device,
          agent: agent.kind === "command" ? { ...agent, command: blotWords(agent.command) } : agent,
          params: blotParams(params, agent.kind === "fence" ? agent.name : "", agents),
        };
      }),
    },
  };
}

/** A webhook's path is its password. */
const withoutAddress = (alert: AlertConfig): AlertConfig => ({
  ...alert,
  webhook: alert.webhook && `${new URL(alert.webhook).origin}/****`,
  headers: redactHeaders(alert.headers),
});

const redactHeaders = (headers: Params): Params =>
  Object.fromEntries(Object.keys(headers).map((name) => [name, "****"]));

const redactChecks = ({ check, preflight, ...rest }: ResourceConfig): ResourceConfig => ({
  ...rest,
  ...preflight && { preflight: blotWords(preflight) },
  ...check && {
    check: {
      ...check,
      http: check.http?.replace(/\?.*/, "?****"),
      headers: check.headers && redactHeaders(check.headers),
      command: check.command && blotWords(check.command),
    },
  },
});

type Params = Readonly<Record<string, string>>;

function blotParams(params: Params, agent: string, agents: AgentsSay): Params {
  const said = agents.get(agent);
  const named = said?.ok
    ? said.value.parameters.flatMap(({ name, secret }) => secret ? [name] : [])
    : [];
  const secrets = secretsAmong(params, named);
  return Object.fromEntries(
    Object.entries(params).map(([name, value]) => [
      name,
      named.includes(name) || isSecretName(name) ? "****" : blotted(value, secrets),
    ]),
  );
}

function blotWords(words: readonly string[]): readonly string[] {
  const secrets = secretsAmong({ words: words.join(" ") });
  return words.map((word) => blotted(word, secrets));
}

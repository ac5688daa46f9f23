/**
 * Stricter redaction for diagnostic reports, which are sent to third parties. It also removes all
 * command arguments, because programs accept passwords in too many forms to recognize.
 */
import { type ClusterConfig, findSecretsInParams, REDACTED } from "../../model/mod.ts";
import type { AgentMetadataByName } from "../host/agents.ts";
import { redactConfig, rewriteSensitiveValues } from "./redact_config.ts";
import {
  extractSecretStrings,
  secretAgentParameterNames,
  type SensitiveConfigValue,
} from "./rules.ts";

/**
 * Matches the password X in `-pX`, `-P X`, `-a X`, `-w X`, `-u user:X` and `MYSQL_PWD=X`, unless X
 * is a number or a path.
 */
const PASSWORD_ARGUMENT =
  /(?:\s-[pPaw] ?|\s(?:-u|--user)[ =]?[^\s:]*:|PWD=)["']?(?!\d+\b|[-/])([^\s"']+)/g;

export const redactForDiagnosticReport = (
  config: ClusterConfig,
  agents: AgentMetadataByName,
): ClusterConfig =>
  rewriteSensitiveValues(redactConfig(config, agents), () => (value) => {
    const commands = commandsIn(value).map(withoutArguments);
    return value.mark === "command" ? commands.flat() : commands.map((words) => words.join(" "));
  });

/**
 * Returns the strings that must be redacted from the logs in a diagnostic report. They are the
 * secrets and the complete command lines found in the configuration.
 */
export function secretsForDiagnosticReport(
  config: ClusterConfig,
  agents: AgentMetadataByName,
): readonly string[] {
  const secrets: string[] = [];
  rewriteSensitiveValues(config, (values, agent) => {
    const lines = values.flatMap(commandsIn).filter(hasArguments).map((words) => words.join(" "));
    const passwords = lines.flatMap((line) => [...line.matchAll(PASSWORD_ARGUMENT)])
      .flatMap(([, password]) => password ?? []);
    secrets.push(
      ...extractSecretStrings(values, secretAgentParameterNames(agents, agent)),
      ...[...lines.filter((line) => line.includes(" ")), ...passwords]
        .flatMap((secret) => findSecretsInParams({ secret })),
    );
    return ({ words }) => words;
  });
  return secrets;
}

/**
 * Splits a configuration value into command lines, each as a list of words. Every agent parameter
 * is treated as a command line, because agents do not declare which parameters contain commands.
 */
const commandsIn = ({ mark, words }: SensitiveConfigValue): readonly (readonly string[])[] =>
  mark === "command" ? [words] : words.map((word) => word.trim().split(/\s+/));

const hasArguments = ([first = "", ...rest]: readonly string[]): boolean =>
  rest.length > 0 || /^-(?!\d+$)/.test(first);

function withoutArguments(words: readonly string[]): readonly string[] {
  if (!hasArguments(words)) return words;
  const [program = ""] = words;
  return /^-|=/.test(program) ? [REDACTED] : [program, REDACTED];
}

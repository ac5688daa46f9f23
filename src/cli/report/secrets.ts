/** Finds the secrets that must not appear in the output of `hb report`. */
import { secretsForDiagnosticReport } from "../../config/mod.ts";
import { type ClusterConfig, findSecretsInParams } from "../../model/mod.ts";
import type { MetadataByAgent } from "../check/agent_metadata.ts";
import type { CliIo } from "../io.ts";

/**
 * The values of keys, passwords and other secrets in the configuration and in the files that it
 * names.
 */
export async function collectConfiguredSecrets(
  config: ClusterConfig,
  agents: MetadataByAgent,
  io: CliIo,
): Promise<readonly string[]> {
  const { keysFile, arbiter, heartbeat } = config;
  const files = [keysFile, arbiter?.passwordFile ?? [], heartbeat?.authkeys ?? []].flat();
  const texts = await Promise.all(files.map((path) => io.readFile(path)));
  // The secret is the last field of a line in a keys file, and the whole line in a password file.
  const words = texts.flatMap((text) => text.ok ? text.value.split("\n") : [])
    .map((line) => line.trim()).filter((line) => !line.startsWith("#"))
    .flatMap((line) => [line, line.split(/\s+/).at(-1) ?? ""]);
  const secrets = [
    ...words.flatMap((secret) => findSecretsInParams({ secret })),
    ...secretsForDiagnosticReport(config, agents),
  ];
  return [...new Set(secrets)];
}

/**
 * Matches the message of a configuration error. The whole message is redacted, because it may quote
 * an unparsable line whose secrets hb cannot identify.
 */
const ERROR_IN_TEXT = /(:\d+:\d+: error: ).*/g;
const ERROR_IN_JSON = /(:\d+:\d+: error: )(?:[^"\\\n]|\\.)*/g;

/**
 * Redacts the message of each configuration error in `text`, and keeps only its line and column.
 */
export const redactConfigErrors = (path: string, text: string): string =>
  text.replace(/\.jsonl?$/.test(path) ? ERROR_IN_JSON : ERROR_IN_TEXT, "$1****");

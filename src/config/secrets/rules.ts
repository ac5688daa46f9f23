/**
 * Redacts sensitive configuration values according to each key's `RedactionRule`. All code that
 * prints the configuration uses these rules.
 */
import {
  findSecretsInParams,
  isSecretParameterName,
  REDACTED,
  redactSecretsInText,
} from "../../model/mod.ts";
import type { AgentMetadataByName } from "../host/agents.ts";
import type { RedactionRule } from "../schema/decode.ts";

/** The value of a key that the schema marks as sensitive, or one entry if that value is a table. */
export interface SensitiveConfigValue {
  readonly mark: RedactionRule;
  /**
   * The name of the sensitive configuration key. For one entry of a sensitive table, it is that
   * entry's key.
   */
  readonly name: string;
  /** The items of a list, the arguments of an agent, or a single string. */
  readonly words: readonly string[];
}

/** A function that returns the replacement strings for a sensitive value. */
export type SensitiveValueRewriter = (value: SensitiveConfigValue) => readonly string[];

/**
 * Returns the parameters that the agent's meta-data declares private. Without `agent`, it returns
 * those of all agents.
 */
export const secretAgentParameterNames = (
  agents: AgentMetadataByName,
  agent?: string,
): readonly string[] =>
  (agent === undefined ? [...agents.values()] : [agents.get(agent)])
    .flatMap((metadata) => metadata?.ok ? metadata.value.parameters : [])
    .flatMap(({ name, secret }) => secret ? [name] : []);

/** Returns the secrets in the values, longest first, because one may contain another. */
export function extractSecretStrings(
  values: readonly SensitiveConfigValue[],
  privateNames: readonly string[],
): readonly string[] {
  const secrets = values.flatMap(({ mark, name, words }) =>
    // Join the list items with spaces, so that an option such as `--password` is matched together
    // with its value in the next item.
    findSecretsInParams({ [name]: words.join(" ") }, mark === "secret" ? [name] : privateNames)
  );
  return [...new Set(secrets)].toSorted((one, other) => other.length - one.length);
}

/**
 * Returns a function that redacts a value according to its `RedactionRule`, and also redacts any
 * occurrence of `secrets`.
 */
export const createRedactor =
  (secrets: readonly string[], privateNames: readonly string[]): SensitiveValueRewriter =>
  ({ mark, name, words }) =>
    words.map((word) => {
      const isPrivate = mark === "params" &&
        (isSecretParameterName(name) || privateNames.includes(name));
      if (mark === "secret" || isPrivate) return REDACTED;
      if (mark === "url") return word.replace(/\?.*/, `?${REDACTED}`);
      const url = mark === "webhook" && /^https?:/i.test(word) ? URL.parse(word) : null;
      return url === null ? redactSecretsInText(word, secrets) : `${url.origin}/${REDACTED}`;
    });

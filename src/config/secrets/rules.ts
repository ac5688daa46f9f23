/** The redaction rule for each mark of the schema. Every output of the configuration uses these rules. */
import { isSecretName, redact, REDACTED, secretsAmong } from "../../model/mod.ts";
import type { AgentDescriptions } from "../host/agents.ts";
import type { Sensitivity } from "../schema/decode.ts";

/** The value of a marked key, or one entry if that value is a table. */
export interface MarkedValue {
  readonly mark: Sensitivity;
  /** The key, or the name of the table entry. */
  readonly name: string;
  /** The items of a list, the arguments of an agent, or a single string. */
  readonly words: readonly string[];
}

/** Returns the words that replace those of the value. */
export type Rewrite = (value: MarkedValue) => readonly string[];

/** The parameters that the meta-data of `agent`, or else of any agent, declares private. */
export const privateParams = (agents: AgentDescriptions, agent?: string): readonly string[] =>
  (agent === undefined ? [...agents.values()] : [agents.get(agent)])
    .flatMap((metadata) => metadata?.ok ? metadata.value.parameters : [])
    .flatMap(({ name, secret }) => secret ? [name] : []);

/** The longest secret comes first, because it may contain another. */
export function secretsIn(
  values: readonly MarkedValue[],
  privateNames: readonly string[],
): readonly string[] {
  const secrets = values.flatMap(({ mark, name, words }) =>
    // A list is one command line, because `--password` precedes the item to redact.
    secretsAmong({ [name]: words.join(" ") }, mark === "secret" ? [name] : privateNames)
  );
  return [...new Set(secrets)].toSorted((one, other) => other.length - one.length);
}

/** Redacts each value by its mark, and `secrets` wherever a value repeats one. */
export const redactor =
  (secrets: readonly string[], privateNames: readonly string[]): Rewrite =>
  ({ mark, name, words }) =>
    words.map((word) => {
      const isPrivate = mark === "params" && (isSecretName(name) || privateNames.includes(name));
      if (mark === "secret" || isPrivate) return REDACTED;
      if (mark === "url") return word.replace(/\?.*/, `?${REDACTED}`);
      const url = mark === "webhook" && /^https?:/i.test(word) ? URL.parse(word) : null;
      return url === null ? redact(word, secrets) : `${url.origin}/${REDACTED}`;
    });

/** Redacts secrets in the text of cluster.toml, including those in its comments and templates. */
import { assert, getOwnProperty } from "../../base/mod.ts";
import { REDACTED } from "../../model/mod.ts";
import type { AgentMetadataByName } from "../host/agents.ts";
import { CLUSTER_TOML_SCHEMA } from "../schema/cluster_schema.ts";
import type { TomlTableSchema } from "../schema/decode.ts";
import { type TomlSpan, tomlSpansOf } from "../toml/spans.ts";
import { formatTomlValue } from "../toml/toml_text.ts";
import type { TomlPath } from "../toml/tree.ts";
import { rewriteSensitiveString } from "./redact_config.ts";
import { redactSecretsInFreeText } from "./redact_text.ts";
import {
  createRedactor,
  extractSecretStrings,
  secretAgentParameterNames,
  type SensitiveConfigValue,
} from "./rules.ts";

/**
 * Redacts the file. `text` must be a valid configuration.
 * @param isForDiff hides every comment, because no rule recognizes an old password in prose. It also
 * pads a multi-line secret to preserve the line numbers, even if TOML forbids it.
 */
export function redactToml(text: string, agents: AgentMetadataByName, isForDiff = true): string {
  const spans = tomlSpansOf(text);
  assert(spans !== null, "a valid configuration is valid TOML");
  // If any agent declares a parameter private, treat parameters of that name as secret everywhere.
  // A per-agent lookup would miss resources that inherit their agent from a template.
  const redacted = redactSpans(spans, secretAgentParameterNames(agents)).map((span) =>
    isForDiff && span.path === null ? { ...span, value: `# ${REDACTED}` } : span
  );
  let [result, position] = ["", 0];
  for (const [index, { path, value, range: [start, end] }] of redacted.entries()) {
    if (value === spans[index]?.value) continue;
    const lineEnds = isForDiff ? text.slice(start, end).replace(/[^\n]/g, "") : "";
    result += text.slice(position, start) + (path === null ? value : formatTomlValue(value)) +
      lineEnds;
    position = end;
  }
  return result + text.slice(position);
}

export function redactSpans(
  spans: readonly TomlSpan[],
  privateNames: readonly string[],
): readonly TomlSpan[] {
  const secrets = extractSecretStrings(markedValues(spans), privateNames);
  const redact = ({ path, value }: TomlSpan): string => {
    if (path === null) return redactSecretsInFreeText(value, secrets);
    const key = markedKey(path);
    return key
      ? rewriteSensitiveString(key.mark, key.name, value, createRedactor(secrets, privateNames))
      : value;
  };
  return spans.map((span) => ({ ...span, value: redact(span) }));
}

/**
 * Collects the values of the keys that the schema marks as sensitive. The items of a list are
 * grouped into one value.
 */
function markedValues(spans: readonly TomlSpan[]): readonly SensitiveConfigValue[] {
  const byKey = Map.groupBy(
    spans,
    ({ path }) => JSON.stringify(typeof path?.at(-1) === "number" ? path.slice(0, -1) : path),
  );
  return [...byKey.values()].flatMap((items) => {
    const key = markedKey(items[0]?.path ?? []);
    if (key === null) return [];
    const words = items.flatMap(({ value }) => key.mark === "agent" ? value.split("::") : value);
    return [{ ...key, words }];
  });
}

export function markedKey(path: TomlPath): Omit<SensitiveConfigValue, "words"> | null {
  const names = path.filter((step) => typeof step === "string");
  let schema: TomlTableSchema | undefined = CLUSTER_TOML_SCHEMA.keys;
  for (const name of names) {
    const field: TomlTableSchema[string] | undefined = getOwnProperty(schema ?? {}, name);
    if (field?.mark !== undefined) return { mark: field.mark, name: names.at(-1) ?? name };
    schema = field?.read.form?.keys;
  }
  return null;
}

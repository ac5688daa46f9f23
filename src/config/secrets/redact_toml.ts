/** Redacts secrets in the text of cluster.toml, including those in its comments and templates. */
import { assert, getOwnProperty } from "../../base/mod.ts";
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

/** Redacts the file and preserves its line numbers. `text` must be a valid configuration. */
export function redactToml(text: string, agents: AgentMetadataByName): string {
  const spans = tomlSpansOf(text);
  assert(spans !== null, "a valid configuration is valid TOML");
  // If any agent declares a parameter private, treat parameters of that name as secret everywhere.
  // A per-agent lookup would miss resources that inherit their agent from a template.
  const privateNames = secretAgentParameterNames(agents);
  const secrets = extractSecretStrings(markedValues(spans), privateNames);
  const redact = ({ path, value }: TomlSpan): string => {
    if (path === null) return redactSecretsInFreeText(value, secrets);
    const key = markedKey(path);
    return key
      ? rewriteSensitiveString(key.mark, key.name, value, createRedactor(secrets, privateNames))
      : value;
  };
  let [result, position] = ["", 0];
  for (const span of spans) {
    const redacted = redact(span);
    if (redacted === span.value) continue;
    const [start, end] = span.range;
    const lineEnds = text.slice(start, end).replace(/[^\n]/g, "");
    result += text.slice(position, start) +
      (span.path === null ? redacted : formatTomlValue(redacted)) +
      lineEnds;
    position = end;
  }
  return result + text.slice(position);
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

function markedKey(path: TomlPath): Omit<SensitiveConfigValue, "words"> | null {
  const names = path.filter((step) => typeof step === "string");
  let schema: TomlTableSchema | undefined = CLUSTER_TOML_SCHEMA.keys;
  for (const name of names) {
    const field: TomlTableSchema[string] | undefined = getOwnProperty(schema ?? {}, name);
    if (field?.mark !== undefined) return { mark: field.mark, name: names.at(-1) ?? name };
    schema = field?.read.form?.keys;
  }
  return null;
}

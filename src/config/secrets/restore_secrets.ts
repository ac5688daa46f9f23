/**
 * Restores the secrets in an imported configuration. A redacted value keeps its stored value only
 * if it is exactly what hb prints for the same key of the same object. Treating `****` as a wildcard
 * would discard an edit such as the removal of `,ro` from `password=****,ro`.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { isSecretParameterName, REDACTED } from "../../model/mod.ts";
import { parseConfig } from "../parse.ts";
import { formatConfigAsToml } from "../print.ts";
import { type TomlSpan, tomlSpansOf } from "../toml/spans.ts";
import { rewriteSensitiveValues } from "./redact_config.ts";
import { markedKey, redactSpans } from "./redact_toml.ts";
import { createRedactor, extractSecretStrings } from "./rules.ts";

/** A comment, or the value of a sensitive key, that contains `****`. A list is one value. */
interface Masked {
  /** Such as `resource.db.params.password`. Empty for a comment. */
  readonly place: string;
  /** The place and the redacted content. */
  readonly key: string;
  /** The indices of the value's spans. */
  readonly items: readonly number[];
}

/** A masked value with the TOML source of its real items. */
type Known = Masked & { readonly sources: readonly string[] };

/**
 * Replaces the redacted values in `text` by those in `stored`, or names one that it cannot restore.
 * @param allowLiteral accepts `****` as ordinary text, unless it would overwrite a secret.
 */
export function restoreSecrets(
  text: string,
  stored: string,
  allowLiteral = false,
): Result<string, string> {
  if (!text.includes(REDACTED)) return ok(text);
  // The caller's validation reports invalid TOML.
  const spans = tomlSpansOf(text) ?? [];
  const views = viewsOf(stored, privateNamesIn(spans));
  const restored = new Map<number, string | undefined>();
  for (const [key, same] of Map.groupBy(maskedIn(spans), ({ key }) => key)) {
    // Comments and unnamed tables can look alike. Only their order distinguishes them.
    const known = views.map((view) => view.filter((one) => one.key === key)).find((found) =>
      found.length === same.length || new Set(found.map(({ sources }) => `${sources}`)).size === 1
    );
    for (const [at, { place, items }] of same.entries()) {
      const sources = (known?.[at] ?? known?.[0])?.sources;
      items.forEach((index, item) => restored.set(index, sources?.[item]));
      if (sources !== undefined || place === "") continue;
      const isSecret = views.flat()
        .some((one) => one.place === place && !one.sources.join().includes(REDACTED));
      if (allowLiteral && !isSecret) continue;
      return refuse(
        `${place} contains a redacted secret (${REDACTED}) and matches no stored value; ` +
          "supply the real value",
      );
    }
  }
  return ok(spans.reduceRight((rest, { range: [start, end] }, index) => {
    const source = restored.get(index);
    return source === undefined ? rest : rest.slice(0, start) + source + rest.slice(end);
  }, text));
}

/** crm prints six asterisks. */
const normalized = (value: string): string => value === "******" ? REDACTED : value;

/** Infers the parameters that the agents declared private at the time of the export. */
const privateNamesIn = (spans: readonly TomlSpan[]): readonly string[] =>
  spans.filter(({ value }) => normalized(value) === REDACTED)
    .flatMap(({ path }) => markedKey(path ?? []) ?? [])
    .flatMap(({ mark, name }) => mark === "params" && !isSecretParameterName(name) ? name : []);

/** Returns the masked values of each form in which hb prints `stored`: as written, and resolved. */
function viewsOf(stored: string, privateNames: readonly string[]): readonly (readonly Known[])[] {
  const spans = tomlSpansOf(stored) ?? [];
  const { config } = parseConfig(stored, "");
  const redacted = [[], privateNames].flatMap((names) => {
    const written = viewOf(stored, redactSpans(spans, names));
    if (config === null) return [written];
    const shown = rewriteSensitiveValues(
      config,
      (values) => createRedactor(extractSecretStrings(values, names), names),
    );
    return [
      written,
      viewOf(formatConfigAsToml(config), tomlSpansOf(formatConfigAsToml(shown)) ?? []),
    ];
  });
  return [viewOf(stored, spans), ...redacted];
}

function viewOf(real: string, shown: readonly TomlSpan[]): readonly Known[] {
  const sources = (tomlSpansOf(real) ?? []).map(({ range }) => real.slice(...range));
  return maskedIn(shown)
    .map((one) => ({ ...one, sources: one.items.flatMap((index) => sources[index] ?? []) }));
}

function maskedIn(spans: readonly TomlSpan[]): readonly Masked[] {
  const values = new Map(spans.map(({ path, value }) => [path?.join(), value]));
  const lists = Map.groupBy(
    spans.entries(),
    ([index, { path }]) =>
      (typeof path?.at(-1) === "number" ? path.slice(0, -1) : path)?.join() ?? index,
  );
  return [...lists.values()].flatMap((list) => {
    const path = list[0]?.[1].path ?? [];
    const words = list.map(([, { value }]) => normalized(value));
    if (!words.join().includes(REDACTED) || (path.length > 0 && !markedKey(path))) return [];
    const place = path.flatMap((step, at) => {
      if (typeof step === "string") return step;
      const table = path.slice(0, at + 1);
      return values.get(`${table},name`) ?? values.get(`${table},resource`) ?? [];
    }).join(".");
    return { place, key: JSON.stringify([place, words]), items: list.map(([index]) => index) };
  });
}

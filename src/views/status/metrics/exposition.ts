/** Prometheus' text format, version 0.0.4. Source: Prometheus, "Exposition formats". */
import { escapeUnprintable } from "../../../base/mod.ts";

/** The value of a sample. Booleans are written as 1 and 0. */
export type MetricValue = number | boolean;

/** One labelled value of a metric. */
export type MetricSample = readonly [labels: Readonly<Record<string, string>>, value: MetricValue];

/**
 * Renders the metrics that have samples. Names that end in `_total` are counters, and all others
 * gauges.
 */
export const renderPrometheusText = <Name extends string>(
  help: Readonly<Record<Name, string>>,
  figures: Readonly<Record<Name, MetricValue | readonly MetricSample[]>>,
): string =>
  (Object.keys(help) as Name[]).map((name) => {
    const found = figures[name];
    const samples: readonly MetricSample[] = typeof found === "object" ? found : [[{}, found]];
    if (samples.length === 0) return "";
    const type = name.endsWith("_total") ? "counter" : "gauge";
    const rows = samples.map(([labels, value]) => `${name}${inBraces(labels)} ${written(value)}\n`);
    return `# HELP ${name} ${help[name]}\n# TYPE ${name} ${type}\n${rows.join("")}`;
  }).join("");

const written = (value: MetricValue): string =>
  value === Infinity ? "+Inf" : value === -Infinity ? "-Inf" : String(Number(value));

function inBraces(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([label, value]) => `${label}="${escaped(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

/**
 * Escapes a label value. Newlines need no special handling, because `escapeUnprintable` replaces
 * them.
 */
const escaped = (value: string): string =>
  escapeUnprintable(value).replaceAll("\\", "\\\\").replaceAll('"', '\\"');

/** Prometheus' text format, version 0.0.4. Source: Prometheus, "Exposition formats". */
import { printable } from "../../../base/mod.ts";

/** `true` is written as 1. */
export type Figure = number | boolean;

/** One figure of a metric that has several, each with its labels. */
export type Sample = readonly [labels: Readonly<Record<string, string>>, value: Figure];

/** Metrics without a sample are left out. What ends in `_total` is a counter. */
export const expose = <Name extends string>(
  help: Readonly<Record<Name, string>>,
  figures: Readonly<Record<Name, Figure | readonly Sample[]>>,
): string =>
  (Object.keys(help) as Name[]).map((name) => {
    const found = figures[name];
    const samples: readonly Sample[] = typeof found === "object" ? found : [[{}, found]];
    if (samples.length === 0) return "";
    const type = name.endsWith("_total") ? "counter" : "gauge";
    const rows = samples.map(([labels, value]) => `${name}${inBraces(labels)} ${written(value)}\n`);
    return `# HELP ${name} ${help[name]}\n# TYPE ${name} ${type}\n${rows.join("")}`;
  }).join("");

const written = (value: Figure): string =>
  value === Infinity ? "+Inf" : value === -Infinity ? "-Inf" : String(Number(value));

function inBraces(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([label, value]) => `${label}="${escaped(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

/** `printable` has already replaced line ends. */
const escaped = (value: string): string =>
  printable(value).replaceAll("\\", "\\\\").replaceAll('"', '\\"');

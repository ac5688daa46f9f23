/**
 * These keys hold maps indexed by name. `withUnknownFields` imitates a newer hb by adding a field
 * to every object except these maps, where it would be an entry.
 */
const BY_NAME = [
  "answered",
  "attributes",
  "cleaned",
  "delays",
  "endings",
  "left",
  "failed",
  "fenced",
  "headers",
  "inconclusive",
  "meta",
  "nodes",
  "params",
  "pings",
  "received",
  "resources",
  "settings",
  "unreachable",
  "utilization",
  "written",
];

export function withMore(value: unknown, key = ""): unknown {
  if (Array.isArray(value)) return value.map((each) => withMore(each));
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([name, inner]) => [name, withMore(inner, name)]);
  return Object.fromEntries(BY_NAME.includes(key) ? entries : [...entries, ["news", { of: 2030 }]]);
}

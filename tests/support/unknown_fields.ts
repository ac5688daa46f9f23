/**
 * The JSON fields whose values are maps indexed by name. `withUnknownFields` imitates a newer hb by
 * adding an unknown field to every object. It skips these maps, where the field would be read as a
 * map entry.
 */
const MAP_KEYS = [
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

export function withUnknownFields(value: unknown, key = ""): unknown {
  if (Array.isArray(value)) return value.map((each) => withUnknownFields(each));
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map((
    [name, inner],
  ) => [name, withUnknownFields(inner, name)]);
  return Object.fromEntries(
    MAP_KEYS.includes(key) ? entries : [...entries, ["news", { of: 2030 }]],
  );
}

/**
 * The names of the JSON fields that contain maps rather than fixed records. To imitate a newer hb,
 * `withUnknownFields` adds an unknown field to every other JSON object. In a map, the extra field
 * would be mistaken for a real entry.
 */
export const MAP_KEYS = [
  "answered",
  "attributes",
  "cleaned",
  "databases",
  "delays",
  "endings",
  "failed",
  "fenced",
  "headers",
  "inconclusive",
  "left",
  "limits",
  "meta",
  "nextLimits",
  "nodes",
  "omitted",
  "otherData",
  "params",
  "pings",
  "received",
  "resources",
  "scannedAfter",
  "searched",
  "settings",
  "unreachable",
  "utilization",
  "versions",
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

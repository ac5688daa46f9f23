/**
 * The `routes` parameter of `hb:vip`: routes in the syntax of `ip route add`, separated by commas.
 */
import { hasHostBits, ok, refuse, type Result } from "../../base/mod.ts";
import { parseIpNetwork } from "./address.ts";

const TYPES = ["unicast", "blackhole", "unreachable", "prohibit"] as const;
const WITH_VALUE: readonly string[] = [
  "to",
  "via",
  "dev",
  "src",
  "metric",
  "table",
  "scope",
  "proto",
];
const MAX_NUMBER = 2 ** 32 - 1;

export interface VipRoute {
  /** The route as written in the configuration. */
  readonly text: string;
  readonly type: typeof TYPES[number];
  readonly version: 4 | 6;
  readonly destination: string;
  readonly prefix: number;
  readonly gateway: string | null;
  readonly device: string | null;
  readonly source: string | null;
  readonly metric: number | null;
  /** The routing table's number, or null for the main table. */
  readonly table: number | null;
  readonly isOnLink: boolean;
}

export function parseVipRoutes(text = ""): Result<readonly VipRoute[], string> {
  const routes: VipRoute[] = [];
  const lines = text.split(/[,\n]/).map((one) => one.trim()).filter(Boolean);
  for (const line of lines) {
    const route = parseRoute(line);
    if (!route.ok) return lines.length === 1 ? route : refuse(`${line}: ${route.problem}`);
    routes.push(route.value);
  }
  return ok(routes);
}

function parseRoute(text: string): Result<VipRoute, string> {
  const read = readOptions(text.split(/\s+/));
  if (!read.ok) return read;
  const options = read.value;
  const [to, gateway = null, source = null] = ["to", "via", "src"].map((key) => options.get(key));
  if (to === undefined) return refuse('the destination is missing, such as "10.1.0.0/16"');
  const addresses = [gateway, source].filter((one) => one !== null);
  const invalid = addresses.find((one) => one.includes("/") || parseIpNetwork(one) === null);
  if (invalid !== undefined) return refuse(`${invalid} is not an IP address`);
  const anywhere = addresses[0]?.includes(":") ? "::/0" : "0.0.0.0/0";
  const destination = to === "default" ? anywhere : to;
  const network = parseIpNetwork(destination);
  if (network === null) return refuse(`${to} is not a network`);
  if (hasHostBits(network.address, network.prefix)) {
    return refuse(`${to} has bits set beyond its prefix length`);
  }
  if (addresses.some((one) => one.includes(":") !== destination.includes(":"))) {
    return refuse("it mixes IPv4 and IPv6 addresses");
  }
  const scope = gateway === null ? "link" : "global";
  if ((options.get("scope") ?? scope) !== scope) return refuse(`its scope can only be ${scope}`);
  if ((options.get("proto") ?? "static") !== "static") {
    return refuse("its proto can only be static");
  }
  const [metric = null, named = null] = ["metric", "table"].map((key) => options.get(key));
  const table = named === "main" ? null : named;
  const notNumber = [metric, table].find((one) =>
    one !== null && !(/^\d+$/.test(one) && Number(one) <= MAX_NUMBER)
  );
  if (notNumber !== undefined) return refuse(`${notNumber} is not a number`);
  return ok({
    text,
    type: TYPES.find((type) => type === options.get("type")) ?? "unicast",
    version: typeof network.address === "number" ? 4 : 6,
    destination: destination.replace(/\/.*/, ""),
    prefix: network.prefix,
    gateway,
    device: options.get("dev") ?? null,
    source,
    metric: metric === null ? null : Number(metric),
    table: table === null ? null : Number(table),
    isOnLink: options.has("onlink"),
  });
}

/**
 * Parses a route's words into options. As in keepalived, the destination may appear anywhere, with
 * or without "to".
 */
function readOptions(words: readonly string[]): Result<ReadonlyMap<string, string>, string> {
  const options = new Map<string, string>();
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    const [key, value] = WITH_VALUE.includes(word)
      ? [word, words[++at]]
      : [keyOfBareWord(word), word];
    if (key === null) {
      return refuse(`hb does not support ${word}; it supports ${WITH_VALUE.join(", ")} and onlink`);
    }
    if (value === undefined) return refuse(`${word} needs a value`);
    if (options.has(key)) return refuse(`${value} conflicts with ${options.get(key)}`);
    options.set(key, value);
  }
  return ok(options);
}

function keyOfBareWord(word: string): string | null {
  if (TYPES.some((type) => type === word)) return "type";
  if (word === "onlink") return word;
  return word === "default" || /^[\da-f]*[.:]/i.test(word) ? "to" : null;
}

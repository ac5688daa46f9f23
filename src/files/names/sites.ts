/**
 * Finds the sites in one configuration file of a web server or proxy. A wrong guess is harmless,
 * because it fails alike on all nodes, unless it sends HTTP to a port that forwards another protocol.
 */
import { parseIp } from "../../base/mod.ts";
import type { Site } from "../../model/mod.ts";

type Statement = readonly string[];
type Endpoint = Omit<Site, "name">;

const HOST_NAME = /^(?=.{1,253}$)[a-z\d_][\w-]*(\.[\w-]+)*$/;
/** An include may hold a block's `listen`. */
const USUAL: readonly Endpoint[] = [
  { scheme: "http", address: "127.0.0.1", port: 80 },
  { scheme: "https", address: "127.0.0.1", port: 443 },
];

/** Accepts `PORT`, `HOST` and `HOST:PORT`. Omits a host name, a range and a UNIX socket. */
function endpointOf(text: string, isTls: boolean): readonly Endpoint[] {
  const [, host = "", digits] = /^(?:(.*):)?(\d{1,5})$/.exec(text) ?? ["", text, "80"];
  const bare = host.replace(/^\[(.*)\]$/, "$1");
  const isWildcard = ["", "*", "0.0.0.0", "_default_", "localhost"].includes(bare);
  const [address, port] = [isWildcard ? "127.0.0.1" : bare === "::" ? "::1" : bare, Number(digits)];
  const scheme = isTls || port === 443 ? "https" : "http";
  return parseIp(address) === null || port > 65_535 ? [] : [{ scheme, address, port }];
}

/** A block without a name is its port's default site. */
function sitesAt(endpoints: readonly Endpoint[], words: readonly string[]): readonly Site[] {
  const names = words.map((word) => word.toLowerCase().replace(/^\*\./, "www.").replace(/^\./, ""))
    .filter((name) => name !== "_" && HOST_NAME.test(name));
  const hasIpv4 = (port: number): boolean =>
    endpoints.some((one) => one.port === port && one.address === "127.0.0.1");
  return endpoints.filter(({ address, port }) => address !== "::1" || !hasIpv4(port))
    .flatMap((one) => (names.length > 0 ? names : ["localhost"]).map((name) => ({ ...one, name })));
}

/** Splits the statements into blocks, each from a start to the next. */
function blocksOf(all: readonly Statement[], start: RegExp): readonly (readonly Statement[])[] {
  const starts = all.flatMap((words, at) => start.test(words.join(" ")) ? at : []);
  return starts.map((at, index) => all.slice(at, starts[index + 1]));
}

const valuesOf = (block: readonly Statement[], directive: RegExp): readonly Statement[] =>
  block.flatMap(([first = "", ...values]) => directive.test(first) ? [values] : []);

/** A block of the modules `stream` and `mail` has no location, and may forward to a database. */
export const nginxSites = (statements: readonly Statement[]): readonly Site[] =>
  blocksOf(statements, /^(server|stream|mail)$/).flatMap((block) => {
    const has = (directive: RegExp): boolean => valuesOf(block, directive).length > 0;
    const isHttp = has(/^(location|root)$/) ||
      (has(/^server_name$/) && !has(/^(proxy_pass|protocol)$/));
    const listens = valuesOf(block, /^listen$/);
    const endpoints = listens.length === 0 ? USUAL : listens
      .filter((words) => !words.some((one) => /^(quic|udp|proxy_protocol)$/.test(one)))
      .flatMap(([where = "", ...options]) => endpointOf(where, options.includes("ssl")));
    return isHttp ? sitesAt(endpoints, valuesOf(block, /^server_name$/).flat()) : [];
  });

export const httpdSites = (statements: readonly Statement[]): readonly Site[] =>
  blocksOf(statements, /^<\/?VirtualHost\b/i).flatMap((block) => {
    const isTls = valuesOf(block, /^SSLEngine$/i).some(([value = ""]) => /^on$/i.test(value));
    return sitesAt(
      valuesOf(block, /^<VirtualHost$/i).flat()
        .flatMap((where) => endpointOf(where.replace(/>$/, ""), isTls)),
      valuesOf(block, /^Server(Name|Alias)$/i).flat()
        .map((name) => name.replace(/^\w+:\/\/|:\d+$/g, "")),
    );
  });

/** Only a frontend that reads the Host header is known to speak HTTP. */
export const haproxySites = (statements: readonly Statement[]): readonly Site[] =>
  blocksOf(statements, /^(frontend|listen|backend|defaults)\b/).flatMap((block) => {
    const names = block.flatMap((words) => {
      const at = words.findIndex((one) => /^(req\.)?hdr(_dom|_end)?\(host\)/i.test(one));
      return at < 0 ? [] : words.slice(at + 1).filter((one) => one.includes("."));
    });
    const endpoints = valuesOf(block, /^bind$/).filter((words) => !words.includes("accept-proxy"))
      .flatMap(([list = "", ...options]) =>
        list.split(",").flatMap((where) => endpointOf(where, options.includes("ssl")))
      );
    return names.length === 0 ? [] : sitesAt(endpoints, names);
  });

/** The options of `hb setup`. */
import { canonicalIpv6, parseIpNetwork } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { KNOWN_SERVICES, serviceKindOf } from "../check/known_services.ts";
import type { ParsedArgs } from "../command.ts";
import type { ServicePort } from "./listeners.ts";

export interface SetupCommandOptions {
  /** The name of the cluster, which is also used for its resource group. */
  readonly name: string;
  readonly vip: string;
  /** The prefix length of the virtual IP, or null to use that of the nodes' subnet. */
  readonly prefix: number | null;
  readonly service: string | null;
  readonly stateless: boolean;
  readonly check: RequestedCheck | null;
}

export interface SetupRequest extends SetupCommandOptions {
  /** The ports that `--port` names. cluster.toml records only the port of the check. */
  readonly ports: readonly ServicePort[];
}

/** A health check on the virtual IP. */
export interface RequestedCheck {
  readonly kind: "http" | "tcp";
  readonly port: number;
  /** The details of an HTTP check that `--url` specifies. The path includes the query. */
  readonly page?: { readonly scheme: string; readonly path: string; readonly host?: string };
  readonly insecure?: true;
}

export const checkOfUrl = (
  url: URL,
  host: string | undefined,
  insecure: boolean,
): RequestedCheck => ({
  ...insecure && { insecure },
  kind: "http",
  port: Number(url.port || (url.protocol === "https:" ? 443 : 80)),
  page: {
    scheme: url.protocol.slice(0, -1),
    path: url.pathname + url.search,
    ...host !== undefined && { host },
  },
});

/** The names that a cluster may have if `--name` is absent. */
export const DEFAULT_NAMES = { http: "web", other: "main" } as const;

/**
 * The error for a `--service` that needs `--port` when no port was given. It has its own type so
 * that `hb setup` can first check the service's systemd unit. If the unit does not exist, hb
 * reports that instead.
 */
export interface MissingPortOptionError {
  readonly service: string;
}

/** Parses the options of `hb setup`. A failure is a usage error. */
export function parseSetupRequest(
  { values, lists, flags }: ParsedArgs,
): Result<SetupRequest, string | MissingPortOptionError> {
  const repeated = [...lists].find(([name, all]) => name !== "port" && all.length > 1);
  if (repeated !== undefined) return refuse(`specify --${repeated[0]} only once`);
  const typed = values.get("vip") ?? "";
  if (parseIpNetwork(typed) === null || typed.includes("%")) {
    return refuse("specify the virtual IP, as in --vip 192.168.1.100");
  }
  const [address = "", prefix] = typed.split("/");
  const service = values.get("service")?.replace(/\.service$/, "") ?? null;
  if (service !== null && !/^\w[\w.@:-]*$/.test(service)) {
    return refuse(`invalid systemd unit ${JSON.stringify(service)}`);
  }
  const stateless = flags.has("stateless");
  if (stateless && service === null) return refuse("--stateless requires --service");
  if (stateless && service !== null && serviceKindOf(service) === "data") {
    return refuse(
      `${service} stores data, so an instance on every node would lose writes; omit --stateless`,
    );
  }
  const vip = address.includes(":") ? canonicalIpv6(address) : address;
  const ports = readPorts(lists.get("port") ?? []);
  if (!ports.ok) return ports;
  const [url, kind, insecure] = [values.get("url"), values.get("check"), flags.has("insecure")];
  if (url !== undefined && (service === null || kind !== undefined)) {
    return refuse("--url requires --service, and replaces --check");
  }
  if (service === null && (kind !== undefined || ports.value.length > 0 || insecure)) {
    return refuse("--check, --port and --insecure require --service");
  }
  const tcp = ports.value.filter(({ protocol }) => protocol === "tcp").map(({ port }) => port);
  const port = (insecure ? tcp.find(isUsualTlsPort) : undefined) ?? tcp[0];
  const check = service === null
    ? ok(null)
    : url === undefined
    ? readCheck(service, kind, port, insecure)
    : readUrl(url, vip, insecure);
  if (!check.ok) return check;
  return ok({
    name: values.get("name") ?? DEFAULT_NAMES[check.value?.kind === "http" ? "http" : "other"],
    vip,
    prefix: prefix === undefined ? null : Number(prefix),
    service,
    stateless,
    check: check.value,
    ports: ports.value,
  });
}

function readPorts(typed: readonly string[]): Result<readonly ServicePort[], string> {
  const ports = typed.map((text): ServicePort => ({
    port: Number(/^([1-9]\d*)(\/tcp|\/udp)?$/.exec(text)?.[1]),
    protocol: text.endsWith("/udp") ? "udp" : "tcp",
  }));
  return ports.every(({ port }) => port <= 65535)
    ? ok(ports)
    : refuse("--port must be a number from 1 to 65535, as in --port 53 or --port 53/udp");
}

function readUrl(typed: string, vip: string, insecure: boolean): Result<RequestedCheck, string> {
  const url = URL.parse(typed);
  if (url === null || !/^https?:$/.test(url.protocol) || url.port === "0") {
    return refuse("--url must be an HTTP or HTTPS URL, as in --url https://www.example.org/health");
  }
  if (url.username !== "" || url.password !== "") {
    return refuse("--url must not contain a user or password; add a header with hb config edit");
  }
  if (insecure && url.protocol !== "https:") return refuse("--insecure requires an HTTPS URL");
  const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
  if (host === vip) return ok(checkOfUrl(url, undefined, insecure));
  return parseIpNetwork(host) === null
    ? ok(checkOfUrl(url, host, insecure))
    : refuse(`--url must contain a host name or the virtual IP, not ${host}`);
}

/** @param port the TCP port of `--port` to check. */
function readCheck(
  service: string,
  typedKind: string | undefined,
  port: number | undefined,
  insecure: boolean,
): Result<SetupCommandOptions["check"], string | MissingPortOptionError> {
  if (insecure) {
    const page = { scheme: "https", path: "/" };
    return (typedKind ?? "http") === "http"
      ? ok({ kind: "http", port: port ?? 443, page, insecure })
      : refuse(`--insecure selects an HTTPS check; omit --check ${typedKind}`);
  }
  const kind = typedKind ??
    (KNOWN_SERVICES.web.includes(service) && !isUsualTlsPort(port ?? 80) ? "http" : "tcp");
  if (kind === "none") return ok(null);
  if (kind !== "http" && kind !== "tcp") return refuse("--check must be http, tcp or none");
  return port === undefined && kind === "tcp"
    ? refuse({ service })
    : ok({ kind, port: port ?? 80 });
}

export const isUsualTlsPort = (port: number): boolean => port % 1000 === 443;

/** The options of `hb setup`. */
import { canonicalIpv6, parseIpNetwork } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { KNOWN_SERVICES, serviceKindOf } from "../check/known_services.ts";
import type { ParsedArgs } from "../command.ts";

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

/** A health check on the virtual IP. */
export interface RequestedCheck {
  readonly kind: "http" | "tcp";
  readonly port: number;
  /** The details of an HTTP check that `--url` specifies. The path includes the query. */
  readonly page?: { readonly scheme: string; readonly path: string; readonly host?: string };
}

export const checkOfUrl = (url: URL, host: string | undefined): RequestedCheck => ({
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
): Result<SetupCommandOptions, string | MissingPortOptionError> {
  const repeated = [...lists].find(([, all]) => all.length > 1);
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
  const url = values.get("url");
  if (url !== undefined && (service === null || values.has("check") || values.has("port"))) {
    return refuse("--url requires --service, and replaces --check and --port");
  }
  const check = url === undefined
    ? readCheck(service, values.get("check"), values.get("port"))
    : readUrl(url, vip);
  if (!check.ok) return check;
  return ok({
    name: values.get("name") ?? DEFAULT_NAMES[check.value?.kind === "http" ? "http" : "other"],
    vip,
    prefix: prefix === undefined ? null : Number(prefix),
    service,
    stateless,
    check: check.value,
  });
}

function readUrl(typed: string, vip: string): Result<RequestedCheck, string> {
  const url = URL.parse(typed);
  if (url === null || !/^https?:$/.test(url.protocol) || url.port === "0") {
    return refuse("--url must be an HTTP or HTTPS URL, as in --url https://www.example.org/health");
  }
  if (url.username !== "" || url.password !== "") {
    return refuse("--url must not contain a user or password; add a header with hb config edit");
  }
  const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
  if (host === vip) return ok(checkOfUrl(url, undefined));
  return parseIpNetwork(host) === null
    ? ok(checkOfUrl(url, host))
    : refuse(`--url must contain a host name or the virtual IP, not ${host}`);
}

function readCheck(
  service: string | null,
  typedKind: string | undefined,
  typedPort: string | undefined,
): Result<SetupCommandOptions["check"], string | MissingPortOptionError> {
  if (service === null) {
    return (typedKind ?? typedPort) === undefined
      ? ok(null)
      : refuse("--check and --port require --service");
  }
  const kind = typedKind ??
    (KNOWN_SERVICES.web.includes(service) && !typedPort?.endsWith("443") ? "http" : "tcp");
  if (kind === "none") {
    return typedPort === undefined ? ok(null) : refuse("--check none takes no --port");
  }
  if (kind !== "http" && kind !== "tcp") return refuse("--check must be http, tcp or none");
  const port = typedPort ?? (kind === "http" ? "80" : null);
  if (port === null) return refuse({ service });
  return /^[1-9]\d*$/.test(port) && Number(port) <= 65535
    ? ok({ kind, port: Number(port) })
    : refuse("--port must be a number from 1 to 65535");
}

/** The options of `hb setup`. */
import { canonicalIpv6, parseIpNetwork } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type CHECK_KINDS,
  type GroupConfig,
  isCheapToRestart,
  knownServiceOf,
  type MariadbKind,
  type ResourceConfig,
  WEB_SERVERS,
} from "../../model/mod.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";
import { FENCING_OPTIONS, type FencingChoice, readFencing } from "./fencing/options.ts";
import { type ServicePort, tcpPortsOf } from "./listeners.ts";
import type { ReadinessKeys } from "./readiness_keys.ts";
import { readStack, type Stack, tierOf } from "./stack/request.ts";
import type { SurveyedStack } from "./stack/disks.ts";

export interface SetupCommandOptions extends FencingChoice {
  /** The name of the cluster, which is also used for its resource group. */
  readonly name: string;
  readonly vip: string;
  /** The name of the virtual IP's resource. The default is `vip`. */
  readonly vipName?: string;
  /** The prefix length of the virtual IP, or null to use that of the nodes' subnet. */
  readonly prefix: number | null;
  /** In a stack, the front. */
  readonly service: string | null;
  readonly stack?: SurveyedStack;
  /** The supports of the stack, as the hosts allow them. */
  readonly supports?: readonly Support[];
  /** The disks of the group that the service joins. */
  readonly groupDisks?: readonly { readonly directory: string }[];
  readonly stateless: boolean;
  /** hb manages only the virtual IP, which follows the check. */
  readonly replicated?: boolean;
  /** The replicated servers refuse writes in a minority, so the virtual IP may overlap. */
  readonly hasOwnQuorum?: boolean;
  /** `--local-data` beside `--replicated`: hb need not be able to read the replication. */
  readonly acceptsLag?: boolean;
  /** Where the data lives, if an option states it. */
  readonly data?: "shared" | "local";
  /** The mount units of the shared disks that the service requires. */
  readonly mounts?: readonly string[];
  /** The first active node. The default is the first host. */
  readonly preferred?: string;
  readonly check: RequestedCheck | null;
}

export interface Support {
  readonly options: SetupCommandOptions;
  readonly readiness: ReadinessKeys;
}

export interface SetupRequest extends SetupCommandOptions {
  /** The ports that `--port` names. cluster.toml records only the port of the check. */
  readonly ports: readonly ServicePort[];
  /**
   * The part that the options leave to `fitRequest`: the port of a TCP check, or the whole check.
   * Until then, `check` is the one for a stopped service, if the options imply one.
   */
  readonly choice?: "port" | "check";
  /** The checked port, if it is neither named nor usual. The check does not open it. */
  readonly unnamedPort?: number;
  /** Why the chosen check misses a fault of the site. */
  readonly weakness?: string;
}

/** Services or disks for the group of a virtual IP that the cluster already has. */
export interface BackendRequest extends SetupRequest {
  readonly group: GroupConfig;
  /** The resource of the virtual IP. */
  readonly address: ResourceConfig;
  /** The options leave the kind of check to hb. */
  readonly choosesKind: boolean;
}

export interface RequestedCheck {
  /** `command` runs the service's own client. */
  readonly kind: typeof CHECK_KINDS[number];
  readonly port: number;
  /** hb chose the kind for this service, so a cluster with another kind matches the request. */
  readonly isDefault?: boolean;
  /** The HTTP statuses that pass besides the usual successes. Absent if hb has seen no answer. */
  readonly accepted?: readonly number[];
  /** The node that has the page, if the first node on which the service runs lacks it. */
  readonly seenOn?: string;
  /** The nodes whose answer the check does not accept. */
  readonly lacking?: readonly string[];
  /** The address to check. The default is the resource of the virtual IP. */
  readonly address?: string;
  /** Set by `resolveCheck`. */
  readonly command?: readonly string[];
  /** With `--replicated`: the loader derives the check of this database, in place of `command`. */
  readonly database?: MariadbKind;
  readonly user?: string;
  /** The details of an HTTP check that `--url` specifies. The path includes the query. */
  readonly page?: { readonly scheme: string; readonly path: string; readonly host?: string };
  readonly insecure?: true;
  /** The name that a DNS server must resolve. */
  readonly lookup?: string;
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

/** The options that state where the data lives. They exclude each other, except for `acceptsLag`. */
export const DATA_FLAGS = ["stateless", "replicated", "shared-data", "local-data"] as const;

/** The options that `hb setup` and `hb service add` share. */
export const SERVICE_OPTIONS: readonly CommandOption[] = [
  {
    name: "vip",
    value: "ADDRESS",
    many: true,
    help: "The virtual IP: an unused address in the nodes' subnet",
  },
  {
    name: "service",
    value: "UNIT",
    many: true,
    help: "A service or timer that runs with the virtual IP; repeatable",
  },
  {
    name: "disk",
    value: "DEVICE:DIR",
    many: true,
    help: "A shared disk with the services' data; repeatable",
  },
  { name: "stateless", help: "Run the service on every node" },
  { name: "replicated", help: "Move only the virtual IP, and never start or stop the service" },
  { name: "shared-data", help: "Run one instance; every node reaches the same data" },
  { name: "local-data", help: "Run one instance, although each node has its own data" },
  ...FENCING_OPTIONS,
  {
    name: "port",
    value: "PORT",
    many: true,
    help: "A port to open and check, as in 53/udp (default: detected)",
  },
  {
    name: "check",
    value: "KIND",
    help: "http, tcp, dns, smtp or none (default: by the running service)",
  },
  {
    name: "url",
    value: "URL",
    many: true,
    help: "The page to request from the virtual IP, or dns:NAME",
  },
  { name: "insecure", help: "Check HTTPS, and accept any certificate (default port: 443)" },
];

/** Parses the options of `hb setup`. A failure is a usage error. */
export function parseSetupRequest(
  given: ParsedArgs,
): Result<SetupRequest, string | readonly string[]> {
  const { values, lists, flags } = given;
  const repeatable = ["port", "service", "disk", ...FENCING_OPTIONS.map(({ name }) => name)];
  const repeated = [...lists].find(([name, all]) => !repeatable.includes(name) && all.length > 1);
  if (repeated !== undefined) return refuse(`specify --${repeated[0]} only once`);
  const typed = values.get("vip") ?? "";
  if (parseIpNetwork(typed) === null || typed.includes("%")) {
    return refuse("specify the virtual IP, as in --vip 192.168.1.100");
  }
  const [address = "", prefix] = typed.split("/");
  const units = readStack(given);
  if (!units.ok) return units;
  const { service, stack } = units.value;
  const layout = readLayout(service, stack, flags);
  if (!layout.ok) return layout;
  const protection = readProtection(given);
  if (!protection.ok) return protection;
  if (stack?.disks.length && protection.value.fencing === "off") {
    return refuse(
      "with --fencing off, two nodes could mount the disk and destroy it; omit the option",
    );
  }
  const vip = address.includes(":") ? canonicalIpv6(address) : address;
  const ports = readPorts(lists.get("port") ?? []);
  if (!ports.ok) return ports;
  const [url, insecure] = [values.get("url"), flags.has("insecure")];
  const kind = values.get("check") ?? (tierOf(service ?? "") === "timer" ? "none" : undefined);
  if (url !== undefined && (service === null || kind !== undefined)) {
    return refuse("--url requires --service, and replaces --check");
  }
  if (service === null && (kind !== undefined || ports.value.length > 0 || insecure)) {
    return refuse("--check, --port and --insecure require --service");
  }
  const check = service === null
    ? ok(null)
    : url === undefined
    ? readCheck(service, kind, ports.value, insecure)
    : readUrl(url, vip, insecure);
  if (!check.ok) return check;
  const choice = service === null || url !== undefined || insecure ? undefined : choiceOf(
    service,
    kind ?? (layout.value.replicated ? "tcp" : undefined),
    check.value,
    ports.value,
  );
  if (layout.value.replicated && !["command", "tcp"].includes(check.value?.kind ?? kind ?? "tcp")) {
    return refuse(
      "--replicated needs a TCP check, or the client of a known database. For a web, DNS or mail " +
        "server, use --stateless",
    );
  }
  return ok({
    name: values.get("name") ?? DEFAULT_NAMES[check.value?.kind === "http" ? "http" : "other"],
    vip,
    prefix: prefix === undefined ? null : Number(prefix),
    service,
    stack,
    ...layout.value,
    ...protection.value,
    check: check.value,
    choice,
    ports: [...ports.value, ...portsOfCheck(check.value, ports.value)],
  });
}

function choiceOf(
  service: string,
  kind: string | undefined,
  implied: RequestedCheck | null,
  ports: readonly ServicePort[],
): SetupRequest["choice"] {
  if (implied?.isDefault || (kind ?? "tcp") !== "tcp") return undefined;
  if (kind === undefined && isCheapToRestart(service)) return "check";
  return tcpPortsOf(ports).length === 0 ? "port" : undefined;
}

/** The options that also apply to the file of `--config`. */
export function readProtection(
  args: ParsedArgs,
): Result<Pick<SetupCommandOptions, "data"> & FencingChoice, string> {
  const { flags } = args;
  const [given, second] = DATA_FLAGS
    .filter((one) => flags.has(one) && !(one === "local-data" && flags.has("replicated")));
  if (second !== undefined) return refuse(`--${given} and --${second} exclude each other`);
  const fencing = readFencing(args);
  if (!fencing.ok) return fencing;
  const data = given === "shared-data" ? "shared" : given === "local-data" ? "local" : undefined;
  return ok({ data, ...fencing.value });
}

function readLayout(
  service: string | null,
  stack: Stack | undefined,
  flags: ParsedArgs["flags"],
): Result<
  Pick<SetupCommandOptions, "stateless" | "replicated" | "acceptsLag">,
  string | readonly string[]
> {
  const given = DATA_FLAGS.find((one) => flags.has(one));
  if (given !== undefined && service === null) return refuse(`--${given} requires --service`);
  if (stack?.disks.length && given !== undefined && given !== "shared-data") {
    return refuse(`--disk runs the services on one node at a time; omit --${given}`);
  }
  if (stack && given === "replicated") return refuse("--replicated takes only one --service");
  for (const unit of [service ?? "", ...stack?.supports ?? []]) {
    const known = knownServiceOf(unit);
    const problem = given === "stateless" && known?.kind === "data"
      ? "stores data, so it is not stateless"
      : given === "replicated" && known?.promotion !== undefined
      ? "accepts writes on only one replica, which --replicated cannot recognize"
      : null;
    if (problem !== null) return refuse([`${unit} ${problem}.`, ...dataChoices(unit)]);
  }
  return ok({
    stateless: given === "stateless",
    replicated: given === "replicated",
    ...given === "replicated" && flags.has("local-data") && { acceptsLag: true },
  });
}

/** The answers to "where does the data live?" for a service that stores some. */
function dataChoices(service: string): readonly string[] {
  const guide = knownServiceOf(service)?.promotion;
  return [
    guide === undefined
      ? `- If ${service} replicates its data itself, use --replicated. hb then moves only the address.`
      : `- If ${service} replicates its data, make it a promotable clone (docs/operate/${guide}).`,
    "- If its data can be on a shared disk, use --disk DEVICE:DIRECTORY instead.",
    "- If each node may serve its own data, as with a read-only copy, use --local-data.",
  ];
}

/** The TCP port of a DNS server, and a port that the written check may not name. */
const portsOfCheck = (
  check: RequestedCheck | null,
  typed: readonly ServicePort[],
): readonly ServicePort[] =>
  (check?.isDefault || check?.lookup) && typed.length === 0
    ? [{ port: check.port, protocol: "tcp" }]
    : [];

function readPorts(typed: readonly string[]): Result<readonly ServicePort[], string> {
  const ports = typed.flatMap((list) => list.toLowerCase().split(",")).map((text): ServicePort => ({
    port: Number(/^([1-9]\d*)(\/tcp|\/udp)?$/.exec(text)?.[1]),
    protocol: text.endsWith("/udp") ? "udp" : "tcp",
  }));
  return ports.every(({ port }) => port <= 65535)
    ? ok(ports)
    : refuse("--port must be a number from 1 to 65535, as in --port 53 or --port 53/udp");
}

function readUrl(typed: string, vip: string, insecure: boolean): Result<RequestedCheck, string> {
  const lookup = /^dns:([a-z\d-]+(?:\.[a-z\d-]+)*)\.?$/i.exec(typed)?.[1];
  if (lookup !== undefined && !insecure) return ok({ kind: "dns", port: 53, lookup });
  const url = URL.parse(typed);
  if (url === null || !/^https?:$/.test(url.protocol) || url.port === "0") {
    return refuse(
      "--url must be an HTTP or HTTPS URL, as in --url https://www.example.org/health, or a name " +
        "to resolve, as in --url dns:www.example.org",
    );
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

function readCheck(
  service: string,
  typedKind: string | undefined,
  ports: readonly ServicePort[],
  insecure: boolean,
): Result<SetupCommandOptions["check"], string> {
  const tcp = tcpPortsOf(ports);
  const port = (insecure ? tcp.find(isUsualTlsPort) : undefined) ?? tcp[0];
  if (insecure) {
    const page = { scheme: "https", path: "/" };
    return (typedKind ?? "http") === "http"
      ? ok({ kind: "http", port: port ?? 443, page, insecure })
      : refuse(`--insecure selects an HTTPS check; omit --check ${typedKind}`);
  }
  const own = typedKind === undefined ? ownCheckOf(service, ports, port) : null;
  if (own !== null) return ok({ ...own, isDefault: true });
  const kind = typedKind ??
    (WEB_SERVERS.includes(service) && !isUsualTlsPort(port ?? 80) ? "http" : "tcp");
  if (kind === "none") return ok(null);
  if (kind === "tcp") {
    const known = knownServiceOf(service);
    const found = port ??
      (known?.kind === "proxy" || typedKind === undefined ? undefined : known?.ports?.[0]);
    return ok(found === undefined ? null : { kind, port: found });
  }
  if (kind === "dns") return ok({ kind, port: port ?? ports[0]?.port ?? 53 });
  if (kind === "smtp" || kind === "http") return ok({ kind, port: port ?? USUAL_PORTS[kind] });
  return refuse("--check must be http, tcp, dns, smtp or none");
}

const USUAL_PORTS = { http: 80, smtp: 25 } as const;

/** The check in a known service's own protocol. Another port may speak TLS, and gets none. */
export function ownCheckOf(
  service: string,
  typed: readonly ServicePort[],
  firstTcp: number | undefined,
): RequestedCheck | null {
  const { kind, ports = [], client } = knownServiceOf(service) ?? {};
  if (kind === "web" || kind === "proxy") return null;
  const usual = typed.length === 0
    ? ports[0]
    : typed.find(({ port }) => ports.includes(port))?.port;
  const port = client === undefined ? usual : usual ?? firstTcp;
  if (port === undefined) return null;
  if (client !== undefined) return { kind: "command", port };
  return { kind: kind === "dns" ? "dns" : kind === "mail" ? "smtp" : "tcp", port };
}

export const isUsualTlsPort = (port: number): boolean => port % 1000 === 443;

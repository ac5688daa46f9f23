/** Completes a request with the port and the health check that the running service supports. */
import { parseConfig } from "../../config/mod.ts";
import { knownProgramsOf, knownServiceOf } from "../../model/mod.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import type { CliIo } from "../io.ts";
import { strongestOf, type TrialSite, tryChecks } from "./check_trial.ts";
import { requestedCheckOf } from "./earlier_attempt.ts";
import { abortProcedure, ProcedureUsageError, runAllOrAbort } from "../ssh/failure.ts";
import { urlOfCheck } from "./first_config.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { distinctPorts, readUnitPorts, type ServicePort, tcpPortsOf } from "./listeners.ts";
import { fitPrefix, listeningAddressesOnPort } from "./network.ts";
import { isUsualTlsPort, type RequestedCheck, type SetupRequest } from "./request.ts";
import { expectationFrom, requestStatuses } from "./seen_status.ts";
import { getLoadedSystemdUnitOrFail } from "./services.ts";

/** The cluster.toml in which an earlier run may have configured the service. */
export interface EarlierFile {
  readonly text: string;
  readonly hasStarted: boolean;
}

type Fit = Pick<SetupRequest, "check" | "weakness">;

export async function fitRequest(
  request: SetupRequest,
  hosts: readonly RootShellHost[],
  earlier: EarlierFile | null,
  io: CliIo,
): Promise<SetupRequest> {
  // A repeated command keeps the prefix with which the cluster has started.
  const isKept = earlier?.hasStarted && earlier.text.includes(`"${request.vip}/${request.prefix}"`);
  const prefix = isKept ? request.prefix : await fitPrefix(request, hosts, io);
  const fitted = await fitPortAndKind({ ...request, prefix }, hosts, earlier, io);
  const { service, check, vip } = fitted;
  if (service === null || check?.kind !== "http" || check.accepted !== undefined) return fitted;
  const page = { http: urlOfCheck(vip, check), host: check.page?.host };
  const kept = earlier?.hasStarted ? earlierCheck(service, earlier.text) : null;
  // A repeated command must not accept the status of a page that has vanished since.
  if (
    kept?.kind === "http" && urlOfCheck(vip, kept) === page.http && kept.page?.host === page.host
  ) {
    return { ...fitted, check: { ...check, accepted: kept.accepted } };
  }
  const complete = request.stack?.complete ?? hosts;
  const units = await runAllOrAbort(complete, (host) => host.unit(service));
  const seen = await requestStatuses(complete.filter((_, at) => units[at]?.isActive), page);
  const { doubt, ...expected } = await expectationFrom(seen, filesOf(service));
  return { ...fitted, check: { ...check, ...expected }, weakness: fitted.weakness ?? doubt };
}

const filesOf = (service: string): readonly string[] =>
  knownProgramsOf(service).flatMap(({ files }) => files);

const earlierCheck = (service: string | null, text: string): RequestedCheck | null =>
  requestedCheckOf(
    parseConfig(text, DEFAULT_CONFIG_PATH).config?.resources.find(({ agent }) =>
      agent.type === service
    ),
  );

async function fitPortAndKind(
  request: SetupRequest,
  hosts: readonly RootShellHost[],
  earlier: EarlierFile | null,
  io: CliIo,
): Promise<SetupRequest> {
  const { service, choice, check: implied } = request;
  if (service === null || choice === undefined) return request;
  const server = await inspectServer(request, service, hosts);
  const kept = (earlier && earlierChoice(request, earlier.text)) ?? implied;
  // A repeated command must not replace the check of a site that has failed since.
  const { check, weakness }: Fit = server.ports.length === 0 || (earlier?.hasStarted && kept)
    ? { check: kept }
    : choice === "check"
    ? await chooseCheck(request, server, io)
    : choosePort(service, server);
  if (check === null) {
    throw new ProcedureUsageError(
      `specify the TCP port of ${service} with --port, or use --check none` +
        (server.ports.length > 1 ? `; it listens on ${server.ports.join(", ")}` : ""),
    );
  }
  if (tcpPortsOf(request.ports).length > 0) return { ...request, check, weakness };
  const usual = knownServiceOf(service)?.ports ?? [];
  // Clients reach an HTTPS site through the redirect on its default port.
  const opened = server.ports.filter((port) => port === usual[0]);
  return {
    ...request,
    check,
    weakness,
    ports: [...request.ports, ...opened.map((port): ServicePort => ({ port, protocol: "tcp" }))],
    ...!usual.includes(check.port) && { unnamedPort: check.port },
  };
}

/** The check of an earlier run, if hb could have chosen it with these options. */
function earlierChoice(
  { service, choice, ports }: SetupRequest,
  text: string,
): RequestedCheck | null {
  const check = earlierCheck(service, text);
  const named = tcpPortsOf(ports);
  const { path = "/", scheme } = check?.page ?? {};
  const isTrial = check?.kind === "http" && path === "/" && (scheme !== "https" || check.insecure);
  return check && (check.kind === "tcp" || (choice === "check" && isTrial)) &&
      (named.length === 0 || named.includes(check.port))
    ? check
    : null;
}

interface Server {
  /** The TCP ports that the check may use, preferred first. Empty if they are unknown. */
  readonly ports: readonly number[];
  readonly site: TrialSite;
}

async function inspectServer(
  { vip, ports: typed, check, stack }: SetupRequest,
  service: string,
  all: readonly RootShellHost[],
): Promise<Server> {
  const units = await runAllOrAbort(all, async (host) => {
    await getLoadedSystemdUnitOrFail(host, service);
    return await readUnitPorts(host, service);
  });
  const hosts = all.filter((_, at) => units[at] !== null);
  const own = tcpPortsOf(distinctPorts(units.flatMap((one) => one?.ok ? one.value : [])));
  const usual = knownServiceOf(service)?.ports?.filter((port) => own.includes(port)) ?? [];
  const named = tcpPortsOf(typed);
  const wanted = own.length === 0 ? [] : [named, usual].find((some) => some.length > 0) ?? own;
  const wildcards = ["*", vip.includes(":") ? "::" : "0.0.0.0"];
  const ports: number[] = [];
  const onLoopback: number[] = [];
  for (const port of wanted) {
    const bound = await runAllOrAbort(
      hosts,
      (host) => listeningAddressesOnPort(host, "tcp", port),
    );
    const isOn = (addresses: readonly string[]): boolean =>
      bound.every((list) => list.some((one) => addresses.includes(one)));
    if (isOn([vip, ...wildcards])) ports.push(port);
    // The checks of the host explain why the expected port is unusable.
    else if (port === check?.port) break;
    if (isOn(wildcards) && !bound.flat().includes(vip)) onLoopback.push(port);
  }
  return {
    ports,
    site: {
      hosts: hosts.filter((host) => stack?.complete?.includes(host) ?? true),
      vip,
      ports: onLoopback,
      files: filesOf(service),
      impliedPort: check?.kind === "http" ? check.port : undefined,
    },
  };
}

/** Of several unusual ports, hb cannot know which one serves the clients. */
function choosePort(service: string, { ports: [port = 0, ...others] }: Server): Fit {
  const isCertain = others.length === 0 || knownServiceOf(service)?.ports?.includes(port);
  return { check: isCertain ? { kind: "tcp", port } : null };
}

async function chooseCheck(
  { service, vip, check: implied }: SetupRequest,
  { ports: [port = 0], site }: Server,
  io: CliIo,
): Promise<Fit> {
  // The named port of a proxy may lead to any kind of server, or limit the rate of connections.
  if (implied?.kind === "tcp") return { check: implied };
  // A socket on the virtual IP accepts no request before a node has that address.
  if (port === implied?.port && !site.ports.includes(port)) return { check: implied };
  // The server runs without its disk or its application.
  if (site.hosts.length === 0) {
    return {
      check: port === implied?.port
        ? implied
        : { kind: isUsualTlsPort(port) ? "tcp" : "http", port },
    };
  }
  const trials = await tryChecks(site);
  io.print([`Trying health checks for ${service}`, ...trials.map(({ text }) => `  ${text}`)]);
  const best = strongestOf(trials);
  const fault = trials.find(({ outcome }) => outcome === "faulty");
  if (fault && best?.outcome !== "redirected" && best?.outcome !== "served") {
    abortProcedure(
      `${service} would fail its health check: ${fault.text}. Fix the service, name another page ` +
        "with --url, or use --check tcp",
    );
  }
  const check: RequestedCheck = best?.check ?? { kind: "tcp", port };
  const name = best ? urlOfCheck(check.page?.host ?? vip, check) : `TCP port ${port}`;
  io.print(`The health check will use ${name}`);
  const isImplied = check.kind === implied?.kind && check.port === implied.port &&
    !check.insecure && check.page?.host === undefined;
  const cause = (fault ?? best ?? trials.find(({ check }) => !check.page?.host))?.text;
  const testsSite = fault
    ? best?.outcome === "served" && check.page?.host !== undefined
    : best?.outcome === "served" || best?.outcome === "redirected";
  return {
    check: isImplied ? { ...check, page: implied.page } : check,
    weakness: best?.doubt,
    ...!testsSite && {
      weakness: `${cause ?? "hb cannot send a request to the virtual IP yet"}. The check of ` +
        `${name} passes even if ${best ? "the site fails" : `${service} responds with errors`}`,
    },
  };
}

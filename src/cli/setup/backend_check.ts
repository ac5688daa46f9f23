/** Chooses the health check of a backend. Clients do not reach it, so the check uses loopback. */
import { findUnitPortsLazily } from "../../host/mod.ts";
import { knownServiceOf } from "../../model/mod.ts";
import { acceptedAfter } from "../check/http_statuses.ts";
import type { CliIo } from "../io.ts";
import { strongestOf, tryChecks } from "./check_trial.ts";
import {
  abortProcedure,
  ProcedureAbortedError,
  ProcedureUsageError,
  runAllOrAbort,
} from "../ssh/failure.ts";
import { urlOfCheck } from "./first_config.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { type BackendRequest, ownCheckOf, type RequestedCheck } from "./request.ts";
import { expectationFrom, requestStatuses } from "./seen_status.ts";
import { getLoadedSystemdUnitOrFail } from "./services.ts";
import { tierOf } from "./stack/request.ts";

/** The front's check also tests a support, so one that hb cannot reach by TCP needs none. */
export async function chooseSupportCheck(
  service: string,
  hosts: readonly RootShellHost[],
  io: CliIo,
): Promise<RequestedCheck | null> {
  const own = ownCheckOf(service, [], undefined);
  if (own?.kind === "command") return { ...own, isDefault: true, address: "127.0.0.1" };
  if (tierOf(service) === "timer") return null;
  // A request in another protocol could disturb it, as with FastCGI.
  const request = { service, check: own, choice: "port", choosesKind: false } as const;
  return await chooseBackendCheck(request, hosts, io).catch((error) => {
    if (error instanceof ProcedureUsageError || error instanceof ProcedureAbortedError) return null;
    throw error;
  });
}

export async function chooseBackendCheck(
  { service, check: given, choice, choosesKind }: Pick<
    BackendRequest,
    "service" | "check" | "choice" | "choosesKind"
  >,
  all: readonly RootShellHost[],
  io: CliIo,
): Promise<RequestedCheck | null> {
  if (service === null) return null;
  const units = await runAllOrAbort(
    all,
    (host) => getLoadedSystemdUnitOrFail(host, service),
  );
  if (given === null && choice === undefined) return null;
  const hosts = all.filter((_, at) => units[at]?.isActive);
  const sockets = (await runAllOrAbort(hosts, async ({ runUtility }) => {
    const found = await findUnitPortsLazily(service, runUtility, { withLoopback: true });
    return found.ok ? found.value.filter(({ protocol }) => protocol === "tcp") : [];
  })).flat();
  const ports = [...new Set(sockets.map(({ port }) => port))];
  const port = given?.port ?? (ports.length === 1 ? ports[0] : undefined);
  const hasOnlyUnixSocket = ports.length === 0 && (hosts.length > 0 || knownServiceOf(service));
  if (port === undefined && hasOnlyUnixSocket && choosesKind) return null;
  if (port === undefined) {
    throw new ProcedureUsageError(
      `specify the TCP port of ${service} with --port, or use --check none` +
        (ports.length > 1 ? `; it listens on ${ports.join(", ")}` : ""),
    );
  }
  // Its own client needs no TCP socket.
  if (given?.kind === "command") return { ...given, address: "127.0.0.1" };
  const bound = sockets.filter((one) => one.port === port).map(({ address }) => address);
  const address = loopbackAmong(bound) ?? abortProcedure(
    `${service} listens on ${[...new Set(bound)].join(", ")} port ${port}, so hb cannot check ` +
      "each node's instance. Make it listen on 127.0.0.1, or use --check none",
  );
  const check: RequestedCheck = { kind: "tcp", ...given, port, address };
  if (check.kind === "http") {
    const page = { http: urlOfCheck(address, check), host: check.page?.host };
    // A backend that does not run yet has no stock page, so its page must not be missing.
    const { accepted } = await expectationFrom(await requestStatuses(hosts, page), []);
    return { ...check, accepted: accepted ?? acceptedAfter([]) };
  }
  if (!choosesKind || check.isDefault) return check;
  const trials = hosts.length === 0
    ? []
    : await tryChecks({ hosts, vip: address, ports: [port], files: [] });
  const best = strongestOf(trials);
  if (best !== undefined) return { ...best.check, address };
  const cause = trials[0]?.text ?? `${service} is stopped, so hb could send no request`;
  io.printError(
    `Warning: weak health check: ${cause}. The check of TCP port ${port} passes even if ${service} ` +
      "responds with errors. If it speaks HTTP, add --check http, or name a fast page with --url",
  );
  return check;
}

/** A stopped service has no socket yet. */
function loopbackAmong(bound: readonly string[]): string | undefined {
  const isIpv4 = bound.length === 0 || bound.some((one) => ["127.0.0.1", "0.0.0.0"].includes(one));
  return isIpv4
    ? "127.0.0.1"
    : bound.some((one) => ["::1", "::"].includes(one))
    ? "::1"
    : undefined;
}

/**
 * Makes a generated HTTP check expect what hb has seen. A check that accepted 404 from a page that
 * answered 200 would pass after the site has vanished.
 *
 * If the nodes differ, one of them may be a fresh host: its stock page can answer 200 beside a site
 * that answers 404, or the reverse. The first node is then the reference, because it gets the
 * virtual IP. With equal configuration files no host is fresh, so a success is right.
 */
import { healthCheckEndpoint, type ResourceConfig } from "../../model/mod.ts";
import { commandToAccept, PAGE_ERRORS } from "../../views/status/mod.ts";
import { acceptedAfter, statusesWith, UNAUTHORIZED } from "../check/http_statuses.ts";
import type { CliIo } from "../io.ts";
import { haveEqualFiles } from "./compared_paths.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { probeHttp, probeHttps } from "./probes.ts";
import type { RequestedCheck } from "./request.ts";

export interface SeenStatus {
  readonly host: RootShellHost;
  readonly status: number;
}

export interface Expectation extends Pick<RequestedCheck, "accepted" | "seenOn" | "lacking"> {
  /** Set if the check accepts an error although another node answers with a success. */
  readonly doubt?: string;
}

/** The check passes on this status, which says nothing about the page. */
const TOO_MANY_REQUESTS = 429;

/** @param files the paths of the server's configuration, if hb knows them. */
export async function expectationFrom(
  all: readonly SeenStatus[],
  files: readonly string[],
): Promise<Expectation> {
  const seen = all.filter(({ status }) => status < 400 || PAGE_ERRORS.includes(status));
  const expected = await chooseReference(seen, files);
  const lacking = seen.filter(({ status }) => status >= 400 && !expected.accepted?.includes(status))
    .map(({ host }) => host.name);
  return { ...expected, ...lacking.length > 0 && { lacking } };
}

export const describeLackingPage = (nodes: readonly string[]): string =>
  `Warning: missing page: the checked page is missing on ${
    nodes.join(", ")
  }, so a failover would ` +
  "not serve the site. Copy the site there, and test it with hb move";

async function chooseReference(
  seen: readonly SeenStatus[],
  files: readonly string[],
): Promise<Expectation> {
  const [first] = seen;
  if (first === undefined) return {};
  const successes = seen.map(({ status }) => status).filter((status) => status < 400);
  const accepted = acceptedAfter([...successes, first.status]);
  // A login prompt is never a stock page.
  if (first.status < 400 || first.status === UNAUTHORIZED) return { accepted };
  const better = seen.find(({ status }) => status < 400);
  if (better === undefined) return { accepted };
  return await haveEqualFiles([first.host, better.host], files)
    ? { accepted: acceptedAfter(successes), seenOn: better.host.name }
    : {
      accepted,
      doubt: `the page gets status ${first.status} on ${first.host.name} and ${better.status} on ` +
        `${better.host.name}, so the check accepts both`,
    };
}

type Page = Parameters<typeof probeHttp>[2];

/** Requests the page from each host's own server, or from an address. A host without a response is omitted. */
export async function requestStatuses(
  hosts: readonly RootShellHost[],
  page: Page,
  address?: string,
): Promise<readonly SeenStatus[]> {
  const endpoint = healthCheckEndpoint(page);
  if (endpoint === null) return [];
  const loopback = endpoint.host.includes(":") ? "::1" : "127.0.0.1";
  const server = { ...endpoint, host: address ?? loopback };
  const found = await runAllOrAbort(hosts, async (host) => {
    const { status } = await probeHttp(host, server, page) ??
      await probeHttps(host, server, page) ?? {};
    return status === undefined || status === TOO_MANY_REQUESTS ? [] : [{ host, status }];
  });
  return found.flat();
}

/**
 * Narrows the check of a service that was stopped during the plan. The service runs by now, so a
 * failure only warns.
 */
export async function narrowCheck(
  hosts: readonly RootShellHost[],
  { id, check, compare = [] }: ResourceConfig,
  vip: string,
  io: CliIo,
): Promise<void> {
  if (check === undefined) return;
  const own = await requestStatuses(hosts, check);
  // A server may listen only on the virtual IP.
  const seen = own.length > 0 ? own : await requestStatuses(hosts.slice(0, 1), check, vip);
  const { accepted, doubt, lacking } = await expectationFrom(seen, compare);
  if (accepted === undefined || seen[0] === undefined) {
    return io.printError(
      `Warning: weak health check: hb could not request the page of ${id}, so the ` +
        "check also accepts 401, 403 and 404. If the page answers with neither 403 nor 404, run: " +
        commandToAccept(id, statusesWith([UNAUTHORIZED])),
    );
  }
  // A fresh host may fail the new check until it has received the site.
  const command = commandToAccept(id, statusesWith(accepted));
  const { status, stderr } = await seen[0].host.shell.run(`${command} --force`);
  if (status !== 0) {
    io.printError(`Warning: weak health check: ${stderr.trim()}. On a node, run: ${command}`);
  } else if (doubt !== undefined) io.printError(`Warning: weak health check: ${doubt}`);
  else io.print(`The health check of ${id} now expects the status that its page has returned`);
  if (lacking !== undefined) io.printError(describeLackingPage(lacking));
}

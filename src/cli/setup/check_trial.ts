/**
 * Finds the strongest health check that a running web server or proxy passes.
 *
 * A failed request has two meanings. The server may reject hb as a client, because it wants a host
 * name, a certificate or another protocol; a weaker check is then the best one. Or the site is
 * faulty, and a weaker check would hide that. So a fault ends the search.
 *
 * The bare address often leads to a *placeholder*, such as a packaged page, which passes while the
 * site fails. A name from the server's configuration is then preferred, unless any name gets the
 * same page: the default server is then one of the user's sites.
 */
import { PAGE_ERRORS } from "../../views/status/mod.ts";
import { acceptedAfter, statusesWith, UNAUTHORIZED } from "../check/http_statuses.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import { urlOfCheck } from "./first_config.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { type HttpProbeResult, probeHttp, probeHttps } from "./probes.ts";
import { isUsualTlsPort, type RequestedCheck } from "./request.ts";
import { expectationFrom } from "./seen_status.ts";
import { readServerNames, type ServerNames } from "./server_names.ts";

export interface TrialSite {
  /** The nodes on which the service runs. */
  readonly hosts: readonly RootShellHost[];
  readonly vip: string;
  /** The ports that accept connections on loopback, preferred first. */
  readonly ports: readonly number[];
  /** The paths of its configuration. */
  readonly files: readonly string[];
  /** The port of a plain HTTP check that the options imply. That page may be slow. */
  readonly impliedPort?: number;
}

/**
 * - `served`: the site answers.
 * - `redirected`, `rejected`: only the server answers, with a redirect to HTTPS or a 4xx status.
 * - `unanswered`: the server closes the connection or speaks another protocol.
 * - `faulty`: a 5xx status, a late response, or different results on the nodes.
 */
type Outcome = "served" | "redirected" | "rejected" | "unanswered" | "faulty";

type Response = Pick<HttpProbeResult, "page" | "status" | "target">;

/** The response is that of the node with the lowest status. */
export interface Trial extends Response {
  readonly check: RequestedCheck;
  readonly outcome: Outcome;
  /** The request and its result, for the plan. */
  readonly text: string;
  /** Why the check accepts more than one node's status. */
  readonly doubt?: string;
}

const MAX_PORTS = 4;
const MAX_NAMES = 8;
/** The check's own timeout. */
const PROMPT_SECONDS = 0.75;
const PROMPT_ATTEMPTS = 3;

/** Tries the server's names and the bare address. */
export async function tryChecks(site: TrialSite): Promise<readonly Trial[]> {
  const bare = await tryName(site, undefined, () => true);
  const usual = bare.at(-1);
  const [host] = site.hosts;
  if (host === undefined || usual?.outcome === "faulty") return bare;
  const isServed = usual?.outcome === "served";
  const configured = await readServerNames(host, site.files);
  if (isServed && !mayBePlaceholder(usual, configured)) return bare;
  if (isServed && namesAddress(usual, configured, site.vip, usual.check.port)) return bare;
  const { names } = configured;
  // A name that hb does not try may be the default server's.
  if (isServed && names.length > MAX_NAMES) return bare;
  if (isServed && names.length > 0) {
    const { check } = usual;
    const page = check.page && { ...check.page, host: UNKNOWN_NAME };
    if (isSiteOfAddress(usual, await tryCheck(site, { ...check, page }))) return bare;
  }
  // A retired site gets an error.
  const isSite = ({ page, status = 0 }: Trial): boolean =>
    !isServed || page === usual.page || !isMissing(status);
  const isUsual = ({ outcome, page }: Trial): boolean =>
    isServed && outcome === "served" && page === usual.page;
  // A site that has only HTTPS gets the packaged page on the HTTP port.
  const otherPorts = site.ports.filter((port) =>
    isFixedPage(usual?.page, configured) && isUsualTlsPort(port) && port !== usual?.check.port
  );
  const named: Trial[] = [];
  const pending = new Set(names.slice(0, MAX_NAMES));
  for (const name of pending) {
    let trials = await tryName(site, name, isSite);
    if (trials.some(isUsual)) {
      if (!isOwnName(name, configured)) continue;
      trials = await tryName({ ...site, ports: otherPorts }, name, isSite);
      if (!trials.some((one) => one.outcome === "served" && !isUsual(one))) return bare;
    }
    named.push(...trials);
    // A wildcard or a ServerAlias may serve the name to which this one redirects.
    if (names.includes(name)) trials.flatMap(aliasOf).forEach((one) => pending.add(one));
    if (!isServed && named.some((one) => rankOf(one) === 0)) break;
  }
  const isOwnSite = (one: Trial): boolean =>
    rankOf(one) <= 1 && (one.target === undefined || isOwnName(one.target, configured));
  if (named.some(isOwnSite)) return [...named, ...bare];
  const ports = otherPorts.filter((port) => namesAddress(usual ?? {}, configured, site.vip, port));
  // A redirect to another server may be an application's login, which beats a fixed response.
  const hasRedirect = named.some((one) => rankOf(one) === 1);
  const isFixed = ({ page, target = site.vip }: Trial): boolean =>
    isFixedPage(page, configured) || (target !== site.vip && isOwnName(target, configured));
  const ofAddress = (await tryName({ ...site, ports }, site.vip, isSite))
    .filter((one) => !hasRedirect || !isFixed(one));
  return [...ofAddress, ...named, ...bare];
}

/** A packaged default page is a file, and nginx's `return` sends its text with the default type. */
const isFixedPage = (page: string = "", { hasReturn }: ServerNames): boolean =>
  /last-modified/i.test(page) ||
  (hasReturn && /^200,.*content-type: *(text\/plain|application\/octet-stream)/i.test(page));

const UNKNOWN_NAME = "hb.invalid";

/** The default server answers an unknown name, so another page belongs to the virtual IP itself. */
const isSiteOfAddress = (
  { page, status = 0 }: Response,
  unknown: Response | null,
): boolean => status < 300 && page !== unknown?.page;

/** The default server may then be the site, unless the address only redirects. */
const namesAddress = (
  { status = 0 }: Response,
  { virtualHosts }: ServerNames,
  vip: string,
  port: number,
): boolean =>
  status < 300 &&
  virtualHosts.some(({ aliases, ports }) =>
    (aliases.includes(vip) || aliases.includes(`[${vip}]`)) &&
    (ports.length === 0 || ports.includes(port))
  );

/** Any other target of a redirect may be on another server. */
const isOwnName = (name: string, { aliases }: ServerNames): boolean =>
  aliases.some((one) =>
    one.startsWith("*.")
      ? name.endsWith(one.slice(1))
      : one === name || (one.startsWith(".") && `.${name}`.endsWith(one))
  );

const isMissing = (status: number): boolean => status >= 400 && status !== UNAUTHORIZED;

/** Returns the name to which this one has moved. A temporary redirect may lead to a login. */
const aliasOf = ({ status, target }: Response): readonly string[] =>
  target !== undefined && (status === 301 || status === 308) ? [target] : [];

/** Any other response may come from an application, which the check must not lose. */
function mayBePlaceholder(response: Response, configured: ServerNames): boolean {
  const { page, status = 0, target = "" } = response;
  return isFixedPage(page, configured) || isMissing(status) || aliasOf(response).length > 0 ||
    configured.names.includes(target);
}

/** A name's page is strongest, then its redirect. An alias or a missing page tests no site. */
function rankOf({ outcome, status = 0, target, check }: Trial): number {
  if (outcome !== "served") return outcome === "redirected" ? 4 : outcome === "rejected" ? 5 : NaN;
  if (check.page?.host === undefined) return 2;
  if (isMissing(status) || aliasOf({ status, target }).length > 0) return 3;
  return status >= 300 && status < 400 ? 1 : 0;
}

export const strongestOf = (trials: readonly Trial[]): Trial | undefined =>
  trials.filter((one) => rankOf(one) >= 0).sort((one, other) =>
    rankOf(one) - rankOf(other) || Number(!other.check.page?.host) - Number(!one.check.page?.host)
  )[0];

/** Tries the home page on each port until it is `served` or `faulty`. Omits a retired site's page. */
async function tryName(
  site: TrialSite,
  host: string | undefined,
  isSite: (served: Trial) => boolean,
): Promise<readonly Trial[]> {
  const trials: Trial[] = [];
  for (const port of site.ports.slice(0, MAX_PORTS)) {
    const schemes = port === 80 ? ["http"] : isUsualTlsPort(port) ? ["https"] : ["http", "https"];
    for (const scheme of schemes) {
      const trial = await tryCheck(site, {
        kind: "http",
        port,
        page: { scheme, path: "/", host },
        ...scheme === "https" && { insecure: true },
      });
      if (trial.outcome === "served" && !isSite(trial)) continue;
      trials.push(trial);
      if (trial.outcome === "served" || trial.outcome === "faulty") return trials;
    }
  }
  return trials;
}

async function tryCheck(site: TrialSite, check: RequestedCheck): Promise<Trial> {
  const results = await runAllOrAbort(site.hosts, async (host) => {
    const response = await request(host, site, check);
    const result = response?.result ?? "no trial, because curl is missing";
    return { host, name: host.name, response, result };
  });
  const text = `${urlOfCheck(check.page?.host ?? site.vip, check)} gets ` +
    [...Map.groupBy(results, ({ result }) => result)]
      .map(([result, some]) => `${result} on ${some.map(({ name }) => name).join(", ")}`)
      .join(" and ");
  const responses = results.flatMap(({ response }) => response ?? []);
  const outcomes = responses.map(outcomeOf);
  const [failure, ...others] = new Set(responses.map((one) => one.passed ? 0 : one.status));
  const outcome = others.length > 0 || outcomes.includes("faulty")
    ? "faulty"
    : outcomes[0] ?? "unanswered";
  if (outcome === "rejected") {
    return { check: { ...check, accepted: acceptedAfter([failure ?? 0]) }, outcome, text };
  }
  const seen = results.flatMap(({ host, response }) =>
    response?.status === undefined ? [] : { host, status: response.status }
  );
  const { doubt, ...expected } = await expectationFrom(seen, site.files);
  const { page, status, target } =
    responses.toSorted((one, other) => (one.status ?? 0) - (other.status ?? 0))[0] ?? {};
  return { check: { ...check, ...expected }, outcome, text, doubt, page, status, target };
}

function outcomeOf({ passed, redirectsToHttps, isLate, status }: HttpProbeResult): Outcome {
  if (passed) return redirectsToHttps ? "redirected" : "served";
  if (status === undefined) return isLate ? "faulty" : "unanswered";
  return status < 500 ? "rejected" : "faulty";
}

async function request(
  host: RootShellHost,
  { vip, impliedPort }: TrialSite,
  check: RequestedCheck,
): Promise<HttpProbeResult | null> {
  const target = { host: vip.includes(":") ? "::1" : "127.0.0.1", port: check.port };
  const page = {
    http: urlOfCheck(vip, check),
    host: check.page?.host,
    status: statusesWith(PAGE_ERRORS),
  };
  const probe = check.insecure ? probeHttps : probeHttp;
  const first = await probe(host, target, page);
  if (!first?.passed || (check.port === impliedPort && !check.insecure)) return first;
  for (let attempt = 1;; attempt++) {
    const response = await probe(host, target, page, PROMPT_SECONDS);
    if (!response?.isLate || attempt === PROMPT_ATTEMPTS) return response;
  }
}

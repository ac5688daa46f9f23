/**
 * Finds the strongest health check that a running web server or proxy passes.
 *
 * A failed request has two meanings. The server may reject hb as a client, because it wants a host
 * name, a certificate or another protocol; a weaker check is then the best one. Or the site is
 * faulty, and a weaker check would hide that. So a fault ends the search.
 */
import { shellCommand } from "../../base/mod.ts";
import { PAGE_ERRORS } from "../../views/status/mod.ts";
import { acceptedAfter, statusesWith } from "../check/http_statuses.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import { urlOfCheck } from "./first_config.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { type HttpProbeResult, probeHttp, probeHttps } from "./probes.ts";
import { isUsualTlsPort, type RequestedCheck } from "./request.ts";
import { expectationFrom } from "./seen_status.ts";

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

export interface Trial {
  readonly check: RequestedCheck;
  readonly outcome: Outcome;
  /** The request and its result, for the plan. */
  readonly text: string;
  /** Why the check accepts more than one node's status. */
  readonly doubt?: string;
}

const MAX_PORTS = 4;
const MAX_NAMES = 3;
/** The check's own timeout. */
const PROMPT_SECONDS = 0.75;
const PROMPT_ATTEMPTS = 3;

/** Tries the home page until it is `served` or `faulty`. */
export async function tryChecks(site: TrialSite): Promise<readonly Trial[]> {
  const trials: Trial[] = [];
  for await (const check of candidates(site)) {
    const trial = await tryCheck(site, check);
    trials.push(trial);
    if (trial.outcome === "served" || trial.outcome === "faulty") break;
  }
  return trials;
}

export const strongestOf = (trials: readonly Trial[]): Trial | undefined =>
  (["served", "redirected", "rejected"] as const)
    .flatMap((wanted) => trials.filter(({ outcome }) => outcome === wanted))[0];

async function* candidates(site: TrialSite): AsyncIterable<RequestedCheck> {
  const schemesOf = (port: number): readonly string[] =>
    port === 80 ? ["http"] : isUsualTlsPort(port) ? ["https"] : ["http", "https"];
  const checksOf = (host?: string): readonly RequestedCheck[] =>
    site.ports.slice(0, MAX_PORTS).flatMap((port) =>
      schemesOf(port).map((scheme): RequestedCheck => ({
        kind: "http",
        port,
        page: { scheme, path: "/", host },
        ...scheme === "https" && { insecure: true },
      }))
    );
  yield* checksOf();
  for (const name of await readServerNames(site)) yield* checksOf(name);
}

/** A name from an unused file does no harm, because each name is tried. */
async function readServerNames({ hosts: [host], files }: TrialSite): Promise<readonly string[]> {
  if (host === undefined || files.length === 0) return [];
  const lines = await host.run(
    `timeout 20 grep -RhsIi -D skip -E 'server_?name' ${shellCommand(files)} || true`,
  );
  const names = [...lines.replaceAll(/#.*/g, "").matchAll(/\bserver_?name[ \t]+([^;\n]+)/gi)]
    .flatMap(([, list = ""]) => list.toLowerCase().split(/\s+/))
    .filter((name) => /^([a-z\d-]+\.)+[a-z]+$/.test(name) && URL.canParse(`http://${name}`));
  return [...new Set(names)].slice(0, MAX_NAMES);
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
  return { check: { ...check, ...expected }, outcome, text, doubt };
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

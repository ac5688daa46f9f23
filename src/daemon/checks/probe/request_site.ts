/** Requests a site from this node's own server. */
import { soaOf, soaSerial } from "../../../base/mod.ts";
import {
  describeSite,
  FAILS,
  type HealthCheckResult,
  type Millis,
  millisBetween,
  REJECTS,
  type Site,
  type SiteAnswer,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { exchangeDns } from "./dns_check.ts";
import { isLocalAddress } from "./local_check.ts";
import { runHealthCheckOnce } from "./run_check.ts";

const TIMEOUT: Millis = 10_000;
/** A slower page is no model for another node, on which it may just miss the timeout. */
const SLOW: Millis = TIMEOUT / 4;
const MAX_TEXT = 200;
/** A login and a retired site are deliberate. */
const WORKING = [...Array.from({ length: 200 }, (_, at) => 200 + at), 401, 410];
/** nginx answers 400 to a client without the required certificate. */
const DENIAL = /^(HTTP status 40[03]|DNS response REFUSED)$/;

export interface SiteResponse {
  /** Null if the request proves nothing. */
  readonly answer: SiteAnswer | null;
  /** The server may be limiting the rate of hb's requests. */
  readonly isLimited?: boolean;
  /** The fault may be an access rule that excludes hb, and not the site's clients. */
  readonly isDenied?: boolean;
}

export async function requestSite(site: Site): Promise<SiteResponse> {
  const { scheme, name, address, port } = site;
  // Another node would answer.
  if (!isLocalAddress(address)) return { answer: null };
  if (scheme === "dns") return await requestZone(site);
  const start = bootNow();
  const result = await runHealthCheckOnce({
    http: `${scheme}://${address.includes(":") ? `[${address}]` : address}:${port}/`,
    ...{ host: name, status: WORKING, insecure: true, timeout: TIMEOUT },
  });
  if (result.verdict === "passed" && millisBetween(start, bootNow()) > SLOW) {
    return { answer: null };
  }
  const fault = result.verdict === "failed" && result.isClientError ? REJECTS : FAILS;
  return responseFrom(result, describeSite(site), fault);
}

export function responseFrom(result: HealthCheckResult, what: string, fault: number): SiteResponse {
  if (result.verdict === "unknown") return { answer: null };
  if (result.verdict === "passed") {
    return result.isLimited ? { answer: null, isLimited: true } : { answer: {} };
  }
  return { ...failureOf(what, result.detail, fault), isLimited: result.isTemporary };
}

const failureOf = (what: string, detail: string, fault: number): SiteResponse => (
  { answer: { fault, text: textOf(what, detail) }, isDenied: DENIAL.test(detail) }
);

const textOf = (what: string, detail: string): string =>
  truncateWithEllipsis(`${what} returns: ${detail}`, MAX_TEXT);

async function requestZone(site: Site): Promise<SiteResponse> {
  const { name, address: host, port, hasSerial } = site;
  const response = await exchangeDns({ host, port }, Array(3).fill(soaOf(name)), TIMEOUT, {})
    .catch(() => undefined);
  if (response === undefined) return { answer: null };
  const failure = (detail: string): SiteResponse => failureOf(describeSite(site), detail, FAILS);
  if (response === null) return failure("no DNS response");
  if (response.code !== "NOERROR") return failure(`DNS response ${response.code}`);
  const serial = soaSerial(response.packet);
  if (serial === null) return failure("no SOA record");
  const text = textOf(describeSite(site), `serial ${serial}`);
  return { answer: hasSerial ? { serial, text } : {} };
}

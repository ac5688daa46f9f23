/** Finds a site that worked before a reload, and fails after it. */
import { requestSiteLazily } from "../../daemon/mod.ts";
import type { FileList } from "../../files/mod.ts";
import type { Millis, Site } from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

/** A server may have thousands of sites. Those in the changed files go first. */
const BUDGET: Millis = 3000;
/** The pauses before a failed request is repeated. A rate limit or an application may need them. */
const PAUSES: readonly Millis[] = [500, 2000, 4000];

export async function findWorkingSites(
  sites: FileList["sites"],
  changed: ReadonlySet<string>,
  io: Pick<CliIo, "now" | "pause">,
): Promise<readonly Site[]> {
  const { first = [], later = [] } = Object.groupBy(
    sites,
    ({ namedBy }) => changed.has(namedBy) ? "first" : "later",
  );
  const working: Site[] = [];
  const end = io.now() + BUDGET;
  for (const site of [...first, ...later]) {
    if (io.now() >= end) break;
    const { answer, isLimited } = await requestSiteLazily(site);
    if (answer !== null && !answer.fault) working.push(site);
    if (isLimited) await io.pause(BUDGET / 6);
  }
  return working;
}

interface Retest {
  /** Describes the first site that keeps failing. */
  readonly broken: string | null;
  /** Describes each site that now denies hb's request. */
  readonly denied: readonly string[];
}

/**
 * A denial is no failure, because a rollback would reopen a site that the administrator has closed.
 * An empty or unreadable document root answers alike, and no request tells the two apart: a rule
 * may cover only the home page, or only the directory listing.
 */
export async function retestSites(
  sites: readonly Site[],
  io: Pick<CliIo, "pause">,
): Promise<Retest> {
  const denied: string[] = [];
  for (const site of sites) {
    let { answer, isDenied } = await requestSiteLazily(site);
    for (const pause of PAUSES) {
      if (!answer?.fault || isDenied) break;
      await io.pause(pause);
      ({ answer, isDenied } = await requestSiteLazily(site));
    }
    const text = answer?.text ?? site.name;
    if (isDenied) denied.push(text);
    else if (answer?.fault) return { broken: text, denied };
  }
  return { broken: null, denied };
}

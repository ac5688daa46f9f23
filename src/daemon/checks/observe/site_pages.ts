/**
 * Requests the page of each site from this node's own server, whether or not the address is here.
 * The engine's `site_pages.ts` decides what the results mean.
 */
import { ipAddressesAddedByResource } from "../../../config/mod.ts";
import {
  isIpAddressAgent,
  type PageTrial,
  type ResourceConfig,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { workQueue } from "../../../host/system/work_queue.ts";
import { loopbackFor } from "../probe/local_check.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";

const MAX_DETAIL = 120;

/** Only a stateless server runs on a node without the address. */
export const sitesAmong = (resources: readonly ResourceConfig[]): readonly ResourceConfig[] =>
  resources.some(({ stateless }) => stateless)
    ? resources.filter(({ agent, check }) => isIpAddressAgent(agent) && check?.http !== undefined)
    : [];

/** A site's latest result lasts for its check's interval. A changed site is a new key. */
const LATEST = new WeakMap<ResourceConfig, { readonly trial: PageTrial; readonly due: number }>();

/**
 * The active node uses loopback too, so that the nodes' results can be compared. The sites may share
 * a small pool of workers, so they take turns.
 */
export async function requestSitePages(
  sites: readonly ResourceConfig[],
): Promise<readonly PageTrial[]> {
  for (const [index, site] of sites.entries()) {
    const { id: resource, check } = site;
    if (check === undefined || bootNow() < (LATEST.get(site)?.due ?? 0)) continue;
    const own = ipAddressesAddedByResource(site, index).map(({ address }) => address);
    const redirect = (address: string): string =>
      own.includes(address) ? loopbackFor(address) : address;
    const result = await workQueue.run("background", () => runHealthCheckOnce(check, { redirect }));
    LATEST.delete(site);
    if (!result || result.verdict === "unknown") continue;
    const detail = truncateWithEllipsis(result.detail, MAX_DETAIL);
    const trial = { resource, failure: result.verdict === "failed" ? detail : null };
    LATEST.set(site, { trial, due: bootNow() + check.interval });
  }
  return sites.flatMap((site) => LATEST.get(site)?.trial ?? []);
}

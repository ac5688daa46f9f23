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
import { workQueue } from "../../../host/system/work_queue.ts";
import { loopbackFor } from "../probe/local_check.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";

const MAX_DETAIL = 120;

/** Only a stateless server runs on a node without the address. */
export const sitesAmong = (resources: readonly ResourceConfig[]): readonly ResourceConfig[] =>
  resources.some(({ stateless }) => stateless)
    ? resources.filter(({ agent, check }) => isIpAddressAgent(agent) && check?.http !== undefined)
    : [];

/**
 * The active node uses loopback too, so that the nodes' results can be compared. The sites may share
 * a small pool of workers, so they take turns.
 */
export async function requestSitePages(
  sites: readonly ResourceConfig[],
): Promise<readonly PageTrial[]> {
  const trials: PageTrial[] = [];
  for (const [index, site] of sites.entries()) {
    const { id: resource, check } = site;
    const own = ipAddressesAddedByResource(site, index).map(({ address }) => address);
    const redirect = (address: string): string =>
      own.includes(address) ? loopbackFor(address) : address;
    const result = check &&
      await workQueue.run("background", () => runHealthCheckOnce(check, { redirect }));
    if (!result || result.verdict === "unknown") continue;
    const detail = truncateWithEllipsis(result.detail, MAX_DETAIL);
    trials.push({ resource, failure: result.verdict === "failed" ? detail : null });
  }
  return trials;
}

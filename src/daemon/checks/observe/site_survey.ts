/**
 * Requests the pages that addresses declare, and each server's sites. The two have separate queues,
 * so that a hung site delays no page.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import { ipAddressesAddedByResource } from "../../../config/mod.ts";
import {
  CHECKED_PAGE,
  FAILS,
  healthCheckEndpoint,
  isIpAddressAgent,
  keyOfSite,
  type Millis,
  type ResourceConfig,
  type ResourceId,
  type Site,
  type SiteAnswers,
  type SiteInterest,
  siteOfKey,
} from "../../../model/mod.ts";
import { guard } from "../../../host/system/guard.ts";
import { loopbackFor } from "../probe/local_check.ts";
import { requestSite, responseFrom } from "../probe/request_site.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";
import type { ScannedSite } from "./scan_format.ts";
import { SITE_COMPARISON, type SiteList, SiteWatch, type Target } from "./site_watch.ts";

const PAGE_REST: Millis = 5000;
const SITE_REST: Millis = 45_000;
const SITE_PACE: Millis = 1000;

export class SiteSurvey {
  #resources: readonly ResourceConfig[] = [];
  #pageLists: readonly SiteList[] = [];
  #scanned: ReadonlyMap<ResourceId, readonly ScannedSite[]> = new Map();
  #interest: SiteInterest = new Map();
  readonly #answers: (readonly SiteAnswers[])[] = [];
  readonly #pages = new SiteWatch(0, (answers) => this.#note(0, answers));
  readonly #sites = new SiteWatch(SITE_PACE, (answers) => this.#note(1, answers));

  constructor(private readonly report: (answers: readonly SiteAnswers[]) => void) {}

  configure(resources: readonly ResourceConfig[]): void {
    [this.#resources, this.#pageLists] = [resources, declaredPages(resources)];
    this.#update();
  }

  noteScans(scanned: ReadonlyMap<ResourceId, readonly ScannedSite[]>): void {
    this.#scanned = scanned;
    this.#update();
  }

  noteInterest(interest: SiteInterest): void {
    this.#interest = interest;
    guard.run(SITE_COMPARISON, () => this.#update());
  }

  async sweep(): Promise<void> {
    await Promise.all([this.#pages.sweep(), this.#sites.sweep()]);
  }

  close(): void {
    this.#pages.close();
    this.#sites.close();
  }

  #update(): void {
    this.#pages.update(this.#pageLists, this.#interest);
    const lists = serversSites(this.#resources, this.#scanned)
      .map((list) => withForeignSites(list, this.#interest.get(list.resource)?.foreign ?? []));
    this.#sites.update(lists, this.#interest);
  }

  #note(queue: number, answers: readonly SiteAnswers[]): void {
    this.#answers[queue] = answers;
    this.report(this.#answers.flat());
  }
}

/** The active node uses loopback too, so that the nodes' answers can be compared. */
const declaredPages = (resources: readonly ResourceConfig[]): readonly SiteList[] =>
  resources.flatMap((address, index): SiteList | [] => {
    const { id: resource, agent, check } = address;
    if (!isIpAddressAgent(agent) || check?.http === undefined) return [];
    const own = ipAddressesAddedByResource(address, index).map((one) => one.address);
    const redirect = (one: string): string => own.includes(one) ? loopbackFor(one) : one;
    const target: Target = {
      site: CHECKED_PAGE,
      key: JSON.stringify([resource, check]),
      rest: Math.max(PAGE_REST, check.interval),
      request: async () =>
        responseFrom(await runHealthCheckOnce(check, { redirect }), "its page", FAILS),
    };
    return { resource, targets: [target] };
  });

/** A list lasts as long as its scan, because a new one costs a report. */
const LISTS = new WeakMap<ResourceConfig, WeakMap<readonly ScannedSite[], SiteList>>();
const NO_SITES: readonly ScannedSite[] = [];

const serversSites = (
  resources: readonly ResourceConfig[],
  scanned: ReadonlyMap<ResourceId, readonly ScannedSite[]>,
): readonly SiteList[] =>
  resources.filter(({ stateless, compare, check }) => stateless && (compare ?? check?.dns)).map(
    (server) => {
      const [lists, sites] = [
        getOrInsertComputed(LISTS, server, () => new WeakMap()),
        scanned.get(server.id) ?? NO_SITES,
      ];
      return getOrInsertComputed(lists, sites, () => listOf(server, sites, resources));
    },
  );

/** A page that an address declares concerns only that address, so the server's list omits it. */
function listOf(
  { id: resource, check }: ResourceConfig,
  scanned: readonly ScannedSite[],
  resources: readonly ResourceConfig[],
): SiteList {
  const declared = new Set(resources.flatMap(({ agent, check }) => {
    const url = isIpAddressAgent(agent) && check?.http ? new URL(check.http) : null;
    return url?.pathname === "/" && check
      ? `${check.host ?? url.hostname} ${healthCheckEndpoint(check)?.port}`
      : [];
  }));
  const port = check?.dns === undefined ? undefined : healthCheckEndpoint(check)?.port;
  const root: readonly Site[] = port === undefined
    ? []
    : [{ scheme: "dns", name: "", address: "127.0.0.1", port }];
  const sites: readonly (Site & Partial<ScannedSite>)[] = [
    ...root,
    ...scanned.filter(({ name, port }) => !declared.has(`${name} ${port}`)),
  ];
  return { resource, targets: sites.map((site) => targetOf(resource, site, site.version)) };
}

const targetOf = (resource: ResourceId, site: Site, version = ""): Target => ({
  site: keyOfSite(site),
  key: `${resource} ${keyOfSite(site)} ${version}`,
  rest: SITE_REST,
  request: () => requestSite(site),
});

/** Clients request such a site from this node too after a move. */
function withForeignSites(list: SiteList, keys: readonly string[]): SiteList {
  if (keys.length === 0) return list;
  const { resource, targets } = list;
  const foreign = [...new Set(keys).difference(new Set(targets.map(({ site }) => site)))]
    .flatMap((key) => siteOfKey(key) ?? [])
    .map((site): Target => ({ ...targetOf(resource, site), isForeign: true }));
  return { resource, targets: [...targets, ...foreign] };
}

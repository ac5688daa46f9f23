/**
 * Requests the pages that addresses declare, and each server's sites. The two have separate queues,
 * so that a hung site delays no page.
 */
import { createHash } from "node:crypto";
import { getOrInsertComputed } from "../../../base/mod.ts";
import { ipAddressesAddedByResource } from "../../../config/mod.ts";
import {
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
    this.#sites.update(serversSites(this.#resources, this.#scanned), this.#interest);
  }

  #note(queue: number, answers: readonly SiteAnswers[]): void {
    this.#answers[queue] = answers;
    this.report(this.#answers.flat());
  }
}

const digestOf = (value: unknown): string =>
  createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 12);

/** The active node uses loopback too, so that the nodes' answers can be compared. */
const declaredPages = (resources: readonly ResourceConfig[]): readonly SiteList[] =>
  resources.flatMap((address, index): SiteList | [] => {
    const { id: resource, agent, check } = address;
    if (!isIpAddressAgent(agent) || check?.http === undefined) return [];
    const own = ipAddressesAddedByResource(address, index).map((one) => one.address);
    const redirect = (one: string): string => own.includes(one) ? loopbackFor(one) : one;
    const target: Target = {
      key: JSON.stringify([resource, check]),
      rest: Math.max(PAGE_REST, check.interval),
      request: async () =>
        responseFrom(await runHealthCheckOnce(check, { redirect }), "its page", FAILS),
    };
    return { resource, targets: [target] };
  });

/** Sorting and hashing thousands of sites takes time, so a list lasts as long as its scan. */
const LISTS = new WeakMap<ResourceConfig, WeakMap<readonly ScannedSite[], SiteList>>();
const NO_SITES: readonly ScannedSite[] = [];

const serversSites = (
  resources: readonly ResourceConfig[],
  scanned: ReadonlyMap<ResourceId, readonly ScannedSite[]>,
): readonly SiteList[] =>
  resources.filter(({ stateless }) => stateless).map((server) => {
    const [lists, sites] = [
      getOrInsertComputed(LISTS, server, () => new WeakMap()),
      scanned.get(server.id) ?? NO_SITES,
    ];
    return getOrInsertComputed(lists, sites, () => listOf(server, sites, resources));
  }).filter(({ targets }) => targets.length > 0);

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
  const targets = sites.map((site): Target => ({
    key: `${resource} ${keyOfSite(site)} ${site.version}`,
    rest: SITE_REST,
    request: () => requestSite(site),
  }));
  return { resource, basis: digestOf(sites.map(keyOfSite)), targets };
}

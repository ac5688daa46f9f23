/**
 * Compares the nodes' answers for each site (`model/state/sites.ts`).
 *
 * A health check requests one page, so a node can pass it while another site is broken there. A
 * site that fails on all nodes means nothing, and one that answers worse than on another node is a
 * fault of its node. That holds only if a standby works like the active node, so everything that
 * runs beside the server must be stateless.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  areEqualAnswers,
  CHECKED_PAGE,
  type ClusterConfig,
  colocatedUnits,
  companionsOf,
  FAILS,
  isIpAddressAgent,
  isStartedAndNotStopping,
  isWorseAnswer,
  type NodeName,
  type NodeReport,
  type Observations,
  type PageAnswer,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type SiteAnswer,
  type SiteAnswers,
  type SiteInterest,
} from "../../../model/mod.ts";

export interface FailingSite {
  readonly resource: ResourceId;
  /** Describes the site and its answer. */
  readonly text: string;
  readonly better: NodeName;
  /** The number of further sites that answer worse. */
  readonly more: number;
  /** The answer has yet to repeat. */
  readonly isPending?: true;
}

type Resources = NodeReport["resources"];

/** Limits the requests that a lasting fault of many sites causes. */
const MAX_DISPUTED = 4;
const MAX_FOREIGN = 16;

/** A service that is starting or fails has its own warning, and explains a site's failure. */
export function comparableAmong(
  config: ClusterConfig,
  read: () => Resources,
): readonly ResourceId[] {
  const subjects = getOrInsertComputed(SUBJECTS, config, subjectsOf);
  const resources: Resources = subjects.size === 0 ? {} : read();
  return [...subjects].filter(([, { needs, beside }]) =>
    needs.every((id) => works(resources[id])) &&
    beside.every((id) => works(resources[id]) || isAtRest(resources[id]))
  ).map(([id]) => id);
}

const works = (report: ResourceReport | undefined): boolean =>
  report !== undefined && isStartedAndNotStopping(report) && report.busy !== "start" &&
  (report.check?.state ?? "passing") === "passing";

const isAtRest = (report: ResourceReport | undefined): boolean =>
  report?.state === "stopped" && report.busy === null && report.failcount === 0 && !report.retry;

interface Subject {
  readonly needs: readonly ResourceId[];
  /** The other services that a server's sites may use. */
  readonly beside: readonly ResourceId[];
}

const SUBJECTS = new WeakMap<ClusterConfig, ReadonlyMap<ResourceId, Subject>>();

/** The stateless servers, and the addresses that declare a page. */
function subjectsOf(config: ClusterConfig): ReadonlyMap<ResourceId, Subject> {
  const isService = ({ agent }: ResourceConfig): boolean => !isIpAddressAgent(agent);
  const subjectOf = (resource: ResourceConfig): Subject | null => {
    const { id, stateless, check, compare } = resource;
    if (isService(resource)) {
      if (!stateless || (compare === undefined && check?.dns === undefined)) return null;
      const tied = companionsOf(config, [id]);
      const beside = config.resources.filter((one) => tied.has(one.id) && isService(one));
      return areStateless(beside) ? { needs: [id], beside: beside.map((one) => one.id) } : null;
    }
    const needs = check?.http === undefined ? [] : (["primaries", "dependents"] as const)
      .flatMap((side) => colocatedUnits(config, [id], side, ({ score }) => score > 0))
      .flatMap(({ members }) => members).filter(isService);
    return areStateless(needs) ? { needs: needs.map((one) => one.id), beside: [] } : null;
  };
  const candidates = config.resources.some(({ stateless }) => stateless) ? config.resources : [];
  return new Map(candidates.flatMap((one) => {
    const subject = subjectOf(one);
    return subject === null ? [] : [[one.id, subject] as const];
  }));
}

const areStateless = (services: readonly ResourceConfig[]): boolean =>
  services.length > 0 && services.every(({ stateless }) => stateless);

/** Where an address runs, its own check tests the page, and loopback may have another site. */
export function withoutCheckedPage(list: SiteAnswers, resources: Resources): SiteAnswers {
  const [, answer] = list.answers.find(([site]) => site === CHECKED_PAGE) ?? [];
  if (!answer?.fault || resources[list.resource]?.state === "stopped") return list;
  return { ...list, answers: answer.worked ? [[CHECKED_PAGE, { isNew: true, worked: true }]] : [] };
}

/** A reader takes each entry of `pages` as proven, so a page's new answer stays in `sites`. */
export function packAnswers(lists: readonly SiteAnswers[]): Pick<Observations, "pages" | "sites"> {
  const pages: PageAnswer[] = [];
  const sites: SiteAnswers[] = [];
  for (const list of lists) {
    const [site, answer] = list.answers[0] ?? [];
    if (site !== CHECKED_PAGE || !answer || answer.isNew) sites.push(list);
    else pages.push({ resource: list.resource, failure: answer.text ?? null });
  }
  return { ...pages.length > 0 && { pages }, ...sites.length > 0 && { sites } };
}

const unpackAnswers = ({ pages = [], sites = [] }: Observations): readonly SiteAnswers[] => [
  ...pages.map(({ resource, failure: text }): SiteAnswers => (
    { resource, answers: [[CHECKED_PAGE, text === null ? {} : { fault: FAILS, text }]] }
  )),
  ...sites,
];

type Answers = ReadonlyMap<string, SiteAnswer | null>;

const INDEXES = new WeakMap<Observations, ReadonlyMap<ResourceId, Answers>>();

const answersOf = (resource: ResourceId, node: Observations): Answers =>
  getOrInsertComputed(
    INDEXES,
    node,
    () => new Map(unpackAnswers(node).map((one) => [one.resource, new Map(one.answers)])),
  ).get(resource) ?? new Map();

export function interestIn(
  resource: ResourceId,
  own: Observations | undefined,
  peers: readonly Observations[],
): NonNullable<ReturnType<SiteInterest["get"]>> {
  const ours = own && answersOf(resource, own);
  const select = (limit: number, test: (theirs: SiteAnswer, site: string) => boolean): string[] =>
    peers.flatMap((peer) =>
      [...answersOf(resource, peer)].flatMap(([site, theirs]) =>
        theirs && test(theirs, site) ? site : []
      )
        .slice(0, limit)
    );
  return {
    disputed: select(
      MAX_DISPUTED,
      (theirs, site) => !areEqualAnswers(ours?.get(site) ?? theirs, theirs),
    ),
    foreign: select(
      MAX_FOREIGN,
      ({ isForeign }, site) =>
        !isForeign && site !== CHECKED_PAGE &&
        (!ours?.has(site) || ours.get(site)?.isForeign === true),
    ),
  };
}

/** For each resource, the first site that answers worse on the node than on another. */
export const findFailingSites = (
  own: Observations,
  all: ReadonlyMap<NodeName, Observations>,
): readonly FailingSite[] =>
  unpackAnswers(own).flatMap((list): FailingSite | [] => {
    const peers = [...all].map(([name, peer]) => [name, answersOf(list.resource, peer)] as const);
    const worse = list.answers.flatMap(([site, answer]) => {
      if (answer?.text === undefined) return [];
      // A default server's answer is no model for a site that only this node has.
      const find = (test: (other: SiteAnswer) => unknown): NodeName | undefined =>
        peers.find(([, answers]) => {
          const other = answers.get(site);
          return other && other !== answer && !other.isForeign && test(other);
        })?.[0];
      const proven = find((other) => !other.isNew && isWorseAnswer(answer, other));
      // One bad answer on a working node must not hide the difference.
      const better = proven ?? find(({ worked }) => worked && answer.fault && !answer.isNew);
      const isNew = answer.isNew || proven === undefined;
      return better === undefined ? [] : { text: answer.text, better, isNew };
    });
    const proven = worse.filter(({ isNew }) => !isNew);
    const [first = worse[0]] = proven;
    return first === undefined ? [] : {
      ...{ resource: list.resource, text: first.text, better: first.better },
      more: Math.max(0, proven.length - 1),
      ...proven.length === 0 && { isPending: true },
    };
  });

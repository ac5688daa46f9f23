/**
 * Chooses the copies that should be up. Services take turns, primaries before their dependents.
 * Each takes its best copies by one comparison, `CRITERIA`.
 */
import { addScores, type Flaw, INFINITY, isMember, type Score } from "../../model/mod.ts";
import { Capacity } from "./capacity.ts";
import { Colocations } from "./colocations.ts";
import { Levels } from "./levels.ts";
import { NOTHING, type Outlook, outlooksOf, type Turn } from "./outlook.ts";
import type { Reason } from "./problem.ts";
import { decidingFlaw, flawsAgainst, ranksOf } from "./ranks.ts";
import { totalOf } from "./scores.ts";
import {
  type Cluster,
  type Copy,
  type Criterion,
  isMoveTarget,
  isSticky,
  isWorking,
  type Limits,
  nameOf,
  NONE,
  peersOf,
  type ScorePart,
  type Service,
  type Verdict,
} from "./terms.ts";
import { type Seat, turnsOf } from "./turns.ts";

export interface Placement {
  readonly chosen: ReadonlySet<Copy>;
  readonly verdictOf: (copy: Copy) => Verdict;
}

interface Candidate {
  readonly copy: Copy;
  readonly outlook: Outlook;
  readonly running: number;
  readonly rank: number;
  /** For a promoted role: the agent's score and the configured preferences. */
  readonly promotion: Score;
  /** True if a finite colocation is reason enough to leave for this node. */
  readonly follows: boolean;
  /** The chosen copies of the service on the same node. */
  readonly siblings: number;
  readonly load: number;
}

/** The lowest cost wins. A criterion matters only if all before it are tied. */
const CRITERIA: readonly (readonly [Criterion, (candidate: Candidate) => number])[] = [
  ["spared", ({ outlook }) => -outlook.spared],
  ["target", ({ outlook }) => -outlook.targets],
  ["spread", ({ copy, siblings }) => copy.isUp || copy.score >= INFINITY ? 0 : siblings],
  ["dependents", ({ running }) => -running],
  ["rank", ({ rank }) => rank],
  ["promotion", ({ promotion }) => -promotion],
  ["stability", ({ copy }) => copy.service.roleOf && isWorking(copy) ? 0 : 1],
  ["colocation", ({ follows }) => follows ? 0 : 1],
  // A running copy does not leave for a node whose score is negative too.
  ["score", ({ copy, outlook }) => -Math.max(outlook.score, copy.isUp ? -0.5 : -Infinity)],
  ["stability", ({ copy }) => !isSticky(copy) ? 1 : copy.seen.state === "promoted" ? -1 : 0],
  ["stability", ({ outlook }) => -outlook.stable],
  ["stability", ({ copy }) => isSticky(copy) && copy.broken ? 1 : 0],
  ["dependents", ({ outlook }) => -outlook.precedence],
  ["load", ({ load }) => load],
  ["stability", ({ copy }) => copy.isUp ? 0 : 1],
];

const deciding = (one: Candidate, other: Candidate) =>
  CRITERIA.find(([, cost]) => cost(one) !== cost(other));

function better(one: Candidate, other: Candidate): Candidate {
  const cost = deciding(one, other)?.[1];
  return cost !== undefined && cost(other) < cost(one) ? other : one;
}

/** The exclusions that show only during a turn. */
const NO_ROOM: ScorePart = { name: "insufficient capacity", score: -INFINITY };
const TAKEN: ScorePart = { name: "an anti-colocated resource runs there", score: -INFINITY };
const NEGATIVE: ScorePart = { name: "a negative score", score: -INFINITY };
const BEHIND: ScorePart = { name: "another replica has more data", score: -INFINITY };

/** Placement yields after it has weighed this many copies. */
const STAGE = 5000;

export function* place(cluster: Cluster, limits: Limits): Generator<void, Placement> {
  const { problem, primariesOf } = cluster;
  const seats = turnsOf(cluster);
  const seatOf = (service: Service): Seat => seats.get(service) as Seat;
  const stays = (copy: Copy): boolean =>
    copy.isUp && (copy.held !== null || limits.pinned.has(copy));
  const isSpared = (copy: Copy): boolean => limits.spared.has(copy) || isAnchored(copy);
  // These grow as the services take their turns. Nothing in them is ever revised.
  const capacity = new Capacity(cluster, seatOf, stays);
  const colocations = new Colocations(cluster, stays, (copy) => capacity.forfeit(copy));
  const { placed } = colocations;
  const records = new Map<Copy, ScorePart | readonly [own: Candidate, best: Candidate]>();
  const following = (copy: Copy): Score => colocations.totalOf(copy);
  let work = 0;

  const ownExclusion = (copy: Copy): Reason | null =>
    copy.banned ?? copy.held?.reason ?? (isSpared(copy) ? null : copy.avoided) ??
      limits.vetoed.get(copy)?.reason ?? null;

  function admitted({ copies }: Service): readonly Copy[] {
    work += copies.length;
    return copies.filter((copy) =>
      stays(copy) || (following(copy) > -INFINITY && !ownExclusion(copy))
    );
  }
  const levels = new Levels(cluster, (service) => placed.get(service) ?? admitted(service));

  const turn: Turn = {
    cluster,
    seatOf,
    isPlaced: (service) => placed.has(service),
    optionsOf(service) {
      const options = admitted(service);
      if (!service.unit.behind?.length) return options;
      const lagging = levels.laggingAmong(options);
      return options.filter((copy) => {
        const id = stays(copy) || isSpared(copy) ? undefined : lagging.get(copy);
        if (id) records.set(copy, { name: `${id} is not running`, score: -INFINITY });
        return id === undefined;
      });
    },
    alone: (copy) => ({
      spared: stays(copy) ? INFINITY : Number(isSpared(copy)),
      targets: Number(problem.targets.size > 0 && problem.targets.has(nameOf(copy))),
      running: 1,
      flaws: problem.flaws.size === 0
        ? NONE
        : [...flawsOf(copy, cluster), ...levels.flawsBeside(copy)],
      score: addScores(addScores(copy.score, following(copy)), anchorOf(copy, cluster)),
      preference: stays(copy) ? 0 : sumOf(copy, false),
      stickiness: addScores(sumOf(copy, true), anchorOf(copy, cluster)),
      stable: Number(isSticky(copy)),
      precedence: seats.size - seatOf(copy.service).turn,
      isMove: isMoveTarget(copy),
      displaces: false,
      company: capacity.matters && copy.service.roleOf === null ? [copy] : NONE,
    }),
  };

  function choose(service: Service): readonly Copy[] {
    const options = turn.optionsOf(service);
    // Most members of a group, and most instances, have no choice and need no look-ahead.
    const isForced =
      options.length <= Math.min(service.max, service.unit.clone?.isUnique ? 1 : Infinity) &&
      options.every(({ score }) => score >= 0) &&
      cluster.dependentsOf(service).every(({ score }) => score > -INFINITY);
    const outlooks = new Map(
      isForced ? options.map((copy) => [copy, turn.alone(copy)]) : outlooksOf(service, turn),
    );
    const hasFreeNode = outlooks.entries().some(([{ isUp }, { displaces }]) => isUp || !displaces);
    for (const [copy, { score, spared, displaces }] of service.roleOf ? [] : outlooks) {
      // Colocations can make up for the negative score of a single resource.
      const isNegative = copy.score < 0 && spared === 0 &&
        (score < 0 || service.unit.clone !== null);
      // One more instance is not worth stopping a dependent.
      const intrudes = displaces && service.unit.clone !== null && !copy.isUp && hasFreeNode;
      if (!isNegative && !intrudes) continue;
      outlooks.delete(copy);
      records.set(copy, isNegative ? NEGATIVE : TAKEN);
    }
    for (const copy of behindAmong([...outlooks.keys()], service, placed, cluster)) {
      outlooks.delete(copy);
      records.set(copy, BEHIND);
    }
    const rankOf = ranksOf(outlooks, (copy) => capacity.crowds(copy));
    const followed = followedAmong(service, outlooks, colocations);
    const isRunning = service.max === 1 && options.some(({ isUp }) => isUp);
    const chosen: Copy[] = [];
    const siblings = new Map<unknown, number>();
    const take = (copy: Copy): void => {
      chosen.push(copy);
      capacity.take(copy);
      for (const key of [copy.host, copy.instance]) siblings.set(key, (siblings.get(key) ?? 0) + 1);
    };
    const candidateFor = (copy: Copy): Candidate | null => {
      const outlook = outlooks.get(copy) ?? NOTHING;
      const { company, isMove, preference, stickiness } = outlook;
      const misfits = company.length === 0 ? null : capacity.misfits(copy, company, isMove);
      const shortage = misfits?.get(service);
      if (shortage !== undefined) {
        const [resource, node, { name }] = [service.member.id, copy.host.name, NO_ROOM];
        records.set(copy, {
          ...NO_ROOM,
          reason: { kind: "constraint", resource, node, name, shortage },
        });
        return null;
      }
      return {
        copy,
        outlook,
        running: outlook.running - (misfits?.size ? dependentsAmong(misfits, service, cluster) : 0),
        // Stickiness can keep a working primary, but never chooses a new one.
        promotion: service.roleOf
          ? [preference, following(copy), isWorking(copy) ? stickiness : 0].reduce(addScores)
          : 0,
        follows: followed.includes(copy),
        rank: rankOf(copy),
        siblings: siblings.get(copy.host) ?? 0,
        load: capacity.loadOn(copy.host, isRunning),
      };
    };
    const hasRoom = (copy: Copy): boolean => {
      if ((siblings.get(copy.host) ?? 0) >= service.nodeMax) return false;
      // A copy that hb cannot reach keeps others from going up, but displaces none.
      const rivals = copy.isUp && isPresent(copy) && chosen.some(stays)
        ? chosen.filter(isPresent)
        : chosen;
      return rivals.length < service.max &&
        (copy.instance === "" || !siblings.has(copy.instance) ||
          !rivals.some(({ instance }) => instance === copy.instance));
    };
    /** Takes the best copy of the pool, if it passes the test. */
    const pick = (pool: readonly Copy[], accepts = (_: Copy) => true): boolean => {
      const candidates = pool.filter(hasRoom).flatMap((copy) => candidateFor(copy) ?? []);
      const best = candidates.length === 0 ? null : candidates.reduce(better);
      if (best === null || !accepts(best.copy)) return false;
      for (const candidate of candidates) records.set(candidate.copy, [candidate, best]);
      take(best.copy);
      if (service.max === 1) capacity.reserve(best.copy, best.outlook.company, best.outlook.isMove);
      return true;
    };

    capacity.release(service);
    options.filter(stays).forEach(take);
    const open = [...outlooks.keys()].filter((copy) => !stays(copy));
    if (service.unit.clone?.isUnique && service.roleOf === null) {
      pickInstances(open, cluster, hasRoom, pick);
    } else while (pick(open));
    return chosen;
  }

  for (const service of seats.keys()) {
    colocations.place(service, choose(service));
    if (work < STAGE) continue;
    work = 0;
    yield;
  }
  const chosen = new Set([...placed.values()].flat());

  function verdictOf(copy: Copy): Verdict {
    const record = chosen.has(copy) && !Array.isArray(records.get(copy))
      ? undefined
      : records.get(copy);
    const late = record !== undefined && "name" in record ? [record] : NONE;
    const effects = primariesOf(copy.service).map((link): ScorePart => ({
      name: link.name,
      score: colocations.effectOf(link, copy),
      kind: link.primary.unit === link.dependent.unit ? "member" : "follow",
    })).filter(({ score }) => score !== 0);
    const parts = [...copy.parts, ...effects, ...late];
    const { name, reason } = effects.find(({ score }) => score <= -INFINITY) ?? late[0] ?? {};
    const [resource, node] = [copy.service.member.id, copy.host.name];
    const against: Reason | null = chosen.has(copy) ? null : ownExclusion(copy) ?? reason ??
      (name === undefined ? null : { kind: "constraint", resource, node, name });
    if (against !== null) return { score: -INFINITY, parts, against, lost: null };
    if (record === undefined || "name" in record) {
      const [to] = chosen.has(copy) ? [] : placed.get(copy.service) ?? [];
      const lost = to ? { to, by: "spared", flaw: null } as const : null;
      return { score: totalOf(parts), parts, against, lost };
    }
    const [own, best] = record;
    const by = deciding(own, best)?.[0] ?? "order";
    const flaws = ({ copy, outlook }: Candidate) => flawsAgainst(copy, outlook);
    const flaw = decidingFlaw(flaws(own), flaws(best));
    const lost = chosen.has(copy) ? null : { to: best.copy, by, flaw };
    return { score: copy.service.roleOf ? own.promotion : own.outlook.score, parts, against, lost };
  }

  return { chosen, verdictOf };
}

/** The options for a promotion that have less data than another, or than one that is starting. */
function behindAmong(
  options: Pool,
  { unit, roleOf, copies }: Service,
  placed: ReadonlyMap<Service, Pool>,
  { problem }: Cluster,
): Pool {
  const positions = roleOf && problem.positions?.[unit.name];
  if (!positions) return NONE;
  // An instance has no promotion score before its start.
  const starting = (placed.get(roleOf) ?? NONE).filter((one) =>
    !isWorking(one) && one.held === null && one.wait?.passing !== false &&
    (copies[one.at] as Copy).score >= 0
  );
  const rivals = [...options.filter(({ broken }) => broken === null), ...starting];
  const best = Math.max(...rivals.map(({ host }) => positions[host.name] ?? 0));
  return options.filter((one) =>
    !(one.isUp && one.broken === null) && (positions[one.host.name] ?? best) < best
  );
}

/** Counts those of `some` that need `root`. Another primary of theirs would run elsewhere. */
function dependentsAmong(
  some: ReadonlyMap<Service, unknown>,
  root: Service,
  cluster: Cluster,
): number {
  const all = new Set([root]);
  for (const one of all) {
    for (const link of cluster.dependentsOf(one)) {
      if (link.score >= INFINITY) all.add(link.dependent);
    }
  }
  return all.intersection(some).size;
}

/** The copy's stickiness, or the rest of its own score. */
const sumOf = ({ parts }: Copy, isStay: boolean): Score =>
  parts.reduce(
    (sum, { kind, score }) =>
      kind !== "soft" && (kind === "stay") === isStay ? addScores(sum, score) : sum,
    0,
  );

/** The copies for which a finite colocation outweighs the configured stickiness and preferences. */
function followedAmong(
  service: Service,
  outlooks: ReadonlyMap<Copy, Outlook>,
  colocations: Colocations,
): readonly Copy[] {
  const links = colocations.pressingOn(service);
  const home = links.length > 0 && [...outlooks].find(([copy]) => sumOf(copy, true) > 0);
  if (!home || outlooks.values().some(({ isMove }) => isMove)) return NONE;
  const pullOn = (copy: Copy): Score =>
    links.reduce((sum, link) => sum + colocations.effectOf(link, copy), 0);
  const hold = service.unit.members
    .reduce((sum, { ownStickiness = 0 }) => addScores(sum, ownStickiness), home[1].preference);
  const pull = pullOn(home[0]);
  return [...outlooks].filter(([copy, { preference }]) =>
    pullOn(copy) - pull > Math.max(0, hold - preference)
  )
    .map(([copy]) => copy);
}

type Pool = readonly Copy[];

/** A unique instance keeps its node if it can, and moves to a better one only if no other is free. */
function pickInstances(
  open: Pool,
  { fenced }: Cluster,
  hasRoom: (copy: Copy) => boolean,
  pick: (pool: Pool, accepts?: (copy: Copy) => boolean) => boolean,
): void {
  const isActive = ([copy]: Pool): boolean =>
    peersOf(copy as Copy).some(({ isUp, host }) => isUp && !fenced.has(host));
  const canStay = (pool: Pool): boolean => pool.some((one) => one.isUp && hasRoom(one));
  const pools = [...Map.groupBy(open, ({ instance }) => instance).values()]
    .filter((pool) => !(canStay(pool) && pick(pool, ({ isUp }) => isUp)));
  const staying = pools.filter(canStay);
  const homes = new Set(staying.flat().filter(({ isUp }) => isUp).map(({ host }) => host));
  const away = pools.filter((pool) => !staying.includes(pool))
    .sort((a, b) => Number(isActive(b)) - Number(isActive(a)));
  const late = away.filter((pool) => !pick(pool, ({ host }) => !homes.has(host)));
  for (const pool of [...staying, ...late]) pick(pool);
}

/** True for the keeper of a split brain, and for the target of a half-finished live migration. */
const isAnchored = ({ service, host, seen, isUp }: Copy): boolean =>
  (isUp && service.unit.keeper === host.name) || seen.arrivesFrom !== undefined;

/** A demotion disturbs the dependents of the whole clone on that node, so they hold the primary. */
function anchorOf(
  { service: { roleOf }, service, isUp, host }: Copy,
  { dependentsOf }: Cluster,
): Score {
  if (roleOf === null || !isUp) return 0;
  const weights = [...dependentsOf(roleOf), ...dependentsOf(service)].filter((
    { dependent, score },
  ) =>
    score >= INFINITY && dependent.unit !== service.unit &&
    dependent.copies.some((one) => one.isUp && one.host === host)
  ).flatMap(({ dependent: { unit } }) => unit.members.map(({ meta }) => meta.stickiness ?? 0));
  // An administrator's move must still win.
  return Math.min(INFINITY / 10, weights.reduce((sum, weight) => sum + weight, 0));
}

const isPresent = ({ host, broken }: Copy): boolean => isMember(host) && broken?.kind !== "kept";

/** The copy's own flaws, and those of the clone instances that it needs on its node. */
const flawsOf = (copy: Copy, { primariesOf, problem }: Cluster): readonly Flaw[] => [
  ...copy.flaws,
  ...primariesOf(copy.service).filter(({ primary: { unit, roleOf }, score, attribute, unless }) =>
    unit.clone !== null && unit !== copy.service.unit && roleOf === null && unless === null &&
    score >= INFINITY && attribute === "#uname"
  ).flatMap(({ primary }) => primary.unit.members)
    .flatMap(({ id }) => problem.flaws.get(id) ?? NONE)
    .filter(({ node }) => node === copy.host.name),
];

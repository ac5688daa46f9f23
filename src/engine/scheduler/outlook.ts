/**
 * The look-ahead of placement. A primary chooses its node before its dependents do, so it must know
 * what each choice means for them. An outlook sums that up, assuming that each dependent then makes
 * its own best choice. A dependent in a bundle (`turns.ts`) also brings its other primaries along.
 */
import { addScores, type Flaw, INFINITY, rankOfFlaws, type Score } from "../../model/mod.ts";
import {
  type Cluster,
  type Colocation,
  type Copy,
  isMoveTarget,
  NONE,
  placeOf,
  type Service,
} from "./terms.ts";
import { bundles, type Seat } from "./turns.ts";

export interface Outlook {
  /** The number of copies that should or must stay where they are, and can. */
  readonly spared: number;
  /** The number of copies that an unfinished plan has chosen. */
  readonly targets: number;
  readonly running: number;
  /** The flaws of the node, for everything that must run there. */
  readonly flaws: readonly Flaw[];
  readonly score: Score;
  /** The own scores, in two parts, of everything that must run there. */
  readonly preference: Score;
  readonly stickiness: Score;
  /** The number of copies that are up already. */
  readonly stable: number;
  /** Grows with each copy, and more for an earlier turn. It decides between dependents. */
  readonly precedence: number;
  /** An administrator has asked for a move to this node. */
  readonly isMove: boolean;
  /** A running dependent would have to leave the node. */
  readonly displaces: boolean;
  /** The copies that need capacity on the node. */
  readonly company: readonly Copy[];
}

export const NOTHING: Outlook = {
  spared: 0,
  targets: 0,
  running: 0,
  flaws: NONE,
  score: 0,
  preference: 0,
  stickiness: 0,
  stable: 0,
  precedence: 0,
  isMove: false,
  displaces: false,
  company: NONE,
};

/** What placement knows when a service takes its turn. */
export interface Turn {
  readonly cluster: Cluster;
  readonly seatOf: (service: Service) => Seat;
  readonly isPlaced: (service: Service) => boolean;
  /** The copies that the service could choose now. */
  readonly optionsOf: (service: Service) => readonly Copy[];
  /** The outlook of a copy without its dependents. */
  readonly alone: (copy: Copy) => Outlook;
}

/** The outlooks of the options of `root`. */
export function outlooksOf(root: Service, turn: Turn): ReadonlyMap<Copy, Outlook> {
  const { cluster, seatOf, isPlaced } = turn;
  const own = seatOf(root).bundle;
  const known = new Map<Service, Map<Copy, Outlook>>();
  // `path` ends a circle of colocations. A dependent with two primaries is `counted` only once.
  const [path, counted] = [new Set<Service>(), new Set<Service>()];

  /** @param isNear false beyond a colocation that does not bind. A second one is not followed. */
  function visit(service: Service, isNear: boolean): ReadonlyMap<Copy, Outlook> {
    const found = known.get(service);
    if (found) return found;
    const outlooks = new Map(turn.optionsOf(service).map((copy) => [copy, turn.alone(copy)]));
    known.set(service, outlooks);
    path.add(service);
    for (const link of service === root ? NONE : cluster.primariesOf(service)) {
      if (!(isNear || bundles(link)) || isPlaced(link.unless ?? link.primary)) continue;
      const gainAt = bundles(link) ? supportBy(link, isNear) : obstacleBy(link, turn);
      for (const [copy, outlook] of outlooks) {
        const gain = gainAt(placeOf(link, copy));
        if (gain === undefined) outlooks.delete(copy);
        else if (gain !== NOTHING) outlooks.set(copy, add(outlook, gain));
      }
    }
    if (outlooks.size > 0) addDependents(service, outlooks, isNear);
    path.delete(service);
    return outlooks;
  }

  function supportBy(link: Colocation, isNear: boolean): Gain {
    const isNew = !known.has(link.primary);
    const all = visit(link.primary, isNear);
    const places = path.has(link.primary) ? bestByPlace(link, all) : supportsOf(link, all);
    return (place) => isNew ? places.get(place) : places.get(place) && NOTHING;
  }

  function addDependents(service: Service, outlooks: Map<Copy, Outlook>, isNear: boolean): void {
    const binds = ({ score }: Colocation): boolean => score >= INFINITY;
    const options = [...outlooks.keys()];
    // The role's turn decides which instances are replicas.
    const links = cluster.dependentsOf(service)
      .filter((link) => (isNear || binds(link)) && !(link.unless && link.score < 0))
      .sort((a, b) => +binds(b) - +binds(a) || seatOf(a.dependent).turn - seatOf(b.dependent).turn);
    for (const link of links) {
      const { dependent } = link;
      if (isPlaced(dependent) || path.has(dependent)) continue;
      if (bundles(link) ? counted.has(dependent) : own?.has(service) && own.has(dependent)) {
        continue;
      }
      if (bundles(link) && link.influence) counted.add(dependent);
      const pulls = pullsOf(link, options, visit(dependent, isNear && binds(link)), root);
      for (const [at, copy] of options.entries()) {
        outlooks.set(copy, add(outlooks.get(copy) as Outlook, pulls[at] ?? NOTHING));
      }
    }
  }
  return visit(root, true);
}

/** What a primary without a turn adds to its dependent at a place. Undefined rules the place out. */
type Gain = (place: unknown) => Outlook | undefined;

/** A service that the dependent must avoid keeps its node, or shares the node of the bundle. */
function obstacleBy(link: Colocation, { optionsOf, seatOf, cluster }: Turn): Gain {
  const { score, unless, primary, dependent } = link;
  if (unless ? score < INFINITY : score > -INFINITY) return () => NOTHING;
  const [own, other = []] = [seatOf(dependent).bundle, seatOf(unless ?? primary).bundle];
  const isBundled = own === other;
  const givesWay = [...other].flatMap(cluster.primariesOf).some((one) =>
    one.unless
      ? one.score >= INFINITY && own?.has(one.unless)
      : one.score <= -INFINITY && own?.has(one.primary)
  );
  if (givesWay && !isBundled) return () => NOTHING;
  const taken = optionsOf(unless ?? primary)
    .filter(({ isUp }, _, all) => isBundled || isUp || all.length === 1);
  return (place) => taken.some((one) => placeOf(link, one) === place) ? undefined : NOTHING;
}

function bestByPlace(link: Colocation, outlooks: Iterable<[Copy, Outlook]>): Map<unknown, Outlook> {
  const best = new Map<unknown, Outlook>();
  for (const [copy, outlook] of outlooks) {
    const place = placeOf(link, copy);
    best.set(place, better(best.get(place), outlook));
  }
  return best;
}

/** The places to which a primary would come for its dependent, each with what it adds there. */
function supportsOf(link: Colocation, all: ReadonlyMap<Copy, Outlook>): Map<unknown, Outlook> {
  const isFixed = !link.influence && all.keys().some(({ isUp }) => isUp);
  const isRunning = link.dependent.copies.some(({ isUp }) => isUp);
  const able = [...all].filter(([copy, { score, spared }]) =>
    spared >= INFINITY
      ? isRunning || !copy.seen.failure
      : (copy.isUp || !isFixed) && Math.max(copy.score, score) >= 0
  );
  const top = (isFixed ? able : [...all]).map(([, one]) => one).reduce<Outlook | undefined>(
    better,
    undefined,
  );
  return bestByPlace(
    link,
    // The primary runs in any case, so only what it gives up counts.
    able.filter(([, one]) => top && one.spared === top.spared && one.running >= top.running)
      .map(([copy, one]) => [copy, { ...onNode(link, one), spared: 0, running: 0 }]),
  );
}

const onNode = ({ attribute }: Colocation, outlook: Outlook): Outlook =>
  attribute === "#uname" ? outlook : { ...outlook, flaws: NONE, company: NONE };

/** What the dependent adds to the outlook of each option of its primary. */
function pullsOf(
  link: Colocation,
  options: readonly Copy[],
  outlooks: ReadonlyMap<Copy, Outlook>,
  root: Service,
): readonly Outlook[] {
  const { dependent, primary, score } = link;
  const best = bestByPlace(link, outlooks);
  const pulls = options.map((copy): Outlook => {
    const place = placeOf(link, copy);
    const here = best.get(place);
    if (score >= INFINITY) return here === undefined ? NOTHING : onNode(link, here);
    // The weaker the colocation, the less the dependent's own wishes count.
    const wish = { score: Math.round((here?.score ?? 0) * score / INFINITY) };
    if (score > -INFINITY) return { ...NOTHING, ...wish };
    // An administrator's move may evict the dependent.
    const evicts = isMoveTarget(copy);
    const { spared, targets, running } = best.entries()
      .filter(([other]) => evicts || other !== place)
      .reduce<Outlook | undefined>((found, [, one]) => better(found, one), undefined) ?? NOTHING;
    // A resource that avoids the primary does not choose the data, but breaks a tie.
    const gain = root.roleOf === null ? { running } : { precedence: running };
    return { ...NOTHING, ...wish, ...gain, spared, targets, displaces: (here?.stable ?? 0) > 0 };
  });
  const isMoved = link.influence && outlooks.values().some(({ isMove }) => isMove);
  if (isMoved) return pulls;
  const isForeignClone = dependent.unit.clone !== null && dependent.unit !== primary.unit &&
    dependent.roleOf === null;
  const moves = mayMove(link);
  if (moves && (!isForeignClone || score < 0)) return pulls;
  const top = pulls.reduce<Outlook | undefined>(better, undefined) ?? NOTHING;
  return pulls.map((pull, at) =>
    !options[at]?.isUp
      ? pull
      // The instances of a clone each have their own wishes, so only their bans count.
      : moves
      ? { ...pull, score: Math.max(...pulls.map(({ score }) => score)) }
      : { ...top, stable: pull.stable, company: NONE }
  );
}

/** True if the dependent is reason enough to move a running primary. */
function mayMove(link: Colocation): boolean {
  const { dependent, primary, influence, score } = link;
  if (!influence || dependent.unit === primary.unit) return influence;
  // One instance more or less is not worth an interruption, and neither is a mere dislike.
  if (primary.max > 1) return false;
  const active = dependent.copies.filter(({ isUp }) => isUp);
  if (score > 0) return active.length > 0 || dependent.unit.clone === null;
  return primary.copies.some((one) =>
    one.isUp && active.some((other) => placeOf(link, one) === placeOf(link, other))
  );
}

const better = (one: Outlook | undefined, other: Outlook): Outlook =>
  one !== undefined &&
    (one.spared - other.spared || one.targets - other.targets || one.running - other.running ||
      rankOfFlaws(other.flaws) - rankOfFlaws(one.flaws) || one.score - other.score) >= 0
    ? one
    : other;

const joined = <Item>(one: readonly Item[], other: readonly Item[]): readonly Item[] =>
  other.length === 0 ? one : one.length === 0 ? other : [...new Set([...one, ...other])];

const add = (one: Outlook, other: Outlook): Outlook => ({
  spared: one.spared + other.spared,
  targets: one.targets + other.targets,
  running: one.running + other.running,
  flaws: joined(one.flaws, other.flaws),
  score: addScores(one.score, other.score),
  preference: addScores(one.preference, other.preference),
  stickiness: addScores(one.stickiness, other.stickiness),
  stable: one.stable + other.stable,
  precedence: one.precedence + other.precedence,
  isMove: one.isMove || other.isMove,
  displaces: one.displaces || other.displaces,
  company: joined(one.company, other.company),
});

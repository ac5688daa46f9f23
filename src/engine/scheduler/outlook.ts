/**
 * The look-ahead of placement. A primary chooses its node before its dependents do, so it must know
 * what each choice means for them. An outlook sums that up, assuming that each dependent then makes
 * its own best choice.
 */
import { addScores, type Flaw, INFINITY, rankOfFlaws, type Score } from "../../model/mod.ts";
import {
  type Cluster,
  type Colocation,
  type Copy,
  isLimited,
  NONE,
  placeOf,
  type Service,
} from "./terms.ts";

export interface Outlook {
  /** The number of copies that should or must stay where they are, and can. */
  readonly spared: number;
  /** The number of copies that an unfinished plan has chosen. */
  readonly targets: number;
  readonly running: number;
  /** The flaws of the node, for everything that must run there. */
  readonly flaws: readonly Flaw[];
  readonly score: Score;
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
  stable: 0,
  precedence: 0,
  isMove: false,
  displaces: false,
  company: NONE,
};

/** What placement knows when a service takes its turn. */
export interface Turn {
  readonly cluster: Cluster;
  readonly isPlaced: (service: Service) => boolean;
  /** The copies that the service could choose now. */
  readonly optionsOf: (service: Service) => readonly Copy[];
  /** The outlook of a copy without its dependents. */
  readonly alone: (copy: Copy) => Outlook;
}

/** The outlooks of the options of `root`. */
export function outlooksOf(root: Service, turn: Turn): ReadonlyMap<Copy, Outlook> {
  // Null while a service is being visited, which ends a circle of colocations.
  const known = new Map<Service, ReadonlyMap<Copy, Outlook> | null>();
  const visit = (service: Service): ReadonlyMap<Copy, Outlook> => {
    known.set(service, null);
    const options = turn.optionsOf(service);
    const pulls = turn.cluster.dependentsOf(service)
      .filter(({ dependent }) => !turn.isPlaced(dependent) && known.get(dependent) !== null)
      .map((link) =>
        pullsOf(link, options, known.get(link.dependent) ?? visit(link.dependent), turn.cluster)
      );
    const outlooks = new Map(options.map((copy, at) => [
      copy,
      pulls.reduce((sum, all) => add(sum, all[at] ?? NOTHING), turn.alone(copy)),
    ]));
    known.set(service, outlooks);
    return outlooks;
  };
  return visit(root);
}

/** What the dependent adds to the outlook of each option of its primary. */
function pullsOf(
  link: Colocation,
  options: readonly Copy[],
  outlooks: ReadonlyMap<Copy, Outlook>,
  cluster: Cluster,
): readonly Outlook[] {
  const { dependent, primary, score } = link;
  const best = new Map<unknown, Outlook>();
  for (const [copy, outlook] of outlooks) {
    const place = placeOf(link, copy);
    best.set(place, better(best.get(place), outlook));
  }
  const pulls = options.map((copy): Outlook => {
    const place = placeOf(link, copy);
    const here = best.get(place);
    if (score >= INFINITY) {
      if (here === undefined) return NOTHING;
      return link.attribute === "#uname" ? here : { ...here, flaws: NONE, company: NONE };
    }
    // The weaker the colocation, the less the dependent's own wishes count.
    const wish = { score: Math.round((here?.score ?? 0) * score / INFINITY) };
    if (score > -INFINITY) return { ...NOTHING, ...wish };
    // An administrator's move may evict the dependent.
    const evicts = copy.parts.some(({ kind }) => kind === "move");
    const { spared, targets, running } = best.entries()
      .filter(([other]) => evicts || other !== place)
      .reduce<Outlook | undefined>((found, [, one]) => better(found, one), undefined) ?? NOTHING;
    return { ...NOTHING, ...wish, spared, targets, running, displaces: (here?.stable ?? 0) > 0 };
  });
  const isMoved = link.influence && outlooks.values().some(({ isMove }) => isMove);
  if (isMoved) return pulls;
  const isForeignClone = dependent.unit.clone !== null && dependent.unit !== primary.unit &&
    dependent.roleOf === null;
  const moves = mayMove(link, cluster);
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
function mayMove(link: Colocation, { primariesOf, problem }: Cluster): boolean {
  const { dependent, primary, influence, score } = link;
  if (!influence || dependent.unit === primary.unit) return influence;
  // One instance more or less is not worth an interruption, and neither is a mere dislike.
  if (primary.max > 1) return false;
  const active = dependent.copies.filter(({ isUp }) => isUp);
  // For a stopped dependent, the move must be certain to let it start.
  const isOnlyNeed = primariesOf(dependent).every((other) =>
    other === link || other.score < INFINITY || !isLimited(other.primary, problem)
  );
  if (score > 0) return active.length > 0 || (dependent.unit.clone === null && isOnlyNeed);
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
  stable: one.stable + other.stable,
  precedence: one.precedence + other.precedence,
  isMove: one.isMove || other.isMove,
  displaces: one.displaces || other.displaces,
  company: joined(one.company, other.company),
});

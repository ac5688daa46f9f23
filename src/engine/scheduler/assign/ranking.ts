/**
 * Ranks the nodes by their flaws (`model/flaw.ts`), for a resource and all resources that must run
 * with it. Ranks are compared before scores. Pacemaker has no such rule.
 *
 * Scores cannot express this. A negative score would ban the node, and a bonus for the other nodes
 * would lose against an infinite preference, or make an outdated replica eligible for promotion.
 */
import { type Flaw, FLAWS, INFINITY, rankOfFlaws, worstFlaw } from "../../../model/mod.ts";
import {
  childrenOf,
  type ChildResource,
  type Clone,
  type Colocation,
  enclosingCloneOf,
  highestRoleOf,
  type Primitive,
  primitivesOf,
  type Resource,
  type SchedulerNode,
  soleNodeOfResource,
  topLevelResourceOf,
  type WorkingSet,
} from "../state/mod.ts";
import { copyNodeScores, isEligibleNode, type NodeAssignmentScratchState } from "./assignment.ts";
import { dependentInfluencesPrimary } from "./new_colocation.ts";
import { instancePromotionScoreOn } from "./promotion_score.ts";
import { fitsBesideRunningResources } from "./utilization.ts";

/** The resource's scores, with -INFINITY for the nodes that a better-ranked node can replace. */
export function scoresOfBestRanked(a: NodeAssignmentScratchState, resource: Primitive): Int32Array {
  const { working } = a;
  const { scores } = resource.allowed;
  if (!working.input.flaws?.size) return scores;
  const eligible = working.nodes.filter((node) => isEligibleNode(a, resource.allowed, node));
  if (eligible.length < 2) return scores;
  const set = colocatedSet(resource);
  const flaws = new Map(
    eligible.map((node) => [node, placementFlaws(working, resource, set, node)]),
  );
  // A hint is no reason to displace a running resource, so an occupied node shares the hints.
  const hints = [...flaws.values()].flat().filter(({ kind }) => FLAWS[kind].isHint);
  const ranks = new Map([...flaws].map(([node, own]) => {
    const isOccupied = hints.length > 0 && displacesOthers(working, resource, set, node);
    return [node, rankOfFlaws(isOccupied ? [...own, ...hints] : own)];
  }));
  const bar = bestRank(ranks, set);
  const limited = copyNodeScores(a, scores);
  for (const [node, rank] of ranks) if (rank > bar) limited[node.index] = -INFINITY;
  return limited;
}

/**
 * Ranks a clone's instances for promotion. The promotion score is the only evidence about the data,
 * so a replica gains nothing from its rank while another replica has a higher score.
 *
 * The primary's score usually is the highest merely because it is the primary. It therefore does
 * not keep a flawed primary from handing over to the best replica.
 */
export function promotionRanks(working: WorkingSet, clone: Clone): ReadonlyMap<Resource, number> {
  if (!working.input.flaws?.size) return new Map();
  const candidates = clone.children.flatMap((instance) => {
    const node = soleNodeOfResource(instance, "next");
    if (node === null || instance.sortIndex < 0) return [];
    const isPrimary = isPromoted(instance);
    return [{
      instance,
      node,
      isPrimary,
      isReplica: !isPrimary && working.input.promotedOn?.get(clone.id) !== node.name,
      score: instancePromotionScoreOn(working, instance, node) ?? 0,
      rank: rankOfFlaws(promotionFlaws(working, instance, node)),
    }];
  });
  const [first] = candidates;
  if (first === undefined) return new Map();
  const set = promotedSet(first.instance);
  const goodScore = Math.min(
    Math.max(...candidates.filter((one) => one.isReplica).map(({ score }) => score)),
    ...candidates.filter((one) => one.isPrimary).map(({ score }) => score),
  );
  const good = candidates.filter(({ score }) => score >= goodScore);
  const bar = Math.max(
    ...[good, candidates].map((some) =>
      bestRank(new Map(some.map(({ node, rank }) => [node, rank])), set)
    ),
  );
  return new Map(candidates.map(({ instance, rank }) => [instance, Math.max(rank, bar)]));
}

/** The flaw that ranks `node` behind the resource's assigned node, or null. */
export function flawAgainst(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): Flaw | null {
  const { assignedTo } = resource;
  if (assignedTo === null || !working.input.flaws?.size) return null;
  const set = colocatedSet(resource.parent?.kind === "group" ? resource.parent : resource);
  return decidingFlaw(
    placementFlaws(working, resource, set, node),
    placementFlaws(working, resource, set, assignedTo),
  );
}

/** The flaw that ranks this clone instance behind the promoted one, or null. */
export function flawAgainstPromotion(working: WorkingSet, resource: Primitive): Flaw | null {
  const own = resource.parent?.kind === "group" ? resource.parent : resource;
  const chosen = enclosingCloneOf(resource)?.children.find((one) => one.nextRole === "promoted");
  const flawsOf = (instance: ChildResource): readonly Flaw[] => {
    const node = soleNodeOfResource(instance, "next");
    return node === null ? [] : promotionFlaws(working, instance, node);
  };
  return chosen === undefined ? null : decidingFlaw(flawsOf(own), flawsOf(chosen));
}

const decidingFlaw = (loser: readonly Flaw[], winner: readonly Flaw[]): Flaw | null =>
  rankOfFlaws(loser) <= rankOfFlaws(winner)
    ? null
    : worstFlaw(loser.filter((flaw) => rankOfFlaws([...winner, flaw]) > rankOfFlaws(winner)));

/**
 * The best rank among the nodes that can run most of the set, so that no flaw leaves a dependent
 * down. During `hb move` only its targets count, so that no flaw prevents the move.
 */
function bestRank(ranks: ReadonlyMap<SchedulerNode, number>, set: ReadonlySet<Resource>): number {
  const moves = [...set].flatMap((one) => topLevelResourceOf(one).locations)
    .filter(({ aim }) => aim === "move");
  const targets = [...ranks].filter(([{ index }]) => moves.some(({ scores }) => scores.has(index)));
  const choices = (targets.length > 0 ? targets : [...ranks])
    .map(([node, rank]) => ({ rank, banned: countBanned(set, node) }));
  const fewest = Math.min(...choices.map(({ banned }) => banned));
  return Math.min(...choices.filter(({ banned }) => banned === fewest).map(({ rank }) => rank));
}

const countBanned = (set: ReadonlySet<Resource>, { index }: SchedulerNode): number =>
  [...set].filter((one) =>
    one.kind === "primitive" && enclosingCloneOf(one) === null &&
    one.meta.targetRole !== "stopped" && (one.allowed.scores[index] as number) < 0
  ).length;

function placementFlaws(
  working: WorkingSet,
  resource: Primitive,
  set: ReadonlySet<Resource>,
  node: SchedulerNode,
): readonly Flaw[] {
  const isHome = resource.runningOn.includes(node) ||
    working.input.ranOn?.get(topLevelResourceOf(resource).id) === node.name;
  const flaws = flawsOn(working, set, node, isHome);
  const clone = enclosingCloneOf(resource);
  if (clone === null) return flaws;
  // An instance moves only for a better network, and only if the clone leaves room somewhere.
  const hasChoice = clone.cloneMax < working.nodes.length * clone.cloneNodeMax;
  return hasChoice && !clone.promotable ? flaws.filter(({ kind }) => FLAWS[kind].network) : [];
}

const promotionFlaws = (
  working: WorkingSet,
  instance: ChildResource,
  node: SchedulerNode,
): readonly Flaw[] => flawsOn(working, promotedSet(instance), node, isPromoted(instance));

const isPromoted = (instance: ChildResource): boolean =>
  highestRoleOf(instance, "now") === "promoted";

function flawsOn(
  { input: { flaws } }: WorkingSet,
  set: ReadonlySet<Resource>,
  { name }: SchedulerNode,
  isHome: boolean,
): readonly Flaw[] {
  // An unmanaged resource cannot move, and the others must not leave without it.
  if (set.values().some(({ managed }) => !managed)) return [];
  return [...set].filter(({ meta }) => meta.targetRole !== "stopped")
    .flatMap(({ baseId }) => flaws?.get(baseId) ?? [])
    .filter(({ node, kind }) => node === name && !(isHome && FLAWS[kind].isHint));
}

const displacesOthers = (
  working: WorkingSet,
  resource: Primitive,
  set: ReadonlySet<Resource>,
  node: SchedulerNode,
): boolean =>
  !resource.runningOn.includes(node) &&
  (!fitsBesideRunningResources(working, resource, node) ||
    [...set].flatMap(({ withThis }) => withThis).some(({ score, dependent }) =>
      score < 0 && primitivesOf(dependent).some(({ runningOn }) => runningOn.includes(node))
    ));

const promotedSet = (instance: ChildResource): ReadonlySet<Resource> =>
  colocatedSet(instance, instance.parent?.withThis.filter((one) => one.primaryRole === "promoted"));

/** `first`, the resources that must follow it, and the clones that any of them needs. */
function colocatedSet(first: Resource, more: readonly Colocation[] = []): ReadonlySet<Resource> {
  const set = new Set([first, ...dependentsIn(more)]);
  for (const resource of set) {
    if (resource.meta.targetRole === "stopped") continue;
    const clones = resource.thisWith.filter((one) => isMandatory(one) && one.primaryRole === null)
      .flatMap(({ primary }) => enclosingCloneOf(primary) === null ? [] : childrenOf(primary));
    for (const other of [...childrenOf(resource), ...dependentsIn(resource.withThis), ...clones]) {
      set.add(other);
    }
  }
  return set;
}

const isMandatory = ({ score, nodeAttribute }: Colocation): boolean =>
  score >= INFINITY && nodeAttribute === "#uname";

const dependentsIn = (colocations: readonly Colocation[]): readonly Resource[] =>
  colocations.filter((one) => isMandatory(one) && dependentInfluencesPrimary(one))
    .map((one) => one.dependent);

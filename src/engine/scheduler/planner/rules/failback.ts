/**
 * A failback is a move for a configured preference: `prefer`, or a finite location score for one
 * node. It is a convenience, so it yields in two cases:
 *
 * - A lasting move makes its destination the most preferred node.
 * - A node is preferred no more than the active node until their compared files are known to agree.
 *
 * A ban or a flaw would also delay failovers, such as one for a rule's score. These rules only
 * rearrange the preferences, so every other reason for a move keeps its weight.
 */
import { getOrInsertComputed } from "../../../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  type ClusterState,
  colocatedUnits,
  INFINITY,
  isBinding,
  namesOfUnit,
  type NodeName,
  preferredNodeScoresOf,
  type Score,
  servicesBehind,
  type UnequalFiles,
  type Unit,
  unitsOf,
} from "../../../../model/mod.ts";
import type { Preference } from "../../problem.ts";

type Node = Pick<ClusterNodeState, "name" | "standing" | "resources" | "unequalFiles">;

export interface FailbackFacts
  extends
    Pick<ClusterState, "config" | "lastingMoves">,
    Partial<Pick<ClusterState, "lastHolders">> {
  readonly nodes: readonly Node[];
}

/** The configured preferences of one name in one role, for every node. */
interface Ranking {
  readonly resource: string;
  readonly promoted: boolean;
  readonly scores: ReadonlyMap<NodeName, Score>;
}

/** The units that move together, if any of them has a preference. */
export interface FailbackGroup {
  readonly units: readonly Unit[];
  readonly rankings: readonly Ranking[];
  /** The members and the services that they need. */
  readonly resources: ReadonlySet<string>;
}

const GROUPS = new WeakMap<ClusterConfig, ReadonlyMap<string, FailbackGroup>>();

/** By the name of each unit. Empty without `auto_failback`. */
export const failbackGroupsOf = (config: ClusterConfig): ReadonlyMap<string, FailbackGroup> =>
  getOrInsertComputed(GROUPS, config, () => config.autoFailback ? findGroups(config) : new Map());

function findGroups(config: ClusterConfig): ReadonlyMap<string, FailbackGroup> {
  const movable = unitsOf(config).filter(({ clone }) => clone === null || clone.meta.promotable);
  const names = new Set<string>(movable.flatMap(namesOfUnit));
  const rankings = Map.groupBy(rankingsOf(config), ({ resource }) => resource);
  const groups = new Map<string, FailbackGroup>();
  for (const unit of movable) {
    if (groups.has(unit.name) || !namesOfUnit(unit).some((name) => rankings.has(name))) continue;
    const units = colocatedUnits(
      config,
      [unit.name],
      "both",
      (one) => isBinding(one) && names.has(one.resource) && names.has(one.with),
    );
    const needed = [
      ...colocatedUnits(config, units.map(({ name }) => name), "primaries", isBinding).flatMap((
        { members },
      ) => members),
      ...units.flatMap(({ name }) => servicesBehind(name, config)),
    ];
    const group: FailbackGroup = {
      units,
      rankings: [...new Set(units.flatMap(namesOfUnit))].flatMap((one) => rankings.get(one) ?? []),
      resources: new Set(needed.map(({ id }) => id)),
    };
    for (const { name } of units) groups.set(name, group);
  }
  return groups;
}

function rankingsOf(config: ClusterConfig): readonly Ranking[] {
  const all = [
    ...preferredNodeScoresOf(config).map((one) => ({ ...one, promoted: false })),
    ...config.locations.flatMap(({ resource, role, where }) =>
      where.kind === "node" && role !== "unpromoted" && role !== "stopped"
        ? { ...where, resource, promoted: role === "promoted" }
        : []
    ),
  ].filter(({ score }) => score > 0 && score < INFINITY);
  return [...Map.groupBy(all, (one) => `${one.promoted} ${one.resource}`).values()].map((some) => ({
    resource: some[0]!.resource,
    promoted: some[0]!.promoted,
    scores: new Map(config.nodes.map(({ name }) => [
      name,
      some.reduce((sum, { node, score }) => node === name ? sum + score : sum, 0),
    ])),
  }));
}

/** Gives `first` the best score. The other nodes keep their order. */
function withFirst(ranking: Ranking, first: NodeName | undefined): Ranking {
  if (first === undefined || !ranking.scores.has(first)) return ranking;
  const sorted = [...ranking.scores].sort(([, one], [, other]) => other - one);
  const order = [first, ...sorted.map(([node]) => node).filter((node) => node !== first)];
  return { ...ranking, scores: new Map(order.map((node, at) => [node, sorted[at]![1]])) };
}

const totalOn = (node: NodeName, rankings: readonly Ranking[]): Score =>
  rankings.reduce((sum, { scores }) => sum + (scores.get(node) ?? 0), 0);

/** The nodes whose preference outweighs the stickiness on `home`, the best first. */
function betterThan(
  home: NodeName,
  { units, rankings }: FailbackGroup,
  movedTo?: NodeName,
): readonly NodeName[] {
  const moved = rankings.map((one) => withFirst(one, movedTo));
  const stay = units.flatMap(({ members }) => members)
    .reduce((sum, { stickiness }) => sum + Math.max(1, stickiness), totalOn(home, moved));
  return [...moved[0]?.scores.keys() ?? []].filter((node) => totalOn(node, moved) > stay)
    .sort((one, other) => totalOn(other, moved) - totalOn(one, moved));
}

/** The node to which the configuration would return the group from `home`, if there is one. */
export const preferredOver = (home: NodeName, group: FailbackGroup): NodeName | undefined =>
  betterThan(home, group)[0];

const destinationOf = ({ units }: FailbackGroup, facts: FailbackFacts): NodeName | undefined =>
  facts.lastingMoves?.find(({ unit }) => units.some(({ name }) => name === unit))?.to;

/** The node that runs the unit or its promoted role. */
export const activeNodeOf = <One extends Node>(
  { members, clone }: Unit,
  nodes: readonly One[],
): One | undefined =>
  nodes.find(({ resources }) =>
    members.some(({ id }) =>
      clone === null ? resources?.[id]?.state === "started" : resources?.[id]?.promoted
    )
  );

/** A group that restarts in place keeps its node. */
function homeOf({ units }: FailbackGroup, { nodes, lastHolders }: FailbackFacts): Node | undefined {
  const online = nodes.filter(({ standing }) => standing === "online");
  const last = units.flatMap(({ members }) => members.map(({ id }) => lastHolders?.[id]));
  return units.map((unit) => activeNodeOf(unit, online)).find((one) => one !== undefined) ??
    online.find(({ name }) => last.includes(name));
}

/** No node compares the files of a disabled service, so only a running one awaits a result. */
const awaitedFiles = (node: Node, home: Node, group: FailbackGroup): UnequalFiles | undefined =>
  node.unequalFiles?.find(({ resource, other, state }) =>
    other === home.name && group.resources.has(resource) &&
    (state === "different" || home.resources?.[resource]?.state === "started")
  );

export function failbackPreferences(facts: FailbackFacts): readonly Preference[] {
  return [...new Set(failbackGroupsOf(facts.config).values())].flatMap((group) => {
    const [to, home] = [destinationOf(group, facts), homeOf(group, facts)];
    const awaited = facts.nodes.filter((node) => home && awaitedFiles(node, home, group));
    if (to === undefined && awaited.length === 0) return [];
    return group.rankings.flatMap((ranking) => {
      const { resource, promoted } = ranking;
      const { scores } = withFirst(ranking, to);
      const limit = (home && scores.get(home.name)) ?? 0;
      const moved = [...ranking.scores].map(([node, score]) => (
        { node, name: `lasting move to ${to}`, score: scores.get(node)! - score }
      ));
      const limited = awaited.map(({ name: node }) => (
        { node, name: "failback waits for files", score: Math.min(0, limit - scores.get(node)!) }
      ));
      return [...moved, ...limited].filter(({ score }) => score !== 0)
        .map((one) => ({ ...one, resource, promoted }));
    });
  });
}

/** A node that the group prefers to its active node. */
export interface Failback {
  readonly to: NodeName;
  /** Undefined if the failback waits for no files. */
  readonly awaited: UnequalFiles | undefined;
}

/** The online nodes to which the group would fail back, the best first. */
export function failbacksOf(group: FailbackGroup, facts: FailbackFacts): readonly Failback[] {
  const home = homeOf(group, facts);
  if (home === undefined) return [];
  return betterThan(home.name, group, destinationOf(group, facts)).flatMap((to) => {
    const node = facts.nodes.find(({ name }) => name === to);
    return node?.standing === "online" ? { to, awaited: awaitedFiles(node, home, group) } : [];
  });
}

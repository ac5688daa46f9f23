/** A unit is what the planner places as a whole: a group, a clone or an ungrouped resource. */
import { memoize } from "../../base/mod.ts";
import { isIpAddressAgent, supportsUniqueClones } from "./agent_ref.ts";
import type { CloneConfig, ClusterConfig } from "./cluster.ts";
import type { NodeName, UnitName } from "../names.ts";
import { isStartedAndNotStopping, type ResourceReport } from "../state/report.ts";
import type { ResourceConfig } from "./resource_config.ts";
import type { Score } from "../score.ts";

/** A group, an ungrouped resource, or a clone of either. */
export interface Unit {
  readonly name: UnitName;
  readonly isGroup: boolean;
  /** The clone's configuration, or null if this is not a clone. */
  readonly clone: CloneConfig | null;
  readonly prefer: readonly NodeName[];
  readonly members: readonly ResourceConfig[];
}

/**
 * Returns the groups, then the ungrouped resources, and then the clones. Within each kind, the
 * order is that of cluster.toml.
 */
export const unitsOf = memoize((
  config: Pick<ClusterConfig, "groups" | "resources" | "clones">,
): readonly Unit[] => {
  const byId = new Map(config.resources.map((resource) => [resource.id as string, resource]));
  const groups = new Map(config.groups.map((group) => [group.name as string, group]));
  const inside = new Set<string>([
    ...config.groups.flatMap((group) => group.members),
    ...config.clones.map(({ of }) => of),
  ]);
  const membersOf = (name: string) =>
    (groups.get(name)?.members ?? [name]).flatMap((id) => byId.get(id) ?? []);
  const plain = (name: string, prefer: Unit["prefer"]): Unit => ({
    name: name as UnitName,
    isGroup: groups.has(name),
    clone: null,
    prefer,
    members: membersOf(name),
  });
  const lone = [
    ...config.groups.map(({ name, prefer }) => plain(name, prefer)),
    ...config.resources.map(({ id, prefer }) => plain(id, prefer)),
  ].filter(({ name }) => !inside.has(name));
  const clones = config.clones.map((clone): Unit => ({
    ...plain(clone.of, clone.prefer),
    name: clone.name,
    clone,
  }));
  return [...lone, ...clones];
});

/**
 * True for a globally unique clone, whose instances have their own ids: `web:0`, `web:1` and so on.
 */
export const isUniqueClone = ({ clone, members }: Unit): boolean =>
  clone?.meta.globallyUnique === true &&
  members.every(({ agent }) => supportsUniqueClones(agent.class));

/**
 * The score by which each node in a `prefer` list outranks the next one. It is large enough to
 * outweigh any likely stickiness, but far below INFINITY.
 */
const PREFER_STEP: Score = 1000;

export interface PreferredNodeScore {
  /** The resource, group or clone that has the `prefer` key. */
  readonly owner: string;
  /** The standalone resource, group or clone that gets this location score. */
  readonly resource: UnitName;
  readonly node: NodeName;
  readonly score: Score;
}

/**
 * Converts the `prefer` lists of cluster.toml to location scores.
 *
 * A `prefer` list on a resource inside a group or clone is normally ignored. The exception, as in
 * Pacemaker, is an anonymous clone of a single resource. That resource's list applies to the clone.
 */
export const preferredNodeScoresOf = memoize(
  (config: ClusterConfig): readonly PreferredNodeScore[] => {
    const units = unitsOf(config);
    // Sort groups first, then clones, then standalone resources. The order matters because the
    // generated location constraints appear in the CIB in this order.
    const position = ({ clone, isGroup }: Unit): number => clone !== null ? 1 : isGroup ? 0 : 2;
    return units.toSorted((one, other) => position(one) - position(other)).flatMap((unit) => {
      const cloned = unit.clone === null || unit.isGroup || isUniqueClone(unit) ? [] : unit.members;
      return [{ id: unit.name, prefer: unit.prefer }, ...cloned].flatMap(({ id, prefer }) =>
        prefer.map((node, rank) => ({
          owner: id,
          resource: unit.name,
          node,
          score: PREFER_STEP * (prefer.length - rank),
        }))
      );
    });
  },
);

/**
 * Returns the group members that may briefly run on both nodes during a move. IP addresses are
 * never included. A standalone resource counts as a group of one.
 *
 * The list is empty in these cases:
 * - The resources are cloned.
 * - Any member other than an IP address lacks `overlap = true`.
 * - A constraint or the placement strategy restricts the start.
 */
export function membersAllowedToOverlapInMove(
  { clone, name, members }: Pick<Unit, "clone" | "name" | "members">,
  config: Pick<
    ClusterConfig,
    "orders" | "orderSets" | "colocations" | "colocationSets" | "options"
  >,
): readonly ResourceConfig[] {
  const services = members.filter(({ agent }) => !isIpAddressAgent(agent));
  if (clone !== null || services.length === 0 || services.some(({ overlap }) => !overlap)) {
    return [];
  }
  const names = new Set<string>([name, ...members.map(({ id }) => id)]);
  const isTied = config.options.placementStrategy !== "default" ||
    config.orders.some(({ then }) => names.has(then)) ||
    config.colocations.some(({ resource }) => names.has(resource)) ||
    [...config.orderSets, ...config.colocationSets].some(({ sets }) =>
      sets.some(({ resources }) => resources.some((one) => names.has(one)))
    );
  return isTied ? [] : services;
}

/**
 * True if all resources of a group, clone instance or standalone resource are started on a node,
 * and none is stopping. For a promotable clone, all must also be promoted, with no demote in
 * progress.
 *
 * @param reports each resource's state as the node reported it. An entry is undefined if the node
 * has not reported that resource.
 */
export const isUnitFullyActiveOnNode = (
  reports: readonly (Pick<ResourceReport, "state" | "promoted" | "busy"> | undefined)[],
  promotable: boolean,
): boolean =>
  reports.length > 0 &&
  reports.every((report) =>
    report !== undefined && isStartedAndNotStopping(report) &&
    (!promotable || (report.promoted && report.busy !== "demote"))
  );

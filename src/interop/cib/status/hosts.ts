/** Combines the histories of all nodes into the scheduler's hosts and the simulation's details. */
import { isMember, type NodeName } from "../../../model/mod.ts";
import type { Host, Sighting } from "../../../engine/scheduler/mod.ts";
import type { Chore, NodeDetails } from "../../../views/simulation/mod.ts";
import type { CibOptions } from "../cluster_options.ts";
import type { CibNode } from "../nodes.ts";
import { type CibPrimitive, isManagedIn } from "../primitive.ts";
import { meaningOf } from "./calls.ts";
import type { History } from "./history.ts";
import { isActive } from "./replay.ts";
import { failureReason, type Histories, sightingOf } from "./sighting.ts";
import type { Survey } from "./survey.ts";

export interface SurveyedNode extends CibNode, Survey {
  /** Why the node must be unfenced, or null. */
  readonly unfencing: string | null;
}

/** The history of each resource on each node, by the resource's id. */
export function historiesOf(nodes: readonly SurveyedNode[]): ReadonlyMap<string, Histories> {
  const all = new Map<string, Map<NodeName, History>>();
  for (const { name, configured, orphans } of nodes) {
    for (const [id, history] of [...configured, ...orphans]) {
      all.set(id, (all.get(id) ?? new Map()).set(name, history));
    }
  }
  return all;
}

export function hostOf(
  node: SurveyedNode,
  histories: ReadonlyMap<string, Histories>,
  options: CibOptions,
): Host {
  const { name, fenceProblem, isDc, score, attributes, capacity } = node;
  const sightings = new Map<string, Sighting>();
  let { standing, unclean } = node;
  for (const [id, history] of [...node.configured, ...node.orphans]) {
    const { meta } = history.primitive.member;
    const seen = sightingOf(id, name, histories.get(id) as Histories);
    // A joining node will probe its resources, and they must not start elsewhere before that.
    const isUnknown = node.standing === "joining" && history.state === "unknown" && options.probes;
    const restarts = node.unfencing !== null && meta.requires === "unfencing" && isActive(seen);
    sightings.set(id, {
      ...seen,
      ...isUnknown && { state: "unknown" },
      ...restarts && { change: "restart" },
    });
    if (standing !== "offline" || !isActive(seen)) continue;
    if (node.isInMaintenance) {
      // Other resources become unmanaged, but a clone must keep running its other instances.
      if (history.primitive.clone !== null) standing = "left";
    } else if (isManagedIn(options, history.primitive)) {
      [standing, unclean] = ["unclean", {
        kind: "told",
        text: `${id} is thought to be active there`,
      }];
    }
  }
  // The recovery of a resource in a container is a restart of the container.
  for (const [id, { failure, primitive: { container } }] of node.configured) {
    const seen = sightings.get(container ?? "");
    if (failure?.reaction !== "restart-container" || !container || !seen || seen.failure) continue;
    const reason = failureReason(id, name, failure.call);
    sightings.set(container, { ...seen, failure: { reaction: "restart", reason } });
  }
  return { name, standing, unclean, fenceProblem, isDc, score, attributes, capacity, sightings };
}

/** The resources that wait for the node after its shutdown, and do not already run elsewhere. */
export const lockedTo = (
  { name, configured }: SurveyedNode,
  histories: ReadonlyMap<string, Histories>,
): readonly string[] =>
  [...configured].filter(([id, { lock }]) =>
    lock === "held" &&
    ![...histories.get(id) ?? []].some(([node, history]) => node !== name && isActive(history))
  ).map(([id]) => id);

/** @param isDiscovered false if the location constraints exempt the node from the probe. */
export function detailsOf(
  node: SurveyedNode,
  histories: ReadonlyMap<string, Histories>,
  options: CibOptions,
  isDiscovered: (primitive: CibPrimitive) => boolean,
): NodeDetails {
  const { isStandby, isInMaintenance, configured, orphans, unfencing } = node;
  const isReachable = isMember(node) && node.unclean === null;
  const all = [...configured, ...orphans];
  const idsOf = (some: typeof all, test: (history: History) => boolean): readonly string[] =>
    some.filter(([, history]) => test(history)).map(([id]) => id);
  const isDropped = ({ primitive, calls }: History): boolean =>
    calls.length > 0 && primitive.clone === null && isManagedIn(options, primitive);
  const isReplaced = ({ isForeign }: History): boolean => isForeign && node.standing !== "leaving";
  const chores: readonly Chore[] = [
    ...unfencing === null ? [] : [{ task: "unfence", because: unfencing } as const],
    ...idsOf(all, ({ clearsFailCount }) => clearsFailCount)
      .map((resource) => ({ task: "clear_failcount", resource } as const)),
    ...[...idsOf([...configured], isReplaced), ...idsOf([...orphans], isDropped)]
      .map((resource) => ({ task: "delete", resource } as const)),
  ];
  const needsProbe = ({ state, primitive }: History): boolean =>
    state === "unknown" && primitive.container === null && isDiscovered(primitive);
  return {
    isStandby,
    isInMaintenance,
    unprobed: new Set(isReachable && options.probes ? idsOf([...configured], needsProbe) : []),
    monitors: new Map(all.map(([id, { monitors }]) => [id, monitors])),
    ignoredFailures: new Set(idsOf(all, ({ hasIgnoredFailure }) => hasIgnoredFailure)),
    probeFailures: new Map(
      all.flatMap(([id, { exclusions }]) =>
        exclusions.filter(({ outcome }) => outcome === "done").map((call) => [id, meaningOf(call)])
      ),
    ),
    locked: new Set(
      lockedTo(node, histories).filter((id) => !isActive(configured.get(id) as History)),
    ),
    chores: [
      ...isReachable ? chores : [],
      ...idsOf(all, (history) => history.lock === "expired" && !isActive(history))
        .map((resource) => ({ task: "lrm_delete", resource } as const)),
    ],
  };
}

/** Lists the connections that are finishing on a node which a virtual IP has left. */
import {
  type Condition,
  conditionOf,
  type Event,
  formatMillis,
  MAX_COUNTED_CONNECTIONS,
  type NodeName,
  type ResourceId,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { countWithNoun } from "../format.ts";
import { upNodeNames } from "../queries.ts";

export interface DrainInProgress {
  readonly node: NodeName;
  readonly resource: ResourceId;
  readonly connections: number;
}

export function drainsOf(snapshot: ClusterStatusSnapshot): readonly DrainInProgress[] {
  const up = upNodeNames(snapshot);
  return snapshot.units.flatMap(({ resources }) => resources).flatMap(({ id, draining = [] }) =>
    draining.filter(({ node }) => up.has(node)).map((one) => ({ ...one, resource: id }))
  );
}

const countOf = (connections: number): string =>
  (connections < MAX_COUNTED_CONNECTIONS ? "" : "at least ") +
  countWithNoun(connections, "connection");

/** A drain reports 0 until it has counted. */
export const describeDrain = ({ node, resource, connections }: DrainInProgress): string =>
  `${node} is finishing ${
    connections === 0 ? "its connections" : countOf(connections)
  } to ${resource}`;

export const warnOfDrains = (snapshot: ClusterStatusSnapshot): readonly Condition[] =>
  drainsOf(snapshot).map((drain) =>
    conditionOf("draining", `Draining: ${describeDrain(drain)}`, drain)
  );

export function describeDrainEnd(
  { resource, end, connections, took }: Event & { readonly kind: "drained" },
): string {
  const [count, time] = [countOf(connections), formatMillis(took)];
  switch (end.kind) {
    case "finished":
      return `Draining finished: all connections to ${resource} ended within ${time}`;
    case "returned":
      return `Draining finished: ${resource} returned after ${time}, and keeps ${count}`;
    case "expired":
      return `Draining timed out: hb cut ${count} to ${resource} after ${time}`;
    case "failed":
      return `Draining failed: hb cut ${count} to ${resource} because ${end.why}`;
  }
}

/** Warnings about resources that run, or are meant to run, without a lease. */
import type { ResourceId } from "../../../model/mod.ts";
import type { Snapshot } from "../../../engine/node/mod.ts";
import { type Warning, warning } from "../document.ts";
import { joinWithAnd } from "../format.ts";

const MAX_NAMED = 5;

export const warnOfExemptions = (snapshot: Snapshot): readonly Warning[] => [
  ...warnOfUnknownState(snapshot),
  ...[unacknowledgedMaintenance(snapshot)].flatMap((text) => text === null ? [] : warning(text)),
];

/** Explains why maintenance mode does not protect this node's resources yet. Null if it does. */
export const unacknowledgedMaintenance = ({ unacknowledged = [], node }: Snapshot): string | null =>
  unacknowledged.length === 0
    ? null
    : `Maintenance not acknowledged by a majority of nodes: ${node} still stops ` +
      `${named(unacknowledged)} if it loses quorum or hb shuts down. Bring the other nodes online`;

/** An unknown state matters only for a resource that hb manages again. */
export function warnOfUnknownState({ nodes, units }: Snapshot): readonly Warning[] {
  return nodes.flatMap(({ name, maintenance, mayRun = [] }) => {
    if (maintenance || mayRun.length === 0) return [];
    const managed = units.flatMap(({ resources }) => resources)
      .flatMap(({ id, managed }) => managed && mayRun.includes(id) ? id : []);
    return managed.length === 0 ? [] : warning(
      `Unknown resource state on ${name}: ${named(managed)} may still run there, which can block ` +
        `a failover. Bring ${name} online or, if it is powered off, run: hb fence confirm ${name}`,
    );
  });
}

const named = (ids: readonly ResourceId[]): string =>
  joinWithAnd(
    ids.length > MAX_NAMED ? [...ids.slice(0, MAX_NAMED), `${ids.length - MAX_NAMED} more`] : ids,
  );

/**
 * Warns while hb restarts a failed instance of a clone. The other instances keep the clone active,
 * and the failover prediction is postponed during a restart, so nothing else shows the fault.
 */
import { type Condition, conditionOf, type Millis } from "../../../model/mod.ts";
import type { ResourceStatusOnNode } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { upNodeNames } from "../queries.ts";

/** After this pause hb is no longer restarting, and the failover prediction names the obstacle. */
const LONGEST_PAUSE: Millis = 5000;

export function warnOfRecoveringInstances(
  { snapshot, madeAt }: StatusDocument,
): readonly Condition[] {
  const up = upNodeNames(snapshot);
  const isRecovering = ({ node, state, busy, lastFailure, history }: ResourceStatusOnNode) => {
    if (!up.has(node) || lastFailure?.action !== "monitor") return false;
    const since = history.filter(({ wall }) => wall >= lastFailure.wall);
    if (since.some(({ action, status }) => action === "start" && status === 0)) return false;
    const idleFor = madeAt - (since.at(-1) ?? lastFailure).wall;
    return busy === "stop" || busy === "start" || (state !== "started" && idleFor < LONGEST_PAUSE);
  };
  return snapshot.units.filter(({ clone }) => clone?.promotable === false)
    .flatMap(({ resources }) => resources)
    .flatMap(({ id, on }) =>
      on.filter(isRecovering).map(({ node }): Condition => ({
        ...conditionOf(
          "instance_recovering",
          `Instance not recovered yet: ${id} has failed on ${node}, and has not started again`,
          { node, resource: id },
        ),
        inProgress: true,
      }))
    );
}

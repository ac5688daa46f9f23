/** Warns of the services that are unmanaged or in maintenance. */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { activeOrPromotedNodes } from "../events/activity.ts";
import { formatAbbreviatedList } from "../format.ts";
import { isTargetRoleStopped, withStatelessMembers } from "../queries.ts";

const MAX_COMMANDS = 5;

/** All services share one condition, which is in progress, so that routine work sends no alert. */
export function warnOfSuspendedFailover(snapshot: ClusterStatusSnapshot): readonly Condition[] {
  const members = new Set(snapshot.units.flatMap(({ statelessClones }) => statelessClones ?? []));
  const paused = snapshot.nodes.flatMap(({ name, maintenance }) => maintenance ? name : []);
  const suspended = snapshot.units.flatMap((unit) => {
    const isAtRest = isTargetRoleStopped(unit) && !activeOrPromotedNodes(unit, snapshot)?.length;
    if (members.has(unit.name) || isAtRest) return [];
    const on = paused.length === 0 ? [] : activeOrPromotedNodes(unit, snapshot) ?? [];
    // A clone needs no failover while another instance is monitored.
    const nodes = on.every((node) => paused.some((name) => name === node)) ? on : [];
    const { resources } = withStatelessMembers(unit, snapshot);
    const unmanaged = resources.filter(({ managed }) => !managed);
    return nodes.length + unmanaged.length === 0 ? [] : {
      name: unit.name,
      commands: [
        ...snapshot.maintenance ? ["hb maintenance off"] : [],
        ...nodes.map((node) => `hb maintenance off ${node}`),
        ...unmanaged.some(({ id, maintenance }) =>
            !maintenance || [id, unit.name].some((one) => snapshot.wishes.managed[one] === false)
          )
          ? [`hb manage ${unit.name}`]
          : [],
      ],
    };
  });
  if (suspended.length === 0) return [];
  const commands = [...new Set(suspended.flatMap((one) => one.commands))].slice(0, MAX_COMMANDS);
  const text = "Failover suspended: hb does not recover " +
    `${formatAbbreviatedList(suspended.map(({ name }) => name))}. When the work is done, ` +
    (commands.length > 0
      ? `run: ${commands.join(" && ")}`
      : "remove maintenance from cluster.toml");
  return [{ ...conditionOf("failover_suspended", text), inProgress: true }];
}

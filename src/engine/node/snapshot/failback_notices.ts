/** Explains why a unit is not on its preferred node, although `auto_failback` is set. */
import {
  type ClusterConfig,
  type Condition,
  conditionOf,
  type RuntimeSettingsByKey,
} from "../../../model/mod.ts";
import type { NodeStateWithoutDcOrders } from "../../coordinator/mod.ts";
import { activeNodeOf, failbackGroupsOf, failbacksOf, preferredOver } from "../../scheduler/mod.ts";
import { lastingMovesIn, moveStagesIn } from "../../settings/mod.ts";

type Nodes = readonly NodeStateWithoutDcOrders[];

export const failbackNotices = (
  config: ClusterConfig,
  settings: RuntimeSettingsByKey,
  nodes: Nodes,
): readonly Condition[] => [
  ...movedUnits(config, settings, nodes),
  ...waitingUnits(config, settings, nodes),
];

/** `hb move` returns as soon as the unit has arrived, so a requested move counts from then on. */
const movedUnits: typeof failbackNotices = (config, settings, nodes) =>
  moveStagesIn(settings).flatMap((move) => {
    const group = failbackGroupsOf(config).get(move.unit);
    const unit = group?.units.find(({ name }) => name === move.unit);
    const to = move.stage === "requested" ? unit && activeNodeOf(unit, nodes)?.name : move.to;
    const preferred = group && to && preferredOver(to, group);
    if (!preferred) return [];
    return conditionOf(
      "resource_moved",
      `Resource moved: ${move.unit} prefers ${to} until ${preferred} next returns from an ` +
        `outage or standby. To fail back now, run: hb clear ${move.unit}`,
      { node: to, resource: move.unit },
    );
  });

const waitingUnits: typeof failbackNotices = (config, settings, nodes) => {
  const facts = { config, nodes, lastingMoves: lastingMovesIn(settings) };
  return [...new Set(failbackGroupsOf(config).values())].flatMap((group) => {
    const [best] = failbacksOf(group, facts);
    if (best?.awaited === undefined) return [];
    const [{ to }, { resource, other, state }, { name }] = [best, best.awaited, group.units[0]!];
    const why = state === "different"
      ? `the files of ${resource} differ there. If those on ${other} are correct, run on ` +
        `${other}: hb deploy ${resource}`
      : `the files of ${resource} are not compared yet`;
    return conditionOf(
      "failback_waiting",
      `Failback waiting: ${name} stays on ${other} instead of ${to}, because ${why}`,
      { node: to, resource: name },
    );
  });
};

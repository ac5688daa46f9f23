/**
 * Keeps `auto_failback` from undoing an administrator's move. Such a move has three stages:
 *
 * - `requested`: the move is pending, and may still fail or end on another node.
 * - `lasting`: it has ended on a node from which the unit would fail back.
 * - `ending`: the preferred node has left since, or is in standby. Its return ends the move.
 *
 * The move outlasts that absence, because the unit would otherwise fail back to a third node.
 */
import type { ClusterNodeState, NodeState, RuntimeSettingsByKey } from "../../model/mod.ts";
import { activeNodeOf, failbackGroupsOf, preferredOver } from "../scheduler/mod.ts";
import { advanceMoveStage, type MoveStage, moveStagesIn, pendingMoves } from "../settings/mod.ts";
import type { MoveAndRestartContext } from "./moves_and_restarts.ts";

const AWAY: readonly NodeState[] = ["offline", "silent", "unclean", "left", "standby"];

export const advanceLastingMoves = (
  settings: RuntimeSettingsByKey,
  { self, config, units }: MoveAndRestartContext,
  nodes: readonly ClusterNodeState[],
): RuntimeSettingsByKey =>
  moveStagesIn(settings).reduce((all, move) => {
    const set = (stage: MoveStage | null): RuntimeSettingsByKey =>
      advanceMoveStage(all, move.unit, stage, self);
    const unit = units.find(({ name }) => name === move.unit);
    const group = failbackGroupsOf(config).get(move.unit);
    if (unit === undefined || group === undefined) return set(null);
    if (pendingMoves(all).some((one) => one.unit === move.unit)) return all;
    const to = move.stage === "requested"
      ? activeNodeOf(unit, nodes)?.name
      : nodes.find(({ name }) => name === move.to)?.name;
    const preferred = to && preferredOver(to, group);
    const standing = nodes.find(({ name }) => name === preferred)?.standing;
    if (to === undefined || standing === undefined) return set(null);
    if (move.stage === "ending") return standing === "online" ? set(null) : all;
    return set({ stage: AWAY.includes(standing) ? "ending" : "lasting", to });
  }, settings);

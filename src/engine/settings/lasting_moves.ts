/** Reads and writes the moves that `auto_failback` must not undo (`coordinator/lasting_moves.ts`). */
import type { LastingMove, NodeName, RuntimeSettingsByKey, UnitName } from "../../model/mod.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import { type MoveStage, RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

export const moveStagesIn = (
  settings: RuntimeSettingsByKey,
): readonly (MoveStage & { readonly unit: UnitName })[] =>
  RUNTIME_SETTING_KINDS.lastingMove.entriesIn(settings)
    .map(({ names: [unit], value }) => ({ unit, ...value }));

export const lastingMovesIn = (settings: RuntimeSettingsByKey): readonly LastingMove[] =>
  moveStagesIn(settings).flatMap((one) =>
    one.stage === "requested" ? [] : { unit: one.unit, to: one.to }
  );

/** Null ends the move. */
export const setMoveStage: RuntimeSettingUpdater<[unit: UnitName, stage: MoveStage | null]> = (
  settings,
  unit,
  stage,
  ...now
) => RUNTIME_SETTING_KINDS.lastingMove.change(settings, [unit], stage, ...now);

/** Like `setMoveStage`, but loses against a command that this node has not received yet. */
export function advanceMoveStage(
  settings: RuntimeSettingsByKey,
  unit: UnitName,
  stage: MoveStage | null,
  by: NodeName,
): RuntimeSettingsByKey {
  const key = RUNTIME_SETTING_KINDS.lastingMove.keyOf([unit]);
  const own = { [key]: settings[key]! };
  const next = setMoveStage(own, unit, stage, by, 0);
  return next === own ? settings : { ...settings, ...next };
}

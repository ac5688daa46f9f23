/** Stores which data each resource has served last (`model/state/served_data.ts`). */
import type { ResourceId, RuntimeSettingsByKey, ServedData } from "../../model/mod.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

const { servedData } = RUNTIME_SETTING_KINDS;

export const servedDataIn = (settings: RuntimeSettingsByKey): ReadonlyMap<ResourceId, ServedData> =>
  new Map(servedData.entriesIn(settings).map(({ names: [id], value }) => [id, value]));

export const setServedData: RuntimeSettingUpdater<[id: ResourceId, record: ServedData | null]> = (
  settings,
  id,
  record,
  ...now
) => servedData.change(settings, [id], record, ...now);

/**
 * Clears those runtime settings of a resource, group or clone that hb does not remove
 * automatically.
 */
import { hasDefaultBanId, withRuntimeSetting } from "../../model/mod.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

/**
 * Clears the target role, managed flag, bans and record of served data of every resource whose name
 * satisfies `matches`.
 *
 * Promotion bans with a custom ID are kept. DRBD sets such a ban to keep an outdated replica from
 * being promoted. The ban is needed again if a configuration rollback restores the clone.
 */
export const clearResourceRuntimeSettings: RuntimeSettingUpdater<
  [matches: (name: string) => boolean]
> = (
  settings,
  matches,
  ...now
) =>
  [
    ...RUNTIME_SETTING_KINDS.target.entriesIn(settings),
    ...RUNTIME_SETTING_KINDS.managed.entriesIn(settings),
    ...RUNTIME_SETTING_KINDS.servedData.entriesIn(settings),
    ...RUNTIME_SETTING_KINDS.ban.entriesIn(settings).filter(({ names: [resource, id], value }) =>
      !value.promoted || hasDefaultBanId({ resource, id, ...value })
    ),
  ]
    .filter(({ names: [name] }) => matches(name))
    .reduce((all, { key }) => withRuntimeSetting(all, key, null, ...now), settings);

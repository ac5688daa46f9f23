/** The runtime settings that belong to a resource, group or clone and do not end by themselves. */
import { hasDefaultId, writeSetting } from "../../model/mod.ts";
import type { SettingWriter } from "./setting_kind.ts";
import { SETTING_KINDS } from "./setting_kinds.ts";

/**
 * Clears the target role, managed flag and bans of every resource whose name matches. A promotion
 * ban with a custom ID remains, because the replica that DRBD banned is still outdated if a
 * rollback restores the clone.
 */
export const clearResourceSettings: SettingWriter<[matches: (name: string) => boolean]> = (
  settings,
  matches,
  ...now
) =>
  [
    ...SETTING_KINDS.target.entriesIn(settings),
    ...SETTING_KINDS.managed.entriesIn(settings),
    ...SETTING_KINDS.ban.entriesIn(settings).filter(({ names: [resource, id], value }) =>
      !value.promoted || hasDefaultId({ resource, id, ...value })
    ),
  ]
    .filter(({ names: [name] }) => matches(name))
    .reduce((all, { key }) => writeSetting(all, key, null, ...now), settings);

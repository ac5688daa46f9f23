/** The runtime settings that belong to a resource, group or clone and do not end by themselves. */
import { writeSetting } from "../model/mod.ts";
import type { Writer } from "./setting_kind.ts";
import { KINDS } from "./setting_kinds.ts";

/** Clears these settings for every name that matches. */
export const clearResourceSettings: Writer<[matches: (name: string) => boolean]> = (
  settings,
  matches,
  ...now
) =>
  [
    ...KINDS.target.entriesIn(settings),
    ...KINDS.managed.entriesIn(settings),
    ...KINDS.ban.entriesIn(settings),
  ]
    .filter(({ names: [name] }) => matches(name))
    .reduce((all, { key }) => writeSetting(all, key, null, ...now), settings);

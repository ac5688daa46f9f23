/** Reads and writes bans in the runtime settings. */
import type { BanScope, ResourceBan, Settings } from "../model/mod.ts";
import type { Writer } from "./setting_kind.ts";
import { KINDS } from "./setting_kinds.ts";

type BanName = Pick<ResourceBan, "resource" | "id">;

export const banKey = ({ resource, id }: BanName): string => KINDS.ban.keyOf([resource, id]);

/** Sorted, so that all nodes list the bans in the same order. */
export const bansIn = (settings: Settings): readonly ResourceBan[] =>
  KINDS.ban.entriesIn(settings).toSorted((one, other) => one.key < other.key ? -1 : 1)
    .map(({ names: [resource, id], value }) => ({ id, resource, ...value }));

/** A null scope lifts the ban. */
export const setBan: Writer<[name: BanName, scope: BanScope | null]> = (
  settings,
  { resource, id },
  scope,
  ...now
) => KINDS.ban.write(settings, [resource, id], scope, ...now);

/**
 * Lifts a ban that DRBD's fence-peer handler created, in two stages.
 *
 * A DRBD primary resumes writing if its handler finds the ban in the local CIB. If the ban was
 * lifted without the primary's knowledge, it would vanish when the network partition heals,
 * although the primary relies on it.
 *
 * 1. "announce" marks the ban. It stays in effect, but the nodes that it exempts omit it from their
 *    CIB, so their handlers create it again.
 * 2. "commit" removes the ban if it is still marked and all those nodes have received the mark.
 *
 * Each stage is written with the lowest possible logical timestamp, so a ban that is created again
 * outranks both.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { banAppliesToNode, type RuntimeSettingsByKey } from "../../../model/mod.ts";
import {
  bansInRuntimeSettings,
  runtimeSettingKeyOfBan,
  updateBanUnlessSuperseded,
} from "../../settings/mod.ts";
import { hasPeerReceivedRuntimeSettings } from "./confirmation.ts";
import type { ClearBanRequest } from "../input.ts";
import type { RuntimeSettingRequestContext } from "./accept_setting.ts";
import type { NodeEngineComponents } from "../node_parts.ts";

export function applyStageOfDrbdBanRemoval(
  { name, id, stage }: ClearBanRequest,
  view: NodeEngineComponents & RuntimeSettingRequestContext,
): Result<RuntimeSettingsByKey, string> {
  const { config, self, settings } = view;
  const ban = bansInRuntimeSettings(settings, config).find((one) =>
    one.resource === name && one.id === id
  );
  const setting = ban && settings[runtimeSettingKeyOfBan(ban)];
  if (ban === undefined || setting === undefined) return ok(settings);
  if (stage === "announce") {
    return ok(
      ban.lifting
        ? settings
        : updateBanUnlessSuperseded(settings, ban, { ...ban, lifting: true }, self),
    );
  }
  if (!ban.lifting) return refuse(`another request has renewed the ban ${id}`);
  const missing = config.nodes.find(({ name: node }) =>
    node !== self && !banAppliesToNode(ban, node) &&
    !hasPeerReceivedRuntimeSettings(view, node, { [runtimeSettingKeyOfBan(ban)]: setting })
  );
  return missing === undefined
    ? ok(updateBanUnlessSuperseded(settings, ban, null, self))
    : refuse(`${missing.name} has not acknowledged the lift of the ban ${id}`);
}

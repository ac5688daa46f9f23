/**
 * Removes a ban that DRBD's fence-peer handler created, in two stages.
 *
 * If the handler finds the ban in the local CIB, the DRBD primary resumes writing and relies on
 * that ban. Suppose that another node removes the ban during a network partition. When the
 * partition heals, the ban would disappear while the primary still needs it.
 *
 * 1. "announce" marks the ban for removal. It stays in effect, but the nodes that it does not ban
 *    omit it from their CIB. If their handler runs, it therefore creates the ban again.
 * 2. "commit" removes the ban if it is still marked and all those nodes have received the mark.
 *
 * Each stage is written with the lowest possible logical timestamp, so a newly created ban
 * overrides both.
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
import type { PeerReportStore } from "../../coordinator/mod.ts";

interface Context extends RuntimeSettingRequestContext {
  readonly reports: PeerReportStore;
}

export function applyStageOfDrbdBanRemoval(
  { name, id, stage }: ClearBanRequest,
  view: Context,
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

/** Finds the stand-in (`installer.ts`) with which a restarted daemon continues. */
import { hashOfConfigText } from "../../config/mod.ts";
import type { ClusterKeys, NodeName, RuntimeSettingsByKey } from "../../model/mod.ts";
import type { SavedConfigRevision } from "./loaded_revision.ts";
import {
  COMMITTED_REVISION_REGISTER,
  configInstallResultRegisterOf,
  decryptRevisionContent,
} from "./records.ts";

/**
 * Returns the revision that the previous daemon failed to install, if cluster.toml is unchanged
 * since. The daemon starts with it if the host can use it.
 */
export function findStandIn(
  { self, text, keys }: {
    readonly self: NodeName;
    readonly text: string;
    readonly keys: ClusterKeys;
  },
  saved: {
    readonly settings: RuntimeSettingsByKey;
    readonly revision?: SavedConfigRevision | undefined;
  } | null,
): { readonly id: string; readonly text: string } | null {
  if (saved?.revision?.hash !== hashOfConfigText(text)) return null;
  const head = COMMITTED_REVISION_REGISTER.read(saved.settings);
  const own = configInstallResultRegisterOf(self).read(saved.settings);
  if (head === null || own?.id !== head.id || own.state !== "failed") return null;
  const content = decryptRevisionContent(head, keys);
  return content.ok ? { id: head.id, text: content.value.text } : null;
}

/** Reads the facts that distinguish a shared disk from a node's own. */
import { shellProgram } from "../../../base/mod.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { type Device, isDrbdDevice } from "./devices.ts";
import IDENTITY from "./identity.sh" with { type: "text" };

export interface Identity {
  readonly uuid: string | null;
  readonly type: string | null;
  readonly wwn: string | null;
  readonly isOnSan: boolean;
  /**
   * True if the disk records another mount than this kernel's cache does. Of two nodes that have
   * mounted one disk, that holds for the one that did not write its superblock last. XFS records no
   * mounts, but shows a node that is ahead in its log. Null if the disk proves neither.
   */
  readonly hasForeignMount: boolean | null;
}

export const UNKNOWN_IDENTITY: Identity = {
  uuid: null,
  type: null,
  wwn: null,
  isOnSan: false,
  hasForeignMount: null,
};

const MAX_WWN_LENGTH = 200;

export async function readIdentity(device: Device, run: RunUtility): Promise<Identity> {
  if (isDrbdDevice(device)) return UNKNOWN_IDENTITY;
  const argv = ["sh", "-c", shellProgram(IDENTITY), "hb-disk", device.path] as const;
  const { output } = await run(argv, 65_536);
  const valueOf = (name: string): string | null =>
    new RegExp(`^${name}=(.{1,100})$`, "m").exec(output)?.[1] ?? null;
  const wwns = new Set([...output.matchAll(/^WWN="([^"]+)"/gm)].map(([, wwn]) => wwn));
  const [cached, stored] = [valueOf("CACHED"), valueOf("STORED")];
  return {
    uuid: valueOf("UUID"),
    type: valueOf("TYPE"),
    wwn: [...wwns].sort().join().slice(0, MAX_WWN_LENGTH) || null,
    isOnSan: / TRAN="(iscsi|fc|fcoe)"/.test(output),
    hasForeignMount: valueOf("FOREIGN_LOG") !== null ||
      (cached === null || stored === null ? null : cached !== stored),
  };
}

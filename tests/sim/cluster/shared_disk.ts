/** A disk with SCSI persistent reservations, as fence_scsi operates it. Keys survive a reboot. */
import type { FenceAgentOperation, FenceAgentResult } from "../../../src/engine/fencing/mod.ts";
import type { NodeName } from "../../../src/model/mod.ts";

export class SharedDisk {
  /**
   * The nodes whose SCSI reservation key is registered, and which can therefore write to the disk.
   */
  readonly keys = new Set<NodeName>();

  act({ action, target }: FenceAgentOperation, caller: NodeName): FenceAgentResult {
    if (target === null) return { kind: "done" };
    if (action === "status") return { kind: this.keys.has(target) ? "done" : "isOff" };
    if (action === "on") {
      if (target !== caller) throw new Error(`${caller} registered the key of ${target}`);
      this.keys.add(target);
      return { kind: "done" };
    }
    // If the target's reservation key is already removed, fence_scsi succeeds with "Already OFF".
    // It does so even if the calling node has itself been fenced.
    if (!this.keys.has(target)) return { kind: "done" };
    if (!this.keys.has(caller)) return { kind: "failed", why: "reservation conflict" };
    this.keys.delete(target);
    return { kind: "done" };
  }
}

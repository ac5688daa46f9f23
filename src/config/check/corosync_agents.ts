/** Resource agents whose daemons get their membership from Corosync, which hb replaces. */
import { type ClusterConfig, formatAgentRef } from "../../model/mod.ts";
import type { ConfigValidationContext } from "./checking.ts";

const AGENTS = /^ocf:(?:pacemaker:controld|(?:pacemaker|ocfs2):o2cb|heartbeat:clvm|lvm2:clvmd)$/;

/**
 * Returns the reason why the agent cannot work with hb, or null if it does not require Corosync.
 */
export const explainAgentNeedsCorosync = (agent: string): string | null =>
  AGENTS.test(agent)
    ? `${agent} requires Corosync, so DLM and the GFS2, OCFS2 or shared LVM volumes that use it ` +
      "cannot start; keep them on Pacemaker, or use a file system that one node mounts at a time"
    : null;

export function warnOfAgentsNeedingCorosync(
  checking: ConfigValidationContext,
  { resources }: ClusterConfig,
): void {
  for (const [index, { agent }] of resources.entries()) {
    const reason = explainAgentNeedsCorosync(formatAgentRef(agent));
    if (reason === null) continue;
    checking.warning(["resource", index, "agent"], `Unsupported agent: ${reason}`);
  }
}

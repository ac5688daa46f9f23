/**
 * Warns if an NFS server has no `nfs_server_scope`. Its NFSv4 clients then cannot reclaim their
 * locks after a failover (RFC 8881, section 8.4.2.1).
 */
import type { ClusterConfig } from "../../model/mod.ts";
import type { ConfigValidationContext } from "./checking.ts";

export function warnOfMissingNfsServerScope(
  checking: ConfigValidationContext,
  config: ClusterConfig,
): void {
  for (const [index, { id, agent, params }] of config.resources.entries()) {
    if (agent.class !== "ocf" || agent.type !== "nfsserver" || params["nfs_server_scope"]) continue;
    // Skip a cloned NFS server: its instances do not share their lock state, so they must not share
    // one `nfs_server_scope`.
    if (checking.directory.enclosingClone(id) !== undefined) continue;
    checking.warning(
      ["resource", index, "agent"],
      `No NFS server scope: if ${id} moves to another node, NFSv4 clients lose their locks and ` +
        `their writes to locked files fail; add nfs_server_scope = "${config.name}" to its params`,
    );
  }
}

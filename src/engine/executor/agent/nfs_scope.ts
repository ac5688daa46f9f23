/**
 * Supplies the default of nfsserver's `nfs_server_scope`. NFSv4 clients reclaim their locks only
 * from a server with the same scope (RFC 8881, section 8.4.2.1), which is otherwise the host name.
 *
 * The value is not part of the configuration, so it changes no digest and restarts nothing. The
 * agent needs it only for a start, and an older agent ignores it.
 */
import { virtualIpsOf } from "../../../config/mod.ts";
import { type ClusterConfig, companionsOf, type ResourceId, unitsOf } from "../../../model/mod.ts";

export const NFS_SCOPE_PARAM = "nfs_server_scope";

/**
 * Linux also presents the scope as the server's identity, and clients confuse two servers that
 * share it. Clusters often have equal names, so it is derived from the virtual IP. Clones get none,
 * because their instances do not share their locks.
 */
export function defaultNfsScopesIn(config: ClusterConfig): ReadonlyMap<ResourceId, string> {
  const servers = unitsOf(config).flatMap(({ clone, members }) => clone === null ? members : [])
    .filter(({ agent }) => agent.class === "ocf" && agent.type === "nfsserver");
  return new Map(servers.map(({ id }) => {
    const companions = companionsOf(config, [id]);
    const [address] = config.resources.filter((one) => companions.has(one.id))
      .flatMap(virtualIpsOf).toSorted();
    return [id, asHostName(`nfs-${address ?? `${config.name}-${id}`}`)];
  }));
}

/** The agent passes the scope to hostname(1), which rejects other characters. */
const asHostName = (text: string): string =>
  text.replaceAll(/[^A-Za-z0-9]/g, "-").slice(0, 63).replace(/-+$/, "");

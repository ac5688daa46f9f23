/** Reads the replication of a MariaDB or MySQL server, before hb gives it an address. */
import { mariadbClientOf, type MariadbKind } from "../../model/mod.ts";

/** Members of Galera, NDB and group replication have no replica status. */
const MEMBERSHIP = "show global status where variable_name in " +
  "('wsrep_cluster_size', 'Ndb_cluster_node_id'); " +
  "show global variables where variable_name in " +
  "('group_replication_group_name', 'server_id', 'read_only')";

/** @param ping the command of the server's own client, which shows the installed programs. */
export const mariadbKindOf = ([program]: readonly string[] = []): MariadbKind | undefined =>
  program === "mariadb-admin" ? "mariadb" : program === "mysqladmin" ? "mysql" : undefined;

/** Shell code that prints the input of `reportsSource`, and fails unless that is complete. */
export function sourcesQueryOf(kind: MariadbKind): string {
  const client = mariadbClientOf(kind);
  // The statements of MariaDB, of MySQL since 8.0.22, and of older MySQL.
  const status = "for name in 'all slaves' replica slave; do " +
    `status=$(${client} -Ee "show $name status" 2>&1) && break; done`;
  return `${status} && echo "$status" && ${client} -NBe "${MEMBERSHIP}"`;
}

/** True if the server is configured to receive another's writes, even if that has stopped. */
export const reportsSource = (output: string): boolean =>
  [
    /^ *(Master|Source)_Host: \S/m,
    /^(wsrep_cluster_size|Ndb_cluster_node_id)\t[1-9]/m,
    /^group_replication_group_name\t[\da-f]/im,
  ].some((pattern) => pattern.test(output));

/** True if both servers are writable, and the first has never connected to the second. */
export function lacksChannel(replica: string, source: string): boolean {
  const [, id] = /^server_id\t(\d+)$/m.exec(source) ?? [];
  return id !== undefined && ![replica, source].some(reportsReadOnly) &&
    !new RegExp(`^ *(Master|Source)_Server_Id: ${id}$`, "m").test(replica);
}

/** True if the server belongs to a cluster that refuses writes in a minority. */
export const reportsOwnQuorum = (output: string): boolean =>
  /^(wsrep_cluster_size\t(?![01]$)|Ndb_cluster_node_id\t[1-9])/m.test(output) ||
  (/^group_replication_group_name\t[\da-f]/im.test(output) && !/_Host: \S/.test(output));

/** MariaDB 12 adds values that begin with NO_LOCK. */
export const reportsReadOnly = (output: string): boolean => /read_only\W+(ON|NO_LOCK)/.test(output);

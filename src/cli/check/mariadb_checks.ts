/**
 * The checks of a MariaDB or MySQL server that replicates outside hb. They become text in
 * cluster.toml, so that nodes of any release can run them.
 *
 * A read-only server must never have the virtual IP, so that test is the placement check. The daemon
 * recognizes it, and then compares the servers' positions (`model/databases/mariadb_group.ts`).
 */

export interface MariadbChecks {
  /** Shell code that prints `read_only` and its value, and fails if root cannot log in. */
  readonly query: string;
  /** Shell code for `ocf:hb:check`. */
  readonly writable: string;
  /** Shell code that prints the input of `reportsSource`, and fails unless that is complete. */
  readonly sources: string;
}

/** Members of Galera, NDB and group replication have no replica status. */
const MEMBERSHIP = "show global status where variable_name in " +
  "('wsrep_cluster_size', 'Ndb_cluster_node_id'); " +
  "show global variables where variable_name in " +
  "('group_replication_group_name', 'server_id', 'read_only')";

/**
 * Errors below 2000 come from a live server, such as one at `max_connections`, which must keep its
 * address. A client that expects TLS wraps that error 1040 in one of its own. Such a server
 * counts with its last answer, so the file `mark` has text while that was read-only.
 */
const WRITABLE = "BEGIN { was = (getline line <mark) > 0; close(mark) } { $1 = $1; print } " +
  '/^read_only (ON|NO_LOCK)/ { print >mark } / OFF/ { ok = 1; if (was) printf "" >mark } ' +
  "/^ERROR 1|: 1040 / { ok = !was } END { exit !ok }";

/** @param ping the shell code of a check. Returns null unless it is the ping of `hb setup`. */
export function mariadbChecksFor(ping: string): MariadbChecks | null {
  const [, program, options] =
    /^(mariadb|mysql)-?admin (--protocol=socket(?: --socket=\S+| '[^']*')?) ping$/.exec(ping) ?? [];
  if (program === undefined) return null;
  // The client finds root's .my.cnf only through HOME, which a system service lacks.
  const client = `HOME=~root ${program} ${options}`;
  const query = `${client} -NBe "show variables like 'read_only'" 2>&1`;
  const mark = `\${HA_RSCTMP:-/run}/hb-read-only${options?.replaceAll(/\W+/g, "-")}`;
  // The statements of MariaDB, of MySQL since 8.0.22, and of older MySQL.
  const status = "for name in 'all slaves' replica slave; do " +
    `status=$(${client} -Ee "show $name status" 2>&1) && break; done`;
  return {
    query,
    writable: `${query} | awk -v mark="${mark}" '${WRITABLE}'`,
    sources: `${status} && echo "$status" && ${client} -NBe "${MEMBERSHIP}"`,
  };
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

/** @param output that of `query` or `writable`. MariaDB 12 adds values that begin with NO_LOCK. */
export const reportsReadOnly = (output: string): boolean => /read_only\W+(ON|NO_LOCK)/.test(output);

/** True if the command of a check is `writable`. */
export const testsWritable = (command: readonly string[] = []): boolean =>
  command.some((one) => one.includes("show variables like 'read_only'"));

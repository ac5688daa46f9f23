/** The shell code with which hb queries a MariaDB or MySQL server that replicates outside hb. */

/** Each is also the name of its client program. */
export const MARIADB_FAMILY = ["mariadb", "mysql"] as const;
export type MariadbKind = typeof MARIADB_FAMILY[number];

export const asMariadbKind = (name: string | undefined): MariadbKind | undefined =>
  MARIADB_FAMILY.find((one) => one === name);

/** The client finds root's .my.cnf only through HOME, which a system service lacks. */
export const mariadbClientOf = (kind: MariadbKind): string =>
  `HOME=~root ${kind} --protocol=socket ` +
  "$(my_print_defaults mysqld server mariadb mariadbd 2>/dev/null | grep ^--socket= | tail -n 1)";

/** Prints `read_only` and its value, and fails if root cannot log in. */
export const readOnlyQueryOf = (kind: MariadbKind): string =>
  `${mariadbClientOf(kind)} -NBe "show variables like 'read_only'" 2>&1`;

/**
 * Errors below 2000 come from a live server, such as one at `max_connections`, which must keep its
 * address. A client that expects TLS wraps that error 1040 in one of its own. Such a server
 * counts with its last answer, so the file `mark` has text while that was read-only.
 */
const WRITABLE = "BEGIN { was = (getline line <mark) > 0; close(mark) } { $1 = $1; print } " +
  '/^read_only (ON|NO_LOCK)/ { print >mark } / OFF/ { ok = 1; if (was) printf "" >mark } ' +
  "/^ERROR 1|: 1040 / { ok = !was } END { exit !ok }";

/** The placement check, because a read-only server must never have the virtual IP. */
export const writableCheckOf = (kind: MariadbKind): string =>
  `${readOnlyQueryOf(kind)} | awk -v mark="\${HA_RSCTMP:-/run}/hb-read-only" '${WRITABLE}'`;

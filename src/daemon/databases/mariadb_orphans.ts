/**
 * Finds and ends the *orphans* of a MariaDB or MySQL server: the sessions that run a statement
 * although their connection is gone, so that no client can receive their acknowledgement.
 */
import { isLocalAddress } from "../checks/probe/local_check.ts";

export type Answer = Readonly<{ output: string; hasEnded: boolean; isGood: boolean }>;
/** Runs a script with the operand as `$0`. */
export type Shell = (script: string, operand: string) => Promise<Answer>;

export interface Orphans {
  /** Those that may be orphans. A session is matched by its client's port, which is not unique. */
  readonly suspected: readonly number[];
  readonly certain: readonly number[];
}

export const SESSIONS = "from information_schema.processlist where";

/** The id, the client's port, the server's port, and 1 if a statement runs. */
const TCP_SESSIONS = "select id, substring_index(host, ':', -1), @@port, " +
  `command in ('Query', 'Execute', 'Bulk_execute', 'Killed') ${SESSIONS} ` +
  "host like '%:%' and user <> 'system user' and id <> connection_id()";

/** A local proxy closes its connection when the address's removal has ended its client's. */
const COUNT_PEER_PORTS =
  `all=$(ss -Htn "$0") && echo "$all" | sed '/^CLOSE-WAIT/d; s/.*://' | sort | uniq -c`;

const countsIn = (output: string): ReadonlyMap<string, number> =>
  new Map([...output.matchAll(/^ *(\d+) (\d+) *$/gm)].map(([, count, port]) => [port!, +count!]));

/**
 * @param sessions the rows of `TCP_SESSIONS`.
 * @param served the output of `COUNT_PEER_PORTS` for the server's port.
 * @param all the same for the whole host.
 */
export function orphansIn(sessions: string, served: string, all: string): Orphans {
  const [own, any] = [countsIn(served), countsIn(all)];
  const rows = sessions.matchAll(/^(\d+)\t(\d+)\t\d+\t([01])$/gm);
  const unmatched = [...Map.groupBy(rows, ([, , port]) => port!)]
    .flatMap(([port, group]) => group.length > (own.get(port) ?? 0) ? group : [])
    .filter(([, , , isBusy]) => isBusy === "1");
  return {
    suspected: unmatched.map(([, id]) => Number(id)),
    certain: unmatched.flatMap(([, id, port]) => any.has(port!) ? [] : Number(id)),
  };
}

/** Returns the output of a failure as a string. */
export async function findOrphans(
  client: string,
  removed: readonly string[],
  shell: Shell,
): Promise<Orphans | string> {
  const sessions = await shell(`${client} -NBe "$0"`, TCP_SESSIONS);
  if (!sessions.isGood) return sessions.output;
  const [, port] = /^\d+\t\d+\t(\d+)\t1$/m.exec(sessions.output) ?? [];
  if (port === undefined) return { suspected: [], certain: [] };
  // Removing the address usually destroys its sockets, so only the others can be listed.
  // A slow server may have its address back.
  const others = removed.filter((one) => !isLocalAddress(one))
    .map((one) => `not src ${one.includes(":") ? `[${one}]` : one}`);
  const [served, all] = await Promise.all([
    shell(COUNT_PEER_PORTS, [...others, `sport = :${port}`].join(" and ")),
    shell(COUNT_PEER_PORTS, others.join(" and ")),
  ]);
  const failed = [served, all].find(({ isGood }) => !isGood);
  return failed
    ? `ERROR 1: cannot list the connections: ${failed.output}`
    : orphansIn(sessions.output, served.output, all.output);
}

const TABLES_IN_USE = "show open tables where In_use > 0 and " +
  "`Database` not in ('mysql', 'performance_schema', 'information_schema')";

const UNKNOWN_SESSION = "ERROR 1094 ";

export const quote = (text: string, mark: string): string =>
  mark + text.replaceAll(mark, mark + mark) + mark;

/**
 * Ends sessions. The server finishes a commit that has begun, and rolls any other statement back.
 * Returns false, and ends no more, while a table that cannot roll back has a writer, as with MyISAM.
 */
export async function endSessions(
  client: string,
  ids: readonly number[],
  shell: Shell,
): Promise<boolean> {
  const ask = (sql: string): Promise<Answer> =>
    shell(`${client} --default-character-set=utf8 -NBe "$0"`, sql);
  const inUse = await ask(TABLES_IN_USE);
  if (!inUse.isGood) return false;
  const tables = [...inUse.output.matchAll(/^(.+)\t(.+)\t\d+\t\d+$/gm)]
    .map(([, schema, name]) => [schema!, name!]);
  const queries = tables.map((table) => {
    const [schema, name] = table.map((one) => quote(one, "'"));
    return "select max(transactions) from information_schema.tables join information_schema.engines " +
      `using (engine) where table_schema = ${schema} and table_name = ${name};`;
  });
  const rollsBack = tables.length > 0
    ? (await ask(queries.join(""))).output.match(/^(YES|NO|NULL)$/gm)
    : [];
  const locks = tables.filter((_, at) => rollsBack?.[at] !== "YES")
    .map((table) => `${table.map((one) => quote(one, "`")).join(".")} read`);
  const kills = ids.map((id) => `kill ${id};`);
  if (locks.length === 0) {
    await shell(`echo "$0" | ${client} --force`, kills.join("\n"));
    return true;
  }
  // Only a writer refuses a read lock, and none can begin while it is held.
  for (const kill of kills) {
    const answer = await ask(`set lock_wait_timeout = 0; lock tables ${locks.join()}; ${kill}`);
    if (!answer.isGood && !answer.output.includes(UNKNOWN_SESSION)) return false;
  }
  return true;
}

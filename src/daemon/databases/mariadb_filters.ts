/**
 * Finds a schema whose writes a replication filter of MariaDB or MySQL keeps from a replica.
 *
 * A filter alone proves nothing, because most pass all of the clients' schemas. The replica may lack
 * an omitted schema altogether, so the source compares each replica's filters with its own schemas.
 * Single tables that an administrator has excluded, such as caches, are no omission.
 */
import type { NodeName, SchemaFilter } from "../../model/mod.ts";
import { quote, type Shell } from "./mariadb_orphans.ts";

/** The server and its common tools create these, and each node may have its own. */
const LOCAL_SCHEMAS: readonly string[] = [
  "information_schema",
  "mysql",
  "percona",
  "performance_schema",
  "phpmyadmin",
  "sys",
  "test",
];
/** The table with which tools measure the lag. */
const LOCAL_TABLE = "heartbeat";

/** The queries for these must fit in one argument. */
const MAX_SUSPECTS = 200;

/** @param row of the status of a replica or of the binary log. */
export function filtersIn(row: ReadonlyMap<string, string>): readonly SchemaFilter[] {
  const list = (...columns: readonly string[]): readonly string[] =>
    columns.flatMap((column) => row.get(column)?.match(/[^,]+/g) ?? []);
  const literal = (name: string): string => name.replace(/[\\%_]/g, "\\$&");
  const wholeSchemas = (column: string): readonly string[] =>
    list(column).flatMap((pattern) => /^(.*)\.%$/.exec(pattern)?.[1] ?? []);
  const denying = (patterns: readonly string[]): readonly SchemaFilter[] => {
    const others = patterns.filter((one) => !LOCAL_SCHEMAS.includes(one.replaceAll("\\", "")));
    return others.length > 0 ? [{ isAllowlist: false, patterns: others }] : [];
  };
  const allowed = list("Binlog_Do_DB", "Replicate_Do_DB");
  // MariaDB prints "from->to", and MySQL "(from,to)".
  const renamed = list("Replicate_Rewrite_DB")
    .flatMap((one) => /^(?:\((.+)|(.+)->.*)$/.exec(one)?.slice(1).join("") ?? []);
  return [
    ...allowed.length > 0
      ? [{ isAllowlist: true, patterns: allowed.map(literal) }]
      : denying(list("Binlog_Ignore_DB", "Replicate_Ignore_DB").map(literal)),
    ...list("Replicate_Do_Table", "Replicate_Wild_Do_Table").length > 0
      ? [{ isAllowlist: true, patterns: wholeSchemas("Replicate_Wild_Do_Table") }]
      : denying(wholeSchemas("Replicate_Wild_Ignore_Table")),
    ...denying(renamed.map(literal)),
  ];
}

function droppedBy({ isAllowlist, patterns }: SchemaFilter, schemas: readonly string[]): string[] {
  const sources = patterns.map((pattern) =>
    pattern.replace(
      /%+|\\?./gu,
      (part) =>
        part[0] === "%" ? ".*" : part === "_" ? "." : RegExp.escape(part.replace(/^\\(?=.)/u, "")),
    )
  );
  const expression = new RegExp(`^(?:${sources.join("|")})$`, "u");
  return schemas.filter((schema) => expression.test(schema) !== isAllowlist);
}

/** Returns an omitted schema with tables for each node that has one, or null if a query fails. */
export async function findOmitted(
  client: string,
  filters: ReadonlyMap<NodeName, readonly SchemaFilter[]>,
  shell: Shell,
): Promise<ReadonlyMap<NodeName, string> | null> {
  if (filters.values().every((some) => some.length === 0)) return new Map();
  const ask = async (sql: string): Promise<readonly string[] | null> => {
    const script = `${client} --default-character-set=utf8 -NBe "$0" 2>/dev/null`;
    const { output, isGood } = await shell(script, sql);
    return isGood ? output.match(/.+/g) ?? [] : null;
  };
  const schemas = (await ask("show databases"))?.filter((one) => !LOCAL_SCHEMAS.includes(one));
  if (schemas === undefined) return null;
  const dropped = [...filters]
    .map(([node, some]) => [node, some.flatMap((one) => droppedBy(one, schemas))] as const);
  const queries = [...new Set(dropped.flatMap(([, names]) => names))].slice(0, MAX_SUSPECTS)
    .map((name) =>
      "select table_schema from information_schema.tables where " +
      `table_schema = ${quote(name, "'")} and table_name <> '${LOCAL_TABLE}' limit 1;`
    );
  const used = queries.length > 0 ? await ask(queries.join("")) : [];
  return used && new Map(dropped.flatMap(([node, names]) => {
    const schema = names.find((one) => used.includes(one));
    return schema === undefined ? [] : [[node, schema]];
  }));
}

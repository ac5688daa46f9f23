/** The only place that maps a resource to its `Database`. */
import type { ResourceConfig } from "../config/resource_config.ts";
import { isPgsql } from "../pgsql.ts";
import type { Database } from "./database.ts";
import { PgsqlDatabase } from "./pgsql_database.ts";
import { isRedis, RedisDatabase } from "./redis_database.ts";

/** The first of these resources that hb can query. */
export function databaseOf(resources: readonly ResourceConfig[]): Database | null {
  for (const resource of resources) {
    if (isPgsql(resource.agent)) return new PgsqlDatabase(resource);
    if (isRedis(resource.agent)) return new RedisDatabase(resource.id);
  }
  return null;
}

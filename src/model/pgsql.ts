/** The conventions of the agent `ocf:heartbeat:pgsql`, and the names that `hb rejoin` uses. */
import type { NodeName, ResourceId, UnitName } from "./names.ts";
import { type AgentRef, formatAgentRef } from "./config/agent_ref.ts";
import type { ResourceConfig } from "./config/resource_config.ts";
import type { Millis } from "./time.ts";

export const isPgsql = (agent: AgentRef): boolean =>
  formatAgentRef(agent) === "ocf:heartbeat:pgsql";

export const isSynchronousPgsql = ({ agent, params }: ResourceConfig): boolean =>
  isPgsql(agent) && params["rep_mode"] === "sync";

export const PGSQL_PROBE_INTERVAL: Millis = 3000;

/** The local server, with the agent's defaults. An empty `host` means psql's own default. */
export function pgsqlServerOf(
  params: ResourceConfig["params"],
): Readonly<Record<"owner" | "data" | "bin" | "psql" | "host" | "port", string>> {
  const bin = (params["pgctl"] || "/usr/bin/pg_ctl").replace(/\/[^/]*$/, "");
  return {
    owner: params["pgdba"] || "postgres",
    data: params["pgdata"] || "/var/lib/pgsql/data",
    bin,
    // Debian's /usr/bin/psql is a Perl wrapper that costs several times as much as a query.
    psql: params["psql"] || `${bin.startsWith("/usr/lib/postgresql/") ? bin : "/usr/bin"}/psql`,
    host: params["pghost"] || params["socketdir"] || "",
    port: params["pgport"] || "5432",
  };
}

const tmpdirOf = (params: ResourceConfig["params"]): string =>
  params["tmpdir"] || "/var/lib/pgsql/tmp";

/** Where `hb rejoin` keeps the WAL that it could not archive. */
export const unarchivedWalOf = (params: ResourceConfig["params"]): string =>
  `${tmpdirOf(params)}/unarchived-wal`;

/** The agent creates this file at a promotion, and refuses a start while it exists. */
export const lockFileOf = (params: ResourceConfig["params"]): string =>
  `${tmpdirOf(params)}/PGSQL.lock`;

/** The file in which the agent names the synchronous standby. */
export const repModeFileOf = (params: ResourceConfig["params"]): string =>
  `${tmpdirOf(params)}/rep_mode.conf`;

/** The permanent node attribute in which the primary's agent marks the state of each node's data. */
export const dataStatusName = (id: ResourceId): string => `${id}-data-status`;

/** The mark of the standby for which every commit waits. */
export const SYNCHRONOUS_STANDBY = "STREAMING|SYNC";

/** The agent may elect a node that has one of these marks. */
export const ELECTABLE_MARKS: readonly (string | undefined)[] = [
  undefined,
  "LATEST",
  SYNCHRONOUS_STANDBY,
];

/** hb's own mark, until the agent's next one is safe. The agent reads it as "not electable". */
export const PENDING_MARK = "PENDING";

/** The mark of a node without which the primary commits. */
export const DISCONNECTED_MARK = "DISCONNECT";

export const rejoinBanId = (clone: UnitName, node: NodeName): string =>
  `rejoin-${clone}-on-${node}`;

/** The transient node attribute that shows the state of an automatic rejoin. */
export const rejoinAttributeName = (id: ResourceId): string => `rejoin-${id}`;

/** That attribute's value during an attempt. Any other value is the reason for a failure. */
export const REJOIN_RUNNING = "running";

/** `hb rejoin` holds an flock on this file, which distinguishes its ban from an abandoned one. */
export const rejoinMutexOf = (socket: string, id: ResourceId): string => `${socket}.rejoin-${id}`;

/** The transient node attribute by which `hb restart` asks a node to restart its server in place. */
export const restartAttributeName = (id: ResourceId): string => `restart-${id}`;

/** That attribute's values before and during the restart. Any other is the reason for a failure. */
export const RESTART = { due: "due", running: "running" } as const;

/** The first argument with which the daemon runs its own executable, to attempt a login. */
export const PGSQL_LOGIN_OPTION = "--internal-pgsql-login";

export const describeLoweredLimits = (names: readonly string[]): string =>
  `PostgreSQL's files lower ${names.join(", ")}, and the agent starts every server as a standby, ` +
  'which refuses that. See "Change a parameter" in docs/operate/postgresql.md';

/** Chooses the checks of a replicated MariaDB from the servers' `read_only` settings. */
import { type MariadbKind, readOnlyQueryOf } from "../../model/mod.ts";
import { reportsReadOnly } from "./mariadb_status.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { RequestedCheck } from "./request.ts";

export interface ReplicaCheck {
  /** Replaces the ping, if the servers allow that. */
  readonly strict?: Pick<RequestedCheck, "database">;
  /** The first node that accepts writes. */
  readonly preferred?: string;
  readonly warnings: readonly string[];
}

export async function chooseReplicaCheck(
  service: string,
  database: MariadbKind,
  hosts: readonly RootShellHost[],
): Promise<ReplicaCheck> {
  const servers = (await runAllOrAbort(
    hosts,
    async (host) =>
      (await host.unit(service)).isActive
        ? [{ name: host.name, ...await host.runUtility(["sh", "-c", readOnlyQueryOf(database)]) }]
        : [],
  )).flat();
  const readers = servers.filter(({ output }) => reportsReadOnly(output)).map(({ name }) => name);
  const writers = servers.filter(({ name, status }) => status === 0 && !readers.includes(name));
  const preferred = writers[0]?.name;
  const weak = (cause: string, remedy: string): ReplicaCheck => ({
    preferred,
    warnings: [
      `Warning: weak health check: ${cause}. The virtual IP may go to a server that is read-only ` +
      `or lacks writes. ${remedy}; then set replicated = "${database}" in the group`,
    ],
  });
  const denied = servers.find(({ status }) => status !== 0);
  if (denied !== undefined) {
    return weak(
      `root cannot query ${service} on ${denied.name}: ${denied.output}`,
      "Give root a socket login, or a password in ~root/.my.cnf",
    );
  }
  // An address for readers is valid, and the strict check would allow it nowhere.
  if (readers.length === hosts.length) {
    return weak(`${service} is read-only on every node`, "If clients write, turn read_only off");
  }
  const warnings = readers.length === 0 || writers.length !== 1 ? [] : [
    `Warning: no automatic failover: ${service} is read-only on ${readers.join(", ")}, and hb ` +
    `promotes nothing. If ${preferred} fails, no node has the virtual IP until it returns or ` +
    "you promote a replica. hb status warns of each read-only server",
  ];
  return { strict: { database }, preferred, warnings };
}

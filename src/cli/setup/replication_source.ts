/** Checks the claim of `--replicated` for MariaDB and MySQL, before hb writes a new configuration. */
import { shellCommand } from "../../base/mod.ts";
import { mariadbChecksFor, reportsOwnQuorum, reportsSource } from "../check/mariadb_checks.ts";
import { findClient } from "./client_check.ts";
import { abortProcedure, runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { SetupCommandOptions } from "./request.ts";

interface Replication extends Pick<SetupCommandOptions, "hasOwnQuorum"> {
  readonly warnings: readonly string[];
}

/** Aborts if every server reports that it has no source. Warns if that is unknown. */
export async function requireReplicationSource(
  { service, replicated, check }: SetupCommandOptions,
  hosts: readonly RootShellHost[],
): Promise<Replication> {
  if (!replicated || service === null || check === null || hosts.length < 2) {
    return { warnings: [] };
  }
  const client = await findClient(service, check.port, hosts);
  const checks = typeof client === "string" ? null : mariadbChecksFor(shellCommand(client.command));
  // The plan then states that hb does not test the replication.
  if (checks === null) return { warnings: [] };
  const servers = await runAllOrAbort(
    hosts,
    async (host) => ({ name: host.name, ...await host.runUtility(["sh", "-c", checks.sources]) }),
  );
  if (servers.some(({ output }) => reportsSource(output))) {
    return { warnings: [], hasOwnQuorum: servers.every(({ output }) => reportsOwnQuorum(output)) };
  }
  const unknown = servers.filter(({ status }) => status !== 0).map(({ name }) => name);
  if (unknown.length > 0) {
    return {
      warnings: [
        `Warning: replication not verified: root cannot read the replica status of ${service} on ` +
        `${unknown.join(", ")}, and no other server has a replication source. Check that the ` +
        "servers replicate, or clients will lose their writes in a move",
      ],
    };
  }
  abortProcedure([
    `${service} does not replicate: none of ${servers.map(({ name }) => name).join(", ")} has a ` +
    "replication source, or uses Galera or group replication. hb copies no data, so clients " +
    "would lose their writes in a move.",
    "- Set up the replication, and repeat the command.",
    "- If each node may serve its own data, use --local-data instead of --replicated.",
  ].join("\n"));
}

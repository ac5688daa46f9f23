/** Checks the claim of `--replicated` before hb writes a new configuration. */
import {
  lacksChannel,
  mariadbKindOf,
  reportsOwnQuorum,
  reportsSource,
  sourcesQueryOf,
} from "./mariadb_status.ts";
import { findClient } from "./client_check.ts";
import { abortProcedure, runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { RequestedCheck, SetupCommandOptions } from "./request.ts";

const NO_COPY = "hb copies no data, so clients would lose their writes in a move.";

/** Aborts if a server would miss writes, or if hb cannot tell and no option accepts that. */
export async function requireReplicationSource(
  { service, replicated, acceptsLag, check }: SetupCommandOptions,
  resolved: RequestedCheck | null,
  hosts: readonly RootShellHost[],
): Promise<Pick<SetupCommandOptions, "hasOwnQuorum">> {
  if (!replicated || service === null || check === null || hosts.length < 2) return {};
  const unverified = (cause: string, ...remedies: readonly string[]): Record<never, never> =>
    acceptsLag ? {} : abortProcedure([
      `Replication not verified: ${cause}. The virtual IP could go to a server that lacks writes.`,
      ...remedies,
      "- To use your own check, write the configuration and use --config (docs/start/setup.md).",
      "- To accept that a move may lose writes, add --local-data.",
    ].join("\n"));
  const client = await findClient(service, check.port, hosts);
  const kind = typeof client === "string" ? undefined : mariadbKindOf(client.command);
  if (kind === undefined) {
    const why = typeof client === "string" ? `, because ${client}` : "";
    return unverified(`hb cannot read the replication of ${service}${why}`);
  }
  const servers = await runAllOrAbort(
    hosts,
    async (host) => ({
      name: host.name,
      ...await host.runUtility(["sh", "-c", sourcesQueryOf(kind)]),
    }),
  );
  const unknown = servers.filter(({ status }) => status !== 0).map(({ name }) => name);
  if (unknown.length > 0) {
    return unverified(
      `root cannot read the replica status of ${service} on ${unknown.join(", ")}`,
      "- Start the server, and give root a socket login or a password in ~root/.my.cnf.",
    );
  }
  if (servers.every(({ output }) => reportsOwnQuorum(output))) return { hasOwnQuorum: true };
  if (!servers.some(({ output }) => reportsSource(output))) {
    abortProcedure([
      `${service} does not replicate: none of ${
        servers.map(({ name }) => name).join(", ")
      } has a ` +
      `replication source, or uses Galera or group replication. ${NO_COPY}`,
      "- Set up the replication, and repeat the command.",
      "- If each node may serve its own data, use --local-data instead of --replicated.",
    ].join("\n"));
  }
  for (const replica of servers) {
    const source = servers.find((one) =>
      one !== replica && lacksChannel(replica.output, one.output)
    );
    if (source === undefined) continue;
    abortProcedure([
      `${service} on ${replica.name} is writable, but does not replicate from ${source.name}. ${NO_COPY}`,
      "- Start that replication, or turn read_only on for the replica. Then repeat the command.",
    ].join("\n"));
  }
  if (resolved?.database !== undefined) return {};
  return check.kind === "command"
    ? unverified(
      `hb found no writable ${service}, so its check would be only a ping`,
      "- Turn read_only off on the server that takes the writes.",
    )
    : unverified("a TCP check does not read the replication", "- Omit --check.");
}

/** Reads the cluster's status on a host. */
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { parseStatusDocument } from "../daemon_client.ts";
import type { RootShellHost } from "./host.ts";

export const fetchClusterStatusViaHost = async (host: RootShellHost): Promise<StatusDocument> =>
  parseStatusDocument(await host.run("hb status --json")) ??
    host.fail("hb status --json printed no status");

export const fetchClusterSnapshotViaHost = async (
  host: RootShellHost,
): Promise<ClusterStatusSnapshot> => (await fetchClusterStatusViaHost(host)).snapshot;

/** Prepares booted hosts as a pcs guide expects them: hb is installed, and there is no cluster. */
import { HB } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { expectExit } from "./expect_exit.ts";
import { enableSsh } from "./ssh_access.ts";
import { serveHostName } from "./host_scenario.ts";

export async function prepareHostsForPcs(hosts: readonly BootedHost[]): Promise<void> {
  await enableSsh(hosts);
  await Promise.all(hosts.map(async (host) => {
    await serveHostName(host);
    await host.copy(HB[0], "/root/hb", 0o755);
    await host.shell("/root/hb install && ! command -v pacemakerd");
  }));
}

/** Runs a pcs command that must succeed. */
export const runPcs = (host: BootedHost, line: string, ...output: readonly RegExp[]) =>
  expectExit(host.run("pcs", ...line.split(" ")), 0, ...output);

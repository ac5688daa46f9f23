/**
 * `deno task bench setup-floor [EXECUTABLE]`: the cost of `hb setup` beside many TLS sites, and that
 * of one syntax test on each host. See tests/bench/README.md.
 */
import type { HbExecutableArgv } from "../../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../../tools/command.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { processorTimeOf } from "../deploy_floor.ts";
import { prepareHosts, SETUP_COMMAND, writeSites } from "../large_deploy.ts";
import { type Pair, printHeader, printRow } from "./row.ts";

const SITES: Pair = [200, 2000];

export async function compareSetupWithFloor(hb: HbExecutableArgv): Promise<void> {
  const problem = await bootProblem();
  if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
  const [small, large] = [await measure(hb, SITES[0]), await measure(hb, SITES[1])];
  printHeader();
  printRow({
    operation: "`setup`",
    sizes: SITES,
    unit: "sites",
    costs: [small.setup, large.setup],
    floor: ["`nginx -t`", large.floor],
  });
}

async function measure(
  hb: HbExecutableArgv,
  sites: number,
): Promise<Readonly<Record<"setup" | "floor", number>>> {
  const lab = await BootedLab.open(hb, 2);
  try {
    const { hosts } = lab;
    await prepareHosts(hosts, hb[0]);
    await writeSites(hosts, { sites, versions: 6 });
    for (const host of hosts) await host.shell("systemctl restart nginx");
    const floor = await costOf(hosts, "nginx -t && ssh n2 nginx -t");
    return { floor, setup: await costOf(hosts, SETUP_COMMAND) };
  } finally {
    await lab.close();
  }
}

/** The command runs as a unit, so that the host's control group includes it. */
async function costOf(hosts: readonly BootedHost[], command: string): Promise<number> {
  const before = processorTimeOf(hosts);
  await hosts[0]!.shell(`systemd-run -q --wait --pipe -p User=root sh -c '${command}'`);
  return processorTimeOf(hosts) - before;
}

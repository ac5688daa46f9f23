/**
 * `deno task bench moves [MOVES]`: counts the failed requests and cut transfers in planned moves,
 * and in a reboot of each node, for the README's cluster and for keepalived.
 */
import { type HbExecutableArgv, labNow, sleepMillis } from "../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../support/lab/booted_host.ts";
import { BootedLab } from "../support/lab/booted_lab.ts";
import { GATEWAY } from "../support/lab/nmcli.ts";
import { installTransferSite, type Transfer, Transfers } from "../support/lab/transfers.ts";
import { enableSsh } from "../system/hosts/ssh_access.ts";
import { BENCHMARK_VIRTUAL_IP } from "./contenders.ts";
import { type ClusterManager, clusterManagers } from "./incidents/clusters.ts";

/** Shorter than a transfer, so that a virtual IP also returns to a node that is draining. */
const MOVE_INTERVAL = 3000;
/** Long enough for keepalived to elect a master. */
const SETTLE_TIME = 6000;

interface Commands {
  readonly move: (from: BootedHost, to: BootedHost) => Promise<unknown>;
  readonly standby: string;
  readonly online: string;
}

const COMMANDS: Readonly<Record<string, Commands>> = {
  hb: {
    move: (from, to) => from.shell(`hb move web ${to.name}`),
    standby: "hb standby",
    online: "until hb online; do sleep 0.5; done",
  },
  keepalived: {
    // n1 has the higher priority, so it takes the address back when it starts.
    move: (from, to) =>
      from.name === "n1"
        ? from.shell("systemctl stop keepalived")
        : to.shell(`systemctl start keepalived
          until ip address | grep -q ${BENCHMARK_VIRTUAL_IP}; do sleep 0.05; done`),
    standby: "systemctl stop keepalived",
    online: "systemctl start keepalived",
  },
};

export async function comparePlannedMoves(hb: HbExecutableArgv, moves: number): Promise<void> {
  console.log("| Manager | Work | Failed requests | Cut transfers | Slowest request |");
  for (const manager of clusterManagers(hb[0])) {
    const commands = COMMANDS[manager.name];
    if (commands === undefined) continue;
    const lab = await BootedLab.open(hb, 2);
    const transfers = new Transfers(lab, [BENCHMARK_VIRTUAL_IP]);
    try {
      await measure(lab, manager, commands, transfers, moves);
    } finally {
      await transfers.end();
      await lab.close();
    }
  }
}

async function measure(
  lab: BootedLab,
  { title, setUp }: ClusterManager,
  { move, standby, online }: Commands,
  transfers: Transfers,
  moves: number,
): Promise<void> {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  await enableSsh(lab.hosts);
  for (const host of lab.hosts) {
    await installTransferSite(host);
    await host.shell(`ip route replace default via ${GATEWAY}`);
  }
  await setUp(lab.hosts);
  await sleepMillis(SETTLE_TIME);
  await transfers.start();
  const row = async (work: string, run: () => Promise<void>): Promise<void> => {
    const began = labNow();
    await run();
    await transfers.settle();
    console.log(`| ${title} | ${work} | ${cells(transfers.all.filter(({ at }) => at > began))} |`);
  };
  await row(`${moves} moves`, async () => {
    for (let done = 0; done < moves; done++) {
      await (done % 2 === 0 ? move(n1, n2) : move(n2, n1));
      await sleepMillis(MOVE_INTERVAL);
    }
  });
  await row("standby and reboot of each node", async () => {
    for (const host of lab.hosts) {
      await host.shell(standby);
      await host.run("systemctl", "reboot");
      await host.booted();
      await host.shell(`ip route replace default via ${GATEWAY}; ${online}`);
      await sleepMillis(SETTLE_TIME);
    }
  });
}

function cells(all: readonly Transfer[]): string {
  const requests = all.filter(({ kind }) => kind === "request");
  const long = all.filter(({ kind }) => kind !== "request");
  const failed = (some: readonly Transfer[]): string =>
    `${some.filter(({ problem }) => problem).length} of ${some.length}`;
  const slowest = Math.max(...requests.map(({ began, at }) => at - began));
  return `${failed(requests)} | ${failed(long)} | ${(slowest / 1000).toFixed(1)} s`;
}

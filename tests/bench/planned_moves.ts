/**
 * `deno task bench moves [MOVES [PROXY]]`: counts the failed requests and cut transfers in planned
 * moves, a standby and a reboot, for the README's cluster with and without `drain`, and keepalived.
 */
import { type HbExecutableArgv, labNow, sleepMillis } from "../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../support/lab/booted_host.ts";
import { BootedLab } from "../support/lab/booted_lab.ts";
import { GATEWAY } from "../support/lab/nmcli.ts";
import { installTransferSite, type Proxy } from "../support/lab/transfer_site.ts";
import { type Transfer, Transfers } from "../support/lab/transfers.ts";
import { enableSsh } from "../system/hosts/ssh_access.ts";
import { BENCHMARK_VIRTUAL_IP } from "./contenders.ts";
import { type ClusterManager, clusterManagers } from "./incidents/clusters.ts";

/** Shorter than a transfer, so that a virtual IP also returns to a node that is draining. */
const MOVE_INTERVAL = 3000;
/** Long enough for keepalived to elect a master. */
const SETTLE_TIME = 6000;

interface Contender {
  readonly title: string;
  /** The name of its `ClusterManager`. */
  readonly manager: string;
  readonly afterSetUp?: string;
  readonly move: (from: BootedHost, to: BootedHost) => Promise<unknown>;
  readonly standby: string;
  readonly online: string;
}

const HB: Contender = {
  title: "hb",
  manager: "hb",
  move: (from, to) => from.shell(`hb move web ${to.name}`),
  standby: "hb standby",
  online: "hb online",
};

const CONTENDERS: readonly Contender[] = [
  HB,
  { ...HB, title: "hb, no drain", afterSetUp: "hb set resource.vip.params.drain off" },
  {
    title: "keepalived",
    manager: "keepalived",
    // n1 has the higher priority, so it takes the address back when it starts.
    move: (from, to) =>
      from.name === "n1"
        ? from.shell("systemctl stop keepalived")
        : to.shell(`systemctl start keepalived
          until ip address | grep -q ${BENCHMARK_VIRTUAL_IP}; do sleep 0.05; done`),
    standby: "systemctl stop keepalived",
    online: "systemctl start keepalived",
  },
];

const COLUMNS: Readonly<Record<string, readonly Transfer["kind"][]>> = {
  "New connections": ["request"],
  "Keep-alive": ["keepalive"],
  "HTTP/2": ["http2"],
  "Transfers": ["download", "upload", "websocket"],
};

const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(" | ")} |`);

export async function comparePlannedMoves(
  hb: HbExecutableArgv,
  moves: number,
  only?: string,
): Promise<void> {
  printRow(["Proxy", "Work", "Manager", ...Object.keys(COLUMNS), "Slowest request"]);
  for (const proxy of (["nginx", "haproxy"] as const).filter((one) => one === (only ?? one))) {
    for (const contender of CONTENDERS) {
      const manager = clusterManagers(hb[0], proxy).find(({ name }) => name === contender.manager)!;
      const lab = await BootedLab.open(hb, 2);
      const transfers = new Transfers(lab, [BENCHMARK_VIRTUAL_IP]);
      try {
        await measure(lab, proxy, manager, contender, transfers, moves);
      } finally {
        await transfers.end();
        await lab.close();
      }
    }
  }
}

async function measure(
  lab: BootedLab,
  proxy: Proxy,
  { setUp }: ClusterManager,
  { title, afterSetUp = "true", move, standby, online }: Contender,
  transfers: Transfers,
  moves: number,
): Promise<void> {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  const active = async (): Promise<BootedHost> =>
    (await n1.shell("ip address show eth0")).includes(BENCHMARK_VIRTUAL_IP) ? n1 : n2;
  await enableSsh(lab.hosts);
  const authority = await installTransferSite(lab.hosts, proxy, [BENCHMARK_VIRTUAL_IP]);
  for (const host of lab.hosts) await host.shell(`ip route replace default via ${GATEWAY}`);
  await setUp(lab.hosts);
  await n1.shell(afterSetUp);
  await sleepMillis(SETTLE_TIME);
  await transfers.start(authority);
  /** `run` returns the name of its work. */
  const row = async (run: () => Promise<string>): Promise<void> => {
    const began = labNow();
    const work = await run();
    await transfers.settle();
    const ended = transfers.all.filter(({ at }) => at > began);
    printRow([proxy, work, title, ...cells(ended)]);
    const problems = new Set(
      ended.flatMap(({ kind, problem }) => problem ? `${kind}: ${problem}` : []),
    );
    for (const problem of problems) console.error(`  ${problem}`);
  };
  await row(async () => {
    for (let done = 0; done < moves; done++) {
      await (done % 2 === 0 ? move(n1, n2) : move(n2, n1));
      await sleepMillis(MOVE_INTERVAL);
    }
    return `${moves} moves`;
  });
  const resting = await active();
  await row(async () => {
    const began = labNow();
    await resting.shell(standby);
    const took = seconds(labNow() - began);
    await sleepMillis(MOVE_INTERVAL);
    return `Standby, ${took}`;
  });
  await resting.shell(online);
  await sleepMillis(SETTLE_TIME);
  await transfers.settle();
  await row(async () => {
    const host = await active();
    await host.run("systemctl", "reboot");
    await host.booted();
    await host.shell(`ip route replace default via ${GATEWAY}`);
    await sleepMillis(SETTLE_TIME);
    return "Reboot";
  });
}

const seconds = (time: number): string => `${(time / 1000).toFixed(1)} s`;

function cells(all: readonly Transfer[]): readonly string[] {
  const failures = Object.values(COLUMNS).map((kinds) => {
    const some = all.filter(({ kind }) => kinds.includes(kind));
    return `${some.filter(({ problem }) => problem).length} of ${some.length}`;
  });
  const short = all.filter(({ kind }) => !COLUMNS["Transfers"]?.includes(kind));
  return [...failures, seconds(Math.max(...short.map(({ began, at }) => at - began)))];
}

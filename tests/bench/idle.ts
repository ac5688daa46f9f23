/** Measures the CPU time, memory and network traffic of an idle daemon. */
import {
  DemoLab,
  type HbExecutableArgv,
  labClusterToml,
  type LabNode,
  labNow,
  sleepMillis,
} from "../../src/cli/demo/lab/mod.ts";
import type { BenchmarkRow } from "./table.ts";

const MEASURED = 20_000;
const SETTLED = 5000;
/** Clock ticks per second, the unit of CPU time in /proc. */
const TICKS = 100;

/** Measures both daemons of a two-node cluster while no client sends requests. */
export async function measureIdleCost(hb: HbExecutableArgv): Promise<readonly BenchmarkRow[]> {
  const lab = await DemoLab.open({ hb, nodes: 2 });
  try {
    await lab.configure(labClusterToml({
      nodes: lab.names,
      directory: lab.directory,
      defaults: 'monitor = "1s"',
      groups: [{
        name: "web",
        address: "10.77.0.200",
        agent: `lsb:${lab.service}`,
        prefer: ["n1"],
      }],
    }));
    lab.nodes.forEach((node) => node.start());
    await Promise.all(lab.nodes.map((node) => node.sees("web", "n1", 30_000)));
    await sleepMillis(SETTLED);
    const rows = [];
    for (const node of lab.nodes) rows.push(...await costs(node));
    return rows;
  } finally {
    await lab.close();
  }
}

async function costs(node: LabNode): Promise<readonly BenchmarkRow[]> {
  const { pid } = node.daemon;
  const role = node.name === "n1" ? "idle, active node, monitors every 1 s" : "idle, standby node";
  const [before, began] = [await used(pid), labNow()];
  await sleepMillis(MEASURED);
  const [after, seconds] = [await used(pid), (labNow() - began) / 1000];
  const share = (after.ticks - before.ticks) / TICKS / seconds * 100;
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  const smaps = await Deno.readTextFile(`/proc/${pid}/smaps_rollup`);
  const megabytes = (text: string, field: string) =>
    `${
      (Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0) / 1024).toFixed(1)
    } MB`;
  return [
    {
      what: `${role}: CPU`,
      hb: `${share.toFixed(2)} % of a core`,
      aim: "≤ 0.5 %",
    },
    {
      what: `${role}: memory`,
      hb: `RSS ${megabytes(status, "VmRSS")}, RssAnon ${megabytes(status, "RssAnon")}, PSS ${
        megabytes(smaps, "Pss")
      }`,
      aim: "",
    },
    {
      what: `${role}: sent`,
      hb: `${((after.packets - before.packets) / seconds).toFixed(1)} packets/s, ${
        Math.round((after.bytes - before.bytes) / seconds)
      } bytes/s`,
      aim: "",
    },
  ];
}

/** Returns the daemon's CPU time, and the packets and bytes that its host has sent on eth0. */
async function used(pid: number): Promise<{ ticks: number; packets: number; bytes: number }> {
  const stat = (await Deno.readTextFile(`/proc/${pid}/stat`)).split(") ")[1]?.split(" ") ?? [];
  const eth0 = /eth0:\s*(.*)/.exec(await Deno.readTextFile(`/proc/${pid}/net/dev`))?.[1] ?? "";
  const counters = eth0.split(/\s+/).map(Number);
  return {
    ticks: Number(stat[11]) + Number(stat[12]),
    bytes: counters[8] ?? 0,
    packets: counters[9] ?? 0,
  };
}

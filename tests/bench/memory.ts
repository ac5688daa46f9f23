/**
 * Samples the daemons' memory during continuous moves, status requests and health checks,
 * and then while they are idle.
 */
import { sendControlRequest } from "../../src/daemon/mod.ts";
import {
  DemoLab,
  type HbExecutableArgv,
  labClusterToml,
  type LabNode,
  labNow,
  sleepMillis,
} from "../../src/cli/demo/lab/mod.ts";
import { BENCHMARK_VIRTUAL_IP } from "./contenders.ts";

const SAMPLES = 10;
const IDLE_SAMPLES = 2;
const DEADLINE = 30_000;
const BETWEEN_MOVES = 400;
const LISTEN = "127.0.0.1:7694";
const SCRAPE = "curl -fsS --fail-early --noproxy 127.0.0.1 -H 'Accept: text/html' " +
  `'http://${LISTEN}/{metrics,api/v1/status,}' >/dev/null`;

/** Prints one row of a Markdown table for each sample. */
export async function measureMemory(hb: HbExecutableArgv, minutes: number): Promise<void> {
  const lab = await DemoLab.open({ hb, nodes: 2 });
  try {
    await startCluster(lab);
    printRow(["Time", "Moves", ...lab.names.flatMap((name) => [`RssAnon ${name}`, "Descriptors"])]);
    printRow(Array(2 + 2 * lab.nodes.length).fill("---"));
    const began = labNow();
    let moves = 0;
    for (let sample = 0; sample <= SAMPLES + IDLE_SAMPLES; sample += 1) {
      const due = began + minutes * 60_000 * sample / SAMPLES;
      if (sample > SAMPLES) await sleepMillis(due - labNow());
      while (sample <= SAMPLES && labNow() < due) {
        for (const node of lab.nodes.toReversed()) {
          await moveTo(node);
          moves += 1;
          await node.shell(SCRAPE);
          await sleepMillis(BETWEEN_MOVES);
        }
      }
      printRow([`${Math.round((labNow() - began) / 1000)} s`, moves, ...lab.nodes.flatMap(usage)]);
    }
  } finally {
    await lab.close();
  }
}

async function startCluster(lab: DemoLab): Promise<void> {
  await lab.configure(labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    keepalive: "50ms",
    deadtime: "3s",
    initdead: "10s",
    defaults: 'monitor = "1s"',
    more: `[status]\nlisten = "${LISTEN}"\n`,
    groups: [{
      name: "web",
      address: BENCHMARK_VIRTUAL_IP,
      agent: "lsb:nginx",
      more: 'check = { http = "http://127.0.0.1/", interval = "200ms" }',
      prefer: ["n1"],
    }],
  }));
  for (const node of lab.nodes) node.start();
  for (const node of lab.nodes) await node.sees("web", "n1", DEADLINE);
}

/**
 * Moves the resource `web` to the node. It uses the control socket directly, because starting an
 * `hb move` process would cost more than the move itself.
 */
async function moveTo(node: LabNode): Promise<void> {
  const body = { resource: "web", node: node.name };
  const answer = await sendControlRequest(node.socket, "POST", "/control/move", body);
  if (!answer.ok || answer.value.status >= 300) {
    const reason = JSON.stringify(answer);
    throw new Error(`Cannot move web to ${node.name}: ${reason}\n${await node.diagnostics()}`);
  }
  await node.sees("web", node.name, DEADLINE);
}

function usage({ daemon: { pid } }: LabNode): readonly [memory: string, descriptors: number] {
  const kilobytes = /^RssAnon:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))?.[1];
  const descriptors = [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
  return [`${(Number(kilobytes) / 1024).toFixed(1)} MB`, descriptors];
}

function printRow(cells: readonly (string | number)[]): void {
  console.log(`| ${cells.join(" | ")} |`);
}

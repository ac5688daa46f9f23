/** The costs of the commands and requests that need a running cluster. */
import {
  DemoLab,
  type HbExecutableArgv,
  labClusterToml,
  type LabNode,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import type { ResourceView } from "../../../src/engine/node/mod.ts";
import { repeatedHistory, ROLES, type Service, servicesOf, tomlTables } from "./inputs.ts";
import { commandCost, DaemonMeter, leastOf } from "./processor_time.ts";
import { atBothSizes, type Pair, type Row } from "./row.ts";

/** The larger file is close to the size that `hb apply` accepts. */
const GROUPS: Pair = [12, 120];
const EVENTS: Pair = [2500, 25_000];
const DEADLINE = 300_000;
const LISTEN = "127.0.0.1:7694";
const REQUESTS = 10;

const INIT_SCRIPT = `#!/bin/sh
state=/run/\${0##*/}.started
case $1 in
  start) : >$state ;;
  stop) rm -f $state ;;
  status) test -e $state || exit 3 ;;
esac
`;

const PARSE_HISTORY = `for (const path of Deno.args) {
  Deno.readTextFileSync(path).trim().split("\\n").map((line) => JSON.parse(line));
}`;

/** Each operation that the table shows, with its floor. */
const FLOORS = {
  "`set`": "`check`",
  "`apply`": "`check`",
  "`move`": null,
  "`report`": null,
  "`status`": "`version`",
  "`status --json`": "`version`",
  "`crm_mon`": "`version`",
  "Status page": "JSON",
  "`/metrics`": "JSON",
} as const;
type Shown = keyof typeof FLOORS;
type Costs = Readonly<Record<Shown | NonNullable<typeof FLOORS[Shown]>, number>>;

export async function* clusterCosts(hb: HbExecutableArgv): AsyncGenerator<Row> {
  const [small, why] = await withCluster(
    hb,
    GROUPS[0],
    async (cluster) => [await measureOperations(cluster), await measureWhy(cluster)] as const,
  );
  yield why;
  const large = await withCluster(hb, GROUPS[1], measureOperations);
  for (const operation of Object.keys(FLOORS) as Shown[]) {
    const floor = FLOORS[operation];
    yield {
      operation,
      sizes: [GROUPS[0] * (1 + ROLES.length), GROUPS[1] * (1 + ROLES.length)],
      unit: "resources",
      costs: [small[operation], large[operation]],
      ...floor !== null && { floor: [floor, large[floor]] },
    };
  }
}

interface Cluster {
  /** The node that runs the commands. */
  readonly node: LabNode;
  readonly services: readonly Service[];
  readonly text: string;
  readonly meter: DaemonMeter;
}

async function withCluster<Value>(
  hb: HbExecutableArgv,
  size: number,
  use: (cluster: Cluster) => Promise<Value>,
): Promise<Value> {
  const lab = await DemoLab.open({ hb, nodes: 2 });
  try {
    const services = servicesOf(size);
    const text = labClusterToml({
      nodes: lab.names,
      directory: lab.directory,
      keepalive: "500ms",
      deadtime: "10s",
      initdead: "30s",
      // Monitors would hide the cost of an operation.
      defaults: 'monitor = "1h"',
      more: `[status]\nlisten = "${LISTEN}"\n\n${tomlTables(services)}`,
      groups: [],
    });
    await lab.configure(text);
    for (const node of lab.nodes) {
      for (const name of services.flatMap(({ programs }) => programs)) {
        Deno.writeTextFileSync(`${node.directory}/init.d/${name}`, INIT_SCRIPT, { mode: 0o755 });
      }
      await startManually(node, services.filter(({ home }) => home === node.name));
    }
    for (const node of lab.nodes) node.start();
    const node = lab.node(1);
    await awaitStart(node);
    const meter = await DaemonMeter.calibrate(lab.nodes.map(({ daemon }) => daemon.pid));
    return await use({ node, services, text, meter });
  } finally {
    await lab.close();
  }
}

/** hb adopts running services, which takes half as long as their start. */
async function startManually(node: LabNode, services: readonly Service[]): Promise<void> {
  const addresses = services.map(({ address }) => `address add ${address}/32 dev eth0`);
  const states = services.flatMap(({ programs }) => programs.map((one) => `/run/${one}.started`));
  await node.shell(`echo '${addresses.join("\n")}' | ip -batch - && touch ${states.join(" ")}`);
}

/** Polls slowly, because each status of a large cluster delays the start. */
async function awaitStart(node: LabNode): Promise<void> {
  const isProbed = ({ on }: ResourceView): boolean =>
    on.filter(({ state }) => state !== "unknown").length === 2;
  const isStarted = async () =>
    (await node.status())?.snapshot.units
      .every(({ holder, resources }) => holder !== null && resources.every(isProbed)) ?? false;
  await until("all groups run", DEADLINE, isStarted, () => node.diagnostics(), 1000);
}

const hbCost = ({ node, meter }: Cluster, ...args: readonly string[]): Promise<number> =>
  meter.including(() => commandCost(node.space.enter([...node.executable, ...args])));

async function measureOperations(cluster: Cluster): Promise<Costs> {
  const { node, services, text, meter } = cluster;
  const { name, programs: [program] } = services[0]!;
  const [active, edited] = [`${node.directory}/cluster.toml`, `${node.directory}/edited.toml`];
  const command = (...args: readonly string[]) => leastOf(() => hbCost(cluster, ...args));
  const request = async (path: string) =>
    await leastOf(() =>
      meter.including(async () => {
        const urls = ` http://${LISTEN}${path}`.repeat(REQUESTS);
        await node.shell(`curl -fsS --noproxy '*' -H 'Accept: text/html' ${urls} >/dev/null`);
        return 0;
      })
    ) / REQUESTS;
  return {
    "`version`": await command("version"),
    "`check`": await command("check", active),
    "`set`": await leastOf((round) =>
      hbCost(cluster, "set", `resource.${program}.monitor`, `${round + 2}h`)
    ),
    "`apply`": await leastOf((round) => {
      const agent = `agent = "lsb:${program}"`;
      Deno.writeTextFileSync(edited, text.replace(agent, `${agent}\nmonitor = "${round + 10}h"`));
      return hbCost(cluster, "apply", edited);
    }),
    "`move`": await leastOf((round) => hbCost(cluster, "move", name, round % 2 ? "n1" : "n2")),
    "`report`": await command("report", "--here", "--config", active, "--state", node.state),
    "`status`": await command("status"),
    "`status --json`": await command("status", "--json"),
    "`crm_mon`": await command("tool", "crm_mon", "-1"),
    "JSON": await request("/api/v1/status"),
    "Status page": await request("/"),
    "`/metrics`": await request("/metrics"),
  };
}

/** Fills both history files with copies of the events that the cluster has recorded. */
async function measureWhy(cluster: Cluster): Promise<Row> {
  const path = `${cluster.node.state}/history.jsonl`;
  const recorded = Deno.readTextFileSync(path).trim().split("\n");
  const costs = await atBothSizes(EVENTS, (size) => {
    const lines = [...repeatedHistory(recorded, size - recorded.length), ...recorded];
    Deno.writeTextFileSync(`${path}.old`, `${lines.slice(0, size / 2).join("\n")}\n`);
    Deno.writeTextFileSync(path, `${lines.slice(size / 2).join("\n")}\n`);
    return leastOf(() => hbCost(cluster, "why"));
  });
  const parse = [Deno.execPath(), "eval", "--no-config", PARSE_HISTORY, `${path}.old`, path];
  const floor = await leastOf(() => commandCost(parse));
  return { operation: "`why`", sizes: EVENTS, unit: "events", costs, floor: ["parsing", floor] };
}

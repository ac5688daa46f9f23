/**
 * The cases of the default benchmark. Each creates its own lab, causes one event and measures one
 * duration.
 */
import {
  DemoLab,
  type HbExecutableArgv,
  type LabClusterOptions,
  labClusterToml,
  type LabHttpPoller,
  type LabNode,
  labNow,
  sleepMillis,
  until,
} from "../../src/cli/demo/lab/mod.ts";
import { DatagramRecorder } from "../support/lab/datagrams.ts";
import { type AddressMonitor, monitorAddresses } from "../support/lab/address_monitor.ts";

const ADDRESS = "10.77.0.200";
const UNIT = "web";
const PORT = 694;
const TIMEOUT = 30_000;
/**
 * How long the cluster stays idle before and after a fault or move, in milliseconds. This keeps
 * other activity out of the measured downtime.
 */
const QUIET = 1500;

export interface BenchmarkCase {
  readonly what: string;
  readonly aim: string;
  /** Returns the measured duration in milliseconds. */
  readonly measure: (hb: HbExecutableArgv) => Promise<number>;
}

interface Stage {
  readonly lab: DemoLab;
  readonly n1: LabNode;
  readonly n2: LabNode;
  readonly probe: LabHttpPoller;
  readonly addressMonitor: AddressMonitor;
}

export const BENCHMARK_CASES: readonly BenchmarkCase[] = [
  {
    what: "cold start of two nodes: until the first response",
    aim: "≤ 1500 ms",
    measure: (hb) =>
      staged(hb, {}, async ({ lab, probe }) => {
        const began = labNow();
        lab.nodes.forEach((node) => node.start());
        await until("the client gets a response", TIMEOUT, () => probe.last !== null);
        return (probe.answers[0]?.at ?? began) - began;
      }),
  },
  {
    what: "crash: downtime",
    aim: "≤ 1100 ms",
    measure: (hb) => gapOf(hb, {}, "n2", ({ n1 }) => n1.crash()),
  },
  {
    what: "planned stop (SIGTERM): downtime",
    aim: "≤ 100 ms",
    measure: (hb) => gapOf(hb, {}, "n2", ({ n1 }) => n1.stop()),
  },
  {
    what: "planned move (standby): downtime",
    aim: "≤ 100 ms",
    measure: (hb) => gapOf(hb, {}, "n2", ({ n1 }) => n1.hb("standby", "n1")),
  },
  {
    what: "nginx killed, restarted in place: downtime",
    aim: "",
    measure: (hb) => gapOf(hb, { defaults: MONITOR_EVERY_SECOND }, "n1", killNginx),
  },
  {
    what: "nginx killed, moved: downtime",
    aim: "",
    measure: (hb) =>
      gapOf(hb, { defaults: `${MONITOR_EVERY_SECOND}\nmigration_threshold = 1` }, "n2", killNginx),
  },
  {
    what: "daemon killed: from its next start to its first heartbeat",
    aim: "≤ 150 ms",
    measure: (hb) => running(hb, {}, timeFirstHeartbeat),
  },
  {
    what: "partition ends: downtime",
    aim: "≤ 300 ms",
    measure: (hb) =>
      running(hb, {}, async (stage) => {
        const { healed } = await partitionAndRepair(stage);
        await sleepMillis(QUIET);
        return stage.probe.longestGap(healed);
      }),
  },
  {
    what: "partition ends: until one node is active",
    aim: "≤ 300 ms",
    measure: (hb) =>
      running(hb, {}, async (stage) => {
        const { healed, alone } = await partitionAndRepair(stage);
        return alone - healed;
      }),
  },
  {
    what: "200 resources on two nodes: from the start until all run",
    aim: "",
    measure: (hb) => staged(hb, { more: MANY.map(littleResource).join("") }, startMany),
  },
];

const MANY = Array.from({ length: 200 }, (_, index) => `little${index}`);

const littleResource = (name: string): string =>
  `[[resource]]\nname = "${name}"\nagent = "lsb:${name}"\nmonitor = "off"\n`;

/**
 * Times the start of many init scripts. They only create a state file, so the result is hb's own
 * overhead.
 */
async function startMany({ lab, n1 }: Stage): Promise<number> {
  for (const node of lab.nodes) {
    await node.shell(`cat >/etc/init.d/little <<'END'
#!/bin/sh
state=/run/$(basename $0)
case $1 in start) : >$state ;; stop) rm -f $state ;; *) [ -e $state ] || exit 3 ;; esac
END
      chmod 755 /etc/init.d/little
      for name in ${MANY.join(" ")}; do ln /etc/init.d/little /etc/init.d/$name; done`);
  }
  const began = labNow();
  lab.nodes.forEach((node) => node.start());
  await until(
    "all resources run",
    4 * TIMEOUT,
    async () => {
      const units = (await n1.status())?.snapshot.units ?? [];
      return units.length > MANY.length && units.every(({ holders }) => holders.length > 0);
    },
    () => n1.diagnostics(),
    250,
  );
  return labNow() - began;
}

/**
 * Measures the time from launching a daemon (including its shell) to its first heartbeat. A UDP
 * listener replaces the peer's daemon to receive that heartbeat.
 */
async function timeFirstHeartbeat({ n1, n2 }: Stage): Promise<number> {
  await n2.killDaemon();
  const listener = new DatagramRecorder(n2.space, PORT);
  n2.spared.add(listener.pid);
  try {
    await until("n2 receives a heartbeat", TIMEOUT, () => listener.firstAfter(0) !== null);
    await n1.killDaemon();
    await sleepMillis(QUIET);
    const began = labNow();
    n1.start();
    const first = () => listener.firstAfter(began);
    return await until(
      "n2 receives a heartbeat from the restarted daemon",
      TIMEOUT,
      first,
      () => n1.diagnostics(),
      2,
    ) - began;
  } finally {
    await listener.end();
  }
}

/** The same monitor interval as in the Pacemaker benchmark, so that the results are comparable. */
const MONITOR_EVERY_SECOND = 'monitor = "1s"';

function killNginx({ n1 }: Stage): Promise<void> {
  n1.killAll("nginx");
  return Promise.resolve();
}

/**
 * Causes a split brain by disconnecting n1, and then reconnects n1. Returns when it was reconnected
 * (`healed`) and when the split brain ended (`alone`).
 */
async function partitionAndRepair(
  { n1, probe, addressMonitor }: Stage,
): Promise<{ readonly healed: number; readonly alone: number }> {
  const cut = labNow();
  await n1.disconnectSilently();
  await until("n2 answers", TIMEOUT, () => probe.firstFrom("n2", cut) !== null);
  await sleepMillis(QUIET);
  const healed = labNow();
  await n1.reconnectSilently();
  await until(
    "exactly one node is active",
    TIMEOUT,
    () => addressMonitor.nodesWith(ADDRESS).length === 1,
    () => "",
    2,
  );
  return { healed, alone: labNow() };
}

/**
 * Runs `event` and returns the longest downtime that the client sees. The measurement ends once the
 * client gets steady replies from the expected node, whose name is in `then`.
 */
function gapOf(
  hb: HbExecutableArgv,
  cluster: Partial<LabClusterOptions>,
  then: string,
  event: (stage: Stage) => Promise<unknown>,
): Promise<number> {
  return running(hb, cluster, async (stage) => {
    const began = labNow();
    await event(stage);
    await until(
      `${then} answers`,
      TIMEOUT,
      () =>
        stage.probe.last?.from === then && stage.probe.longestGap(labNow() - 200) < 150 &&
        labNow() - began > QUIET,
      () => stage.n2.diagnostics(),
    );
    return stage.probe.longestGap(began);
  });
}

/** Starts a two-node cluster, waits until n1 answers the HTTP client, and then calls `measure`. */
function running(
  hb: HbExecutableArgv,
  cluster: Partial<LabClusterOptions>,
  measure: (stage: Stage) => Promise<number>,
): Promise<number> {
  return staged(hb, cluster, async (stage) => {
    stage.lab.nodes.forEach((node) => node.start());
    await Promise.all(stage.lab.nodes.map((node) => node.sees(UNIT, "n1", TIMEOUT)));
    await until("n1 answers", TIMEOUT, () => stage.probe.last?.from === "n1");
    await sleepMillis(QUIET);
    return await measure(stage);
  });
}

async function staged(
  hb: HbExecutableArgv,
  cluster: Partial<LabClusterOptions>,
  measure: (stage: Stage) => Promise<number>,
): Promise<number> {
  const lab = await DemoLab.open({ hb, nodes: 2 });
  try {
    await lab.configure(labClusterToml({
      nodes: lab.names,
      directory: lab.directory,
      groups: [{ name: UNIT, address: ADDRESS, agent: `lsb:${lab.service}`, prefer: ["n1"] }],
      ...cluster,
    }));
    const probe = lab.probe(ADDRESS);
    const addressMonitor = monitorAddresses(lab);
    return await measure({ lab, n1: lab.node(1), n2: lab.node(2), probe, addressMonitor });
  } finally {
    await lab.close();
  }
}

/**
 * Runs hb in one cluster with Debian's Heartbeat 3.0.6, on real kernels. Each takes over from the
 * other in every possible way, and a live cluster is migrated from Heartbeat to hb.
 *
 * Heartbeat's side of a takeover is a chain of shell scripts, which is slow on a busy machine. The
 * tests therefore only print the downtime, and assert which nodes had the address in which order.
 */
import { assertEquals, assertMatch } from "@std/assert";
import {
  type DemoLab,
  labClusterToml,
  type LabHttpPoller,
  type LabNode,
  labNow,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import {
  HEARTBEAT_EXECUTABLE,
  HeartbeatNode,
  type HeartbeatSettings,
  installHeartbeat,
} from "./heartbeat_node.ts";
import {
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { type AddressMonitor, monitorAddresses } from "../../support/lab/address_monitor.ts";

/**
 * The deadtime in seconds. It is long enough that a busy machine causes no node to be declared
 * dead.
 */
const DEADTIME = 4;

interface Beside {
  readonly lab: DemoLab;
  readonly n1: LabNode;
  readonly n2: LabNode;
  /** The Heartbeat installations on n1 and n2. Each test starts those that it needs. */
  readonly heartbeats: readonly [HeartbeatNode, HeartbeatNode];
  readonly probe: LabHttpPoller;
  readonly addressMonitor: AddressMonitor;
  /** The cluster.toml without [compat], for use after the migration. */
  readonly plain: string;
}

function besideHeartbeat(
  name: string,
  autoFailback: HeartbeatSettings["autoFailback"],
  play: (beside: Beside) => Promise<void>,
): void {
  scenario(
    name,
    { needs: { ifconfig: "net-tools", [HEARTBEAT_EXECUTABLE]: "heartbeat" }, rootOnly: true },
    async (lab) => {
      const [n1, n2] = [lab.node(1), lab.node(2)];
      const heartbeats = [new HeartbeatNode(n1), new HeartbeatNode(n2)] as const;
      for (const node of lab.nodes) {
        await installHeartbeat(node, {
          autoFailback,
          haresources: [`n1 IPaddr::${SERVICE_ADDRESS}/24/eth0 ${lab.service}`],
          addresses: ["10.77.0.1", "10.77.0.2"],
          deadtime: DEADTIME,
        });
      }
      const plain = labClusterToml({
        nodes: lab.names,
        directory: lab.directory,
        deadtime: `${DEADTIME}s`,
        initdead: `${DEADTIME * 2}s`,
        autoFailback: autoFailback === "on",
        groups: [{
          name: GROUP_NAME,
          address: SERVICE_ADDRESS,
          agent: `lsb:${lab.service}`,
          prefer: ["n1"],
        }],
      });
      const legacy = `legacy_failback = ${autoFailback === "legacy"}`;
      await lab.configure(`${plain}\n[compat]\nheartbeat3 = true\n${legacy}\n`);
      const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS), monitorAddresses(lab)];
      try {
        await play({ lab, n1, n2, heartbeats, probe, addressMonitor, plain });
      } catch (cause) {
        for (const heartbeat of heartbeats) console.error(await heartbeat.log());
        throw cause;
      } finally {
        for (const heartbeat of heartbeats) await heartbeat.end();
      }
      assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
    },
  );
}

/** Waits until only `node` has the address and serves the client, and prints the downtime. */
async function servedBy(
  { probe, addressMonitor }: Beside,
  node: string,
  what: string,
  since: number,
): Promise<void> {
  await until(
    `${node} answers after ${what}`,
    EVENTUAL_TIMEOUT_MS,
    () => probe.last?.from === node,
  );
  await awaitSoleActiveNode(addressMonitor, node, EVENTUAL_TIMEOUT_MS);
  console.log(`${what}: the client missed ${Math.round(probe.longestGap(since))} ms`);
}

const sees = (heartbeat: HeartbeatNode, node: string, status: string) =>
  until(
    `Heartbeat sees ${node} ${status}`,
    EVENTUAL_TIMEOUT_MS,
    async () => await heartbeat.statusOf(node) === status,
    () => heartbeat.log(),
  );

/** Waits until both nodes have joined. Before that, Heartbeat silently ignores commands. */
const haveJoined = (heartbeat: HeartbeatNode, hb: LabNode) =>
  until(
    `Heartbeat has agreed with ${hb.name}`,
    EVENTUAL_TIMEOUT_MS,
    async () => {
      if ((await hb.status())?.snapshot.phase !== "joined") return false;
      const log = await heartbeat.log();
      const begins = [`Heartbeat restart on node ${hb.name}`, "Starting heartbeat 3"]
        .map((line) => log.lastIndexOf(line));
      return /status active[^]*remote resource transition completed/
        .test(log.slice(Math.max(0, ...begins)));
    },
    () => heartbeat.log(),
  );

/**
 * Waits until Heartbeat has finished moving resources, that is, until `cl_status rscstatus` prints
 * one of the states in `held`.
 */
const isSettled = (heartbeat: HeartbeatNode, held: readonly string[]) =>
  until(
    `Heartbeat runs ${held.join(" or ")}`,
    EVENTUAL_TIMEOUT_MS,
    async () => held.includes(await heartbeat.resourceStatus()),
    async () => `${await heartbeat.resourceStatus()}\n${await heartbeat.log()}`,
  );

besideHeartbeat(
  "a live Heartbeat cluster migrates to hb node by node, and then switches to hb's protocol",
  "off",
  async (beside) => {
    const { lab, n1, n2, heartbeats: [one, two], probe, plain } = beside;
    one.start();
    two.start();
    await servedBy(beside, "n1", "the start of both", labNow());
    await isSettled(one, ["local"]);
    const began = labNow();

    await two.stop();
    n2.start();
    await haveJoined(one, n2);
    await isSettled(one, ["local", "all"]);
    await servedBy(beside, "n1", "n2 replaced by hb", began);

    const moved = labNow();
    assertEquals((await one.standby("all")).code, 0);
    await servedBy(beside, "n2", "hb_standby on n1", moved);
    await isSettled(one, ["none"]);

    const replaced = labNow();
    await one.stop();
    n1.start();
    await n1.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    await servedBy(beside, "n2", "n1 replaced by hb", replaced);

    const left = labNow();
    const service = n2.processes("nginx");
    await lab.configure(plain);
    for (const node of lab.nodes) node.signal("SIGHUP");
    for (const node of lab.nodes) {
      await until(
        `${node.name} is a member of hb's own cluster`,
        EVENTUAL_TIMEOUT_MS,
        async () => {
          const snapshot = (await node.status())?.snapshot;
          return snapshot?.epoch !== null && snapshot?.phase === "joined" &&
            snapshot.units.every(({ holder }) => holder === "n2");
        },
        () => node.diagnostics(),
      );
    }
    await servedBy(beside, "n2", "Heartbeat's protocol left", left);
    assertEquals(n2.processes("nginx"), service, "the service was started again");
    const order = probe.answers.filter(({ at }) => at >= began).map(({ from }) => from)
      .filter((from, index, all) => from !== all[index - 1]);
    assertEquals(order, ["n1", "n2"]);
  },
);

besideHeartbeat(
  "without [compat], hb refuses to start until Heartbeat has stopped on all nodes",
  "off",
  async (beside) => {
    const { lab, n1, n2, heartbeats: [one], plain } = beside;
    await lab.configure(plain);
    one.start();
    await servedBy(beside, "n1", "the start of Heartbeat", labNow());
    for (const node of lab.nodes) {
      node.start();
      assertEquals(await node.exited(), 78);
      assertMatch(await Deno.readTextFile(node.logFile), /Heartbeat on n1 manages the same/);
    }
    await servedBy(beside, "n1", "the refusals", labNow());

    await one.stop();
    const stopped = labNow();
    for (const node of [n1, n2]) node.start();
    await n2.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await servedBy(beside, "n1", "an offline migration", stopped);
  },
);

besideHeartbeat(
  "hb and Heartbeat 3 take over from each other after a move command, a planned stop or a crash",
  "off",
  async (beside) => {
    const { n1, n2, heartbeats: [one] } = beside;
    one.start();
    n2.start();
    await servedBy(beside, "n1", "the start of both", labNow());
    await haveJoined(one, n2);
    await isSettled(one, ["local"]);

    const given = labNow();
    assertEquals((await n1.hb("status")).code === 0, false, "n1 has no hb");
    assertEquals((await n2.hb("move", GROUP_NAME, "n2")).code, 0);
    await servedBy(beside, "n2", "hb move on n2", given);
    await isSettled(one, ["none"]);

    const taken = labNow();
    assertEquals((await one.takeover("all")).code, 0);
    await servedBy(beside, "n1", "hb_takeover on n1", taken);
    await isSettled(one, ["all"]);

    await servedBy(beside, "n2", "a crash of Heartbeat", await n1.crash());
    const returned = labNow();
    await n1.reconnectSilently();
    one.start();
    await haveJoined(one, n2);
    await isSettled(one, ["none"]);
    await servedBy(beside, "n2", "the return of Heartbeat", returned);

    await servedBy(beside, "n1", "a crash of hb", await n2.crash());
    await n2.powerOn();
    await haveJoined(one, n2);
    await isSettled(one, ["all"]);

    const stopped = labNow();
    await one.stop();
    await servedBy(beside, "n2", "heartbeat -k", stopped);
    one.start();
    await haveJoined(one, n2);
    await isSettled(one, ["none"]);
    const left = labNow();
    assertEquals(await n2.stop(), 0);
    await servedBy(beside, "n1", "a stop of hb", left);
  },
);

for (const autoFailback of ["on", "legacy"] as const) {
  for (const owner of ["Heartbeat", "hb"] as const) {
    besideHeartbeat(
      `with auto_failback ${autoFailback}, a preferred node that runs ${owner} gets its resources back after it recovers from a crash`,
      autoFailback,
      async (beside) => {
        const { n1, n2, heartbeats: [one, two] } = beside;
        const start = () => owner === "hb" ? n1.start() : one.start();
        start();
        if (owner === "hb") two.start();
        else n2.start();
        await servedBy(beside, "n1", "the start of both", labNow());
        if (owner === "hb") await sees(two, "n1", "active");
        else await sees(one, "n2", "active");
        await servedBy(beside, "n2", "a crash of the owner", await n1.crash());
        const returned = labNow();
        await n1.reconnectSilently();
        start();
        await servedBy(beside, "n1", "its return", returned);
      },
    );
  }
}

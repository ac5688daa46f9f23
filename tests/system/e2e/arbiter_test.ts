/**
 * Tests two nodes with an arbiter: etcd on a third host, on a separate network. The tests query
 * each node's kernel for the virtual IP. No partition, crash or pause may cause a split brain,
 * unless a test allows it.
 *
 * The deadtime is 1 s, and the arbiter's ttl is 2 s, which is etcd's minimum.
 */
import { assertEquals, assertMatch } from "@std/assert";
import {
  type DemoLab,
  labClusterToml,
  type LabNode,
  labNow,
  sleepMillis,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { ETCD_REQUIRED_PROGRAMS } from "../../support/etcd_process.ts";
import { Etcd } from "./etcd.ts";
import {
  awaitNoActiveNode,
  awaitSoleActiveNode,
  DEADTIME,
  eventKindsOf,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { type AddressMonitor, monitorAddresses } from "../../support/lab/address_monitor.ts";

const TTL = 2000;

const LOSSES: readonly (readonly [string, (node: LabNode) => Promise<unknown>])[] = [
  ["a crash", (node) => node.crash()],
  ["a planned stop", (node) => node.stop()],
];

const arbiterFile = (lab: DemoLab, etcd: Etcd): string => `${
  labClusterToml({
    nodes: ["n1", "n2"],
    directory: lab.directory,
    groups: [{ name: GROUP_NAME, address: SERVICE_ADDRESS, prefer: ["n1"] }],
    deadtime: `${DEADTIME}ms`,
  })
}
[arbiter]
kind = "etcd"
endpoints = ["${etcd.url}"]
ttl = "${TTL}ms"
`;

class Stage {
  readonly n1: LabNode;
  readonly n2: LabNode;

  constructor(lab: DemoLab, readonly addressMonitor: AddressMonitor, readonly etcd: Etcd) {
    [this.n1, this.n2] = [lab.node(1), lab.node(2)];
  }

  /** Returns the node that has the arbiter's vote according to etcd, or an empty string. */
  async voter(): Promise<string> {
    return await this.etcd.valueOf("/hb/lab");
  }

  /**
   * Waits until only the given node has the virtual IP. If `by` is null, waits until no node has
   * it.
   */
  async held(by: string | null): Promise<void> {
    if (by === null) await awaitNoActiveNode(this.addressMonitor);
    else await awaitSoleActiveNode(this.addressMonitor, by, EVENTUAL_TIMEOUT_MS);
  }
}

/**
 * Defines a test with two nodes and an arbiter. The test begins once both nodes report that n1 has
 * the virtual IP. It fails if both nodes ever had that IP at the same time, unless `twoAtMost` is
 * true.
 */
function arbitrated(name: string, play: (stage: Stage) => Promise<void>, twoAtMost = false): void {
  scenario(name, { nodes: 3, networks: 2, needs: ETCD_REQUIRED_PROGRAMS }, async (lab) => {
    const etcd = new Etcd(lab.node(3));
    await lab.configure(arbiterFile(lab, etcd));
    const stage = new Stage(lab, monitorAddresses(lab), etcd);
    const { n1, n2 } = stage;
    etcd.start();
    await until(
      "etcd responds",
      EVENTUAL_TIMEOUT_MS,
      () => stage.voter().then(() => true, () => false),
    );
    [n1, n2].forEach((node) => node.start());
    await Promise.all([n1, n2].map((node) => node.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS)));
    await stage.held("n1");
    // Wait until both nodes consider the arbiter's vote available. A node does so only after the
    // vote's etcd key has been absent for a whole ttl. A missing key alone is not enough, because
    // it may have been deleted while a node still uses the vote.
    await sleepMillis(1.5 * TTL);
    await play(stage);
    if (!twoAtMost) assertEquals(stage.addressMonitor.overlaps(SERVICE_ADDRESS), []);
  });
}

/** Waits for the node `by` to take over, and returns the milliseconds since `from`. */
async function took(stage: Stage, by: string, from: number): Promise<number> {
  await stage.held(by);
  return Math.round(labNow() - from);
}

arbitrated(
  "if the active node of a healthy cluster crashes, the standby acquires the arbiter's vote without waiting for an etcd lease",
  async (stage) => {
    await until(
      "etcd is reported as writable",
      EVENTUAL_TIMEOUT_MS,
      async () => (await stage.n1.status())?.arbiterWriteCheck?.problem === null,
    );
    assertEquals(await stage.voter(), "");
    const died = await stage.n1.crash();
    const after = await took(stage, "n2", died);
    console.log(`crash: taken over after ${after} ms`);
    assertEquals(await stage.voter(), "n2");
    await stage.n1.powerOn();
    await Promise.all(
      [stage.n1, stage.n2].map((node) => node.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS)),
    );
    await until(
      "the arbiter's vote is released",
      EVENTUAL_TIMEOUT_MS,
      async () => await stage.voter() === "",
    );
  },
);

for (const [how, lose] of LOSSES) {
  arbitrated(
    `after ${how} of the standby node, the active node acquires the arbiter's vote and keeps its resources`,
    async (stage) => {
      const { n1, n2 } = stage;
      await lose(n2);
      await until("n1 has the vote", EVENTUAL_TIMEOUT_MS, async () => await stage.voter() === "n1");
      await until(
        "n1 stays active",
        EVENTUAL_TIMEOUT_MS,
        staysFor(2 * TTL, () => stage.addressMonitor.nodesWith(SERVICE_ADDRESS).join() === "n1"),
      );
      assertEquals((await eventKindsOf(n1)).filter((kind) => kind === "releasing"), []);
      await n2.powerOn();
      await n2.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
      await until(
        "the arbiter's vote is released",
        EVENTUAL_TIMEOUT_MS,
        async () => await stage.voter() === "",
      );
    },
  );
}

arbitrated(
  "if the owner of the arbiter's vote crashes during a network partition, its peer takes over",
  async (stage) => {
    const { n1, n2 } = stage;
    await n1.vethLinks[0]?.disconnectSilently();
    await until("n1 has the vote", EVENTUAL_TIMEOUT_MS, async () => await stage.voter() === "n1");
    await until(
      "n2 reports that n1 has the vote",
      EVENTUAL_TIMEOUT_MS,
      async () => (await n2.status())?.snapshot.arbiter?.holder === "n1",
    );
    const died = await n1.crash();
    const after = await took(stage, "n2", died);
    console.log(`partition, then crash: taken over after ${after} ms`);
  },
);

arbitrated(
  "during a partition only the owner of the arbiter's vote has the virtual IP, and it keeps the IP after the partition heals",
  async (stage) => {
    const { n1, n2 } = stage;
    await n1.vethLinks[0]?.disconnectSilently();
    const kept = await until(
      "a node has the vote",
      EVENTUAL_TIMEOUT_MS,
      async () => await stage.voter() || null,
    );
    await stage.held(kept);
    await until(
      "the same node stays active for three deadtimes",
      EVENTUAL_TIMEOUT_MS,
      staysFor(3 * DEADTIME, () => stage.addressMonitor.nodesWith(SERVICE_ADDRESS).join() === kept),
    );
    await n1.vethLinks[0]?.reconnectSilently();
    await Promise.all([n1, n2].map((node) => node.sees(GROUP_NAME, kept, EVENTUAL_TIMEOUT_MS)));
  },
);

arbitrated(
  "if etcd fails, the active node keeps its resources, but stops them if the standby also crashes",
  async (stage) => {
    const { n1, n2 } = stage;
    await stage.etcd.kill();
    await until(
      "n1 reports the arbiter failure",
      EVENTUAL_TIMEOUT_MS,
      async () => (await n1.status())?.snapshot.arbiter?.problem !== null,
    );
    await until(
      "n1 stays active for three TTLs",
      EVENTUAL_TIMEOUT_MS,
      staysFor(3 * TTL, () => stage.addressMonitor.nodesWith(SERVICE_ADDRESS).join() === "n1"),
    );
    const died = await n2.crash();
    await stage.held(null);
    console.log(`no etcd, no peer: stopped all resources after ${Math.round(labNow() - died)} ms`);
    assertMatch(await n1.diagnostics(), /arbiter/i);
    stage.etcd.start();
    await stage.held("n1");
  },
);

arbitrated(
  "a node that reaches neither its peer nor etcd stops its resources before the peer takes over",
  async (stage) => {
    const { n1 } = stage;
    const cut = labNow();
    await n1.disconnectSilently();
    await stage.held("n2");
    console.log(
      `isolated from etcd and the peer: taken over after ${Math.round(labNow() - cut)} ms`,
    );
    await n1.reconnectSilently();
    await Promise.all(
      [stage.n1, stage.n2].map((node) => node.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS)),
    );
  },
);

arbitrated(
  "during a partition, no node has the virtual IP while etcd is paused, and one node gets it after etcd resumes",
  async (stage) => {
    const { n1, n2 } = stage;
    stage.etcd.signal("SIGSTOP");
    await n1.vethLinks[0]?.disconnectSilently();
    await stage.held(null);
    stage.etcd.signal("SIGCONT");
    const kept = await until(
      "a node has the virtual IP",
      EVENTUAL_TIMEOUT_MS,
      () => stage.addressMonitor.nodesWith(SERVICE_ADDRESS)[0] ?? null,
    );
    await until(
      "the same node stays active",
      EVENTUAL_TIMEOUT_MS,
      staysFor(2 * DEADTIME, () => stage.addressMonitor.nodesWith(SERVICE_ADDRESS).join() === kept),
    );
    await n1.vethLinks[0]?.reconnectSilently();
    await Promise.all([n1, n2].map((node) => node.sees(GROUP_NAME, kept, EVENTUAL_TIMEOUT_MS)));
  },
);

arbitrated(
  "if the standby takes over while the active node's daemon is paused, that daemon stops its resources as soon as it resumes",
  async (stage) => {
    const { n1, n2, addressMonitor } = stage;
    n1.signal("SIGSTOP");
    await until(
      "n2 also has the virtual IP",
      EVENTUAL_TIMEOUT_MS,
      () => addressMonitor.nodesWith(SERVICE_ADDRESS).includes("n2"),
    );
    n1.signal("SIGCONT");
    await stage.held("n2");
    await Promise.all([n1, n2].map((node) => node.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS)));
  },
  true,
);

/**
 * Returns a predicate that becomes true once `holds` has been continuously true for `length`
 * milliseconds.
 */
function staysFor(length: number, holds: () => boolean): () => boolean {
  let since = labNow();
  return () => {
    if (!holds()) since = labNow();
    return labNow() - since >= length;
  };
}

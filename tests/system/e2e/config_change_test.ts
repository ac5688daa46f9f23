/**
 * Tests changing cluster.toml on one node at a time while the service runs. No change may move or
 * stop the service, so the client must see no downtime.
 *
 * No node is declared dead, so the deadtime outlasts a stall. A change must not take effect until
 * all nodes have loaded it. This rule has no timeout, so the tests wait only one second before they
 * check that the change is still pending.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  type DemoLab,
  type LabClusterOptions,
  labClusterToml,
  type LabNode,
  sleepMillis,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { watchService } from "./continuity.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, RELAXED, scenario, SERVICE_ADDRESS } from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const WAITS = 1000;
const USUAL = 6000;
const LONGER = 8000;
const TIMERS = { deadtime: "6s", initdead: "12s" };
const LONGER_TIMERS = { deadtime: "8s", initdead: "16s" };
const TWO = ["n1", "n2"];
const THREE = ["n1", "n2", "n3"];

/**
 * A running two-node cluster with an HTTP client. A third test host, n3, may exist but is not a
 * member yet.
 */
class Service {
  readonly n1: LabNode;
  readonly n2: LabNode;

  private constructor(
    readonly lab: DemoLab,
    readonly assertUninterrupted: () => Promise<void>,
  ) {
    this.n1 = lab.node(1);
    this.n2 = lab.node(2);
  }

  static async up(lab: DemoLab): Promise<Service> {
    const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), monitorAddresses(lab)];
    const both = [lab.node(1), lab.node(2)];
    both.forEach((node) => node.start());
    await Promise.all(both.map((node) => node.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS)));
    return new Service(lab, await watchService(lab.node(1), { probe, addressMonitor }));
  }

  file(changes: Partial<LabClusterOptions>): string {
    return labClusterToml({
      nodes: TWO,
      directory: this.lab.directory,
      groups: [{
        name: GROUP_NAME,
        address: SERVICE_ADDRESS,
        agent: `lsb:${this.lab.service}`,
        prefer: ["n1"],
      }],
      ...TIMERS,
      ...changes,
    });
  }
}

const write = (node: LabNode, text: string): Promise<void> =>
  Deno.writeTextFile(`${node.directory}/cluster.toml`, text);

async function reload(node: LabNode, text: string): Promise<void> {
  await write(node, text);
  node.signal("SIGHUP");
}

/**
 * Waits until `node` reports a pending change of these keys, and returns the output of `hb status`.
 */
async function awaitPendingChange(node: LabNode, changes: readonly string[]): Promise<string> {
  await until(
    `${node.name} waits with ${changes.join(", ")}`,
    EVENTUAL_TIMEOUT_MS,
    async () => {
      const next = (await node.status())?.snapshot.config.next;
      return next?.changes.join() === changes.join();
    },
    () => node.diagnostics(),
  );
  await sleepMillis(WAITS);
  const { code, output } = await node.hb("status", "-1");
  assertEquals(code, 0, output);
  return output;
}

/** Waits until the node uses this deadtime and has no pending change. */
const awaitDeadtime = (node: LabNode, deadtime: number): Promise<true> =>
  until(
    `${node.name} uses a deadtime of ${deadtime} ms`,
    EVENTUAL_TIMEOUT_MS,
    async () => {
      const document = await node.status();
      return document?.deadtime === deadtime && document.snapshot.config.next === null;
    },
    () => node.diagnostics(),
  );

const deadtimes = (...nodes: readonly LabNode[]): Promise<readonly (number | undefined)[]> =>
  Promise.all(nodes.map(async (node) => (await node.status())?.deadtime));

async function coordinatorFirst({ lab, n1 }: Service): Promise<readonly [LabNode, LabNode]> {
  const name = (await n1.status())?.snapshot.coordinator;
  const both = [lab.node(1), lab.node(2)] as const;
  return both[0].name === name ? both : [both[1], both[0]];
}

const WANTED = { cluster: { nodes: TWO, ...TIMERS } };

scenario(
  "hb apply and hb set change cluster.toml on both nodes or on neither",
  WANTED,
  async (lab) => {
    const service = await Service.up(lab);
    const { n1, n2 } = service;
    const fileOf = (node: LabNode, suffix = "") =>
      Deno.readTextFile(`${node.directory}/cluster.toml${suffix}`);
    const before = await fileOf(n2);
    const longer = `# Since the new switch.\n${service.file(LONGER_TIMERS)}`;
    const given = `${n1.directory}/given.toml`;
    const apply = async (text: string, ...options: readonly string[]) => {
      await Deno.writeTextFile(given, text);
      return await n1.hb("apply", given, ...options);
    };

    const tried = await apply(longer, "--check");
    assertEquals([tried.code, await fileOf(n1)], [2, before], tried.output);
    const applied = await apply(longer);
    assertEquals(applied.code, 0, applied.output);
    assertStringIncludes(applied.output, "The configuration is active on n1 and n2 after");
    assertEquals(await deadtimes(n1, n2), [LONGER, LONGER]);
    assertEquals([await fileOf(n1), await fileOf(n2)], [longer, longer]);
    assertEquals(await fileOf(n2, ".old"), before);
    assertStringIncludes((await apply(longer)).output, "No changes");

    const set = await n2.hb("set", "cluster.deadtime", "7s");
    assertEquals(set.code, 0, set.output);
    assertEquals(await deadtimes(n1, n2), [7000, 7000]);
    assertEquals(await fileOf(n1), longer.replace('deadtime = "8s"', 'deadtime = "7s"'));

    const after = await fileOf(n1);
    const elsewhere = '\n[[link]]\nkind = "bcast"\ninterface = "eth9"\n';
    const refused = await apply(`${after}${elsewhere}`);
    assertEquals(refused.code, 1, refused.output);
    assertStringIncludes(refused.output, "n2 rejected the configuration");
    assertStringIncludes(refused.output, "Nothing was changed");
    assertEquals([await fileOf(n1), await fileOf(n2)], [after, after]);
    await service.assertUninterrupted();
  },
);

scenario("deadtime can be changed by sending SIGHUP to each node in turn", WANTED, async (lab) => {
  const service = await Service.up(lab);
  const [leader, other] = await coordinatorFirst(service);

  const longer = service.file(LONGER_TIMERS);
  await reload(leader, longer);
  assertStringIncludes(
    await awaitPendingChange(leader, ["deadtime", "initdead"]),
    `Configuration change pending (deadtime, initdead): ${other.name}: the node has not ` +
      "loaded the new configuration. Run there: systemctl reload hb",
  );
  assertEquals(await deadtimes(leader, other), [USUAL, USUAL]);
  await reload(other, longer);
  await Promise.all([awaitDeadtime(leader, LONGER), awaitDeadtime(other, LONGER)]);

  const shorter = service.file({});
  await reload(other, shorter);
  assertStringIncludes(
    await awaitPendingChange(other, ["deadtime", "initdead"]),
    "this node has loaded it. To see which nodes have not, run hb status on the DC, " +
      `${leader.name}`,
  );
  assertEquals(await deadtimes(leader, other), [LONGER, LONGER]);
  await reload(leader, shorter);
  await Promise.all([awaitDeadtime(leader, USUAL), awaitDeadtime(other, USUAL)]);
  await sleepMillis(WAITS);
  await service.assertUninterrupted();
});

scenario(
  "a configuration change that only one node has loaded stays pending after that node's daemon restarts",
  WANTED,
  async (lab) => {
    const service = await Service.up(lab);
    const { n1, n2 } = service;

    const longer = service.file(LONGER_TIMERS);
    await write(n2, longer);
    assertEquals(await n2.stop(), 0);
    n2.start();
    await n2.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitPendingChange(n2, ["deadtime", "initdead"]);
    assertEquals(await deadtimes(n1, n2), [USUAL, USUAL]);
    await reload(n1, longer);
    await Promise.all([awaitDeadtime(n1, LONGER), awaitDeadtime(n2, LONGER)]);

    const shorter = service.file({});
    await reload(n1, shorter);
    await awaitPendingChange(n1, ["deadtime", "initdead"]);
    await n1.killDaemon();
    n1.start();
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitPendingChange(n1, ["deadtime", "initdead"]);
    assertEquals(await deadtimes(n1, n2), [LONGER, LONGER]);
    await reload(n2, shorter);
    await Promise.all([awaitDeadtime(n1, USUAL), awaitDeadtime(n2, USUAL)]);
    await sleepMillis(WAITS);
    await service.assertUninterrupted();
  },
);

/** Runs `hb check --against running` with this file on n1. */
async function check({ n1, lab }: Service, text: string) {
  const file = `${lab.directory}/next.toml`;
  await Deno.writeTextFile(file, text);
  return await n1.hb("check", file, "--against", "running");
}

/**
 * Waits until each node has quorum in a cluster of `count` reachable nodes, and has no pending
 * change.
 */
const countsNodes = (nodes: readonly LabNode[], count: number) =>
  Promise.all(nodes.map((node) =>
    until(
      `${node.name} counts ${count} nodes`,
      EVENTUAL_TIMEOUT_MS,
      async () => {
        const snapshot = (await node.status())?.snapshot;
        return snapshot?.quorum.of === count && snapshot.quorum.held &&
          snapshot.nodes.every(({ because }) => because === "heard" || because === "self") &&
          snapshot.config.next === null;
      },
      () => node.diagnostics(),
    )
  ));

scenario("a node is added and removed again without downtime", {
  nodes: 3,
  ...WANTED,
}, async (lab) => {
  const service = await Service.up(lab);
  const { n1, n2 } = service;
  const n3 = lab.node(3);

  const three = service.file({ nodes: THREE });
  const added = await check(service, three);
  assertEquals(added.code, 0, added.output);
  assertStringIncludes(added.output, "n3 is added: start hb on it at any time");
  await write(n3, three);
  n3.start();
  await until("n3 answers", EVENTUAL_TIMEOUT_MS, async () => (await n3.status()) !== null);
  await reload(n1, three);
  await awaitPendingChange(n1, ["nodes", "links"]);
  assertEquals((await n2.status())?.snapshot.quorum.of, 2);
  await reload(n2, three);
  await countsNodes(lab.nodes, 3);

  const two = service.file({});
  const removed = await check(service, two);
  assertEquals(removed.code, 75, removed.output);
  assertStringIncludes(removed.output, "n3 is removed: run systemctl stop hb on n3 first");
  const [leader, other] = await coordinatorFirst(service);
  await reload(leader, two);
  await reload(other, two);
  assertStringIncludes(
    await awaitPendingChange(leader, ["nodes", "links"]),
    "(nodes, links): n3: the node is being removed but still runs hb. Run there: systemctl " +
      "stop hb",
  );
  assertEquals((await n2.status())?.snapshot.quorum.of, 3);
  assertEquals(await n3.stop(), 0);
  await countsNodes([n1, n2], 2);
  await sleepMillis(WAITS);
  await service.assertUninterrupted();
});

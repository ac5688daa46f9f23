/**
 * Injects random, possibly overlapping faults into a cluster that guarantees no split brain, while
 * it samples which nodes have the virtual IP.
 */
import { assertEquals } from "@std/assert";
import { type LabNode, labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { Random } from "../../../src/base/mod.ts";
import { EVENTUAL_TIMEOUT_MS, SERVICE_ADDRESS } from "./scenario.ts";
import type { AddressMonitor } from "../../support/lab/address_monitor.ts";

/** A fault on one node. `repair` runs later, and must be harmless if the fault is already gone. */
interface Fault {
  readonly strike: (node: LabNode) => Promise<void>;
  readonly repair: (node: LabNode) => Promise<void>;
}

const FAULTS = {
  crash: { strike: async (node) => void await node.crash(), repair: comeBack },
  cut: { strike: (node) => node.disconnectSilently(), repair: (node) => node.reconnectSilently() },
  unplug: {
    strike: async ({ vethLinks }) => await vethLinks[0]?.unplug(),
    repair: async ({ vethLinks }) => await vethLinks[0]?.plug(),
  },
  mute: {
    strike: async ({ vethLinks }) => await vethLinks[0]?.mute(),
    repair: async ({ vethLinks }) => await vethLinks[0]?.unmute(),
  },
  dropIncoming: {
    strike: async ({ vethLinks }) => await vethLinks[0]?.dropIncoming(),
    repair: async ({ vethLinks }) => await vethLinks[0]?.restoreIncoming(),
  },
  stop: { strike: (node) => ifDaemonRuns(() => node.stop()), repair: comeBack },
  standby: { strike: async (node) => void await node.hb("standby", node.name), repair: online },
  /**
   * A killed or frozen daemon leaves its resources running, so only fencing prevents a split brain.
   */
  kill: { strike: (node) => ifDaemonRuns(() => node.killDaemon()), repair: comeBack },
  freeze: {
    strike: (node) => ifDaemonRuns(() => node.signal("SIGSTOP")),
    repair: (node) => ifDaemonRuns(() => node.signal("SIGCONT")),
  },
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

/**
 * The faults that a cluster without fencing survives with no split brain, provided that a majority
 * of its nodes remains.
 */
export const FAULTS_SAFE_WITHOUT_FENCING: readonly FaultName[] = [
  "crash",
  "cut",
  "unplug",
  "mute",
  "dropIncoming",
  "stop",
  "standby",
];

async function comeBack(node: LabNode): Promise<void> {
  if (node.processes("hb").length === 0) await node.powerOn();
}

async function online(node: LabNode): Promise<void> {
  await node.hb("online", node.name);
}

/**
 * Runs `action`, and ignores the error if the daemon has already exited through another fault or
 * fencing.
 */
async function ifDaemonRuns(action: () => unknown): Promise<void> {
  try {
    await action();
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof Deno.errors.NotFound)) throw error;
  }
}

export interface ChaosOptions {
  readonly nodes: readonly LabNode[];
  readonly seconds: number;
  readonly seed: number;
  readonly faults: readonly FaultName[];
}

const HEALING = 30_000;

/**
 * Injects faults for the given time and then repairs them. Asserts that there was no split brain
 * and that one node has the address.
 */
export async function injectRandomFaults(
  addressMonitor: AddressMonitor,
  chaos: ChaosOptions,
): Promise<void> {
  const { nodes, seed, seconds, faults } = chaos;
  const random = new Random(seed);
  const history: string[] = [];
  const begun = labNow();
  const note = (what: string) => history.push(`${Math.round(labNow() - begun)} ms: ${what}`);
  const repairs: Promise<void>[] = [];
  try {
    while (labNow() < begun + seconds * 1000) {
      const node = random.pick(nodes);
      const name = random.pick(faults);
      note(`${name} ${node.name}`);
      await FAULTS[name].strike(node);
      const wait = random.between(50, 4000);
      repairs.push(sleepMillis(wait).then(() => FAULTS[name].repair(node)).catch(() => {}));
      // Pause either briefly, so that faults overlap, or long enough for the cluster to converge
      // before the next fault.
      await sleepMillis(random.chance(0.5) ? random.between(0, 1500) : random.between(2000, 7000));
    }
    await Promise.all(repairs);
    note("all faults are repaired");
    for (const node of nodes) await repairAll(node);
    await until(
      "exactly one node is active after all faults are repaired",
      HEALING,
      () => addressMonitor.nodesWith(SERVICE_ADDRESS).length === 1,
      async () => (await Promise.all(nodes.map((node) => node.diagnostics()))).join("\n"),
    );
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), [], "two nodes had the address");
    console.log(
      `chaos: ${history.length - 1} faults in ${seconds} s, seed ${seed}, no split brain`,
    );
  } catch (cause) {
    console.error(`chaos, seed ${seed}:\n${history.join("\n")}`);
    throw cause;
  }
}

async function repairAll(node: LabNode): Promise<void> {
  for (const name of ["unplug", "mute", "dropIncoming", "cut", "freeze"] as const) {
    await FAULTS[name].repair(node).catch(() => {});
  }
  await comeBack(node);
  await until(
    `${node.name}'s daemon answers`,
    EVENTUAL_TIMEOUT_MS,
    async () => await node.status() !== null,
  );
  await online(node);
}

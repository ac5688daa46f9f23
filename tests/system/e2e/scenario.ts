/**
 * Shared helpers for the end-to-end tests. They create a test cluster that runs the built
 * executable, and query each node's kernel to find the virtual IP.
 */
import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import {
  DemoLab,
  explainWhyHostCannotRunDemo,
  type HbExecutableArgv,
  type LabClusterOptions,
  labClusterToml,
  type LabHttpPoller,
  type LabNode,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { LAUNCHER } from "../../../tools/uncompiled.ts";
import { type AddressMonitor, monitorAddresses } from "../../support/lab/address_monitor.ts";

export const COMPILED_HB: HbExecutableArgv = [
  fileURLToPath(new URL("../../../dist/hb", import.meta.url)),
];
/**
 * The hb command under test: dist/hb, or the uncompiled bundle if `deno task test e2e --uncompiled` has
 * set HB_UNCOMPILED.
 */
export const HB: HbExecutableArgv = Deno.env.has("HB_UNCOMPILED") ? [LAUNCHER] : COMPILED_HB;
/** The virtual IP of all tests that have one group. */
export const SERVICE_ADDRESS = "10.77.0.200";
export const GROUP_NAME = "web";

/** The interval of a client that measures no gap. The default is ten times as expensive. */
export const RELAXED = 100;

/** The default deadtime of the lab's clusters, in milliseconds. */
export const DEADTIME = 1000;
/**
 * The timeout of a wait, which only a failing test reaches. Deadlines belong in the simulator
 * (`tests/unit/engine/node/failover_time_test.ts`), and speed in the benchmarks.
 */
export const EVENTUAL_TIMEOUT_MS = 60_000;

/**
 * Timers for a test in which no node needs to be declared dead. No load can exhaust them. They exceed
 * `EVENTUAL_TIMEOUT_MS`, so the test fails if hb needlessly waits for one.
 */
export const LONG_TIMERS = { deadtime: "2m", initdead: "4m" } as const;
export const PATIENT: ScenarioOptions = { cluster: LONG_TIMERS };

/** A lab whose cluster runs one group of a virtual IP and nginx. */
export interface ServingCluster {
  readonly lab: DemoLab;
  readonly n1: LabNode;
  readonly n2: LabNode;
  readonly probe: LabHttpPoller;
  readonly addressMonitor: AddressMonitor;
}

export interface ScenarioOptions {
  readonly nodes?: number;
  readonly networks?: number;
  /**
   * The programs or files that the test needs, each with its package. The test is skipped if one is
   * missing.
   */
  readonly needs?: Readonly<Record<string, string>>;
  /**
   * Set if the test needs real root, for example to run a program as another user. A user namespace
   * is not enough.
   */
  readonly rootOnly?: true;
  /** Overrides for the lab's default cluster.toml. */
  readonly cluster?: Partial<LabClusterOptions>;
  /** Gives the client the resolution that `longestGap` requires. */
  readonly measuresGaps?: true;
  /** Runs before any daemon starts. */
  readonly prepare?: (lab: DemoLab) => void;
}

/** Why this machine cannot run the executable in namespaces, or null. */
export const SKIP_REASON = await generalSkipReason();

/**
 * Registers a test that runs in a new lab. If the machine cannot run it, it is skipped with the
 * reason in its name. Afterwards the lab is closed, and no process may remain.
 */
export function scenario(
  name: string,
  wanted: ScenarioOptions,
  play: (lab: DemoLab) => Promise<void>,
): void {
  const problem = SKIP_REASON ?? (wanted.rootOnly && Deno.uid() !== 0 ? "it needs root" : null) ??
    missing(wanted.needs ?? {});
  Deno.test({
    name: problem === null ? name : `${name} (because ${problem})`,
    ignore: problem !== null,
    fn: async () => {
      const lab = await DemoLab.open({
        hb: HB,
        realTimeService: true,
        nodes: wanted.nodes ?? 2,
        ...(wanted.networks === undefined ? {} : { networks: wanted.networks }),
      });
      const spaces = lab.nodes.map(({ space }) => space.net);
      // The kernel would give the number of a freed namespace to a concurrent test's lab.
      const pins = lab.nodes.map(({ space }) => Deno.openSync(`/proc/${space.pid}/ns/net`));
      let survivors;
      try {
        await lab.configure(labClusterToml({
          nodes: lab.names,
          directory: lab.directory,
          groups: [{
            name: GROUP_NAME,
            address: SERVICE_ADDRESS,
            agent: `lsb:${lab.service}`,
            prefer: ["n1"],
          }],
          ...wanted.cluster,
        }));
        wanted.prepare?.(lab);
        await play(lab);
      } catch (cause) {
        for (const node of lab.nodes) console.error(await node.diagnostics());
        throw cause;
      } finally {
        await lab.close();
        survivors = leftBehind(spaces);
        for (const pin of pins) pin.close();
      }
      assertEquals(survivors, [], "processes outlived their lab");
    },
  });
}

/**
 * Registers an end-to-end test. Its body runs after all nodes have started and node n1 serves the
 * test client.
 */
export function scenarioServedByN1(
  name: string,
  wanted: ScenarioOptions,
  play: (stage: ServingCluster) => Promise<void>,
): void {
  scenario(name, wanted, async (lab) => {
    const probe = lab.probe(SERVICE_ADDRESS, wanted.measuresGaps ? undefined : RELAXED);
    const addressMonitor = monitorAddresses(lab);
    lab.nodes.forEach((node) => node.start());
    await until(
      "an answer",
      EVENTUAL_TIMEOUT_MS,
      () => probe.last !== null,
      () => lab.node(1).diagnostics(),
    );
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await until("the client is served by n1", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
    await play({ lab, n1: lab.node(1), n2: lab.node(2), probe, addressMonitor });
  });
}

/** Waits until every node reports the group as active on `activeNode`. */
export async function awaitAllReportActive(
  lab: DemoLab,
  activeNode: string,
  bound: number,
): Promise<void> {
  await Promise.all(lab.nodes.map((node) => node.sees(GROUP_NAME, activeNode, bound)));
}

/**
 * Waits until the nodes have joined the same DC, and report no unknown state and no operation other
 * than a monitor. A client's answer or an agent's file appears before the start has ended.
 */
export async function awaitIdle(nodes: readonly Pick<LabNode, "status">[]): Promise<void> {
  await until("the cluster is idle", EVENTUAL_TIMEOUT_MS, async () => {
    const snapshots = await Promise.all(nodes.map(async (node) => (await node.status())?.snapshot));
    return snapshots.every((snapshot) =>
      snapshot?.phase === "joined" && snapshot.coordinator !== null &&
      snapshot.coordinator === snapshots[0]?.coordinator &&
      snapshot.nodes.every(({ standing }) => standing === "online" || standing === "standby") &&
      snapshot.units.flatMap(({ resources }) => resources).flatMap(({ on }) => on)
        .every(({ busy, state }) => (busy === null || busy === "monitor") && state !== "unknown")
    );
  });
}

/** Waits until the virtual IP is assigned on `activeNode` and on no other node. */
export async function awaitSoleActiveNode(
  addressMonitor: AddressMonitor,
  activeNode: string,
  bound: number,
): Promise<void> {
  await until(
    `only ${activeNode} has ${SERVICE_ADDRESS}`,
    bound,
    () => addressMonitor.nodesWith(SERVICE_ADDRESS).join() === activeNode,
    () => `Holders: ${addressMonitor.nodesWith(SERVICE_ADDRESS).join(" ") || "none"}`,
  );
}

/** Waits until no node has the virtual IP. */
export async function awaitNoActiveNode(addressMonitor: AddressMonitor): Promise<void> {
  await until(
    "no node has the virtual IP",
    EVENTUAL_TIMEOUT_MS,
    () => addressMonitor.nodesWith(SERVICE_ADDRESS).length === 0,
  );
}

/** Waits until the node's status contains an event of this kind. It does not read the log. */
export async function awaitEvent(node: LabNode, kind: string, bound: number): Promise<void> {
  await until(
    `${node.name} reports the event ${kind}`,
    bound,
    async () => (await eventKindsOf(node)).includes(kind),
    () => node.diagnostics(),
  );
}

/** Returns the kinds of all events in the node's status, oldest first. */
export async function eventKindsOf(node: LabNode): Promise<readonly string[]> {
  return (await node.status())?.events.map(({ event }) => event.kind) ?? [];
}

async function generalSkipReason(): Promise<string | null> {
  try {
    await Deno.stat(HB[0]);
  } catch {
    return "dist/hb is missing; deno task build makes it";
  }
  return await explainWhyHostCannotRunDemo();
}

function missing(needs: Readonly<Record<string, string>>): string | null {
  for (const [what, brings] of Object.entries(needs)) {
    const directories = what.startsWith("/")
      ? [""]
      : ["/usr/sbin/", "/sbin/", "/usr/bin/", "/bin/"];
    const found = directories.some((directory) => {
      try {
        return Deno.statSync(`${directory}${what}`) !== null;
      } catch {
        return false;
      }
    });
    if (!found) return `${what} is not installed (package ${brings})`;
  }
  return null;
}

function leftBehind(spaces: readonly string[]): readonly string[] {
  return [...Deno.readDirSync("/proc")].filter(({ name }) => /^\d+$/.test(name)).flatMap(
    ({ name }) => {
      try {
        const inside = spaces.includes(Deno.readLinkSync(`/proc/${name}/ns/net`));
        return inside ? [Deno.readTextFileSync(`/proc/${name}/cmdline`)] : [];
      } catch {
        return [];
      }
    },
  );
}

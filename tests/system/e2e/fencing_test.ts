/**
 * Tests fencing in a two-node cluster. The test's fence device kills all processes of a node and
 * disconnects its links.
 *
 * The tests read each node's addresses from the kernel. The two nodes must never have the virtual
 * IP at the same time. The survivor must not have it before its peer is off.
 *
 * While the device does not respond, the takeover must wait indefinitely.
 */
import { assert, assertEquals, assertLessOrEqual, assertStringIncludes } from "@std/assert";
import {
  type DemoLab,
  labClusterToml,
  type LabNode,
  labNow,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import type { FencingView, NodeView } from "../../../src/engine/node/mod.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  DEADTIME,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  type ScenarioOptions,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { type AddressMonitor, monitorAddresses } from "../../support/lab/address_monitor.ts";
import { installPowerSwitch, type PowerSwitch } from "../../support/lab/power_switch.ts";

/**
 * The longest time between a node's last heartbeat and its crash, in milliseconds. It is the
 * keepalive interval plus a margin for rounding.
 */
const KEEPALIVE = 210;
/** The timeout of one call to the fence device. */
const TIMEOUT = 5000;

/** An init script that starts successfully but fails to stop on n1. */
const STUCK = "stuck";
const STUCK_SCRIPT = `#!/bin/sh
case $1 in
  start) touch /run/stuck ;;
  stop) [ "$(hostname)" != n1 ] && rm -f /run/stuck ;;
  status) [ -e /run/stuck ] || exit 3 ;;
esac
`;

interface Stage {
  readonly lab: DemoLab;
  readonly n1: LabNode;
  readonly n2: LabNode;
  readonly power: PowerSwitch;
  readonly addressMonitor: AddressMonitor;
}

interface Wanted extends ScenarioOptions {
  /** Additional lines for the [[fence]] table of the test's fence device. */
  readonly device?: string;
  /** Additional TOML tables. */
  readonly more?: string;
  /** The agent of a service to group with the virtual IP. */
  readonly agent?: string;
  readonly noQuorum?: "fence";
}

/**
 * Defines a test on a cluster whose fence device is a simulated power switch. The daemons are not
 * started.
 */
function withSwitch(name: string, wanted: Wanted, play: (stage: Stage) => Promise<void>): void {
  scenario(name, wanted, async (lab) => {
    const addressMonitor = monitorAddresses(lab);
    const power = await installPowerSwitch(lab);
    const cluster = labClusterToml({
      nodes: lab.names,
      directory: lab.directory,
      ...wanted.noQuorum === undefined ? {} : { noQuorum: wanted.noQuorum },
      groups: [{
        name: GROUP_NAME,
        address: SERVICE_ADDRESS,
        prefer: ["n1"],
        ...wanted.agent === undefined ? {} : { agent: wanted.agent },
      }],
    });
    await lab.configure(`${cluster}
[fencing]
panic = ["sh", "-c", "exec ${power.command} off $HB_NODE"]

[[fence]]
name = "power"
agent = "command"
command = ["${power.command}"]
timeout = "${TIMEOUT}ms"
retries = 0
verify = true
${wanted.device ?? ""}
${wanted.more ?? ""}
`);
    for (const { directory } of lab.nodes) {
      await Deno.writeTextFile(`${directory}/init.d/${STUCK}`, STUCK_SCRIPT, { mode: 0o755 });
    }
    await play({ lab, n1: lab.node(1), n2: lab.node(2), power, addressMonitor });
    assertEquals(
      addressMonitor.overlaps(SERVICE_ADDRESS),
      [],
      "two nodes had the address concurrently",
    );
  });
}

/**
 * Defines a test on a cluster whose fence device is a simulated power switch. The test begins once
 * n1 has the virtual IP.
 */
function fencingScenario(
  name: string,
  wanted: Wanted,
  play: (stage: Stage) => Promise<void>,
): void {
  withSwitch(name, wanted, async (stage) => {
    await startAll(stage);
    await play(stage);
  });
}

async function startAll({ lab, addressMonitor }: Stage): Promise<void> {
  lab.nodes.forEach((node) => node.start());
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
}

fencingScenario("a crashed node's virtual IP is taken over only after the node has been fenced", {
  // Power the node off instead of rebooting it. A rebooted node could rejoin before the fence
  // device responds. The takeover could then go ahead without a fencing result.
  device: 'action = "off"',
}, async (
  { n1, n2, power, addressMonitor },
) => {
  power.behaviour = "hangs";
  await n1.crash();
  await until(
    "a first call has failed",
    EVENTUAL_TIMEOUT_MS,
    async () => (await failedCalls(n2)) > 0,
  );
  assertEquals(
    addressMonitor.nodesWith(SERVICE_ADDRESS),
    [],
    "the service was taken over from a node that may be alive",
  );
  assertEquals((await nodeView(n2, "n1"))?.standing, "unclean");

  power.behaviour = "works";
  await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  const [done] = (await fencing(n2)).history.filter(({ state }) => state === "done");
  assertEquals([done?.target, done?.device, done?.by], ["n1", "power", "n2"]);
});

fencingScenario(
  "if the active node crashes, its peer takes over as soon as deadtime has passed and fencing has succeeded",
  {
    device: 'action = "off"',
  },
  async ({ n1, n2, power, addressMonitor }) => {
    const crashed = await n1.crash();
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    const off = power.calls.find(({ action }) => action === "off");
    assertLessOrEqual(DEADTIME - KEEPALIVE, (off?.at ?? 0) - crashed, "it was not silent yet");
    console.log(
      `crash to fencing ${Math.round((off?.at ?? 0) - crashed)} ms, ` +
        `to the address ${Math.round(labNow() - crashed)} ms`,
    );
    assertEquals(power.calls.at(-1)?.action, "status", "the power status was not verified");
    assertEquals(n1.processes(), []);
    assertEquals((await nodeView(n2, "n1"))?.standing, "offline");
  },
);

fencingScenario("hb fence confirm unblocks the takeover if the fence device fails", {}, async (
  { n1, n2, power, addressMonitor },
) => {
  power.behaviour = "fails";
  await n1.crash();
  await until("fencing has failed", EVENTUAL_TIMEOUT_MS, async () => (await failedCalls(n2)) > 0);
  assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS), []);
  await until("the status shows why nothing runs", EVENTUAL_TIMEOUT_MS, async () => {
    const unit = (await n2.status())?.snapshot.units.find(({ name }) => name === GROUP_NAME);
    return unit?.blocked?.includes("n1") === true;
  }, () => n2.diagnostics());
  const list = await n2.hb("fence", "list", "n1");
  assertStringIncludes(list.output, "failed (exit status 1)");

  const asked = await n2.hb("fence", "confirm", "n1");
  assertEquals(asked.code, 64);
  assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS), []);
  const confirmed = await n2.hb("fence", "confirm", "n1", "--yes");
  assertEquals([confirmed.code, confirmed.output.split(" after ")[0]], [0, "n1 is confirmed off"]);
  await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
});

fencingScenario(
  "hb fence confirm is refused while the node still sends heartbeats",
  {},
  async ({ n1, n2 }) => {
    const { code, output } = await n2.hb("fence", "confirm", "n1", "--yes");
    assertEquals(code, 1);
    assertStringIncludes(output, "n1 is not powered off: it is still sending heartbeats");
    assert((await n1.status()) !== null);
  },
);

fencingScenario(
  "after a partition, the node that has a fencing delay survives and its peer is fenced",
  {
    device: 'delay = { n1 = "30s" }',
  },
  async ({ lab, n1, n2, power, addressMonitor }) => {
    await n2.disconnectSilently();
    await until(
      "n2 has been reset",
      EVENTUAL_TIMEOUT_MS,
      () => power.calls.some(({ action, node }) => action === "reboot" && node === "n2"),
      () => n1.diagnostics(),
    );
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    // Fencing has rebooted n2, which also restored its network links.
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals(power.calls.filter(({ node }) => node === "n1"), [], "both nodes were fenced");
    await until(
      "n2 is a member again",
      EVENTUAL_TIMEOUT_MS,
      async () => (await nodeView(n1, "n2"))?.standing === "online",
    );
  },
);

fencingScenario("a node that cannot stop a resource is fenced", {
  agent: `lsb:${STUCK}`,
  device: 'action = "off"',
}, async ({ n1, n2, power, addressMonitor }) => {
  const { code } = await n2.hb("standby", "n1", "--timeout=20s");
  await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  assert(power.calls.some(({ action, node }) => action === "off" && node === "n1"));
  assertEquals(n1.processes(), []);
  assertEquals(code, 0);
});

const HAS_DUMMY = { "/usr/sbin/fence_dummy": "fence-agents" };

fencingScenario("the second fencing level is tried if the first fails", {
  needs: HAS_DUMMY,
  device: 'level = 2\naction = "off"',
  more: `
[[fence]]
name = "dummy"
agent = "fence_dummy"
params = { type = "fail", power_timeout = "1" }
retries = 0
timeout = "5s"
`,
}, async ({ n1, n2, addressMonitor }) => {
  await n1.crash();
  await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  const history = (await fencing(n2)).history.map(({ device, state }) => `${device} ${state}`);
  assertEquals(history.toReversed().slice(0, 2), ["dummy failed", "power done"]);
});

fencingScenario("hb fence powers a healthy node off and on again", {}, async (
  { lab, n2, power, addressMonitor },
) => {
  const off = await n2.hb("fence", "n1", "--action", "off");
  assertEquals(
    [off.code, off.output.split(" after ")[0]],
    [0, "n1 is fenced (off) by power on n2"],
  );
  await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  const on = await n2.hb("fence", "n1", "--action", "on");
  assertEquals([on.code, on.output.split(" after ")[0]], [0, "n1 is powered on by power on n2"]);
  await until(
    "n1 is back",
    EVENTUAL_TIMEOUT_MS,
    async () => (await nodeView(n2, "n1"))?.standing === "online",
  );
  await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
  // The device may get more than one "off" call. If n1 was the DC, the next DC does not know that
  // fencing succeeded, and fences n1 again.
  const acts = power.calls.filter(({ action }) => action !== "status").map(({ action }) => action);
  assertEquals([acts.at(-1), new Set(acts)], ["on", new Set(["off", "on"])]);
});

fencingScenario(
  "if hb fence targets the DC, that node is rebooted at most twice and then rejoins the cluster",
  {},
  async (
    { lab, n1, power },
  ) => {
    const name = await until("a DC is elected", EVENTUAL_TIMEOUT_MS, () => coordinator(n1));
    const other = lab.nodes.find((node) => node.name !== name) ?? n1;
    // A host boots more slowly than its device acts. A namespace could rejoin during a call.
    power.bootTime = DEADTIME + TIMEOUT;
    const { code, output } = await other.hb("fence", name);
    assertEquals(
      [code, output.split(" after ")[0]],
      [0, `${name} is fenced (reboot) by power on ${other.name}`],
    );
    const isBack = async () => (await nodeView(other, name))?.standing === "online";
    await until(`${name} is back`, EVENTUAL_TIMEOUT_MS, isBack);
    const back = labNow();
    await until(
      "the cluster has converged",
      EVENTUAL_TIMEOUT_MS,
      () => labNow() - back > 5 * DEADTIME,
    );
    assertEquals(await isBack(), true);
    assertLessOrEqual(power.calls.filter(({ action }) => action === "reboot").length, 2);
  },
);

withSwitch(
  "without wait_for_all, a node that starts alone fences its peer and then starts the resources",
  {
    device: 'action = "off"',
  },
  async ({ lab, n1, power, addressMonitor }) => {
    const file = await Deno.readTextFile(`${n1.directory}/cluster.toml`);
    await lab.configure(file.replace("[cluster]", "[cluster]\nwait_for_all = false"));
    n1.start();
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals(power.calls[0]?.action, "off");
    assertEquals(power.calls[0]?.node, "n2");
  },
);

withSwitch(
  "with wait_for_all, a node that starts alone neither fences nor starts resources",
  {},
  async (
    { n1, n2, lab, power, addressMonitor },
  ) => {
    n1.start();
    await until(
      "n1 waits for n2",
      EVENTUAL_TIMEOUT_MS,
      async () =>
        (await n1.status())?.snapshot.quorum.waitsFor.includes(n2.name as NodeView["name"]) ===
        true,
    );
    const waited = await n1.status();
    await until(
      "initdead is over, and deadtime",
      EVENTUAL_TIMEOUT_MS,
      async () => ((await n1.status())?.madeAt ?? 0) - (waited?.madeAt ?? 0) > 3000 + 2 * DEADTIME,
    );
    assertEquals([power.calls, addressMonitor.nodesWith(SERVICE_ADDRESS)], [[], []]);
    n2.start();
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  },
);

fencingScenario('with no_quorum = "fence", a node fences itself if it loses quorum', {
  nodes: 3,
  noQuorum: "fence",
  // After a reboot by its peers, n1 would be off too briefly for the test to see it.
  device: 'action = "off"',
}, async ({ n1, power, addressMonitor }) => {
  await n1.disconnectSilently();
  await until("n1 is off", EVENTUAL_TIMEOUT_MS, () => n1.processes().length === 0);
  assertStringIncludes(
    await Deno.readTextFile(n1.logFile),
    "Self-fencing this host now: too few nodes",
  );
  assertEquals(power.calls[0]?.node, "n1");
  await until("another node serves", EVENTUAL_TIMEOUT_MS, () => {
    const [activeNode, ...others] = addressMonitor.nodesWith(SERVICE_ADDRESS);
    return activeNode !== undefined && activeNode !== "n1" && others.length === 0;
  });
});

const coordinator = async (node: LabNode): Promise<string | null> =>
  (await node.status())?.snapshot.coordinator ?? null;

async function fencing(node: LabNode): Promise<FencingView> {
  const document = await node.status();
  if (document === null) throw new Error(`${node.name} does not answer`);
  return document.snapshot.fencing;
}

async function failedCalls(node: LabNode): Promise<number> {
  return (await fencing(node)).history.filter(({ state }) => state === "failed").length;
}

async function nodeView(node: LabNode, name: string): Promise<NodeView | null> {
  const document = await node.status();
  return document?.snapshot.nodes.find((view) => view.name as string === name) ?? null;
}

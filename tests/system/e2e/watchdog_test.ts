/**
 * Tests that a watchdog can replace fencing. If the active node's daemon hangs, the watchdog must
 * reset that node before another node takes over. This prevents a split brain.
 */
import { assert, assertEquals } from "@std/assert";
import {
  type DemoLab,
  labClusterToml,
  type LabNode,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { Softdog, whyNoSoftdog } from "../daemon/softdog.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const report = async (node: LabNode) =>
  (await node.status())?.snapshot.nodes.find(({ name }) => name === node.name)?.watchdog;

/** Defines a test on two nodes with a virtual IP. The active node, n1, has a watchdog. */
function watched(
  name: string,
  timeout: number,
  play: (lab: DemoLab, softdog: Softdog) => Promise<void>,
): void {
  if (whyNoSoftdog !== null) {
    return Deno.test({ name: `${name} (because ${whyNoSoftdog})`, ignore: true, fn: () => {} });
  }
  scenario(name, { rootOnly: true }, async (lab) => {
    const n1 = lab.node(1);
    await using softdog = await Softdog.open(n1.space.enter([]));
    n1.spared.add(softdog.pid);
    const groups = [{ name: GROUP_NAME, address: SERVICE_ADDRESS, prefer: ["n1"] }];
    const cluster = {
      nodes: lab.names,
      directory: lab.directory,
      groups,
      deadtime: `${4 * timeout}ms`,
      initdead: `${5 * timeout}ms`,
    };
    const watchdog = `[watchdog]\ndevice = "${softdog.path}"\ntimeout = "${timeout}ms"\n`;
    await lab.configure(labClusterToml(cluster) + watchdog);
    lab.nodes.forEach((node) => node.start());
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await until(
      "the watchdog is armed",
      EVENTUAL_TIMEOUT_MS,
      async () => (await report(n1))?.armed === true,
    );
    const { success } = await new Deno.Command("systemd-detect-virt", { args: ["--vm"] }).output();
    assertEquals((await report(n1))?.isVirtual === true, success);
    await play(lab, softdog);
  });
}

watched(
  "the watchdog resets a hung active node before another node takes over",
  1000,
  async (lab, softdog) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const addressMonitor = monitorAddresses(lab);
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    const before = softdog.events.length;
    n1.signal("SIGSTOP");
    await softdog.until((events) => events.slice(before).includes("reset"));
    assertEquals(
      addressMonitor.nodesWith(SERVICE_ADDRESS),
      ["n1"],
      "another node took over before the reset",
    );
    await n1.crash();
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

watched(
  "the watchdog is disarmed if the daemon stops cleanly, but stays armed if the daemon is killed",
  30_000,
  async (lab, softdog) => {
    const n1 = lab.node(1);
    await n1.killDaemon();
    await softdog.until((events) => events.includes("left"));
    assert(!softdog.events.includes("stopped"));
    n1.start();
    await until(
      "the watchdog is armed again",
      EVENTUAL_TIMEOUT_MS,
      async () => (await report(n1))?.armed === true,
    );
    assertEquals(softdog.events.includes("reset"), false, "the daemon restarted too late");
    assertEquals(await n1.stop(), 0);
    await softdog.until((events) => events.includes("stopped"));
  },
);

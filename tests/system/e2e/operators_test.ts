/**
 * Tests the administrator's commands to stop, restart and unmanage resources, and maintenance mode.
 *
 * A command returns once it has taken effect. hb must not touch an unmanaged resource, even if the
 * daemons stop or restart.
 */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { watchService } from "./continuity.ts";
import {
  awaitAllReportActive,
  awaitNoActiveNode,
  awaitSoleActiveNode,
  DEADTIME,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  LONG_TIMERS,
  PATIENT,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";

scenarioServedByN1(
  "a resource stays stopped after hb stop until hb start, even across daemon restarts",
  {},
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    const stop = await n2.hb("stop", GROUP_NAME);
    assertEquals(stop.code, 0, stop.output);
    assertMatch(stop.output, /^web is stopped \(web-vip, web-service\) after/);
    assertEquals(n1.processes("nginx"), []);
    await awaitNoActiveNode(addressMonitor);
    const nagios = await n1.hb("status", "--nagios");
    assertEquals(nagios.code, 0, nagios.output);
    assertMatch(nagios.output, /Resource disabled: an administrator stopped web \(hb start web\)/);
    assertMatch((await n1.hb("status", "-r")).output, /Resource Group: web \(disabled\):/);

    // The effect of `hb stop` must survive a restart of the DC, and of all daemons.
    await n2.killDaemon();
    n2.start();
    await Promise.all([n1.stop(), n2.stop()]);
    lab.nodes.forEach((node) => node.start());
    for (const node of lab.nodes) {
      await until(
        `${node.name} has joined`,
        EVENTUAL_TIMEOUT_MS,
        async () => (await node.status())?.snapshot.phase === "joined",
      );
    }
    await sleepMillis(DEADTIME);
    assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS), []);

    const start = await n2.hb("start", GROUP_NAME);
    assertEquals(start.code, 0, start.output);
    assertMatch(start.output, /^web runs on n1 \(web-vip, web-service\) after/);
    const began = labNow();
    await until("n1 answers", EVENTUAL_TIMEOUT_MS, () => (probe.firstFrom("n1", began) ?? 0) > 0);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "hb restart restarts a resource on its current node",
  PATIENT,
  async ({ n1, n2, addressMonitor }) => {
    assertEquals((await n2.hb("move", GROUP_NAME, "n2")).code, 0);
    const before = n2.processes("nginx");
    const restart = await n1.hb("restart", GROUP_NAME);
    assertEquals(restart.code, 0, restart.output);
    assertMatch(restart.output, /^web has restarted after .*; web runs on n2/);
    assertNotEquals(n2.processes("nginx"), before);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "a failed unmanaged resource is not recovered until it is managed again",
  PATIENT,
  async (stage) => {
    const { n1, n2, probe } = stage;
    assertEquals((await n2.hb("unmanage", GROUP_NAME)).code, 0);
    n1.killService();
    await until("the status reports the problem", EVENTUAL_TIMEOUT_MS, async () => {
      const { code, output } = await n1.hb("status", "--nagios");
      return code === 2 && /web is not fully running on any node/.test(output);
    });
    assertEquals(n1.processes("nginx"), []);
    assertMatch(
      (await n2.hb("failcount", GROUP_NAME)).output,
      /web-service +n1 +500ms-interval monitor +1/,
    );
    const began = labNow();
    assertEquals((await n2.hb("manage", GROUP_NAME)).code, 0);
    await until(
      "the client is served again",
      EVENTUAL_TIMEOUT_MS,
      () => (probe.firstFrom("n1", began) ?? 0) > began,
    );
  },
);

const BLOCK = 'monitor = "500ms"\n[defaults.operation]\non_fail = "block"';

scenarioServedByN1(
  "with on_fail = block, hb shows a failed resource as blocked and does not restart it until hb cleanup",
  {
    cluster: { ...LONG_TIMERS, defaults: BLOCK },
  },
  async ({ n1, n2, probe }) => {
    const state = `${n2.directory}/state.json`;
    await Deno.writeTextFile(state, (await n2.hb("status", "--json")).output);
    const supposed = ["--state", state, "--fail", "web-service@n1"];
    const { output: prediction } = await n2.hb(
      "simulate",
      `${n2.directory}/cluster.toml`,
      ...supposed,
    );
    assertMatch(prediction, /Revised[^]*web-service.*FAILED n1 \(blocked\)/);
    n1.killService();
    await until("the status reports the problem", EVENTUAL_TIMEOUT_MS, async () => {
      const { output } = await n2.hb("status", "-1r");
      return /web-service .*FAILED n1 \(blocked\)/.test(output) &&
        /BLOCKED from further action/.test(output) && /hb cleanup web-service/.test(output);
    });
    assertEquals(n1.processes("nginx"), []);
    const began = labNow();
    assertEquals((await n2.hb("cleanup", "web-service")).code, 0);
    await until(
      "the client is served again",
      EVENTUAL_TIMEOUT_MS,
      () => (probe.firstFrom("n1", began) ?? 0) > began,
    );
  },
);

scenarioServedByN1(
  "in maintenance mode, the service keeps running while the daemons stop and start",
  {},
  async (stage) => {
    const { lab, n1, n2, addressMonitor } = stage;
    const assertUninterrupted = await watchService(n1, stage);
    const set = await n2.hb("maintenance", "on");
    assertEquals(set.code, 0, set.output);
    assertMatch((await n1.hb("status")).output, /\*\*\* Resource management is DISABLED \*\*\*/);
    assertEquals(await n1.stop(), 0);
    await assertUninterrupted();
    await sleepMillis(2 * DEADTIME);
    assertMatch(
      (await n2.hb("status", "-1r")).output,
      /web-service .*Started n1/,
      "the service still runs on n1",
    );
    assertEquals(await n2.stop(), 0);
    lab.nodes.forEach((node) => node.start());
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    const end = await n1.hb("maintenance", "off");
    assertEquals(end.code, 0, end.output);
    await sleepMillis(DEADTIME);
    await assertUninterrupted();
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

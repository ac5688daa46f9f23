/** Tests planned starts and stops. Only a node that starts alone may wait for a timer. */
import { assertEquals, assertLess, assertStringIncludes } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { awaitServedBy, watchService } from "./continuity.ts";
import {
  awaitAllReportActive,
  awaitNoActiveNode,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  LONG_TIMERS,
  PATIENT,
  RELAXED,
  scenario,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const INITDEAD = 3000;

scenario(
  "if both nodes start together, the service starts on the preferred node without split brain",
  PATIENT,
  async (lab) => {
    const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
    const addressMonitor = monitorAddresses(lab);
    const began = labNow();
    lab.nodes.forEach((node) => node.start());
    await until(
      "an answer",
      EVENTUAL_TIMEOUT_MS,
      () => probe.last !== null,
      () => lab.node(1).diagnostics(),
    );
    console.log(`cold start: ${Math.round((probe.last?.at ?? 0) - began)} ms`);
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals(probe.last?.from, "n1");
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenario(
  "if a node starts without its peer, it starts the service after initdead",
  {},
  async (lab) => {
    const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
    const began = labNow();
    lab.node(2).start();
    await until("an answer", EVENTUAL_TIMEOUT_MS, () => probe.last !== null);
    assertEquals(probe.last?.from, "n2");
    assertLess(INITDEAD - 500, labNow() - began, "it did not wait for its peer");
  },
);

scenarioServedByN1(
  "a daemon that is shut down moves its resources to the peer before it exits",
  PATIENT,
  async ({ n1, n2, probe, addressMonitor }) => {
    const [code] = await Promise.all([n1.stop(), awaitServedBy(probe, "n2")]);
    assertEquals(code, 0);
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(n1.processes(), [], "something still runs on n1");
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "without auto_failback, a returning node causes no move",
  PATIENT,
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    await n1.stop();
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n2");
    const assertUninterrupted = await watchService(n2, stage);
    n1.start();
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    await assertUninterrupted();
  },
);

scenarioServedByN1(
  "with auto_failback, resources move back to their preferred node when it returns",
  {
    cluster: { ...LONG_TIMERS, autoFailback: true },
  },
  async ({ lab, n1, n2, probe, addressMonitor }) => {
    await n1.stop();
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    n1.start();
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await until("n1 answers", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "hb standby moves all resources off a node, and hb online lets them return",
  PATIENT,
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    const began = labNow();
    const standby = await n2.hb("standby", "n1");
    assertEquals(standby.code, 0, standby.output);
    assertStringIncludes(standby.output, "n2");
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n2", began) !== null);

    const online = await n1.hb("online");
    assertEquals(online.code, 0, online.output);
    const back = await n1.hb("move", GROUP_NAME, "n1");
    assertEquals(back.code, 0, back.output);
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1("standby survives a restart of the daemon", PATIENT, async ({ n1, n2 }) => {
  assertEquals((await n1.hb("standby")).code, 0);
  assertEquals(await n1.stop(), 0);
  n1.start();
  await n1.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
  const view = (await n2.status())?.snapshot.nodes.find(({ name }) => name === n1.name);
  assertEquals(view?.standby, true);
});

scenarioServedByN1(
  "the service returns after the whole cluster stops and starts again",
  PATIENT,
  async ({ lab, probe, addressMonitor }) => {
    const codes = await Promise.all(lab.nodes.map((node) => node.stop()));
    assertEquals(codes, [0, 0]);
    await awaitNoActiveNode(addressMonitor);
    const began = labNow();
    lab.nodes.forEach((node) => node.start());
    await until("an answer", EVENTUAL_TIMEOUT_MS, () => (probe.last?.at ?? 0) > began);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

/**
 * Tests power loss: all processes of a node are killed and its links are cut at the same time.
 *
 * With deadtime 1 s, the client must be served again within deadtime plus slack for a busy machine.
 * The crashed node's return must cause no downtime.
 */
import { assertEquals, assertLess } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  DEADTIME,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  MAX_UNDISTURBED_GAP,
  scenarioServedByN1,
  SERVICE_ADDRESS,
  TIMING_SLACK,
} from "./scenario.ts";

scenarioServedByN1(
  "the standby takes over after deadtime if the active node crashes",
  {},
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    const crashed = await n1.crash();
    await until(
      "n2 answers",
      DEADTIME + TIMING_SLACK,
      () => probe.firstFrom("n2", crashed) !== null,
      () => n2.diagnostics(),
    );
    console.log(`crash: the client waited ${Math.round(probe.longestGap(crashed))} ms`);

    const returned = performance.timeOrigin + performance.now();
    await n1.powerOn();
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await awaitSoleActiveNode(addressMonitor, "n2", TIMING_SLACK);
    assertLess(probe.longestGap(returned), MAX_UNDISTURBED_GAP);
  },
);

scenarioServedByN1(
  "the crash of a standby node causes no downtime",
  {},
  async ({ n1, n2, probe, addressMonitor }) => {
    const crashed = await n2.crash();
    await until("n1 detects the crash of n2", DEADTIME + TIMING_SLACK, async () => {
      const view = (await n1.status())?.snapshot.nodes.find(({ name }) => name === "n2");
      return view?.standing === "offline";
    });
    await n1.sees(GROUP_NAME, "n1", TIMING_SLACK);
    assertLess(probe.longestGap(crashed), MAX_UNDISTURBED_GAP);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "a three-node cluster survives one crash, and stops its resources after a second",
  {
    nodes: 3,
  },
  async ({ lab, n1, n2, addressMonitor }) => {
    await n1.crash();
    const n3 = lab.node(3);
    const activeNode = await until("another node is active", EVENTUAL_TIMEOUT_MS, async () => {
      const [, view2] = [null, (await n2.status())?.snapshot.units[0]?.holder];
      return view2 === "n2" || view2 === "n3" ? view2 : null;
    });
    // Crash a second node. The active node then loses quorum and must stop its resources, because
    // no_quorum is "stop".
    const [left, gone] = activeNode === "n2" ? [n2, n3] : [n3, n2];
    await gone.crash();
    await until(
      `${left.name} stops all resources`,
      DEADTIME + TIMING_SLACK + EVENTUAL_TIMEOUT_MS,
      () => !addressMonitor.nodesWith(SERVICE_ADDRESS).includes(left.name),
      () => left.diagnostics(),
    );
    assertEquals((await left.get("/cluster"))?.status, 503);
  },
);

/**
 * Tests power loss: all processes of a node are killed and its links are cut at the same time.
 */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { pageOut } from "../../support/page_out.ts";
import { awaitServedBy, pinClientArpCache, watchService } from "./continuity.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  HB,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";

scenarioServedByN1(
  "the standby takes over after deadtime if the active node crashes",
  { measuresGaps: true },
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    await pinClientArpCache(lab);
    const crashed = await n1.crash();
    await awaitServedBy(probe, "n2");
    console.log(`crash: the client waited ${Math.round(probe.longestGap(crashed))} ms`);

    const assertUninterrupted = await watchService(n2, stage);
    await n1.powerOn();
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    await assertUninterrupted();
  },
);

scenarioServedByN1(
  "a takeover reads none of the daemon's code from the disk after memory pressure",
  {
    rootOnly: true,
    prepare: (lab) => {
      // Other tests keep the pages of dist/hb in memory.
      const copy = `${lab.directory}/hb-copy`;
      Deno.copyFileSync(HB[0], copy);
      lab.node(2).executable = [copy];
    },
  },
  async ({ n1, n2, probe }) => {
    const read = (file: string) => Deno.readTextFileSync(`/proc/${n2.daemon.pid}/${file}`);
    const majorFaults = () => Number(read("stat").split(") ")[1]!.split(" ")[9]);
    const copy = n2.executable.at(-1)!;
    const hasPrefetched = () => Number(/\d+/.exec(read("io"))) > Deno.statSync(copy).size;
    await until("n2 has read its executable", EVENTUAL_TIMEOUT_MS, hasPrefetched);
    await n2.shell(`sync '${copy}'`);
    pageOut(n2.daemon.pid, copy);
    await n2.shell(`dd if='${copy}' iflag=nocache count=0`);
    const before = majorFaults();
    await n1.crash();
    await awaitServedBy(probe, "n2");
    assertEquals(majorFaults(), before);
  },
);

scenarioServedByN1(
  "the crash of a standby node causes no downtime",
  {},
  async ({ n1, n2, probe, addressMonitor }) => {
    const assertUninterrupted = await watchService(n1, { probe, addressMonitor });
    await n2.crash();
    await until("n1 detects the crash of n2", EVENTUAL_TIMEOUT_MS, async () => {
      const view = (await n1.status())?.snapshot.nodes.find(({ name }) => name === "n2");
      return view?.standing === "offline";
    });
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await assertUninterrupted();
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
      const holder = (await n2.status())?.snapshot.units[0]?.holder;
      return holder === "n2" || holder === "n3" ? holder : null;
    });
    // Crash a second node. The active node then loses quorum and must stop its resources, because
    // no_quorum is "stop".
    const [left, gone] = activeNode === "n2" ? [n2, n3] : [n3, n2];
    await gone.crash();
    await until(
      `${left.name} stops all resources`,
      EVENTUAL_TIMEOUT_MS,
      () => !addressMonitor.nodesWith(SERVICE_ADDRESS).includes(left.name),
      () => left.diagnostics(),
    );
    assertEquals((await left.get("/cluster"))?.status, 503);
  },
);

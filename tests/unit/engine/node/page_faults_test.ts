/** Tests the status page of simulated clusters with fencing, a witness, a promotion and a partition. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { FAULTS } from "./page_faults.ts";

Deno.test("the page shows a fenced node as fenced, and names the device", () => {
  const { title, all, incident } = FAULTS.fencing().page;
  assertEquals(title, "WARNING: test: web runs on n2");
  assertMatch(all, /n1 OFFLINE fenced/);
  assertMatch(incident, /Node fenced: n1 \(off\) by power.* Downtime web was down for up to/);
});

Deno.test("the page suggests a confirmation only while the failover waits for it", async () => {
  const rig = FAULTS.manualFencing();
  assertEquals(rig.page.title, "CRITICAL: test: the state of web is unknown");
  assertMatch(rig.page.warnings, /^ Warnings Node UNCLEAN: n1 .* hb fence confirm n1/);
  assertMatch(rig.page.incident, /Downtime the state of web has been unknown for/);
  await rig.hb("fence confirm n1 --yes");
  assertEquals(rig.page.title, "WARNING: test: web runs on n2");
  assertNotMatch(rig.page.incident, /hb fence confirm/);
});

Deno.test("a witness shows the failover of the other nodes, and runs nothing", () => {
  const { title, all, incident } = FAULTS.witness().page;
  assertEquals(title, "WARNING: test: web runs on n2");
  assertMatch(all, /n3 online quorum vote only .*witness · serves this page/);
  assertMatch(incident, /n1 was declared dead .* Started vip on n2/);
});

Deno.test("the page shows a promotion, and a clone that lacks one", () => {
  const rig = FAULTS.promotion();
  assertEquals(rig.page.title, "WARNING: test: dbs runs on n2");
  assertMatch(rig.page.all, /Promoted n2 Unpromoted n3 Stopped n1/);
  assertMatch(rig.page.incident, /Node fenced: n1 .* Promoted db on n2 Downtime dbs was down/);
  assertEquals(FAULTS.noPrimary().page.title, "CRITICAL: test: dbs is promoted on no node");
});

Deno.test("a minority claims neither an outage nor that the other nodes have stopped", () => {
  const rig = FAULTS.partition();
  assertEquals(rig.nodesRunning("nginx").length, 3);
  const { title, banner, all, incident } = rig.page;
  assertEquals(title, "CRITICAL: test: the state of web is unknown");
  assertMatch(banner, /NO quorum : 1 of 3 votes/);
  assertMatch(all, /Started n1 Unknown n2 n3/);
  assertMatch(incident, /Downtime the state of web has been unknown for/);
  rig.network.heal();
  rig.during(10_000);
  assertMatch(rig.page.title, /^OK: test: web runs on n[23]/);
  assertEquals(rig.page.incident.match(/was down/g)?.length, 1);
});

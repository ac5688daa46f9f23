/** Tests the members that follow a stack's address: later applications and timers. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { hb } from "../../cli/simulated_cluster.ts";
import { exited } from "../executor/executor_rig.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

const stack = (): ServiceRig =>
  new ServiceRig({
    nodes: 2,
    groups: ["web: nginx vip blog backup report prefer n1"],
    resource: {
      nginx: ['agent = "systemd:nginx"'],
      vip: ['agent = "hb:vip"', 'params = { address = "192.0.2.9/24" }'],
      blog: ['agent = "systemd:blog"', "overlap = true"],
      backup: ['agent = "systemd:backup.timer"'],
      report: ['agent = "systemd:report.timer"'],
    },
  }).boot();

Deno.test("a stopped extra stops no timer, and its group still moves", async () => {
  for (const extra of ["blog", "backup"]) {
    const rig = stack();
    assertMatch(await hb(rig, n1, `stop ${extra}`), /^\[0\](?![^]*also stopped)/);
    assertEquals(rig.nodesRunning("report"), [n1]);
    assertMatch(await hb(rig, n1, "move web n2"), /^\[0\].*web now runs on n2/);
    assertMatch(await hb(rig, n1, "standby n2"), /^\[0\][^]*web now runs on n1/);
    assertEquals([rig.nodesRunning("report"), rig.nodesRunning(extra)], [[n1], []]);
  }
});

Deno.test("a stopped member of the core stops the timers, and the group is not active", async () => {
  const rig = stack();
  await hb(rig, n1, "stop vip");
  assertEquals([rig.nodesRunning("report"), rig.status().snapshot.units[0]?.holder], [[], null]);
});

Deno.test("a timer that cannot start moves nothing, and the status reports it", async () => {
  const rig = stack();
  await hb(rig, n1, "stop blog");
  rig.agent = (node, { action, resource }) =>
    node === n1 && action === "start" && resource.id === "backup" ? exited(1, "bad unit") : null;
  await hb(rig, n1, "restart backup");
  rig.run(20_000);
  assertEquals(["vip", "backup", "report"].map((id) => rig.nodesRunning(id)), [[n1], [], [n1]]);
  assertMatch(await hb(rig, n2, "status --nagios"), /^\[[12]\].*backup/);
});

Deno.test("if the standby lacks a timer, no message claims that its group would stop", async () => {
  const rig = stack();
  rig.agent = (node, { action, resource }) =>
    node === n2 && resource.id === "backup" && action !== "stop"
      ? exited(0, "LoadState=not-found\nActiveState=inactive")
      : null;
  await hb(rig, n1, "cleanup backup");
  rig.run(1000);
  assertMatch(rig.nagios(), /Failover at risk: web would move .* backup cannot run on n2/);
  assertMatch(await hb(rig, n1, "standby n1"), /^\[1\].* backup would stop.* hb stop backup/);
  assertMatch(
    await hb(rig, n1, "standby n1 --force"),
    /web now runs on n2 \(nginx, vip, blog, report\)\nWarning: backup will stop/,
  );
  assertMatch(rig.nagios(), /^CLUSTER CRIT: backup is not fully running/);
});

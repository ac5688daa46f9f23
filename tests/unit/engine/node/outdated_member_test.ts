/** A member that has missed a revision of cluster.toml starts no resource from its old file. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { TransactionRig } from "./transaction_rig.ts";

const [n1, n2, n3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];

/**
 * Returns a cluster in which n1, the preferred node, is offline and has missed a configuration
 * change. The other nodes are in standby.
 */
function missedChange(): TransactionRig {
  const cluster = new TransactionRig();
  const { rig, rig: { config } } = cluster;
  cluster.stop(n1);
  const resources = config.resources.map((one) => ({ ...one, params: { ...one.params, a: "1" } }));
  assertEquals(
    cluster.change(n2, 0, { text: configTextOf({ ...config, resources }) }),
    "committed",
  );
  for (const node of [n2, n3]) rig.sendRequest(n2, { kind: "standby", node, on: true });
  rig.run(2000);
  rig.host(n1).running.clear();
  rig.steps.length = 0;
  return cluster;
}

Deno.test("if a node missed a configuration change, it starts no resource until it has installed the latest cluster.toml", () => {
  const cluster = missedChange();
  const { rig } = cluster;
  rig.host(n1).isConfigReadOnly = true;
  cluster.start(n1);
  assertEquals(rig.runsOn(n1), []);
  rig.host(n1).isConfigReadOnly = false;
  rig.run(8000);
  assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
});

Deno.test("a resource starts elsewhere if its preferred node cannot install the latest cluster.toml", () => {
  const cluster = missedChange();
  const { rig } = cluster;
  rig.host(n1).isConfigReadOnly = true;
  cluster.start(n1);
  rig.sendRequest(n2, { kind: "standby", node: n3, on: false });
  rig.run(3000);
  assertEquals([rig.runsOn(n1), rig.runsOn(n3)], [[], ["vip", "nginx"]]);
});

Deno.test("no configuration mismatch is logged when a node rejoins after missing a configuration change", () => {
  const cluster = missedChange();
  cluster.start(n1);
  const events = cluster.rig.names.flatMap((name) => cluster.rig.reports(name));
  assertEquals(events.filter(({ kind }) => kind === "configDiffers"), []);
});

Deno.test("the only surviving node takes over after an administrator force-applies its hand-edited cluster.toml", () => {
  const cluster = new TransactionRig(2);
  const { rig } = cluster;
  const edited = { ...rig.config, autoFailback: !rig.config.autoFailback };
  cluster.stop(n2);
  const text = configTextOf({ ...rig.config, retryFailed: false });
  assertEquals(cluster.change(n1, 0, { text }), "committed");
  rig.host(n2).file = edited;
  cluster.start(n2);
  rig.crashPermanently(n1);
  rig.run(20_000);
  assertEquals(rig.runsOn(n2), []);
  assertEquals(cluster.change(n2, 0, { text: configTextOf(edited), force: true }), "committed");
  rig.run(20_000);
  assertEquals(rig.runsOn(n2), ["vip", "nginx"]);
});

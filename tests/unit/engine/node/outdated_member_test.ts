/** A member that has missed a revision of cluster.toml starts no resource from its old file. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName, type NodeName } from "../../../../src/model/mod.ts";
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

/** The actions that the node has run since the steps were reset, with the parameter `a`. */
const actionsOn = ({ rig }: TransactionRig, name: NodeName): readonly string[] =>
  rig.effects(name, "runAgent").map(({ operation }) => operation)
    .filter(({ action }) => action === "start" || action === "stop")
    .map(({ action, resource }) => `${action} ${resource.id} ${resource.params.a}`);

Deno.test("a node that cannot write cluster.toml runs the committed revision, and installs it later", () => {
  const cluster = missedChange();
  const { rig } = cluster;
  const state = () => cluster.snapshot(n2).revisions?.installs[0]?.state;
  rig.host(n1).isConfigReadOnly = true;
  cluster.start(n1);
  assertEquals([actionsOn(cluster, n1), state()], [["start vip 1", "start nginx 1"], "failed"]);
  rig.steps.length = 0;
  rig.reload(n1, rig.config);
  rig.run(8000);
  rig.kill(n1);
  cluster.start(n1);
  assertEquals([actionsOn(cluster, n1), state()], [[], "failed"]);
  rig.host(n1).isConfigReadOnly = false;
  rig.run(8000);
  assertEquals([actionsOn(cluster, n1), state()], [[], "installed"]);
  assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
});

Deno.test("a node that rejects the committed revision starts no resource", () => {
  const cluster = missedChange();
  const { rig } = cluster;
  rig.host(n1).rejectsConfig = true;
  cluster.start(n1);
  assertEquals(rig.runsOn(n1), []);
  rig.host(n1).rejectsConfig = false;
  rig.run(8000);
  assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
});

Deno.test("a resource starts elsewhere if its preferred node rejects the committed revision", () => {
  const cluster = missedChange();
  const { rig } = cluster;
  rig.host(n1).rejectsConfig = true;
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

/** Two nodes. n2 has missed a revision, and returns with a manual edit. */
function withManualEdit() {
  const cluster = new TransactionRig(2);
  const { rig, rig: { config } } = cluster;
  const withParam = (a: string) => ({
    ...config,
    resources: config.resources.map((one) => ({ ...one, params: { ...one.params, a } })),
  });
  cluster.stop(n2);
  assertEquals(cluster.change(n1, 0, { text: configTextOf(withParam("1")) }), "committed");
  const edited = rig.host(n2).file = withParam("edited");
  cluster.start(n2);
  rig.steps.length = 0;
  return { cluster, rig, edited };
}

Deno.test("a survivor with a manual edit keeps its file, and takes over with the committed revision", () => {
  const { cluster, rig, edited } = withManualEdit();
  rig.crashPermanently(n1);
  rig.run(20_000);
  assertEquals(actionsOn(cluster, n2), ["start vip 1", "start nginx 1"]);
  assertEquals(rig.host(n2).file, edited);
  assertEquals(cluster.change(n2, 0, { text: configTextOf(edited), force: true }), "committed");
  rig.run(20_000);
  assertEquals(actionsOn(cluster, n2).slice(-2), ["start vip edited", "start nginx edited"]);
});

Deno.test("a node returns to its own file when its peer has loaded that file too", () => {
  const { cluster, rig, edited } = withManualEdit();
  rig.reload(n1, edited);
  rig.run(20_000);
  rig.crashPermanently(n1);
  rig.run(20_000);
  assertEquals(actionsOn(cluster, n2).slice(-2), ["start vip edited", "start nginx edited"]);
});

const RESTARTS = {
  reload: ({ rig }: TransactionRig) => rig.reload(n1, rig.config),
  restart: (cluster: TransactionRig) => {
    cluster.rig.kill(n1);
    cluster.start(n1);
  },
};

for (const [name, play] of Object.entries(RESTARTS)) {
  Deno.test(`a node that runs a revision without its file does not use the old file after a ${name}`, () => {
    const cluster = missedChange();
    const { rig } = cluster;
    rig.host(n1).isConfigReadOnly = true;
    cluster.start(n1);
    rig.steps.length = 0;
    const params = new Set<string | undefined>();
    const { node } = rig.daemons.get(n1)!;
    rig.afterStep = () => params.add(node.clusterState(rig.now).config.resources[0]?.params.a);
    play(cluster);
    rig.run(15_000);
    for (const { operation } of rig.effects(n1, "runAgent")) {
      params.add(operation.resource.params.a);
    }
    assertEquals([[...params], actionsOn(cluster, n1)], [["1"], []]);
  });
}

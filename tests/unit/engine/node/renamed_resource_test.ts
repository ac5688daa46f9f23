/** Tests the renaming of a resource whose agent and parameters stay the same. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asResourceId } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { exitOutcome } from "../../../sim/cluster/host.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

const shape = (name: string, node: string): ClusterShape => ({
  nodes: 2,
  groups: [`data: disk ${name} app prefer ${node}`],
  resource: { [name]: ['agent = "ocf:heartbeat:Dummy"', 'params = { state = "/run/db" }'] },
});

Deno.test("a renamed resource keeps running, whichever node reloads cluster.toml first", () => {
  for (const active of [n1, n2]) {
    for (const order of [[n1, n2], [n2, n1]]) {
      for (const maintenance of [false, true]) {
        const rig = new ServiceRig(shape("db", active)).boot();
        rig.sendRequest(n1, { kind: "maintenance", node: null, on: maintenance });
        rig.during(1000);
        rig.host(active).running.add(asResourceId("pg"));
        const actions = order.flatMap((name) => {
          rig.reload(name, clusterConfig(shape("pg", active)));
          return rig.during(5000);
        });
        rig.sendRequest(n1, { kind: "maintenance", node: null, on: false });
        const context = JSON.stringify({ active, order, maintenance });
        assertEquals([...actions, ...rig.during(15_000)], [], context);
      }
    }
  }
});

Deno.test("if the probe does not find a renamed resource running, hb stops it under the old name before starting it under the new name", () => {
  const rig = new ServiceRig(shape("db", n1)).boot();
  rig.agent = (node, { action, resource }) =>
    action === "start" && resource.id === "pg" && rig.runsOn(node).includes("db")
      ? exitOutcome(1)
      : null;
  for (const name of rig.names) rig.reload(name, clusterConfig(shape("pg", n1)));
  const actions = rig.during(5000).filter((action) => / (db|pg) /.test(action));
  assertEquals(actions, ["stop db n1", "start pg n1"]);
});

/**
 * Tests daemon restarts in a cluster of three nodes and an arbiter, while one node is down. Both
 * surviving nodes then need the arbiter's vote for quorum. One node, the "lender", acquires the
 * vote. It lets the other node, the "borrower", count the vote too.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]';
const PLACEMENTS = [["n1", "n2"], ["n1", "n1"], ["n2", "n2"]];

for (const role of ["lender", "borrower"]) {
  Deno.test(`if two nodes both need the arbiter's vote for quorum, restarting either daemon stops no resource (restarted: the vote's ${role})`, () => {
    for (
      const [[web, mail], downtime] of PLACEMENTS.flatMap((one) =>
        [50, 900].map((ms) => [one, ms] as const)
      )
    ) {
      const groups = [`web: vip prefer ${web}`, `mail: smtp prefer ${mail}`];
      const rig = LossyRig.started(
        clusterConfig({ nodes: 3, groups, more: [ARBITER] }),
        3000,
        downtime,
      );
      rig.crashPermanently(asNodeName("n3"));
      rig.run(5000);
      const { holder } = rig.external.arbiter;
      const name = rig.names.find((name) => (name === holder) === (role === "lender"))!;
      rig.steps.length = 0;
      rig.kill(name);
      rig.run(downtime);
      rig.start(name);
      rig.run(8000);
      const stops = rig.names.flatMap((name) => rig.reports(name))
        .filter(({ kind }) => kind === "releasing");
      assertEquals(stops, [], `on ${web} and ${mail}, after ${downtime} ms`);
    }
  });
}

Deno.test("a partitioned lender that restarts without its lease file does not release the borrowed vote", () => {
  const config = clusterConfig({
    nodes: 3,
    groups: ["web: vip"],
    more: [`${ARBITER}\nttl = "3s"`],
  });
  const rig = LossyRig.started(config, 4000);
  const [lender, borrower] = [asNodeName("n1"), asNodeName("n2")];
  rig.crashPermanently(asNodeName("n3"));
  rig.run(5000);
  assertEquals(rig.external.arbiter.holder, lender);
  rig.partition(lender, borrower);
  rig.kill(lender);
  rig.host(lender).runtime.lease = null;
  rig.steps.length = 0;
  rig.start(lender);
  rig.run(900);
  assertEquals(
    rig.effects(lender, "askArbiter").filter(({ request }) => request.kind === "release"),
    [],
  );
});

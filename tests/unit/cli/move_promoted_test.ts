/** Tests `hb move` on a promotable clone when no destination node is given. */
import { assertEquals, assertMatch } from "@std/assert";
import { asNodeName, asResourceId } from "../../../src/model/mod.ts";
import { Rig } from "../engine/node/rig.ts";
import { hb } from "./simulated_cluster.ts";

const n1 = asNodeName("n1");

/**
 * Builds a cluster with one node per promotion score. The first node has the highest score and is
 * promoted.
 */
function cluster(...scores: readonly (string | null)[]): Rig {
  const more = [
    '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true\nnotify = true',
    '[[colocation]]\nresource = "vip"\nwith = "dbs:promoted"',
  ];
  const rig = Rig.settled({
    nodes: scores.length,
    alone: ["db", "vip"],
    more,
    resource: { db: ['agent = "ocf:pacemaker:Stateful"'] },
  });
  rig.names.forEach((node, index) => {
    const value = scores[index] ?? null;
    rig.sendRequest(node, { kind: "attribute", node, name: "master-db", value, scope: "reboot" });
    rig.run(500);
  });
  assertEquals(promotedOn(rig), ["n1"]);
  rig.steps.length = 0;
  return rig;
}

const promotedOn = (rig: Rig): readonly string[] =>
  rig.names.filter((name) => rig.host(name).promoted.has(asResourceId("db")));

const roleChanges = (rig: Rig): readonly string[] =>
  rig.names.flatMap((name) =>
    rig.effects(name, "runAgent").flatMap(({ operation: { action } }) =>
      action === "promote" || action === "demote" ? `${action} on ${name}` : []
    )
  );

Deno.test("hb move without a target node promotes the clone instance with the next best promotion score", async () => {
  const rig = cluster("10", "5", "10");
  assertMatch(await hb(rig, n1, "move dbs"), /^\[0\] dbs .* on n3/);
  rig.run(3000);
  assertEquals(roleChanges(rig), ["demote on n1", "promote on n3"]);
});

Deno.test("hb move without a target node does not promote an instance with a negative or unset promotion score", () => {
  const rig = cluster("1001", "-1000", null);
  assertEquals(
    rig.sendRequest(n1, { kind: "move", unit: rig.config.clones[0]!.name, to: null }),
    null,
  );
  rig.run(3000);
  assertEquals(roleChanges(rig), []);
});

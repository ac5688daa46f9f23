/** Tests the replicas that hb cannot show to be current once their primary is gone. */
import { assertEquals, assertMatch } from "@std/assert";
import { hb } from "../../cli/simulated_cluster.ts";
import { CLONE } from "./database_pair.ts";
import { FENCING } from "./record_rig.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

/** The primary is n1, its replica n2, and n3 a witness. */
function trio(agent = "ocf:heartbeat:mysql", keys = "") {
  const more = [CLONE + keys, ...FENCING, '[[node]]\nname = "n3"\nwitness = true'];
  const resource = { db: [`agent = "${agent}"`] };
  const rig = new ServiceRig({ nodes: 2, alone: ["db"], resource, more });
  rig.restorePower = () => {};
  [n1, n2].forEach((node, at) => {
    rig.host(node).scoreAfter = () => rig.host(node).promoted.size > 0 ? "1000" : `${100 - at}`;
  });
  rig.boot().during(12_000);
  return rig;
}

const isPromoted = (rig: ServiceRig): boolean => rig.host(n2).promoted.size > 0;

Deno.test("a replica that may have failed before its primary waits for consent", () => {
  for (const fails of [false, true]) {
    const rig = trio();
    if (fails) rig.crash(n2);
    rig.during(300);
    rig.crash(n1);
    if (fails) rig.start(n2);
    rig.during(20_000);
    assertEquals(isPromoted(rig), !fails);
  }
});

Deno.test("a replica is outdated while its primary runs without hb", async () => {
  const rig = trio();
  await hb(rig, n1, "maintenance on");
  const outdated = () => rig.status(n3).snapshot.outdatedReplicas?.map(({ node }) => node) ?? [];
  rig.sendInput(n1, { kind: "leave" });
  rig.during(3000);
  assertEquals([rig.host(n1).promoted.size, outdated()], [1, [n2]]);
  rig.start(n1);
  await hb(rig, n1, "maintenance off");
  rig.during(20_000);
  assertEquals(outdated(), []);
});

Deno.test("a planned switchover that neither hb nor the agent verifies needs --force", async () => {
  const rig = trio();
  assertMatch(
    await hb(rig, n1, "move data n2"),
    /^\[1\] .*nothing shows .* run: hb move data n2 --force$/,
  );
  assertMatch(await hb(rig, n1, "move data n2 --force"), /^\[0\]/);
  for (const other of [trio("ocf:linbit:drbd"), trio(undefined, "promote_outdated = true")]) {
    assertMatch(await hb(other, n1, "move data n2"), /^\[0\]/);
  }
});

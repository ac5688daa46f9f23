/** Tests that patching cannot stop the site by accident, and that a site shutdown still can. */
import { assertEquals, assertMatch } from "@std/assert";
import { activeOn, hb } from "../../cli/simulated_cluster.ts";
import { Rig, WEB } from "./rig.ts";
import { n1, n2 } from "./service_rig.ts";

const pair = () => Rig.settled({ nodes: 2, ...WEB });

Deno.test("a standby or ban refuses the last node, whatever keeps the other away", async () => {
  for (const first of ["standby n2", "ban web n2", "maintenance on n2", null]) {
    const rig = pair();
    if (first === null) rig.crash(n2);
    else await hb(rig, n1, first);
    rig.run(10_000);
    for (const line of ["standby", "standby --keep-services", "ban web n1"]) {
      assertMatch(
        await hb(rig, n1, line),
        /^\[1\].*Nothing was changed, because web would stop.*--force/,
      );
    }
    assertEquals(activeOn(rig, "vip"), [n1]);
  }
  assertMatch(await hb(pair(), n1, "standby --keep-services"), /^\[0\].*web now runs on n2/);
  assertMatch(await hb(pair(), n1, "standby --keep-services --force"), /^\[64\]/);
});

Deno.test("of two concurrent standbys with --keep-services, exactly one succeeds", () => {
  for (const order of [[n1, n2], [n2, n1]]) {
    for (const gap of [0, 0.2, 0.5, 1, 2, 3, 5, 20]) {
      const rig = pair();
      const accepted: boolean[] = [];
      rig.onEffect = (_, effect) => {
        if (effect.kind === "reply" && effect.id === 7) accepted.push(effect.problem === null);
      };
      for (const node of order) {
        const request = { kind: "standby", node, on: true, keepServices: true } as const;
        rig.sendInput(node, { kind: "request", id: 7, request, confirm: true, wall: rig.now });
        rig.run(gap);
      }
      rig.run(3000);
      assertEquals(accepted.toSorted(), [false, true], `${order} after ${gap} ms`);
      assertEquals(activeOn(rig, "vip").length, 1);
    }
  }
});

Deno.test("a site shutdown needs --force on the last node", async () => {
  const rig = pair();
  assertMatch(await hb(rig, n1, "standby n1"), /^\[0\]/);
  assertMatch(await hb(rig, n1, "standby n2"), /^\[1\].*n1 is in standby.*hb online.*--force/);
  assertMatch(await hb(rig, n1, "standby n2 --force"), /^\[0\].*SERVICE DOWN.*online n2$/m);
  assertEquals(activeOn(rig, "vip"), []);
});

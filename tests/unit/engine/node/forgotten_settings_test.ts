import { assertEquals, assertMatch } from "@std/assert";
import { engineOf, hb } from "../../cli/simulated_cluster.ts";
import { Rig, WEB } from "./rig.ts";
import { n1 } from "./service_rig.ts";
import { instantAfter } from "../../../../src/model/mod.ts";

Deno.test("maintenance without a time limit warns after an hour, and its remedy ends that", async () => {
  for (
    const [command, remedy] of [
      ["maintenance on", "maintenance off"],
      ["maintenance on n1", "maintenance off n1"],
      ["unmanage web", "manage web"],
      ["maintenance on --for 5h", undefined],
    ] as const
  ) {
    const rig = Rig.settled({ nodes: 2, ...WEB });
    const remedyAfter = (minutes: number) =>
      engineOf(rig, n1).snapshot(instantAfter(rig.now, minutes * 60_000)).conditions
        ?.find(({ code }) => code === "failover_suspended")?.text.split("run: hb ")[1];
    assertMatch(await hb(rig, n1, command), /^\[0\]/);
    assertEquals([remedyAfter(59), remedyAfter(61)], [undefined, remedy]);
    if (remedy !== undefined) await hb(rig, n1, remedy);
    assertEquals(remedyAfter(61), undefined);
  }
});

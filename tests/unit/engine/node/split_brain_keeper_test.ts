/** Tests that the node which keeps a group after a split brain does not restart it. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

for (const [loser, keeper] of [[n1, n2], [n2, n1]] as const) {
  Deno.test(`${keeper} keeps its service running if ${loser} is still starting a second copy`, () => {
    const rig = new ServiceRig({ nodes: 2, groups: [`web: vip nginx prefer ${keeper}`] }).boot();
    let isStarting = false;
    rig.host(loser).duration = ({ resource, action }) => {
      if (resource.id !== "nginx" || action !== "start") return 10;
      isStarting = true;
      return 5000;
    };
    const repairs = [rig.network.cut(n1, n2), rig.network.cut(n2, n1)];
    assertEquals(rig.until(() => isStarting, MINUTE) !== null, true);
    repairs.forEach((repair) => repair());
    assertEquals(rig.during(MINUTE).filter((action) => action.endsWith(keeper)), []);
    assertEquals([rig.runsOn(keeper).length, rig.runsOn(loser)], [2, []]);
  });
}

/** Tests that `failback_delay` postpones only moves to a better node. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

const FAILBACK = ["stop db n2", "start db n1"];

/** Returns a cluster in which n1 has crashed and n2 runs the database. */
function failedOver(more: readonly string[] = []): ServiceRig {
  const rig = new ServiceRig({
    nodes: 2,
    cluster: ["auto_failback = true", 'failback_delay = "1m"'],
    groups: ["web: db prefer n1"],
    more,
  }).boot();
  rig.crash(n1);
  assertEquals(rig.during(3000), ["start db n2"]);
  rig.during(5 * MINUTE);
  return rig;
}

Deno.test("a resource returns to its preferred node after failback_delay", () => {
  const rig = failedOver();
  rig.start(n1);
  assertEquals(rig.during(MINUTE - 1000), []);
  assertEquals(rig.during(3000), FAILBACK);
  assertEquals(rig.during(5 * MINUTE), []);
});

Deno.test("if the preferred node crashes again during failback_delay, the delay starts over when the node returns", () => {
  const rig = failedOver();
  for (let round = 0; round < 3; round++) {
    rig.start(n1);
    assertEquals(rig.during(MINUTE - 10_000), []);
    rig.crash(n1);
    assertEquals(rig.during(5000), []);
  }
  rig.start(n1);
  assertEquals(rig.during(MINUTE + 2000), FAILBACK);
});

Deno.test("if the active node crashes or enters standby, its resources move without waiting for failback_delay", () => {
  const faults = [
    (rig: ServiceRig) => rig.crash(n2),
    (rig: ServiceRig) => rig.sendRequest(n2, { kind: "standby", node: n2, on: true }),
  ];
  for (const inject of faults) {
    const rig = failedOver();
    rig.start(n1);
    rig.during(5000);
    inject(rig);
    assertEquals(rig.during(3000).at(-1), "start db n1");
  }
});

Deno.test("a changed node attribute restarts the failback_delay timer only if a location rule uses that attribute", () => {
  for (const [name, expected] of [["load", FAILBACK], ["healthy", []]] as const) {
    const rig = failedOver(['[[location]]\nresource = "web"\nrule = "healthy eq 0"\nscore = -5']);
    rig.start(n1);
    rig.during(MINUTE / 2);
    assertEquals(
      rig.sendRequest(n1, { kind: "attribute", node: n1, scope: "reboot", name, value: "1" }),
      null,
    );
    assertEquals(rig.during(MINUTE / 2 + 2000), [...expected]);
  }
});

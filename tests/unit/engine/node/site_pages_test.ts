/** Tests the comparison of a site's page between the active node and a standby. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { NOTHING_OBSERVED } from "../../../../src/engine/node/mod.ts";
import { asResourceId } from "../../../../src/model/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { n1, n2 } from "./service_rig.ts";
import { SitesRig, USES_NGINX } from "./sites_rig.ts";

const [WORKS, MISSING] = [null, "status 404"];
const WARNING = /the page of vip2 works on n1 but fails on n2 \(status 404\)/;

/** Each round has the results on n1 and n2. Returns the status after each. */
function request(rig: SitesRig, count: number, ...failures: (string | null)[]): string[] {
  return Array.from({ length: count }, () => {
    [n1, n2].forEach((node, at) => {
      const pages = [{ resource: asResourceId("vip2"), failure: failures[at] ?? null }];
      const facts = { ...NOTHING_OBSERVED, pages };
      // Another fact's report repeats the round.
      for (const _ of [1, 2]) rig.sendInput(node, { kind: "hostObserved", facts: { ...facts } });
    });
    rig.during(1000);
    return rig.nagios();
  });
}

const warned = (statuses: readonly string[]) => statuses.map((one) => WARNING.test(one));

Deno.test("a page that keeps failing only on the standby is a warning, and refuses a move", async () => {
  const rig = new SitesRig().settled();
  assertMatch(request(rig, 3, WORKS, WORKS).at(-1)!, /^CLUSTER OK/);
  assertEquals(warned(request(rig, 3, WORKS, MISSING)), [false, false, true]);
  assertMatch(rig.nagios(), /^CLUSTER WARN/);
  assertMatch(await hb(rig, n1, "move blog n2"), WARNING);
  assertEquals(rig.holders, "n1 n1");
  assertMatch(await hb(rig, n1, "move web n2"), /^\[0\]/);
  assertMatch(request(rig, 1, WORKS, WORKS)[0]!, /^CLUSTER OK/);
  assertMatch(await hb(rig, n1, "move blog n2"), /^\[0\]/);
});

Deno.test("a standby whose page fails still takes over", () => {
  const rig = new SitesRig().settled();
  request(rig, 3, WORKS, MISSING);
  rig.cutPower(n1, "the test");
  rig.during(5000);
  assertEquals(rig.holders, "n2 n2");
});

Deno.test("a page that fails on loopback on the active node, or on all nodes, is no warning", () => {
  for (const failures of [[MISSING, WORKS], [MISSING, MISSING]]) {
    assertMatch(request(new SitesRig().settled(), 4, ...failures).at(-1)!, /^CLUSTER OK/);
  }
});

Deno.test("the failures of a stopped server do not count after its start", async () => {
  const rig = new SitesRig().settled();
  assertMatch(await hb(rig, n1, "standby n2"), /^\[0\]/);
  request(rig, 4, WORKS, MISSING);
  assertMatch(await hb(rig, n1, "online n2"), /^\[0\]/);
  assertEquals(warned(request(rig, 3, WORKS, MISSING)), [false, false, true]);
});

Deno.test("a site that needs a service with state is not compared", () => {
  const more = [
    ...USES_NGINX,
    '[[resource]]\nname = "db"\nagent = "ocf:heartbeat:Dummy"',
    '[[clone]]\nname = "copies"\nof = "db"',
    '[[colocation]]\nresource = "blog"\nwith = "copies"',
  ];
  assertMatch(request(new SitesRig({ more }).settled(), 4, WORKS, MISSING).at(-1)!, /^CLUSTER OK/);
});

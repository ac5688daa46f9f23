/** Tests that a site's stateless services rank the nodes for its address, and ban none. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";
import { ERROR, SitesRig, USES_NGINX } from "./sites_rig.ts";

const badGateway = (rig: SitesRig, node: NodeName) => rig.works(node, "shop") ? null : ERROR;
const addressActions = (actions: readonly string[]) => actions.filter((one) => / vip/.test(one));

for (const id of ["shop", "blogger"] as const) {
  Deno.test(`both addresses stay up while ${id} is dead on every node, and the status is critical`, () => {
    const rig = new SitesRig().settled().make(id, "dead");
    rig.during(15_000);
    assertMatch(rig.holders, id === "shop" ? /^n\d n1$/ : /^n1 n\d$/);
    assertEquals(addressActions(rig.during(70_000)), []);
    assertMatch(rig.nagios(), /^CLUSTER CRIT/);
    rig.cutPower(n1, "the test");
    rig.during(5000);
    assertEquals([rig.holders, rig.nodesRunning("vip6")], ["n2 n2", [n2]]);
  });
}

Deno.test("an application's fault moves only its own site, and the other node is no longer ready", async () => {
  const rig = new SitesRig().settled().make("shop", "dead", n1);
  rig.during(5000);
  assertEquals(rig.holders, "n2 n1");
  assertMatch(rig.nagios(), /Failover not possible.*web/);
  assertMatch(await hb(rig, n1, "move web n1"), /^\[1\]/);
  assertMatch(await hb(rig, n1, "move blog n2"), /^\[0\]/);
  assertMatch(await hb(rig, n1, "move blog n1"), /^\[0\]/);
  assertEquals(rig.holders, "n2 n1");
});

for (const [health, checksBlog] of [["dead", false], ["wrong", true]] as const) {
  Deno.test(`a ${health} application that fails the server's check moves only its own site`, () => {
    const rig = new SitesRig({ checksBlog }).settled();
    const usual = rig.check;
    rig.check = (node, id) => usual(node, id) ?? (id === "nginx" ? badGateway(rig, node) : null);
    rig.make("shop", health, n1).during(20_000);
    assertEquals(rig.holders, "n2 n1");
  });
}

for (const health of ["dead", "wrong"] as const) {
  Deno.test(`an address leaves a ${health} server for a node that lacks an application`, () => {
    const rig = new SitesRig({ checksBlog: false }).settled().make("shop", "dead", n2);
    rig.during(5000);
    rig.make("nginx", health, n1).during(20_000);
    assertEquals(rig.holders, "n2 n2");
  });
}

Deno.test("a colocation that the administrator wrote still removes the address", () => {
  const more = [...USES_NGINX, '[[colocation]]\nresource = "blog"\nwith = "shop"'];
  const rig = new SitesRig({ more }).settled().make("shop", "dead");
  rig.during(15_000);
  assertMatch(rig.holders, /^n\d none$/);
});

Deno.test("hb stop of a site leaves the server that it only uses", async () => {
  const rig = new SitesRig().settled();
  assertMatch(await hb(rig, n1, "stop blog"), /^\[0\]/);
  assertEquals(rig.runsOn(n1).toSorted(), ["nginx", "shop", "vip"]);
});

Deno.test("the addresses stop with their server, and that pages nobody", async () => {
  const rig = new SitesRig().settled();
  await hb(rig, n1, "stop web");
  rig.during(40_000);
  assertEquals(rig.holders, "none none");
  assertMatch(rig.nagios(), /^CLUSTER OK.*stopped web, which also stops blog/);
});

Deno.test("hb ban warns if the address would go to a node without its server", async () => {
  const rig = new SitesRig().settled().make("nginx", "dead", n2);
  rig.during(5000);
  assertMatch(await hb(rig, n1, "ban web n1"), /web will stop|web would stop/);
});

Deno.test("a single instance needs its group's stateless members, but the address does not", async () => {
  const pool = ['agent = "ocf:heartbeat:Dummy"', "stateless = true"];
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["web: vip pool app prefer n1"],
    resource: { vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24" }'], pool },
  });
  await hb(rig.boot(), n1, "stop pool");
  assertEquals([rig.nodesRunning("vip"), rig.nodesRunning("app")], [[n1], []]);
});

Deno.test("a single instance keeps running without a stateless member that follows it", async () => {
  const shop = ['agent = "ocf:heartbeat:Dummy"', "stateless = true"];
  for (const members of ["vip nginx shop", "nginx vip shop", "vip nginx shop cron"]) {
    const rig = new ServiceRig({
      nodes: 2,
      groups: [`web: ${members} prefer n1`],
      resource: { vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24" }'], shop },
    });
    await hb(rig.boot(), n1, "stop shop");
    assertEquals(rig.runsOn(n1).toSorted(), ["nginx", "vip"], members);
  }
});

Deno.test("an address without a page or an application follows its server's check", () => {
  const more = [
    ...USES_NGINX,
    '[[resource]]\nname = "web6"\nagent = "hb:vip"\nparams = { address = "10.0.0.106/24" }',
    'prefer = ["n1"]',
    '[[colocation]]\nname = "web6-uses-stateless-nginx"\nresource = "web6"\nwith = "nginx"',
  ];
  const rig = new SitesRig({ more }).settled();
  const usual = rig.check;
  rig.check = (node, id) => usual(node, id) ?? (id === "nginx" ? badGateway(rig, node) : null);
  rig.make("shop", "dead", n1).during(20_000);
  assertEquals([rig.holders, rig.nodesRunning("web6")], ["n2 n1", [n2]]);
});

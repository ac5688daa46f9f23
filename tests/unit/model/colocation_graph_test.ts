import { assertEquals } from "@std/assert";
import { colocationClosureOf, companionsOf, servicesBehind } from "../../../src/model/mod.ts";
import { ServiceRig } from "../engine/node/service_rig.ts";

const tie = (resource: string, other: string, score: string | number) =>
  `[[colocation]]\nresource = "${resource}"\nwith = "${other}"\nscore = ${JSON.stringify(score)}`;

const { config } = new ServiceRig({
  nodes: 2,
  alone: ["proxy", "first", "second", "rival", "friend"],
  resource: { proxy: ['agent = "ocf:sim:proxy"', "stateless = true"] },
  more: [
    tie("first", "proxy", "INFINITY"),
    '[[colocation]]\nsets = [{ resources = ["first", "second"] }]',
    tie("rival", "first", "-INFINITY"),
    tie("friend", "first", 100),
  ],
});

Deno.test("the services behind a resource follow mandatory chains and sets", () => {
  const behind = (name: string): string => servicesBehind(name, config).map(({ id }) => id).join();
  assertEquals(["first", "second", "rival", "friend"].map(behind), ["proxy", "proxy", "", ""]);
});

Deno.test("a negative colocation affects a placement, but makes no companion", () => {
  const [all, near] = [colocationClosureOf(config, ["proxy"]), companionsOf(config, ["proxy"])];
  assertEquals([...all.difference(near)], ["rival"]);
});

Deno.test("a colocation with a group or one of its services leads to all its stateless members", () => {
  const service = ['agent = "ocf:sim:proxy"', "stateless = true"];
  const { config } = new ServiceRig({
    nodes: 2,
    groups: ["web: vip nginx php"],
    alone: ["byGroup", "byMember"],
    resource: { nginx: service, php: service },
    more: [tie("byGroup", "web", "INFINITY"), tie("byMember", "nginx", "INFINITY")],
  });
  for (const name of ["vip", "byGroup", "byMember"]) {
    assertEquals(servicesBehind(name, config).map(({ id }) => id).join(), "nginx,php", name);
  }
});

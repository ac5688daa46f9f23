/** Tests the search for a unit's disabled dependencies. */
import "../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { lackingIn, NO_WISHES, unitName, unitsOf } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const config = clusterConfig({
  nodes: 2,
  groups: ["web: vip nginx php"],
  alone: ["db", "app", "cache", "front", "last"],
  more: [
    '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true',
    '[[colocation]]\nresource = "web"\nwith = "dbs:promoted"',
    '[[order]]\nfirst = "nginx"\nthen = "app"',
    '[[order]]\nfirst = "cache"\nthen = "front"\nkind = "optional"',
    '[[order]]\nsets = [["app"], ["front"], ["last"]]',
  ],
});

const lacks = (unit: string, ...stopped: readonly string[]): string | null =>
  lackingIn(config, unitsOf(config), {
    ...NO_WISHES,
    targetRoles: Object.fromEntries(stopped.map((name) => [name, "stopped" as const])),
  })(unitName(unit));

Deno.test("a unit depends on its colocation target, but not the reverse", () => {
  assertEquals(lacks("web", "dbs"), "dbs");
  assertEquals(lacks("web", "db"), "db");
  assertEquals(lacks("dbs", "web"), null);
  assertEquals(lacks("web"), null);
});

Deno.test("a dependency on a group member includes the earlier members, but not the later ones", () => {
  assertEquals(lacks("app", "vip"), "vip");
  assertEquals(lacks("app", "web"), "web");
  assertEquals(lacks("app", "php"), null);
});

Deno.test("a disabled dependency is found through indirect dependencies", () => {
  assertEquals(lacks("last", "dbs"), "dbs");
  assertEquals(lacks("front", "nginx"), "nginx");
});

Deno.test("an optional order constraint creates no dependency", () => {
  assertEquals(lacks("front", "cache"), null);
});

/** Tests finding the disabled resources that a resource, group or clone depends on. */
import "../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  asUnitName,
  createStoppedDependencyLookup,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  unitsOf,
} from "../../../src/model/mod.ts";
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

const disabledDependency = (unit: string, ...stopped: readonly string[]): string | null =>
  createStoppedDependencyLookup(config, unitsOf(config), {
    ...NO_RUNTIME_RESOURCE_OVERRIDES,
    targetRoles: Object.fromEntries(stopped.map((name) => [name, "stopped" as const])),
  })(asUnitName(unit));

Deno.test("if resource A is colocated with resource B, A depends on B but B does not depend on A", () => {
  assertEquals(disabledDependency("web", "dbs"), "dbs");
  assertEquals(disabledDependency("web", "db"), "db");
  assertEquals(disabledDependency("dbs", "web"), null);
  assertEquals(disabledDependency("web"), null);
});

Deno.test("a resource that depends on a group member also depends on the group's earlier members, but not on its later members", () => {
  assertEquals(disabledDependency("app", "vip"), "vip");
  assertEquals(disabledDependency("app", "web"), "web");
  assertEquals(disabledDependency("app", "php"), null);
});

Deno.test("if a resource depends indirectly on a disabled resource, hb finds the disabled resource", () => {
  assertEquals(disabledDependency("last", "dbs"), "dbs");
  assertEquals(disabledDependency("front", "nginx"), "nginx");
});

Deno.test("an optional order constraint creates no dependency", () => {
  assertEquals(disabledDependency("front", "cache"), null);
});

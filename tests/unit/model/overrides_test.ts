/** Tests how runtime settings, such as `hb stop`, override the configured meta attributes. */
import "../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  applyRuntimeMetaOverrides,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type ResourceMetaAttributes,
} from "../../../src/model/mod.ts";

const withOverrides = (
  meta: ResourceMetaAttributes,
  names: readonly string[],
  overrides: Partial<typeof NO_RUNTIME_RESOURCE_OVERRIDES>,
): ResourceMetaAttributes =>
  applyRuntimeMetaOverrides(meta, names, { ...NO_RUNTIME_RESOURCE_OVERRIDES, ...overrides });

Deno.test("without runtime settings, a resource keeps its configured meta attributes", () => {
  const meta = { targetRole: "unpromoted", managed: true, priority: 3 } as const;
  assertEquals(withOverrides(meta, ["db", "dbs"], {}), meta);
});

Deno.test("stopping a group stops its members, regardless of their own target role", () => {
  const stopped = { targetRoles: { web: "stopped", nginx: "started" } } as const;
  assertEquals(withOverrides({ targetRole: "started" }, ["nginx", "web"], stopped), {
    targetRole: "stopped",
  });
  assertEquals(withOverrides({}, ["db"], stopped), {});
});

Deno.test('hb start on a group does not start a member whose own configured target role is "stopped"', () => {
  const started = { targetRoles: { web: "started" } } as const;
  assertEquals(withOverrides({ targetRole: "stopped" }, ["web"], started), {
    targetRole: "started",
  });
  assertEquals(withOverrides({ targetRole: "stopped" }, ["nginx", "web"], started), {
    targetRole: "stopped",
  });
});

Deno.test('while a group is being restarted, its members have the target role "stopped"', () => {
  assertEquals(withOverrides({}, ["nginx", "web"], { restarting: ["web"] }), {
    targetRole: "stopped",
  });
});

Deno.test("a group member is unmanaged if either the member or its group is unmanaged", () => {
  assertEquals(withOverrides({ managed: true }, ["nginx", "web"], { managed: { web: false } }), {
    managed: false,
  });
  assertEquals(withOverrides({ managed: false }, ["web"], { managed: { web: true } }), {
    managed: true,
  });
  assertEquals(withOverrides({ managed: false }, ["nginx", "web"], { managed: { web: true } }), {
    managed: false,
  });
});

/** Tests how runtime overrides combine with the configured meta attributes. */
import "../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { NO_WISHES, type ResourceMeta, wishedMeta } from "../../../src/model/mod.ts";

const over = (
  meta: ResourceMeta,
  names: readonly string[],
  wishes: Partial<typeof NO_WISHES>,
): ResourceMeta => wishedMeta(meta, names, { ...NO_WISHES, ...wishes });

Deno.test("the configured meta attributes apply if there are no overrides", () => {
  const meta = { targetRole: "unpromoted", managed: true, priority: 3 } as const;
  assertEquals(over(meta, ["db", "dbs"], {}), meta);
});

Deno.test("stopping a group stops its members, regardless of their own target role", () => {
  const stopped = { targetRoles: { web: "stopped", nginx: "started" } } as const;
  assertEquals(over({ targetRole: "started" }, ["nginx", "web"], stopped), {
    targetRole: "stopped",
  });
  assertEquals(over({}, ["db"], stopped), {});
});

Deno.test("starting a group overrides its configured target role, but not that of its members", () => {
  const started = { targetRoles: { web: "started" } } as const;
  assertEquals(over({ targetRole: "stopped" }, ["web"], started), { targetRole: "started" });
  assertEquals(over({ targetRole: "stopped" }, ["nginx", "web"], started), {
    targetRole: "stopped",
  });
});

Deno.test("the members of a restarting group have the target role stopped", () => {
  assertEquals(over({}, ["nginx", "web"], { restarting: ["web"] }), { targetRole: "stopped" });
});

Deno.test("unmanaging a group applies to its members, but managing it does not override theirs", () => {
  assertEquals(over({ managed: true }, ["nginx", "web"], { managed: { web: false } }), {
    managed: false,
  });
  assertEquals(over({ managed: false }, ["web"], { managed: { web: true } }), { managed: true });
  assertEquals(over({ managed: false }, ["nginx", "web"], { managed: { web: true } }), {
    managed: false,
  });
});

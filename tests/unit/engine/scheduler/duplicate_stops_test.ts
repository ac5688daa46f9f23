/**
 * After a split brain, resources run on two nodes. Tests that hb follows the order constraints when
 * it stops the duplicates.
 */
import { assertEquals } from "@std/assert";
import { asResourceId, type OrderConstraint } from "../../../../src/model/mod.ts";
import { computePlan } from "../../../../src/engine/scheduler/mod.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";

const order = (first: string, then: string): OrderConstraint => ({
  id: `${first}-${then}`,
  first: asResourceId(first),
  firstAction: "start",
  then: asResourceId(then),
  thenAction: "start",
  kind: "mandatory",
  symmetrical: true,
  requireAll: true,
});

/**
 * Plans the recovery from a split brain, and returns the actions that can begin immediately. All
 * resources run on n1 and should stay there.
 * @param duplicates the resources that also run on n2, separated by spaces.
 */
function firstActions(duplicates: string): readonly string[] {
  const input = parseScheduleScenario([
    ...["disk", "db", "app"].flatMap((name) => [`resource ${name}`, `kept ${name} n1`]),
    "n1: disk db app",
    `n2: ${duplicates}`,
  ]);
  const config = { ...input.config, orders: [order("disk", "db"), order("db", "app")] };
  return computePlan({ ...input, config }).actions
    .filter(({ after, waits }) => after.length === 0 && !waits)
    .map(({ kind, resource, node }) => `${kind} ${resource} ${node}`);
}

Deno.test("after a split brain, hb stops the duplicate of a dependent resource before it stops the resource that the duplicate needs", () => {
  const input = parseScheduleScenario([
    "resource disk",
    "resource db",
    "kept db n1",
    "n1: db",
    "n2: disk db",
  ]);
  const config = { ...input.config, orders: [order("disk", "db")] };
  const overrides = { ...input.wishes, targetRoles: { disk: "stopped" as const } };
  const stop = computePlan({ ...input, config, wishes: overrides }).actions.find(({ resource }) =>
    resource === "disk"
  );
  assertEquals(stop?.after.map(String).includes("stop db on n2"), true);
});

Deno.test("after a split brain, hb stops a duplicate instance only after the resource that depends on it has stopped", () => {
  for (const db of ["db", "db=busy stop"]) {
    const input = parseScheduleScenario([
      "resource disk",
      "resource db",
      "kept disk n1",
      "n1: disk",
      `n2: disk ${db}`,
    ]);
    const config = { ...input.config, orders: [order("disk", "db")] };
    const overrides = { ...input.wishes, targetRoles: { db: "stopped" as const } };
    const { actions } = computePlan({ ...input, config, wishes: overrides });
    assertEquals(
      actions.map(({ id, after }) => `${id} after ${after}`),
      db === "db" ? ["stop db on n2 after ", "stop disk on n2 after stop db on n2"] : [],
    );
  }
});

Deno.test("after a split brain, duplicate instances stop in the reverse of their start order", () => {
  assertEquals(firstActions("disk db app"), ["stop app n2"]);
  assertEquals(firstActions("disk app"), ["stop app n2"]);
  assertEquals(firstActions("disk db"), ["stop db n2"]);
  assertEquals(firstActions("disk db=busy stop"), []);
  assertEquals(firstActions("disk"), ["stop disk n2"]);
});

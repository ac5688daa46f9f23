/** Tests that a node completes the reports of older releases, and leaves all others as they are. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { translateReport } from "../../../../src/engine/node/messaging/older_reports.ts";
import type { NodeReportDelta } from "../../../../src/engine/wire/mod.ts";
import { asResourceId, type DatabaseReport } from "../../../../src/model/mod.ts";
import { copy } from "../../../support/data_copies.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

Deno.test("a failing check without a symptom gets the one that its fault implies", () => {
  const symptomOf = (check: object, checkFault?: string) =>
    translateReport({ resources: { web: { check, checkFault } } } as unknown as NodeReportDelta)
      .resources[asResourceId("web")]?.check?.symptom;
  assertEquals(symptomOf({ state: "failing" }, "noResponse"), "down");
  assertEquals(symptomOf({ state: "failing" }, "persistent"), "wrong");
  assertEquals(symptomOf({ state: "failing", symptom: "busy" }, "wrongResponse"), "busy");
  assertEquals(symptomOf({ state: "failing" }), undefined);
  assertEquals(symptomOf({ state: "pending" }, "noResponse"), undefined);
});

Deno.test("a peer sees the lineage of a Redis primary that reports only positions", () => {
  const rig = new ServiceRig({ nodes: 2, groups: ["web: db"] }).boot();
  const seenCopyOf = (db: DatabaseReport) => {
    rig.sendInput(n1, { kind: "databases", facts: { db } });
    rig.run(2000);
    return rig.status(n2).snapshot.nodes.find(({ name }) => name === n1)?.databases?.["db"]?.copy;
  };
  const primary = { history: "b", position: 90, fork: { history: "a", position: 50 } };
  assertEquals(seenCopyOf(primary), copy("a50 b90"));
  assertEquals(seenCopyOf({ ...primary, copy: copy("z1 a50 b90") }), copy("z1 a50 b90"));
  assertEquals(seenCopyOf({ history: "b", position: 90, isLinked: true }), undefined);
  assertEquals(seenCopyOf({ position: 90 }), undefined);
});

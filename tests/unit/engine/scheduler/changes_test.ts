import { assertEquals } from "@std/assert";
import { ReplanNeedDetector } from "../../../../src/engine/coordinator/seen_resources.ts";
import { STOPPED_RESOURCE_REPORT } from "../../../../src/model/mod.ts";

Deno.test("a report field that appears or disappears needs a new plan, unless it is only displayed", () => {
  const detector = new ReplanNeedDetector();
  const retry = { cause: "check", stage: "due", dueAt: null, overdueAt: null };
  const revisions = [{}, { retry }, {}, { remark: "slow" }].map((fields, version) => {
    const resources = { db: { ...STOPPED_RESOURCE_REPORT, ...fields } };
    return detector.revisionOf({ name: "n1", version, resources } as never, new Map());
  });
  assertEquals(revisions, [1, 2, 3, 3]);
});

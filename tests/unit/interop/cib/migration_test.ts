/** Tests the interpretation of incomplete live migrations. */
import { assertEquals } from "@std/assert";
import {
  dummyPrimitiveXml,
  type HistoryOperation,
  historyXml,
  metaAttributesXml,
  onlineNodeXml,
  readSmallCib,
  sightingIn,
} from "./small_cib.ts";

const ENDS = 'migrate_source="node1" migrate_target="node2"';
const LEFT: HistoryOperation = { task: "migrate_to", more: ENDS };

function migrating(
  there: readonly HistoryOperation[],
  afterwards: readonly HistoryOperation[] = [],
) {
  const here = historyXml("a", { task: "start" }, LEFT, ...afterwards);
  const status = onlineNodeXml(1, here) +
    onlineNodeXml(2, there.length === 0 ? "" : historyXml("a", ...there));
  const { scene } = readSmallCib({
    resources: dummyPrimitiveXml("a", metaAttributesXml("allow-migrate=true")),
    status,
  });
  return ["node1", "node2"].map((node) => {
    const { state, failure, isRemnant, arrivesFrom } = sightingIn(scene, node);
    return [
      state,
      failure && "failed",
      isRemnant && "remnant",
      arrivesFrom && `from ${arrivesFrom}`,
    ]
      .filter(Boolean).join(" ");
  });
}

Deno.test("a live migration in a CIB counts as partial if migrate_to succeeded and migrate_from has not run", () => {
  assertEquals(migrating([{ task: "monitor", exit: 7, ago: 900 }]), [
    "started",
    "stopped from node1",
  ]);
  // The target has no history, so a probe will determine its state.
  assertEquals(migrating([]), ["started", "stopped"]);
});

Deno.test("if a CIB shows a successful migrate_from but no stop on the source node, hb marks the migration as dangling", () => {
  assertEquals(migrating([{ task: "migrate_from", more: ENDS }]), ["stopped remnant", "started"]);
});

Deno.test("if a CIB shows a failed migrate_from, hb treats the resource as active on both the source and the target node", () => {
  assertEquals(migrating([{ task: "migrate_from", exit: 1, more: ENDS }]), [
    "started failed",
    "started failed",
  ]);
});

Deno.test("a migration is complete once the source has stopped the resource", () => {
  const arrived: HistoryOperation = { task: "migrate_from", more: ENDS };
  assertEquals(migrating([arrived], [{ task: "stop" }]), ["stopped", "started"]);
});

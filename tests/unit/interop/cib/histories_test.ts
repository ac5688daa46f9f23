/**
 * Appends simulated actions to a CIB's operation history, and tests the resource states that
 * result.
 */
import { assertEquals } from "@std/assert";
import { dummyPrimitiveXml, historyXml, onlineNodeXml, readSmallCib } from "./small_cib.ts";

const agent = { class: "ocf", provider: "pacemaker", type: "Dummy" };

Deno.test("a simulated successful start or stop clears an earlier start failure", () => {
  const failed = historyXml("a", { task: "start", exit: 1, id: "a_last_failure_0" });
  const { histories } = readSmallCib({
    resources: dummyPrimitiveXml("a"),
    status: onlineNodeXml(1, failed),
  });
  const done = (task: string) =>
    histories?.after([{
      kind: "done",
      node: "node1",
      names: ["a"],
      agent,
      task,
      interval: 0,
      expects: 0,
    }]).facts().map(({ role, reaction }) => [role, reaction]);
  assertEquals(done("stop"), [["stopped", null]]);
  assertEquals(done("start"), [["started", null]]);
});

Deno.test("simulating a node's fencing clears its resource states in a copy of the CIB history, and leaves the original unchanged", () => {
  const { histories } = readSmallCib({
    resources: dummyPrimitiveXml("a"),
    status: onlineNodeXml(1, historyXml("a", { task: "start" })),
  });
  assertEquals(histories?.after([{ kind: "fenced", node: "node1" }]).facts(), []);
  assertEquals(histories?.facts().length, 1);
});

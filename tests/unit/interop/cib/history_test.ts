/** Tests how a resource's state on a node is derived from its operation history. */
import { assertEquals } from "@std/assert";
import {
  dummyPrimitiveXml,
  EMPTY_DIGEST,
  factFromHistory,
  type HistoryOperation,
  metaAttributesXml,
} from "./small_cib.ts";

const monitor = (more: string) =>
  `<operations><op id="m" name="monitor" interval="10s" ${more}/></operations>`;
const START: HistoryOperation = { task: "start" };
const FAILED: HistoryOperation = { task: "monitor", interval: 10_000, exit: 7 };

const roleAfter = (...operations: readonly HistoryOperation[]) =>
  factFromHistory(dummyPrimitiveXml("a"), operations).role;

Deno.test("the last operation in the history determines the resource's role", () => {
  assertEquals(roleAfter(START), "started");
  assertEquals(roleAfter(START, { task: "stop" }), "stopped");
  assertEquals(roleAfter({ task: "monitor", exit: 7 }), "stopped");
  assertEquals(roleAfter({ task: "monitor", exit: 0 }), "started");
  assertEquals(roleAfter(START, { task: "promote" }), "promoted");
});

Deno.test("a failed monitor causes the recovery that its on-fail specifies", () => {
  const reaction = (onFail: string) =>
    factFromHistory(dummyPrimitiveXml("a", monitor(onFail)), [START, FAILED]).reaction;
  assertEquals(reaction(""), "restart");
  assertEquals(reaction('on-fail="block"'), "block");
  assertEquals(reaction('on-fail="standby"'), "standby");
  // With fencing disabled, on-fail=fence falls back to stop.
  assertEquals(reaction('on-fail="fence"'), "stop");
  const ignored = factFromHistory(dummyPrimitiveXml("a", monitor('on-fail="ignore"')), [
    START,
    FAILED,
  ]);
  assertEquals([ignored.reaction, ignored.failureIgnored, ignored.role], [null, true, "started"]);
});

Deno.test("an op_defaults rule with op_expression sets on-fail for the matching operation", () => {
  const sections = `<op_defaults><meta_attributes id="d"><rule id="r"><op_expression id="e"
    name="monitor" interval="10s"/></rule><nvpair id="n" name="on-fail" value="block"/>
    </meta_attributes></op_defaults>`;
  assertEquals(
    factFromHistory(dummyPrimitiveXml("a", monitor("")), [START, FAILED], { sections }).reaction,
    "block",
  );
  const stop: HistoryOperation = { task: "stop", exit: 1 };
  assertEquals(
    factFromHistory(dummyPrimitiveXml("a"), [START, stop], { sections }).reaction,
    "block",
  );
});

Deno.test("if a CIB's history has a failed start and then a successful stop, the resource needs no recovery", () => {
  const failure: HistoryOperation = { task: "start", exit: 1, id: "a_last_failure_0" };
  assertEquals(factFromHistory(dummyPrimitiveXml("a"), [failure, { task: "stop" }]).reaction, null);
});

Deno.test("in a CIB's history, the result 'not installed' bans a resource from one node, and 'not configured' from all nodes", () => {
  const bans = (exit: number, execution = 0) =>
    factFromHistory(dummyPrimitiveXml("a"), [{ task: "start", exit, execution }]).bans;
  assertEquals(bans(5), [{ node: "node1", why: "hard-error" }]);
  assertEquals(bans(6), [{ node: null, why: "fatal-error" }]);
  assertEquals(bans(1), []);
});

Deno.test("a failure older than failure-timeout is ignored and its fail count is cleared", () => {
  const resources = dummyPrimitiveXml("a", metaAttributesXml("failure-timeout=60s") + monitor(""));
  const old: HistoryOperation = { task: "start", exit: 1, ago: 100, id: "a_last_failure_0" };
  const transient = "fail-count-a#start_0=1 last-failure-a#start_0=1699999900";
  const expired = factFromHistory(resources, [old], { transient });
  assertEquals([expired.reaction, expired.clearFailures], [null, "it expired"]);
  const fresh = factFromHistory(resources, [{ ...old, ago: 10 }], {
    transient: transient.replace("9900", "9990"),
  });
  assertEquals([fresh.reaction, fresh.clearFailures], ["restart", null]);
});

Deno.test("hb recognizes a pending start and a recurring monitor in a CIB's operation history", () => {
  const pending = factFromHistory(dummyPrimitiveXml("a"), [{
    task: "start",
    execution: -1,
    id: "a_last_0",
  }]);
  assertEquals([pending.pending, pending.role], ["start", "started"]);
  const running = factFromHistory(dummyPrimitiveXml("a", monitor("")), [
    START,
    { task: "monitor", interval: 10_000, more: 'op-digest="4811cef7f7f94e3a35a70be7916cb2fd"' },
  ]);
  assertEquals(running.recurring, [{ name: "monitor", interval: 10_000, same: true, expects: 0 }]);
});

Deno.test("if parameters have changed since the start in a CIB's history, the resource restarts, or reloads if op-restart-digest still matches", () => {
  const resources = dummyPrimitiveXml(
    "a",
    '<instance_attributes id="p"><nvpair id="n" name="x" value="1"/>' +
      "</instance_attributes>",
  );
  const definition = (more: string) =>
    factFromHistory(resources, [{ task: "start", more }]).definition;
  assertEquals(factFromHistory(dummyPrimitiveXml("a"), [START]).definition, "same");
  assertEquals(definition(""), "restart");
  const reloadable = `op-force-restart=" y " op-restart-digest="${EMPTY_DIGEST}"`;
  assertEquals(definition(reloadable), "reload");
  assertEquals(definition(reloadable.replace(" y ", " x ")), "restart");
});

/** Tests how a resource's state on a node is derived from its operation history. */
import { assertEquals } from "@std/assert";
import { solve } from "../../../../src/engine/scheduler/mod.ts";
import { asNodeName, asResourceId } from "../../../../src/model/mod.ts";
import { simulatePacemakerCluster } from "../../../../src/views/simulation/mod.ts";
import {
  dummyPrimitiveXml,
  EMPTY_DIGEST,
  type HistoryOperation,
  historyXml,
  metaAttributesXml,
  nodeState,
  NOW,
  onlineNodeXml,
  readSmallCib,
  sceneFromHistory,
  sightingFromHistory,
  sightingIn,
} from "./small_cib.ts";

const monitor = (more: string) =>
  `<operations><op id="m" name="monitor" interval="10s" ${more}/></operations>`;
const START: HistoryOperation = { task: "start" };
const FAILED: HistoryOperation = { task: "monitor", interval: 10_000, exit: 7 };

const roleAfter = (...operations: readonly HistoryOperation[]) =>
  sightingFromHistory(dummyPrimitiveXml("a"), operations).state;

Deno.test("the last operation in the history determines the resource's role", () => {
  assertEquals(roleAfter(START), "started");
  assertEquals(roleAfter(START, { task: "stop" }), "stopped");
  assertEquals(roleAfter({ task: "monitor", exit: 7 }), "stopped");
  assertEquals(roleAfter({ task: "monitor", exit: 0 }), "started");
  assertEquals(roleAfter(START, { task: "promote" }), "promoted");
});

Deno.test("a failed monitor causes the recovery that its on-fail specifies", () => {
  const reaction = (onFail: string) =>
    sightingFromHistory(dummyPrimitiveXml("a", monitor(onFail)), [START, FAILED]).failure?.reaction;
  assertEquals(reaction(""), "restart");
  assertEquals(reaction('on-fail="block"'), "block");
  assertEquals(reaction('on-fail="standby"'), "standby");
  // With fencing disabled, on-fail=fence falls back to stop.
  assertEquals(reaction('on-fail="fence"'), "stop");
  const ignored = sceneFromHistory(dummyPrimitiveXml("a", monitor('on-fail="ignore"')), [
    START,
    FAILED,
  ]);
  assertEquals(sightingIn(ignored), { state: "started" });
  assertEquals(ignored.nodes.get("node1")?.ignoredFailures, new Set(["a"]));
});

Deno.test("an op_defaults rule with op_expression sets on-fail for the matching operation", () => {
  const sections = `<op_defaults><meta_attributes id="d"><rule id="r"><op_expression id="e"
    name="monitor" interval="10s"/></rule><nvpair id="n" name="on-fail" value="block"/>
    </meta_attributes></op_defaults>`;
  assertEquals(
    sightingFromHistory(dummyPrimitiveXml("a", monitor("")), [START, FAILED], { sections }).failure
      ?.reaction,
    "block",
  );
  const stop: HistoryOperation = { task: "stop", exit: 1 };
  assertEquals(
    sightingFromHistory(dummyPrimitiveXml("a"), [START, stop], { sections }).failure?.reaction,
    "block",
  );
});

Deno.test("if a CIB's history has a failed start and then a successful stop, the resource needs no recovery", () => {
  const failure: HistoryOperation = { task: "start", exit: 1, id: "a_last_failure_0" };
  assertEquals(
    sightingFromHistory(dummyPrimitiveXml("a"), [failure, { task: "stop" }]).failure,
    undefined,
  );
});

Deno.test("in a CIB's history, the result 'not installed' bans a resource from one node, and 'not configured' from all nodes", () => {
  const banned = (exit: number) => {
    const scene = sceneFromHistory(dummyPrimitiveXml("a"), [{ task: "start", exit }]);
    return ["node1", "node2"].filter((node) => sightingIn(scene, node).ban?.kind === "cannotRun");
  };
  assertEquals(banned(5), ["node1"]);
  assertEquals(banned(6), ["node1", "node2"]);
  assertEquals(banned(1), []);
});

Deno.test("a failure older than failure-timeout is ignored and its fail count is cleared", () => {
  const resources = dummyPrimitiveXml("a", metaAttributesXml("failure-timeout=60s") + monitor(""));
  const old: HistoryOperation = { task: "start", exit: 1, ago: 100, id: "a_last_failure_0" };
  const transient = "fail-count-a#start_0=1 last-failure-a#start_0=1699999900";
  const outcome = (ago: number, transient: string) => {
    const scene = sceneFromHistory(resources, [{ ...old, ago }], { transient });
    return [sightingIn(scene).failure?.reaction, scene.nodes.get("node1")?.chores];
  };
  assertEquals(outcome(100, transient), [undefined, [{ task: "clear_failcount", resource: "a" }]]);
  assertEquals(outcome(10, transient.replace("9900", "9990")), ["restart", []]);
});

Deno.test("hb recognizes a pending start and a recurring monitor in a CIB's operation history", () => {
  const pending = sightingFromHistory(dummyPrimitiveXml("a"), [{
    task: "start",
    execution: -1,
    id: "a_last_0",
  }]);
  assertEquals([pending.busy, pending.state], ["start", "started"]);
  const running = sceneFromHistory(dummyPrimitiveXml("a", monitor("")), [
    START,
    { task: "monitor", interval: 10_000, more: 'op-digest="4811cef7f7f94e3a35a70be7916cb2fd"' },
  ]);
  assertEquals(running.nodes.get("node1")?.monitors.get("a"), [10_000]);
});

Deno.test("if parameters have changed since the start in a CIB's history, the resource restarts, or reloads if op-restart-digest still matches", () => {
  const resources = dummyPrimitiveXml(
    "a",
    '<instance_attributes id="p"><nvpair id="n" name="x" value="1"/>' +
      "</instance_attributes>",
  );
  const definition = (more: string) =>
    sightingFromHistory(resources, [{ task: "start", more }]).change;
  assertEquals(sightingFromHistory(dummyPrimitiveXml("a"), [START]).change, undefined);
  assertEquals(definition(""), "restart");
  const reloadable = `op-force-restart=" y " op-restart-digest="${EMPTY_DIGEST}"`;
  assertEquals(definition(reloadable), "reload");
  assertEquals(definition(reloadable.replace(" y ", " x ")), "restart");
});

Deno.test("a replaced password is no change, if op-secure-digest still matches", () => {
  const resources = (name: string) =>
    dummyPrimitiveXml(
      "a",
      `<instance_attributes id="p"><nvpair id="n" name="${name}" value="*"/></instance_attributes>`,
    );
  const more = `op-digest="0" op-secure-params=" passwd " op-secure-digest="${EMPTY_DIGEST}"`;
  const change = (name: string) =>
    sightingFromHistory(resources(name), [{ task: "start", more }]).change;
  assertEquals(["passwd", "pcmk_host_list", "user"].map(change), [undefined, undefined, "restart"]);
});

Deno.test("a successful start clears an earlier start failure, but not on-fail=standby", () => {
  const failure: HistoryOperation = { task: "start", exit: 1, id: "a_last_failure_0" };
  assertEquals(sightingFromHistory(dummyPrimitiveXml("a"), [failure, START]), { state: "started" });
  const standby = dummyPrimitiveXml("a", monitor('on-fail="standby"'));
  assertEquals(sightingFromHistory(standby, [FAILED, START]).failure?.reaction, "standby");
});

Deno.test("a degraded monitor result, and an old probe with the status of an error, are no failures", () => {
  const after = (operation: HistoryOperation) =>
    sightingFromHistory(dummyPrimitiveXml("a", monitor("")), [operation]);
  assertEquals(after({ ...FAILED, exit: 190 }), { state: "started" });
  assertEquals(after({ task: "monitor", exit: 7, execution: 4 }), { state: "stopped" });
});

Deno.test("an unmanaged resource that a monitor finds stopped has not failed", () => {
  const resources = dummyPrimitiveXml("a", metaAttributesXml("is-managed=false") + monitor(""));
  assertEquals(sightingFromHistory(resources, [START, FAILED]), { state: "stopped" });
});

Deno.test("the fail counts of all operations add up to migration-threshold", () => {
  const resources = dummyPrimitiveXml("a", metaAttributesXml("migration-threshold=3"));
  const ban = (transient: string) =>
    sightingFromHistory(resources, [START], { transient }).ban?.kind;
  assertEquals(ban("fail-count-a#monitor_10000=2 fail-count-ab#start_0=1"), undefined);
  assertEquals(ban("fail-count-a#monitor_10000=2 fail-count-a#start_0=1"), "failures");
});

Deno.test("an active orphan and a surplus instance become removed units", () => {
  const resources = `<clone id="c">${metaAttributesXml("globally-unique=true clone-max=1")}${
    dummyPrimitiveXml("a")
  }</clone>`;
  const histories = ["a:0", "a:1", "gone"].map((id) => historyXml(id, START)).join("");
  const { units } = readSmallCib({ resources, status: onlineNodeXml(1, histories) }).scene.problem;
  assertEquals(units.map(({ name, removed }) => `${name} ${removed?.kind}`), [
    "c undefined",
    "a:1 tooMany",
    "gone removed",
  ]);
});

Deno.test("a shutdown lock bans the resource from the other nodes until shutdown-lock-limit", () => {
  const locked = historyXml("a", { task: "stop" })
    .replace("<lrm_resource", `<lrm_resource shutdown-lock="${NOW - 100}"`);
  const banned = (limit: string) =>
    readSmallCib({
      properties: `stonith-enabled=false shutdown-lock=true shutdown-lock-limit=${limit}`,
      resources: dummyPrimitiveXml("a"),
      status: nodeState(1, 'in_ccm="false" crmd="offline"', locked) + onlineNodeXml(2),
    }).scene.problem.preferences.map(({ node }) => `${node}`);
  assertEquals([banned("200s"), banned("50s")], [["node2"], []]);
});

Deno.test("a missing ticket stops, freezes or fences as its loss-policy specifies", () => {
  const effect = (policy: string) => {
    const constraints = `<rsc_ticket id="t" rsc="a" ticket="T" loss-policy="${policy}"/>`;
    const { problem } = sceneFromHistory(dummyPrimitiveXml("a"), [START], { constraints });
    const isFrozen = problem.units[0]?.members[0]?.meta.managed === false;
    return [problem.preferences.length > 0, isFrozen, problem.hosts[0]?.unclean !== null];
  };
  assertEquals(effect("stop"), [true, false, false]);
  assertEquals(effect("freeze"), [false, true, false]);
  assertEquals(effect("fence"), [true, false, true]);
});

Deno.test("a supposed failure changes a copy of the CIB, and leaves the original unchanged", () => {
  const { supposing } = readSmallCib({
    resources: dummyPrimitiveXml("a", monitor("")),
    status: onlineNodeXml(1, historyXml("a", START)),
  });
  const event = { kind: "failed", resource: asResourceId("a"), node: asNodeName("node1") } as const;
  assertEquals(sightingIn(supposing([event])).failure?.reaction, "restart");
  assertEquals(sightingIn(supposing([])), { state: "started" });
});

Deno.test("if the stop of a resource in a container fails, the container restarts on the same node", () => {
  const resources = dummyPrimitiveXml("a") +
    dummyPrimitiveXml("inner", metaAttributesXml("container=a"));
  const histories = historyXml("a", START) + historyXml("inner", START, { task: "stop", exit: 1 });
  const { problem } = readSmallCib({
    resources,
    status: onlineNodeXml(1, histories) + onlineNodeXml(2),
  }).scene;
  assertEquals(
    solve(problem).steps.map(({ task, copy }) => `${task} ${copy.id} on ${copy.host.name}`),
    [
      "stop a on node1",
      "start a on node1",
      "start inner on node1",
    ],
  );
});

function tasksOnFirstNode(resource: string, properties: string): readonly string[] {
  const scene = sceneFromHistory(resource, [START, { task: "monitor", interval: 7000 }], {
    properties: `stonith-enabled=false ${properties}`,
  });
  return simulatePacemakerCluster(scene).actions.filter(({ node }) => node === "node1")
    .map(({ task }) => task);
}

Deno.test("with remove-after-stop, the deletion of the history follows a stop", () => {
  const stopped = dummyPrimitiveXml("a", metaAttributesXml("target-role=Stopped"));
  assertEquals(tasksOnFirstNode(stopped, ""), ["stop"]);
  assertEquals(tasksOnFirstNode(stopped, "remove-after-stop=true"), ["stop", "delete"]);
});

Deno.test("with stop-orphan-actions=false, a monitor that is no longer configured is not cancelled", () => {
  const sticky = dummyPrimitiveXml("a", metaAttributesXml("resource-stickiness=1"));
  assertEquals(tasksOnFirstNode(sticky, ""), ["cancel"]);
  assertEquals(tasksOnFirstNode(sticky, "stop-orphan-actions=false"), []);
});

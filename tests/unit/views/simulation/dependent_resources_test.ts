/**
 * Tests simulated plans for Pacemaker's `shutdown-lock`, `restart-type` and `container` settings.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  renderSimulationLines,
  simulatePacemakerCluster,
} from "../../../../src/views/simulation/mod.ts";
import {
  type CibParts,
  dummyPrimitiveXml,
  historyXml,
  metaAttributesXml,
  nodeState,
  NOW,
  onlineNodeXml,
  readSmallCib,
} from "../../interop/cib/small_cib.ts";

/** Returns the simulation's lines for the current resources and the planned actions. */
function simulatedLines(parts: CibParts): readonly string[] {
  const text = renderSimulationLines(simulatePacemakerCluster(readSmallCib(parts).scene)).join("\n")
    .replaceAll(
      /[ \t]+/g,
      " ",
    );
  const [, now = ""] = text.split("Full List of Resources:\n");
  return now.split("Revised Cluster Status")[0]?.match(/(?<=^ \* ).+/gm) ?? [];
}

const stopped = historyXml("a", { task: "stop" })
  .replace("<lrm_resource", `<lrm_resource shutdown-lock="${NOW - 60}"`);
const status = nodeState(1, 'in_ccm="false" crmd="offline" join="down" expected="down"', stopped) +
  onlineNodeXml(2, historyXml("a", { task: "monitor", exit: 7 }));
const resources = dummyPrimitiveXml("a");

Deno.test("shutdown-lock keeps a resource stopped until shutdown-lock-limit expires", () => {
  const properties = "stonith-enabled=false shutdown-lock=true";
  assertEquals(simulatedLines({ properties, resources, status }), [
    "a (ocf:pacemaker:Dummy): Stopped node1 (LOCKED)",
  ]);
  const expired = `${properties} shutdown-lock-limit=30s`;
  assertEquals(simulatedLines({ properties: expired, resources, status }), [
    "a (ocf:pacemaker:Dummy): Stopped",
    "Start a ( node2 )",
    "Cluster action: lrm_delete for a on node1",
    "Resource action: a start on node2",
  ]);
  assertEquals(simulatedLines({ resources, status })[1], "Start a ( node2 )");
});

Deno.test("with restart-type=restart, a resource restarts when its predecessor in an optional order constraint is recovered", () => {
  const runs = historyXml("b", { task: "start" });
  const failed = historyXml("a", { task: "start" }, { task: "monitor", interval: 10_000, exit: 1 });
  const parts = (type: string): CibParts => ({
    resources: dummyPrimitiveXml("a") +
      dummyPrimitiveXml("b", metaAttributesXml(`restart-type=${type} resource-stickiness=100`)),
    constraints: '<rsc_order id="o" first="a" then="b" kind="Optional"/>',
    status: onlineNodeXml(1, failed + runs) +
      onlineNodeXml(
        2,
        historyXml("a", { task: "monitor", exit: 7 }) +
          historyXml("b", { task: "monitor", exit: 7 }),
      ),
  });
  const restarted = (type: string) =>
    simulatedLines(parts(type)).filter((line) => /^Re.* b /.test(line));
  assertEquals(restarted("restart").slice(0, 1), [
    "Restart b ( node1 ) due to the restart of a dependency",
  ]);
  assertEquals(restarted("ignore"), []);
});

Deno.test("if a resource fails, the resource named in its container meta attribute restarts too, unless on-fail is restart", () => {
  const runs = historyXml("vm", { task: "start" });
  const failed = historyXml("a", { task: "start" }, { task: "monitor", interval: 10_000, exit: 1 });
  const changes = (more: string) =>
    simulatedLines({
      resources: dummyPrimitiveXml("vm") + dummyPrimitiveXml(
        "a",
        `${
          metaAttributesXml("container=vm")
        }<operations><op id="m" name="monitor" interval="10s" ${more}/>` +
          "</operations>",
      ),
      status: onlineNodeXml(1, runs + failed),
      nodes: '<node id="1" uname="node1"/>',
    }).filter((line) => /^Re[a-z]* /.test(line) && line.endsWith(")"));
  const both = ["Restart vm ( node1 )", "Recover a ( node1 )"];
  assertEquals(changes(""), both);
  assertEquals(changes('on-fail="restart-container"'), both);
  assertEquals(changes('on-fail="restart"'), ["Recover a ( node1 )"]);
});

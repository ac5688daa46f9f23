/** Tests fencing with clones and failed stops, and how `hb simulate` shows fencing. */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  asNodeName,
  asResourceId,
  type ClusterConfig,
  type ClusterNodeState,
  type ResourceReport,
  unitsOf,
} from "../../../../src/model/mod.ts";
import { computePlan, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { planViolations } from "./verify.ts";
import { renderSimulationLines, simulateHbCluster } from "../../../../src/views/simulation/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { fencingConfigFor, parseScheduleScenario, STOPPED } from "./schedule_scenario.ts";
import { DEFAULT_CLUSTER_STATE, DEFAULT_NODE } from "./default_cluster_state.ts";

const CLONE = (name: string, of: string, ...more: readonly string[]) =>
  [`[[clone]]`, `name = "${name}"`, `of = "${of}"`, ...more].join("\n");

const RUNS: ResourceReport = { ...STOPPED, state: "started" };
const PROMOTED: ResourceReport = { ...RUNS, promoted: true };

/** Each node's state and its running resources. All other resources are stopped. */
type NodeSpecs = readonly (readonly [
  ClusterNodeState["standing"],
  Readonly<Record<string, ResourceReport>>,
])[];

function cluster(config: ClusterConfig, specs: NodeSpecs): ScheduleInput {
  const names = config.nodes.map(({ name }) => name);
  return {
    ...DEFAULT_CLUSTER_STATE,
    config: { ...config, fencing: fencingConfigFor(names) },
    units: unitsOf(config),
    nodes: specs.map(([nodeState, runs], index): ClusterNodeState => ({
      ...DEFAULT_NODE,
      name: names[index]!,
      standing: nodeState,
      resources: Object.fromEntries(
        config.resources.map(({ id }) => [id, runs[id] ?? STOPPED]),
      ),
      unclean: nodeState === "unclean" ? { kind: "silent" } : null,
      attributes: { "master-db": String(index + 5) },
    })),
  };
}

function plan(input: ScheduleInput): readonly string[] {
  const { actions, fences } = computePlan(input);
  assertEquals(planViolations({ ...computePlan(input) }, input), []);
  return [...fences.map(({ node }) => `fence ${node}`), ...actions.map(({ id }) => id)];
}

const DB = clusterConfig({
  nodes: 3,
  alone: ["db"],
  more: [CLONE("dbs", "db", "promotable = true")],
});

Deno.test("no instance is promoted until the node with the promoted instance is fenced", () => {
  const others = [["online", { db: RUNS }], ["online", { db: RUNS }]] as const;
  const silent = cluster(DB, [["unclean", { db: PROMOTED }], ...others]);
  assertEquals(plan(silent), ["fence n1"]);
  const reason = computePlan(silent).blocked[0]?.reason;
  assertEquals(reason?.kind === "unclean" ? reason.node : null, asNodeName("n1"));
  assertEquals(plan(cluster(DB, [["offline", {}], ...others])), ["promote db on n3"]);
});

Deno.test("while a node waits to be fenced, clone instances on other nodes keep running and no new instance starts", () => {
  const input = cluster(DB, [
    ["unclean", {}],
    ["online", { db: PROMOTED }],
    ["online", {}],
  ]);
  assertEquals(plan(input), ["fence n1"]);
});

Deno.test("a clone with max = 1 starts only after every node has reported that it runs no instance", () => {
  const config = clusterConfig({
    nodes: 2,
    alone: ["db"],
    more: [CLONE("dbs", "db", "max = 1")],
  });
  const input = cluster(config, [["joining", {}], ["online", {}]]);
  const [first, second] = input.nodes as [ClusterNodeState, ClusterNodeState];
  assertEquals(plan({ ...input, nodes: [{ ...first, resources: null }, second] }), []);
  assertEquals(plan(input), ["start db on n2"]);
});

Deno.test("while fencing delays the start of a clone instance, resources that depend on the clone keep running", () => {
  const config = clusterConfig({
    nodes: 3,
    alone: ["lock", "disk"],
    more: [
      CLONE("locks", "lock"),
      CLONE("disks", "disk"),
      '[[order]]\nfirst = "locks"\nthen = "disks"',
    ],
  });
  const both = { lock: RUNS, disk: RUNS };
  assertEquals(plan(cluster(config, [["unclean", both], ["online", both], ["online", {}]])), [
    "fence n1",
  ]);
});

Deno.test("a witness gets no clone instance, and the clone is not reported as blocked", () => {
  const config = {
    ...DB,
    nodes: DB.nodes.map((node, index) => ({ ...node, witness: index === 2 })),
  };
  const input = cluster(config, [
    ["online", { db: RUNS }],
    ["online", { db: PROMOTED }],
    ["witness", {}],
  ]);
  assertEquals(plan(input), []);
  assertEquals(computePlan(input).blocked, []);
});

Deno.test("hb simulate shows fencing in a running cluster in crm_simulate's format", () => {
  const config = clusterConfig({ nodes: 2, alone: ["vip"] });
  const input = cluster(config, [["unclean", { [asResourceId("vip")]: RUNS }], ["online", {}]]);
  const text = renderSimulationLines(simulateHbCluster(input)).join("\n");
  assertStringIncludes(text, "Node n1: UNCLEAN (offline)");
  assertStringIncludes(text, "Fence (reboot) n1 'it stopped sending heartbeats'");
  assertStringIncludes(text, "Move       vip     ( n1 -> n2 )");
});

Deno.test("a failed stop causes fencing, unless the stop failed because the agent could not be executed", () => {
  const failed = (status: number, meaning: string, notExecuted: boolean): ResourceReport => {
    const stop = { action: "stop", interval: 0, role: null, reason: "", wall: 0, took: 1 } as const;
    return {
      ...STOPPED,
      state: "stopFailed",
      lastFailure: { ...stop, status, meaning, notExecuted },
    };
  };
  const config = clusterConfig({ nodes: 2, alone: ["db"] });
  const after = (status: number, meaning: string, notExecuted = false) =>
    plan(
      cluster(config, [["online", { db: failed(status, meaning, notExecuted) }], ["online", {}]]),
    );
  assertEquals(after(1, "error"), ["fence n1"]);
  assertEquals(after(5, "not installed"), ["fence n1"]);
  assertEquals(after(5, "not installed", true), []);
  assertEquals(after(4, "insufficient privileges", true), []);
});

Deno.test("a lost node is fenced only while hb manages some resource", () => {
  const fences = (...lines: string[]) =>
    computePlan(parseScheduleScenario(["fencing", "resource db", ...lines, "n3 unclean"])).fences
      .length;
  assertEquals(fences("n1: db", "n2:"), 1);
  assertEquals(fences("unmanaged db", "n1: db", "n2:"), 0);
  assertEquals(fences("n1:", "n2 maintenance: db"), 0);
  assertEquals(fences("resource web", "n1: web", "n2 maintenance: db"), 1);
});

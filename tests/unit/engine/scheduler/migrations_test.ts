/** Tests the plan for each combination of source and target reports during a live migration. */
import { assertEquals } from "@std/assert";
import {
  asNodeName,
  asResourceId,
  asUnitName,
  type LiveMigrationReport,
  type ResourceConfig,
  type ResourceReport,
  unitsOf,
} from "../../../../src/model/mod.ts";
import { computePlan, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { planViolations } from "./verify.ts";
import { parseScheduleScenario, STOPPED } from "./schedule_scenario.ts";

const VM = asResourceId("vm");
const N1 = asNodeName("n1");
const N2 = asNodeName("n2");

const LEFT: ResourceReport = { ...STOPPED, migration: { kind: "to", node: N2 } };
const RUNS: ResourceReport = { ...STOPPED, state: "started", startedFor: 1000 };

/**
 * Builds the planner's input for three nodes, where an administrator moves the resource `vm` from
 * n1 to n2. `here` is the state of `vm` on n1, and `there` is its state on n2.
 */
function moved(here: ResourceReport, there: ResourceReport): ScheduleInput {
  const input = parseScheduleScenario(["resource vm", "n1", "n2", "n3", "move vm n2"]);
  const migrating = { allowMigrate: true };
  const given = (meta: object) => ({ ...meta, ...migrating });
  return {
    ...input,
    config: {
      ...input.config,
      resources: input.config.resources.map((one) => ({ ...one, meta: given(one.meta) })),
    },
    units: input.units.map((unit) => ({
      ...unit,
      members: unit.members.map((one) => ({ ...one, meta: given(one.meta) })),
    })),
    nodes: input.nodes.map((node) => ({
      ...node,
      resources: { [VM]: node.name === N1 ? here : node.name === N2 ? there : STOPPED },
    })),
  };
}

const offline = (input: ScheduleInput, gone: string): ScheduleInput => ({
  ...input,
  nodes: input.nodes.map((node) =>
    (node.name as string) === gone ? { ...node, standing: "offline", resources: {} } : node
  ),
});

/** The actions of the plan, in their order. */
const plan = (input: ScheduleInput): readonly string[] =>
  computePlan(input).actions.map(({ kind, node, after }) =>
    `${kind} ${node}${after.length > 0 ? ` after ${after.length}` : ""}`
  );

const instruction = (serial: number) => ({
  epoch: { counter: 1, node: N1, generation: 1 },
  serial,
  finished: true,
});

Deno.test("a live migration runs migrate_to, migrate_from and a stop on the source, without a start", () => {
  assertEquals(plan(moved(RUNS, STOPPED)), [
    "migrate_to n1",
    "migrate_from n2 after 1",
    "stop n1 after 1",
  ]);
});

Deno.test("after migrate_to, migrate_from runs before the stop on the source", () => {
  assertEquals(plan(moved(LEFT, STOPPED)), ["migrate_from n2", "stop n1 after 1"]);
  assertEquals(plan(moved(LEFT, RUNS)), ["stop n1"]);
});

Deno.test("the scheduler starts no other action while migrate_to or migrate_from is running", () => {
  const begun = (input: ScheduleInput) =>
    computePlan(input).actions.filter(({ after, waits }) => after.length === 0 && !waits);
  const migration: LiveMigrationReport = { kind: "from", node: N1 };
  assertEquals(
    begun(moved({ ...RUNS, migration: LEFT.migration, busy: "migrate_to" }, STOPPED)),
    [],
  );
  assertEquals(begun(moved(LEFT, { ...STOPPED, migration, busy: "migrate_from" })), []);
});

Deno.test("after a failed migrate_from, the resource stops on both nodes before it starts", () => {
  const failed: ResourceReport = {
    ...STOPPED,
    state: "failed",
    migration: { kind: "from", node: N1 },
  };
  const actions = plan(moved(LEFT, failed));
  assertEquals(actions.filter((action) => action.startsWith("stop")).sort(), [
    "stop n1",
    "stop n2",
  ]);
  assertEquals(actions.at(-1), "start n2 after 2");
});

Deno.test("if a live migration fails and the target already runs the resource, the plan stops the resource once on each node", () => {
  const input = moved({ ...LEFT, state: "failed" }, RUNS);
  const kept = { ...input, kept: { [asUnitName("vm")]: N1 } };
  assertEquals(planViolations(computePlan(kept), kept), []);
  assertEquals(plan(kept), ["stop n1", "stop n2", "start n1 after 2"]);
});

Deno.test("if the migration target is lost, the resource stops on the source and starts again", () => {
  const actions = plan(offline(moved(LEFT, STOPPED), "n2"));
  assertEquals(actions[0], "stop n1");
  assertEquals(actions[1]?.startsWith("start "), true, actions.join());
});

Deno.test("if a resource has migrated and then stopped on the target node, the plan still stops it on the source node", () => {
  const here = { ...LEFT, instruction: instruction(1) };
  const there = { ...STOPPED, instruction: instruction(3) };
  assertEquals(plan(moved(here, there))[0], "stop n1");
});

Deno.test("if a migrating resource occupies capacity that its prerequisite needs, hb uses a stop and a start instead of live migration", () => {
  const input = moved(RUNS, STOPPED);
  const scenario = parseScheduleScenario([
    "resource vm",
    "resource web prefer n1",
    "n1",
    "n2",
    "move vm n2",
  ]);
  const cpu = { cpu: 2 };
  const full = (one: ResourceConfig): ResourceConfig => ({ ...one, utilization: cpu });
  const { config } = input;
  const crowded: ScheduleInput = {
    ...scenario,
    config: {
      ...config,
      options: { ...config.options, placementStrategy: "utilization" },
      nodes: scenario.config.nodes.map((node) => ({ ...node, utilization: cpu })),
      resources: [...config.resources, ...scenario.config.resources.slice(1)].map(full),
      orders: [{
        id: "web-then-vm",
        first: "web",
        then: "vm",
        kind: "mandatory",
        symmetrical: true,
        requireAll: true,
        firstAction: "start",
        thenAction: "start",
      }],
    },

    nodes: input.nodes.slice(0, 2).map((node) => ({
      ...node,
      resources: { ...node.resources, [asResourceId("web")]: STOPPED },
    })),
  };
  const tight = { ...crowded, units: unitsOf(crowded.config) };
  const transition = computePlan(tight);
  assertEquals(planViolations(transition, tight), []);
  assertEquals(transition.actions.map(({ id, after }) => [id, ...after].join(" after ")), [
    "stop vm on n1",
    "start web on n1 after stop vm on n1",
    "start vm on n2 after start web on n1 after stop vm on n1",
  ]);
});

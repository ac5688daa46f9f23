/** Tests the rules by which placement protects a working resource, each from both sides. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  computePlan,
  prerequisitesOf,
  type ScheduleInput,
} from "../../../../src/engine/scheduler/mod.ts";
import { INFINITY, type ResourceReport } from "../../../../src/model/mod.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";
import { tableInput } from "./table_input.ts";
import { planViolations } from "./verify.ts";

const RUNS = { state: "started" } as const;
const PRIMARY = { ...RUNS, promoted: true };
const FAILED = { state: "failed", failcount: 1 } as const;

function plan(input: ScheduleInput): readonly string[] {
  const transition = computePlan(input);
  assertEquals(planViolations(transition, input), []);
  return transition.actions.map(({ id }) => id).sort();
}

const story = (...lines: readonly string[]) => plan(parseScheduleScenario(lines));

Deno.test("a failed resource does not restart beside a copy that hb cannot stop", () => {
  const beside = (peer: string) =>
    story("resource db", "threshold db 3", "kept db n1", "n1: db=failed 1", peer);
  assertEquals(beside("n2 pending: db"), ["stop db on n1"]);
  assertEquals(beside("n2: db"), ["start db on n1", "stop db on n1", "stop db on n2"]);
});

Deno.test("after a split brain, the duplicate stops even if the keeper's stop has failed", () => {
  assertEquals(story("resource db", "kept db n1", "n1: db=stopFailed INFINITY", "n2: db"), [
    "stop db on n2",
  ]);
});

Deno.test("the resources that are ordered after a resource keep running during a live migration", () => {
  const moved = (allow_migrate: boolean) =>
    plan(tableInput(
      {
        resource: [{ name: "vm", allow_migrate }, { name: "app" }],
        order: [{ first: "vm", then: "app" }],
      },
      { has: { vm: RUNS }, standing: "standby" },
      { has: { app: RUNS } },
    )).filter((id) => id.includes("app"));
  assertEquals([moved(true), moved(false)], [[], ["start app on n2", "stop app on n2"]]);
});

Deno.test("the resources that are colocated with a clone hold its primary", () => {
  const scored = (score: string) =>
    plan(tableInput(
      {
        resource: [{ name: "db" }, { name: "app", stickiness: 200 }],
        clone: [{ name: "dbs", of: "db", promotable: true }],
        colocation: [{ resource: "app", with: "dbs" }],
      },
      { has: { db: PRIMARY, app: RUNS }, attributes: { "master-db": "5" } },
      { has: { db: RUNS }, attributes: { "master-db": score } },
    ));
  assertEquals([scored("100"), scored("1000")], [[], ["demote db on n1", "promote db on n2"]]);
});

Deno.test("a resource does not fail back if one that is ordered after it could not start again", () => {
  const failback = (state: "unknown" | "stopped") =>
    plan(tableInput(
      {
        resource: [{ name: "db", prefer: ["n2"] }, { name: "app" }],
        order: [{ first: "db", then: "app" }],
      },
      { has: { db: RUNS, app: RUNS } },
      { has: { app: { state } } },
    ));
  assertEquals(failback("unknown"), []);
  assertEquals(failback("stopped").length, 4);
});

Deno.test("a running resource moves for a stopped dependent, but not for a stopped clone", () => {
  const withDependent = (resource: string, clone: readonly { name: string; of: string }[]) =>
    plan(tableInput(
      {
        resource: [{ name: "db" }, { name: "app" }],
        clone,
        colocation: [{ resource, with: "db" }],
      },
      { has: { db: RUNS, app: { failcount: INFINITY } } },
      {},
    ));
  assertEquals(withDependent("app", []), ["start app on n2", "start db on n2", "stop db on n1"]);
  assertEquals(withDependent("apps", [{ name: "apps", of: "app" }]), []);
});

Deno.test("a clone displaces an anti-colocated resource only for its first instance", () => {
  const beside = (standing: "online" | "standby") =>
    plan(tableInput(
      {
        resource: [{ name: "db" }, { name: "backup" }],
        clone: [{ name: "dbs", of: "db" }],
        colocation: [{ resource: "backup", with: "dbs", score: "-INFINITY" }],
      },
      { has: { backup: RUNS } },
      { standing },
    ));
  assertEquals(beside("online"), ["start db on n2"]);
  assertEquals(beside("standby"), ["start db on n1", "stop backup on n1"]);
});

/** The actions that the action with this id waits for, directly or not. */
function before(input: ScheduleInput, id: string): readonly string[] {
  const byId = new Map(computePlan(input).actions.map((action) => [action.id, action]));
  return [...prerequisitesOf(byId.get(id)!, byId)].sort();
}

Deno.test("a failed member of a cloned group restarts no dependent while another instance works", () => {
  const failed = (other: Partial<ResourceReport>) =>
    plan(tableInput(
      {
        resource: [{ name: "a", migration_threshold: 1 }, { name: "b" }, { name: "app" }],
        group: [{ name: "ab", members: ["a", "b"] }],
        clone: [{ name: "abs", of: "ab" }],
        order: [{ first: "abs", then: "app" }],
        location: [{ resource: "app", node: "n1", score: 100 }],
      },
      { has: { a: FAILED, b: RUNS, app: RUNS } },
      { has: { a: other, b: RUNS } },
    )).filter((id) => id.includes("app"));
  assertEquals([failed(RUNS), failed(FAILED)], [[], ["stop app on n1"]]);
});

Deno.test("a running resource does not move between nodes whose scores are all negative", () => {
  const disliking = (everywhere: number) =>
    plan(tableInput(
      {
        resource: [{ name: "all" }, { name: "db" }, { name: "app", stickiness: 0 }],
        clone: [{ name: "alls", of: "all" }],
        colocation: [
          { resource: "app", with: "alls", score: everywhere },
          { resource: "app", with: "db", score: -500 },
        ],
        location: [{ resource: "db", node: "n1", score: INFINITY }],
      },
      { has: { all: RUNS, db: RUNS, app: RUNS } },
      { has: { all: RUNS } },
    ));
  assertEquals([disliking(-1), disliking(1)], [[], ["start app on n2", "stop app on n1"]]);
});

Deno.test("unique instances share a node that they prefer with INFINITY, and otherwise spread", () => {
  const preferring = (score: number) =>
    plan(tableInput(
      {
        resource: [{ name: "ip" }],
        clone: [{ name: "ips", of: "ip", unique: true, max: 2, node_max: 2 }],
        location: [{ resource: "ips", node: "n2", score }],
      },
      {},
      {},
    )).map((id) => id.slice(-2)).sort();
  assertEquals([preferring(INFINITY), preferring(100)], [["n2", "n2"], ["n1", "n2"]]);
});

Deno.test("a later member of a group starts only after an anti-colocated resource has left", () => {
  const input = tableInput(
    {
      resource: [{ name: "a" }, { name: "b" }, { name: "batch" }],
      group: [{ name: "ab", members: ["a", "b"] }],
      colocation: [{ resource: "batch", with: "ab", score: -INFINITY }],
    },
    { has: { a: RUNS, batch: RUNS } },
    { standing: "standby" },
  );
  assertEquals(before(input, "start b on n1"), ["stop batch on n1"]);
});

Deno.test("a serialize order also covers the promotion of a clone", () => {
  const input = tableInput(
    {
      resource: [{ name: "db" }, { name: "app" }],
      clone: [{ name: "dbs", of: "db", promotable: true }],
      order: [{ first: "dbs", then: "app", kind: "serialize" }],
    },
    { has: { db: RUNS }, attributes: { "master-db": "5" } },
    { standing: "standby" },
  );
  assertEquals(before(input, "start app on n1"), ["promote db on n1"]);
});

Deno.test("a resource that needs the primary does not wait for the start of a replica", () => {
  const waiting = (db: Partial<ResourceReport>) =>
    before(
      tableInput(
        {
          resource: [{ name: "db" }, { name: "vip" }],
          clone: [{ name: "dbs", of: "db", promotable: true }],
          colocation: [{ resource: "vip", with: "dbs:promoted" }],
          order: [{ first: "dbs:promote", then: "vip:start" }],
        },
        { has: { db }, attributes: { "master-db": "5" } },
        {},
      ),
      "start vip on n1",
    );
  assertEquals([waiting(PRIMARY), waiting(RUNS)], [[], ["promote db on n1", "start db on n2"]]);
});

/** Tests the planner's rules for clones, each in the smallest cluster that needs the rule. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { computePlan, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { INFINITY, type ResourceReport } from "../../../../src/model/mod.ts";
import { tableInput, type Tables } from "./table_input.ts";
import { planViolations } from "./verify.ts";

const RUNS = { state: "started" } as const;
const UNKNOWN = { state: "unknown" } as const;
const STUCK = { state: "stopFailed", failcount: INFINITY } as const;

const failed = (action: "monitor" | "demote"): Partial<ResourceReport> => ({
  state: "failed",
  failcount: 1,
  lastFailure: {
    action,
    interval: 1000,
    role: null,
    status: 1,
    meaning: "error",
    reason: "",
    wall: 0,
    took: 0,
  },
});

type Options = Readonly<Record<string, boolean | number>>;

const clone = (options: Options): Tables => ({
  resource: [{ name: "db", stickiness: 0, migration_threshold: 3 }],
  clone: [{ name: "dbs", of: "db", ...options }],
});

const clonedGroup = (options: Options): Tables => ({
  resource: [{ name: "fs" }, { name: "db" }],
  group: [{ name: "stack", members: ["fs", "db"] }],
  clone: [{ name: "dbs", of: "stack", ...options }],
});

const twoClones = (options: Options): Tables => ({
  resource: [{ name: "db" }, { name: "app" }],
  clone: [{ name: "dbs", of: "db", ...options }, { name: "apps", of: "app", ...options }],
});

const PREFERS_N1 = { location: [{ resource: "dbs", node: "n1", score: 5000 }] };

/** The sorted actions of a valid plan, without notifications. */
function plan(input: ScheduleInput): readonly string[] {
  const transition = computePlan(input);
  assertEquals(planViolations(transition, input), []);
  return transition.actions.flatMap(({ kind, id }) => kind === "notify" ? [] : id).sort();
}

Deno.test("an anonymous instance keeps running while another starts on a better node", () => {
  const tables = { ...clone({ promotable: true }), ...PREFERS_N1 };
  const primary = { has: { db: { ...RUNS, promoted: true } }, attributes: { "master-db": "5" } };
  assertEquals(plan(tableInput(tables, {}, primary)), ["start db on n1"]);
});

Deno.test("a cloned group gets an instance on each node even if it prefers one", () => {
  const input = tableInput(
    { ...clonedGroup({}), ...PREFERS_N1 },
    {},
    { has: { fs: RUNS, db: RUNS } },
  );
  assertEquals(plan(input), ["start db on n1", "start fs on n1"]);
});

Deno.test("a cloned group starts in order even if the clone is unordered", () => {
  const { actions } = computePlan(tableInput(clonedGroup({ ordered: false }), {}));
  assertEquals(actions.map(({ id, after }) => [id, ...after].join(" after ")), [
    "start fs on n1",
    "start db on n1 after start fs on n1",
  ]);
});

Deno.test("an instance that cannot stop counts towards node_max", () => {
  const planWith = (limit: number) =>
    plan(
      tableInput(
        clone({ unique: true, node_max: limit }),
        { has: { "db:0": STUCK } },
        { standing: "standby" },
      ),
    );
  assertEquals(planWith(1), []);
  assertEquals(planWith(2), ["start db:1 on n1"]);
});

Deno.test("a unique instance waits for the probes of the other instances on its node", () => {
  const tables = clone({ unique: true, max: 2 });
  assertEquals(plan(tableInput(tables, { has: { "db:1": UNKNOWN } })), []);
  assertEquals(plan(tableInput(tables, {})), ["start db:0 on n1"]);
});

Deno.test("a cloned group with notify waits for the probes of all its members", () => {
  const node = { has: { db: UNKNOWN } };
  assertEquals(plan(tableInput(clonedGroup({ notify: true }), node)), []);
  assertEquals(plan(tableInput(clonedGroup({}), node)), ["start fs on n1"]);
});

Deno.test("a cloned group with notify and max waits for the probes on other nodes", () => {
  const tables = clonedGroup({ notify: true, max: 1 });
  assertEquals(plan(tableInput(tables, {}, { has: { db: UNKNOWN } })), []);
  assertEquals(plan(tableInput(tables, {}, {})), ["start db on n1", "start fs on n1"]);
});

Deno.test("a clone's dependent does not restart for an instance that cannot start yet", () => {
  const tables = { ...twoClones({ interleave: false }), order: [{ first: "dbs", then: "apps" }] };
  for (const n1 of [{ has: { db: UNKNOWN } }, { outdated: "installing" }] as const) {
    const input = tableInput(tables, n1, { has: { db: RUNS, app: RUNS } });
    assertEquals(plan(input).filter((id) => id.endsWith("n2")), []);
  }
});

Deno.test("an anti-colocation of interleaved clones applies to every instance", () => {
  const colocation = [{ resource: "apps", with: "dbs", score: "-INFINITY" }];
  const input = tableInput(
    { ...twoClones({ interleave: true }), colocation },
    { has: { db: RUNS } },
    { has: { db: RUNS } },
  );
  assertEquals(plan(input), []);
  assertEquals(computePlan(input).placements.at(-1)?.node, null);
});

Deno.test("the plan names the colocation for which a unique instance waits", () => {
  const input = tableInput(
    {
      resource: [{ name: "db" }, { name: "app" }],
      clone: [{ name: "dbs", of: "db" }, { name: "apps", of: "app", unique: true }],
      colocation: [{ resource: "apps", with: "dbs", score: "INFINITY" }],
    },
    { has: { db: RUNS, "app:0": RUNS } },
    { has: { db: UNKNOWN } },
  );
  const apps = computePlan(input).blocked.find(({ unit }) => unit as string === "apps");
  assertEquals(apps?.reason.kind, "alone");
});

Deno.test("no post-stop notification follows a stop that on_fail forbids", () => {
  const notifiesWith = (policy: string) => {
    const monitor = { name: "monitor", interval: "1s", on_fail: policy };
    const tables = { ...clonedGroup({ notify: true }), "resource.operation": [monitor] };
    return computePlan(
      tableInput(
        tables,
        { has: { fs: RUNS, db: failed("monitor") }, standing: "standby" },
        { has: { fs: RUNS, db: RUNS } },
      ),
    ).actions.some(({ meta }) => meta["notify_type"] === "post");
  };
  assertEquals([notifiesWith("block"), notifiesWith("restart")], [false, true]);
});

/** The notifications of each node's instance, in order. */
function noticesOf(input: ScheduleInput): readonly string[] {
  const { actions } = computePlan(input);
  return ["n1", "n2"].map((name) =>
    actions.filter(({ kind, node }) => kind === "notify" && node === name)
      .map(({ meta }) => `${meta["notify_type"]}-${meta["notify_operation"]}`).join(" ")
  );
}

Deno.test("a failed instance is notified only of its own demotion and stop, until it has restarted", () => {
  const tables = clone({ promotable: true, notify: true });
  const primary = { has: { db: { ...failed("monitor"), promoted: true } } };
  const own = "pre-demote post-demote pre-stop post-start";
  assertEquals(noticesOf(tableInput(tables, primary, { has: { db: failed("monitor") } })), [
    own,
    "pre-stop post-start",
  ]);
  assertEquals(noticesOf(tableInput(tables, primary, { has: { db: RUNS } })), [
    own,
    "pre-demote post-demote pre-stop post-stop pre-start post-start",
  ]);
});

Deno.test("an instance that runs until its stop gets every notification", () => {
  const tables = clone({ promotable: true, notify: true });
  const primary = { has: { db: { ...failed("monitor"), promoted: true } } };
  const [, leaving] = noticesOf(
    tableInput(tables, primary, { has: { db: RUNS }, standing: "standby" }),
  );
  assertEquals(leaving, "pre-demote post-demote pre-stop");
});

Deno.test("a primary that on_fail only demotes is notified of its successor", () => {
  const monitor = { name: "monitor", interval: "1s", role: "promoted", on_fail: "demote" };
  const tables = { ...clone({ promotable: true, notify: true }), "resource.operation": [monitor] };
  const report = failed("monitor");
  const lastFailure = { ...report.lastFailure!, role: "promoted" } as const;
  const [former] = noticesOf(
    tableInput(
      tables,
      { has: { db: { ...report, lastFailure, promoted: true } } },
      { has: { db: RUNS }, attributes: { "master-db": "5" } },
    ),
  );
  assertEquals(former, "pre-demote post-demote pre-promote post-promote");
});

Deno.test("a start does not wait for the notification of a blocked stop", () => {
  const input = tableInput(
    clonedGroup({ notify: true }),
    { has: { fs: RUNS, db: STUCK } },
    { has: { fs: RUNS } },
  );
  assertEquals(plan(input), ["start db on n2"]);
});

Deno.test("a pending notification does not block a promotion", () => {
  const input = tableInput(clone({ promotable: true, notify: true }), {
    has: { db: { ...RUNS, busy: "notify" } },
    attributes: { "master-db": "5" },
  }, {
    has: { db: { ...RUNS, promoted: true, busy: "notify" } },
    attributes: { "master-db": "-1" },
  });
  assertEquals(plan(input), ["demote db on n2", "promote db on n1"]);
});

Deno.test("with on_fail = demote, an instance stops only if its demotion fails", () => {
  const monitor = { name: "monitor", interval: "1s", role: "promoted", on_fail: "demote" };
  const tables = { ...clone({ promotable: true }), "resource.operation": [monitor] };
  const stopsAfter = (action: "monitor" | "demote") => {
    const report = failed(action);
    const lastFailure = { ...report.lastFailure!, role: "promoted" } as const;
    const db = { ...report, lastFailure, promoted: true };
    return plan(tableInput(tables, { has: { db } })).includes("stop db on n1");
  };
  assertEquals([stopsAfter("monitor"), stopsAfter("demote")], [false, true]);
});

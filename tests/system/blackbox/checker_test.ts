/**
 * Tests that `SafetyChecker` reports split brains and ordering violations, and tolerates only what
 * hb's guarantees permit.
 */
import { assertEquals, assertMatch } from "@std/assert";
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import {
  lostWrites,
  SafetyChecker,
  SLOW_STOP_TOLERANCE_MS,
  statusMismatch,
  wrongOutcome,
} from "./checker.ts";
import type { MutualExclusion } from "./guarantees.ts";
import type { ObservedPlacement } from "./kernel.ts";
import { WORKLOAD_RESOURCES } from "./plan.ts";

const BOTH = ["n1", "n2"];
const HEALTHY: ObservedPlacement = { disk: ["n1"], database: ["n1"], vip: ["n1"] };

function verdict(
  change: Partial<ObservedPlacement>,
  exclusion: MutualExclusion,
  lasts: number,
): string {
  const checker = new SafetyChecker();
  assertEquals(checker.check({ ...HEALTHY, ...change }, exclusion, 0), null);
  return checker.check({ ...HEALTHY, ...change }, exclusion, lasts) ?? "safe";
}

Deno.test("SafetyChecker reports a resource that runs on two nodes as a split brain, unless hb's guarantees permit the overlap", () => {
  assertEquals(verdict({}, "strict", 50), "safe");
  assertMatch(verdict({ disk: BOTH }, "strict", 50), /Split brain: disk/);
  assertEquals(verdict({ disk: BOTH }, "slowStop", 50), "safe");
  assertMatch(verdict({ disk: BOTH }, "slowStop", SLOW_STOP_TOLERANCE_MS + 1), /Split brain: disk/);
  assertMatch(verdict({ vip: BOTH }, "slowStop", 50), /Split brain: vip/);
  assertEquals(verdict({ vip: BOTH }, "none", SLOW_STOP_TOLERANCE_MS + 1), "safe");
});

Deno.test("SafetyChecker reports an order violation if the database runs on a node that has not mounted its disk", () => {
  assertMatch(verdict({ disk: ["n2"] }, "none", 50), /Order violated/);
});

Deno.test("statusMismatch detects a status that omits a running instance or reports a stopped one as started", () => {
  const on = [{ node: "n1", state: "started" }, { node: "n2", state: "stopped" }];
  const units = WORKLOAD_RESOURCES.map((id) => ({ holders: ["n1"], resources: [{ id, on }] }));
  const status = { node: "n1", units } as unknown as ClusterStatusSnapshot;
  const compare = (change: Partial<ObservedPlacement>): string =>
    statusMismatch(status, { ...HEALTHY, ...change }, BOTH) ?? "equal";
  assertEquals(compare({}), "equal");
  assertMatch(compare({ disk: BOTH }), /disk on n2 as stopped/);
  assertMatch(compare({ vip: [] }), /vip on n1 as started/);
});

Deno.test("lostWrites reports a missing or torn write, but not an unacknowledged one", () => {
  assertEquals(lostWrites(["a-1", "a-3"], "\na-1\n\na-2\n\na-3\n"), null);
  assertMatch(`${lostWrites(["a-1", "a-2", "a-30"], "\na-1\n\na-3")}`, /2 of 3, first a-2/);
});

Deno.test("wrongOutcome rejects a refusal that has stopped the service, and a success that has moved nothing", () => {
  const accepted = (code: number, hasMoved: boolean, hasStopped: boolean): string =>
    (["moves", "refuses", "either"] as const)
      .filter((outcome) => wrongOutcome(outcome, { code, hasMoved, hasStopped }) === null).join();
  assertEquals(accepted(0, true, true), "moves,either");
  assertEquals(accepted(1, false, false), "refuses,either");
  assertEquals(accepted(1, false, true), "");
  assertEquals(accepted(0, false, false), "");
});

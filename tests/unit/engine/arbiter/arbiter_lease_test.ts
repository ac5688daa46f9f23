/**
 * Tests how fast a node acquires the arbiter's vote, and that two nodes never both use that vote at
 * the same time.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import fc from "fast-check";
import {
  ArbiterSimulation,
  type FaultRates,
  NO_FAULTS,
  type PlantedArbiterBug,
  TTL,
} from "./arbiter_simulation.ts";

/** The milliseconds that two requests to the arbiter take, rounded up to whole simulation ticks. */
const SOON = 100;

/**
 * Creates a two-node simulation in which n1 has the arbiter's vote, and n2 has already read that
 * from the arbiter.
 */
function wonByFirst(): ArbiterSimulation {
  const contest = new ArbiterSimulation(2, 1, NO_FAULTS);
  const [n1] = contest.nodes;
  contest.want(n1!, true);
  contest.run(2 * TTL, () => contest.holders().length === 1);
  assertEquals(contest.holders(), ["n1"]);
  contest.run(TTL);
  return contest;
}

/** Runs the simulation until `name` has the vote, and returns how long that took. */
function untilHeldBy(contest: ArbiterSimulation, name: string): number {
  const from = contest.time;
  contest.run(10 * TTL, () => contest.holders().includes(name));
  assertEquals(contest.holders(), [name]);
  return contest.time - from;
}

Deno.test("a node keeps the arbiter's vote for as long as it needs the vote, even if a peer also requests it", () => {
  const contest = wonByFirst();
  const [, n2] = contest.nodes;
  contest.want(n2!, true);
  let gaps = 0;
  contest.run(20 * TTL, () => {
    if (!contest.holders().includes("n1")) gaps += 1;
    return false;
  });
  assertEquals([gaps, contest.holders()], [0, ["n1"]]);
});

Deno.test("if one node releases the arbiter's vote, another node can acquire the vote immediately", () => {
  const contest = wonByFirst();
  const [n1, n2] = contest.nodes;
  contest.want(n1!, false);
  contest.run(TTL);
  contest.want(n2!, true);
  const took = untilHeldBy(contest, "n2");
  assert(took <= SOON, `${took}`);
  contest.run(TTL);
  const { holder, held, leaseFor, problem } = n1!.lease.view(contest.clockOf(n1!));
  assertEquals([holder, held, leaseFor, problem], ["n2", false, null, null]);
});

Deno.test("if the owner of the arbiter's vote crashes, a peer waits for the etcd lease to expire before it acquires the vote", () => {
  const contest = wonByFirst();
  const [n1, n2] = contest.nodes;
  contest.crash(n1!);
  contest.want(n2!, true);
  const took = untilHeldBy(contest, "n2");
  assert(took >= TTL * 1.25 && took <= TTL * 1.5 + 300, `${took}`);
});

Deno.test("if a node crashes while it has the arbiter's vote, it reacquires the vote immediately after a restart", () => {
  const contest = wonByFirst();
  const [n1] = contest.nodes;
  contest.crash(n1!);
  contest.run(TTL / 4);
  contest.restart(n1!);
  assert(untilHeldBy(contest, "n1") <= SOON);
});

Deno.test("if an etcd lease expires too early, the owner of the arbiter's vote keeps the vote without interruption", () => {
  const contest = wonByFirst();
  const [, n2] = contest.nodes;
  contest.want(n2!, true);
  contest.endLeaseTooEarly();
  let gaps = 0;
  contest.run(4 * TTL, () => {
    if (contest.holders().join() !== "n1") gaps += 1;
    return false;
  });
  assertEquals(gaps, 0);
});

Deno.test("if etcd stops responding, a node stops counting the arbiter's vote ¾ ttl after its last successful request", () => {
  const contest = wonByFirst();
  const [n1] = contest.nodes;
  const until = n1!.lease.until!;
  contest.trouble = { ...NO_FAULTS, lost: 1000 };
  contest.run(2 * TTL, () => !n1!.lease.holds(contest.clockOf(n1!)));
  assert(Math.abs(contest.clockOf(n1!) - until) <= TTL * 0.2 + SOON);
  assertMatch(n1!.lease.view(contest.clockOf(n1!)).problem ?? "", /no answer/);
});

Deno.test("after a daemon pause, a node does not count the arbiter's vote until etcd confirms that the node still owns the vote", () => {
  const contest = wonByFirst();
  const [n1] = contest.nodes;
  n1!.lease.resetAfterPause(contest.clockOf(n1!));
  assertEquals(n1!.lease.holds(contest.clockOf(n1!)), false);
  assert(untilHeldBy(contest, "n1") <= SOON);
});

const TROUBLE: FaultRates = {
  lost: 100,
  late: 100,
  lateBy: 2 * TTL,
  endsEarly: 100,
  pauses: 30,
  restarts: 20,
  changesMind: 60,
};

/** Simulates 200 seconds with `seed`, and returns the first safety violation or null. */
function violationOf(seed: number, fault: PlantedArbiterBug | null): string | null {
  const contest = new ArbiterSimulation(2 + seed % 2, seed, TROUBLE, fault);
  for (const node of contest.nodes) contest.want(node, true);
  contest.run(200_000, () => contest.violations.length > 0);
  return contest.violations[0] ?? null;
}

Deno.test("under random faults, a node uses the arbiter's vote no sooner than ¼ ttl after the previous owner stopped using it", async () => {
  const seeds = fc.integer({ min: 0, max: 2 ** 31 });
  await fc.assert(fc.property(seeds, (seed) => assertEquals(violationOf(seed, null), null)), {
    numRuns: 60,
  });
});

Deno.test("once random faults end, exactly one of the competing nodes acquires the arbiter's vote within a bounded time", async () => {
  const seeds = fc.integer({ min: 0, max: 2 ** 31 });
  await fc.assert(
    fc.property(seeds, (seed) => {
      const contest = new ArbiterSimulation(2 + seed % 2, seed, TROUBLE);
      for (const node of contest.nodes) contest.want(node, true);
      contest.run(50_000);
      contest.trouble = { ...NO_FAULTS, lateBy: 0 };
      for (const node of contest.nodes) contest.want(node, true);
      // Let the remaining pauses and delayed requests finish.
      contest.run(5 * TTL);
      contest.run(3 * TTL, () => contest.holders().length === 1);
      assertEquals(contest.holders().length, 1);
    }),
    { numRuns: 60 },
  );
});

const FAULTS: readonly PlantedArbiterBug[] = [
  "countsFromAnswer",
  "endsAreReleases",
  "releasesAnything",
];
for (const fault of FAULTS) {
  Deno.test(`the arbiter simulation detects the deliberately injected bug ${fault}`, () => {
    const found = Array.from({ length: 60 }, (_, seed) => violationOf(seed, fault))
      .some((violation) => violation !== null);
    assert(found);
  });
}

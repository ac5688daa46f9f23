/** The arbiter's vote: how soon it is had, and that two nodes never count it at once. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import fc from "fast-check";
import { Contest, type Fault, NO_TROUBLE, type Trouble, TTL } from "./contest.ts";

/** Two requests, in the steps that the contest's time goes in. */
const SOON = 100;

/** n1 has it, n2 has looked. */
function wonByFirst(): Contest {
  const contest = new Contest(2, 1, NO_TROUBLE);
  const [n1] = contest.nodes;
  contest.want(n1!, true);
  contest.run(2 * TTL, () => contest.holders().length === 1);
  assertEquals(contest.holders(), ["n1"]);
  contest.run(TTL);
  return contest;
}

/** How long it takes until `name` has it. */
function untilHeldBy(contest: Contest, name: string): number {
  const from = contest.time;
  contest.run(10 * TTL, () => contest.holders().includes(name));
  assertEquals(contest.holders(), [name]);
  return contest.time - from;
}

Deno.test("who has the vote keeps it for as long as it is wanted", () => {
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

Deno.test("what was given back is had at once, and seen by all in the key", () => {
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

Deno.test("of one that died with it, it is had when the store has ended its lease and ttl is over", () => {
  const contest = wonByFirst();
  const [n1, n2] = contest.nodes;
  contest.crash(n1!);
  contest.want(n2!, true);
  const took = untilHeldBy(contest, "n2");
  assert(took >= TTL * 1.25 && took <= TTL * 1.5 + 300, `${took}`);
});

Deno.test("a new life of the node that died with it has it at once", () => {
  const contest = wonByFirst();
  const [n1] = contest.nodes;
  contest.crash(n1!);
  contest.run(TTL / 4);
  contest.restart(n1!);
  assert(untilHeldBy(contest, "n1") <= SOON);
});

Deno.test("a lease that the store ends too early is had again by the same node, and counts meanwhile", () => {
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

Deno.test("without an answer it counts for ¾ ttl from when the last answered request was sent", () => {
  const contest = wonByFirst();
  const [n1] = contest.nodes;
  const until = n1!.lease.until!;
  contest.trouble = { ...NO_TROUBLE, lost: 1000 };
  contest.run(2 * TTL, () => !n1!.lease.holds(contest.clockOf(n1!)));
  assert(Math.abs(contest.clockOf(n1!) - until) <= TTL * 0.2 + SOON);
  assertMatch(n1!.lease.view(contest.clockOf(n1!)).problem ?? "", /no answer/);
});

Deno.test("after an own pause nothing counts before it was found held anew", () => {
  const contest = wonByFirst();
  const [n1] = contest.nodes;
  n1!.lease.startOver(contest.clockOf(n1!));
  assertEquals(n1!.lease.holds(contest.clockOf(n1!)), false);
  assert(untilHeldBy(contest, "n1") <= SOON);
});

const TROUBLE: Trouble = {
  lost: 100,
  late: 100,
  lateBy: 2 * TTL,
  endsEarly: 100,
  pauses: 30,
  restarts: 20,
  changesMind: 60,
};

/** The first violation in 200 seconds drawn by `seed`; null: none. */
function violationOf(seed: number, fault: Fault | null): string | null {
  const contest = new Contest(2 + seed % 2, seed, TROUBLE, fault);
  for (const node of contest.nodes) contest.want(node, true);
  contest.run(200_000, () => contest.violations.length > 0);
  return contest.violations[0] ?? null;
}

Deno.test("two nodes never count it at once, nor before the other could release all", () => {
  const seeds = fc.integer({ min: 0, max: 2 ** 31 });
  fc.assert(fc.property(seeds, (seed) => assertEquals(violationOf(seed, null), null)), {
    numRuns: 60,
  });
});

Deno.test("after any trouble, it is had by one of those who want it within 3 ttl", () => {
  const seeds = fc.integer({ min: 0, max: 2 ** 31 });
  fc.assert(
    fc.property(seeds, (seed) => {
      const contest = new Contest(2 + seed % 2, seed, TROUBLE);
      for (const node of contest.nodes) contest.want(node, true);
      contest.run(50_000);
      contest.trouble = { ...NO_TROUBLE, lateBy: 0 };
      for (const node of contest.nodes) contest.want(node, true);
      // What is paused or under way yet has its time first.
      contest.run(5 * TTL);
      contest.run(3 * TTL, () => contest.holders().length === 1);
      assertEquals(contest.holders().length, 1);
    }),
    { numRuns: 60 },
  );
});

const FAULTS: readonly Fault[] = ["countsFromAnswer", "endsAreReleases", "releasesAnything"];
for (const fault of FAULTS) {
  Deno.test(`the contest finds a planted fault: ${fault}`, () => {
    const found = Array.from({ length: 60 }, (_, seed) => violationOf(seed, fault))
      .some((violation) => violation !== null);
    assert(found);
  });
}

/**
 * Tests the lease timing of src/engine/safety.md. D is deadtime, L = ¾ D is the lease, and ε is
 * the largest relative clock drift. Suppose that a node sends its last message at time 0.
 *
 * - Its peers declare it dead no earlier than D / (1 + ε).
 * - Its lease ends no later than L / (1 − ε).
 * - It therefore has D / (1 + ε) − L / (1 − ε) to stop its resources.
 *
 * Before a takeover, the DC needs recent heartbeats in which peers confirm that the node is
 * unreachable. Those heartbeats are recent enough if (1 − ε) / (1 + ε) ≥ (L + (D − L) / 2) / D.
 */
import "../../support/pure.ts";
import { assert, assertEquals, assertRejects } from "@std/assert";
import fc from "fast-check";
import {
  type Absences,
  isTwoNodeCluster,
  LEASE_FRACTION,
  type Membership,
} from "../../../src/engine/membership/mod.ts";
import type { NodeName } from "../../../src/model/mod.ts";
import { SkewedCluster } from "../../unit/engine/membership/skewed_cluster.ts";
import { configWithVotes } from "../../unit/engine/membership/voters.ts";

/** The largest clock drift, as a fraction: a clock may run up to 5% fast or slow. */
const SKEW = 0.05;

type TakeoverRule = (
  one: Absences,
  name: NodeName,
  of: Membership,
) => boolean;

const actualRule: TakeoverRule = (one, name) => one.isLeaseExpired(name);

/**
 * A deliberately unsafe rule for taking over a node's resources. It allows the takeover once no
 * peer's latest heartbeat lists that node as alive. It ignores how old those heartbeats are.
 */
const unsafeRule: TakeoverRule = (_, name, of) =>
  of.off(name) && !of.names.some((other) => {
    const peer = of.peer(other);
    return peer.kind === "alive" &&
      peer.keepalive?.hears.some(({ node, alive }) => alive && node === name);
  });

interface World {
  readonly votes: readonly number[];
  readonly rates: readonly number[];
  readonly arbiter: boolean;
  readonly seed: number;
  readonly slowest: number;
  readonly loss: number;
  readonly phases: readonly Phase[];
}

interface Phase {
  readonly run: number;
  readonly heal: boolean;
  readonly cuts: readonly (readonly [number, number])[];
  readonly sleeper: number;
  readonly sleeps: number;
  /**
   * How the node with index `sleeper` goes down for a while: it is suspended ("stands"), crashes
   * ("killed") or shuts down cleanly ("leaves").
   */
  readonly how: "stands" | "killed" | "leaves";
  readonly lend: number;
}

const index = fc.nat({ max: 4 });
const phase: fc.Arbitrary<Phase> = fc.record({
  run: fc.integer({ min: 50, max: 2500 }),
  heal: fc.boolean(),
  cuts: fc.array(fc.tuple(index, index), { maxLength: 6 }),
  sleeper: index,
  sleeps: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, fc.integer({ min: 50, max: 6000 })),
  how: fc.constantFrom("stands", "stands", "killed", "leaves"),
  lend: index,
});
const world: fc.Arbitrary<World> = fc.integer({ min: 2, max: 5 }).chain((count) =>
  fc.record({
    votes: fc.oneof(
      fc.constant(Array.from({ length: count }, () => 1)),
      fc.array(fc.integer({ min: 0, max: 3 }), { minLength: count, maxLength: count }),
    ),
    rates: fc.array(
      fc.oneof(
        fc.constantFrom(1 - SKEW, 1 + SKEW),
        fc.double({ min: 1 - SKEW, max: 1 + SKEW, noNaN: true }),
      ),
      { minLength: count, maxLength: count },
    ),
    arbiter: fc.boolean(),
    seed: fc.nat(),
    slowest: fc.constantFrom(5, 50, 400),
    loss: fc.constantFrom(0, 0.1, 0.4),
    phases: fc.array(phase, { minLength: 2, maxLength: 12 }),
  })
);

const happen: Record<
  Phase["how"],
  (cluster: SkewedCluster, name: NodeName, length: number) => void
> = {
  stands: (cluster, name, length) => cluster.sleep(name, length),
  killed: (cluster, name, length) => cluster.kill(name, length),
  leaves: (cluster, name, length) => cluster.leave(name, length),
};

/**
 * Runs a random scenario, and checks whether `rule` ever allows a takeover from a node that still
 * runs resources. Returns a description of the first such case, or null if there is none.
 */
function firstFault(drawn: World, rule: TakeoverRule, leasePart?: number): string | null {
  const { votes, arbiter, phases, ...shape } = drawn;
  const config = configWithVotes(votes, arbiter);
  // Skip two-node clusters. Their surviving node takes over without a majority, so hb cannot
  // guarantee a safe takeover.
  if (isTwoNodeCluster(config)) return null;
  const cluster = new SkewedCluster({
    ...shape,
    config,
    ...leasePart === undefined ? {} : { leasePart },
  });
  const name = (at: number) => cluster.names[at % cluster.names.length]!;
  let fault: string | null = null;
  const check = () => {
    const [found] = cluster.takeovers(rule);
    if (found !== undefined) fault ??= `${found} at ${cluster.time}`;
  };
  cluster.run(2000);
  cluster.begin();
  for (const { run, heal, cuts, sleeper, sleeps, how, lend } of phases) {
    if (heal) cluster.heal();
    for (const [from, to] of cuts) cluster.cut(name(from), name(to));
    if (sleeps > 0) happen[how](cluster, name(sleeper), sleeps);
    for (let left = run; left > 0 && fault === null; left -= 500) {
      cluster.lend(name(lend));
      cluster.run(Math.min(left, 500), check);
    }
  }
  return fault;
}

const never = (rule: TakeoverRule, leasePart?: number) =>
  fc.property(world, (drawn) => assertEquals(firstFault(drawn, rule, leasePart), null));

Deno.test("under random network and host faults, no node takes over from a running node whose lease is still valid", async () => {
  await fc.assert(never(actualRule), { numRuns: 300 });
});

Deno.test("the lease simulation detects an unsafe takeover if the lease is lengthened to 95% of deadtime or more", async () => {
  for (const part of [0.95, 1.3]) {
    const run = () => fc.assert(never(actualRule, part), { numRuns: 400, endOnFailure: true });
    await assertRejects(run, Error, "Property failed", `${part}`);
  }
});

/**
 * Returns true if n1 could take over n2's resources while n3 still renews n2's lease. The scenario:
 * 1. n3 loses contact with n2.
 * 2. n1 also loses contact with n2.
 * 3. After `silence` milliseconds, n3 reaches n2 again, but loses contact with n1.
 */
function couldTakeOver(silence: number, rule: TakeoverRule): boolean {
  const shape = {
    config: configWithVotes([1, 1, 1]),
    rates: [1, 1, 1],
    seed: 1,
    slowest: 5,
    loss: 0,
  };
  const cluster = new SkewedCluster(shape);
  const [n1, n2, n3] = cluster.names as [NodeName, NodeName, NodeName];
  let could = false;
  cluster.run(2000);
  cluster.begin();
  cluster.cut(n2, n3);
  cluster.run(4000);
  cluster.cut(n2, n1);
  cluster.run(silence);
  cluster.heal();
  cluster.cut(n2, n1);
  cluster.cut(n3, n1);
  cluster.run(4000, () => could ||= cluster.takeovers(rule).length > 0);
  return could;
}

Deno.test("the DC cannot take over while a third node still renews the active node's lease", () => {
  const silences = Array.from({ length: 20 }, (_, index) => 100 * (index + 1));
  assertEquals(silences.filter((silence) => couldTakeOver(silence, actualRule)), []);
  assert(silences.some((silence) => couldTakeOver(silence, unsafeRule)));
});

Deno.test("even with a 5% clock rate error, a lease expires more than a seventh of deadtime before peers declare the node dead", () => {
  const left = 1 / (1 + SKEW) - LEASE_FRACTION / (1 - SKEW);
  assert(left > 1 / 7, `${left}`);
  assert((1 - SKEW) / (1 + SKEW) >= LEASE_FRACTION + (1 - LEASE_FRACTION) / 2);
});

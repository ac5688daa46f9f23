/**
 * Tests that a node loses its lease before the peers that no longer receive its heartbeats can take
 * over.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { DEADTIME, KEEPALIVE, LEASE, MembershipCluster } from "./membership_cluster.ts";

/**
 * Applies the link failures to a healthy cluster, and returns how long n1 keeps its lease. Null if
 * it never loses it.
 */
function leaseLostAfter(count: number, cut: (cluster: MembershipCluster) => void): number | null {
  const cluster = new MembershipCluster(count);
  cluster.run(KEEPALIVE * 5);
  cut(cluster);
  const start = cluster.time;
  let end: number | null = null;
  cluster.run(3 * DEADTIME, () => {
    if (end === null && !cluster.hasQuorumLease(cluster.names[0]!)) end = cluster.time - start;
  });
  return end;
}

/** Drops n1's heartbeats to the given nodes. With `isTwoWay`, it also drops theirs to n1. */
const dropHeartbeatsTo =
  (numbers: readonly number[], isTwoWay = false) => (cluster: MembershipCluster) => {
    const [n1] = cluster.names;
    for (const number of numbers) {
      const other = cluster.names[number - 1]!;
      cluster.cut(n1!, other);
      if (isTwoWay) cluster.cut(other, n1!);
    }
  };

/**
 * The time from a one-way link failure until the lease expires. The lease counts from the last
 * delivered heartbeat, which was sent one `keepalive` interval before the failure.
 */
const ONE_WAY_EXPIRY = LEASE + 1 - KEEPALIVE;
/**
 * The time from a two-way link failure until the lease expires. It is one `keepalive` interval
 * shorter than for a one-way failure, because the last delivered heartbeat is never acknowledged.
 */
const TWO_WAY_EXPIRY = ONE_WAY_EXPIRY - KEEPALIVE;

Deno.test("in a three-node cluster, a node keeps its lease as long as one peer receives its heartbeats", () => {
  assertEquals(leaseLostAfter(3, dropHeartbeatsTo([2])), null);
  assertEquals(leaseLostAfter(3, dropHeartbeatsTo([2], true)), null);
});

Deno.test("in a three-node cluster, a node's lease expires ¾ of deadtime after it sent its last acknowledged heartbeat", () => {
  assertEquals(leaseLostAfter(3, dropHeartbeatsTo([2, 3])), ONE_WAY_EXPIRY);
  assertEquals(leaseLostAfter(3, dropHeartbeatsTo([2, 3], true)), TWO_WAY_EXPIRY);
});

Deno.test("in a five-node cluster, a node needs acknowledgements from two peers to keep its lease", () => {
  assertEquals(leaseLostAfter(5, dropHeartbeatsTo([2, 3])), null);
  assertEquals(leaseLostAfter(5, dropHeartbeatsTo([2, 3, 4])), ONE_WAY_EXPIRY);
  assertEquals(leaseLostAfter(5, dropHeartbeatsTo([3, 4, 5], true)), TWO_WAY_EXPIRY);
});

Deno.test("in a two-node cluster, a node loses its lease if it receives its peer's heartbeats but no acknowledgements", () => {
  const after = leaseLostAfter(2, dropHeartbeatsTo([2]));
  assert(
    after !== null && after >= ONE_WAY_EXPIRY && after <= ONE_WAY_EXPIRY + KEEPALIVE,
    `${after}`,
  );
});

Deno.test("in a two-node cluster, a node keeps its lease if the link fails in both directions, because its peer may be powered off", () => {
  assertEquals(leaseLostAfter(2, dropHeartbeatsTo([2], true)), null);
});

Deno.test("the node of a single-node cluster always has a lease", () => {
  assertEquals(leaseLostAfter(1, () => {}), null);
});

Deno.test("with three or five nodes, no node has a lease while a majority considers it dead", async () => {
  const step = fc.record({
    run: fc.integer({ min: 1, max: 3000 }),
    cuts: fc.array(fc.tuple(fc.nat({ max: 4 }), fc.nat({ max: 4 })), { maxLength: 12 }),
    heal: fc.boolean(),
  });
  await fc.assert(
    fc.property(
      fc.constantFrom(3, 5),
      fc.integer({ min: 1, max: 300 }),
      fc.array(step, { maxLength: 6 }),
      (count, delay, steps) => {
        const cluster = new MembershipCluster(count, delay);
        const check = () => {
          for (const name of cluster.names) {
            const against = cluster.names.filter((other) => {
              const peer = other === name ? null : cluster.of(other).peer(name);
              return peer?.kind === "silent" || (peer?.kind === "unseen" && peer.dead);
            });
            assert(
              against.length * 2 < count || !cluster.hasQuorumLease(name),
              `${name} at ${cluster.time}`,
            );
          }
        };
        for (const { run, cuts, heal } of steps) {
          if (heal) cluster.heal();
          for (const [from, to] of cuts) {
            cluster.cut(cluster.names[from % count]!, cluster.names[to % count]!);
          }
          cluster.run(run, check);
        }
      },
    ),
    { numRuns: 30 },
  );
});

Deno.test("with two nodes and a one-way link, a node has no lease while its peer considers it dead", async () => {
  const step = fc.tuple(fc.integer({ min: 1, max: 4000 }), fc.boolean());
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 100 }), fc.array(step), (delay, steps) => {
      const cluster = new MembershipCluster(2, delay);
      const [n1, n2] = [cluster.names[0]!, cluster.names[1]!];
      cluster.run(KEEPALIVE * 2 + 2 * delay);
      for (const [run, cut] of steps) {
        if (cut) cluster.cut(n1, n2);
        else cluster.heal();
        cluster.run(
          run,
          () => assert(!cluster.of(n2).off(n1) || !cluster.hasQuorumLease(n1), `${cluster.time}`),
        );
      }
    }),
    { numRuns: 50 },
  );
});

/**
 * Tests that a node loses its lease before the peers that no longer receive its heartbeats can take
 * over.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { DEADTIME, KEEPALIVE, LEASE, Talk } from "./talk.ts";

/**
 * Applies the link failures to a healthy cluster, and returns how long n1 keeps its lease. Null if
 * it never loses it.
 */
function letsGoAfter(count: number, cut: (talk: Talk) => void): number | null {
  const talk = new Talk(count);
  talk.run(KEEPALIVE * 5);
  cut(talk);
  const start = talk.time;
  let end: number | null = null;
  talk.run(3 * DEADTIME, () => {
    if (end === null && !talk.mayHold(talk.names[0]!)) end = talk.time - start;
  });
  return end;
}

/** Drops n1's heartbeats to the given nodes. With `isTwoWay`, it also drops theirs to n1. */
const unheardBy = (numbers: readonly number[], deaf = false) => (talk: Talk) => {
  const [n1] = talk.names;
  for (const number of numbers) {
    const other = talk.names[number - 1]!;
    talk.cut(n1!, other);
    if (deaf) talk.cut(other, n1!);
  }
};

/** The last heartbeat that the peers received was sent one keepalive before the link failed. */
const ON_TIME = LEASE + 1 - KEEPALIVE;
/** After a two-way failure, the echo of that last heartbeat never arrives. */
const NOT_TOLD = ON_TIME - KEEPALIVE;

Deno.test("one of three nodes keeps its lease while one peer receives its heartbeats", () => {
  assertEquals(letsGoAfter(3, unheardBy([2])), null);
  assertEquals(letsGoAfter(3, unheardBy([2], true)), null);
});

Deno.test("one of three nodes loses its lease ¾ deadtime after it sent the last echoed heartbeat", () => {
  assertEquals(letsGoAfter(3, unheardBy([2, 3])), ON_TIME);
  assertEquals(letsGoAfter(3, unheardBy([2, 3], true)), NOT_TOLD);
});

Deno.test("one of five nodes needs echoes from two peers to keep its lease", () => {
  assertEquals(letsGoAfter(5, unheardBy([2, 3])), null);
  assertEquals(letsGoAfter(5, unheardBy([2, 3, 4])), ON_TIME);
  assertEquals(letsGoAfter(5, unheardBy([3, 4, 5], true)), NOT_TOLD);
});

Deno.test("one of two nodes loses its lease if its peer keeps sending but no longer echoes it", () => {
  const after = letsGoAfter(2, unheardBy([2]));
  assert(after !== null && after >= ON_TIME && after <= ON_TIME + KEEPALIVE, `${after}`);
});

Deno.test("one of two nodes keeps running after a two-way link failure, because its peer may be off", () => {
  assertEquals(letsGoAfter(2, unheardBy([2], true)), null);
});

Deno.test("the node of a single-node cluster always has a lease", () => {
  assertEquals(letsGoAfter(1, () => {}), null);
});

Deno.test("with three or five nodes, no node has a lease while a majority considers it dead", () => {
  const step = fc.record({
    run: fc.integer({ min: 1, max: 3000 }),
    cuts: fc.array(fc.tuple(fc.nat({ max: 4 }), fc.nat({ max: 4 })), { maxLength: 12 }),
    heal: fc.boolean(),
  });
  fc.assert(
    fc.property(
      fc.constantFrom(3, 5),
      fc.integer({ min: 1, max: 300 }),
      fc.array(step, { maxLength: 6 }),
      (count, delay, steps) => {
        const talk = new Talk(count, delay);
        const check = () => {
          for (const name of talk.names) {
            const against = talk.names.filter((other) => {
              const peer = other === name ? null : talk.of(other).peer(name);
              return peer?.kind === "silent" || (peer?.kind === "unseen" && peer.dead);
            });
            assert(against.length * 2 < count || !talk.mayHold(name), `${name} at ${talk.time}`);
          }
        };
        for (const { run, cuts, heal } of steps) {
          if (heal) talk.heal();
          for (const [from, to] of cuts) {
            talk.cut(talk.names[from % count]!, talk.names[to % count]!);
          }
          talk.run(run, check);
        }
      },
    ),
    { numRuns: 30 },
  );
});

Deno.test("with two nodes and a one-way link, a node has no lease while its peer considers it dead", () => {
  const step = fc.tuple(fc.integer({ min: 1, max: 4000 }), fc.boolean());
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 100 }), fc.array(step), (delay, steps) => {
      const talk = new Talk(2, delay);
      const [n1, n2] = [talk.names[0]!, talk.names[1]!];
      talk.run(KEEPALIVE * 2 + 2 * delay);
      for (const [run, cut] of steps) {
        if (cut) talk.cut(n1, n2);
        else talk.heal();
        talk.run(run, () => assert(!talk.of(n2).off(n1) || !talk.mayHold(n1), `${talk.time}`));
      }
    }),
    { numRuns: 50 },
  );
});

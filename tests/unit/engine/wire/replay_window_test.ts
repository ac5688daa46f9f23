import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import fc from "fast-check";
import { ReplayWindow } from "../../../../src/engine/wire/mod.ts";

/** A reference implementation that remembers every sequence number. */
class NaiveWindow {
  readonly #seen = new Set<number>();

  constructor(private readonly floor: number) {}

  accept(seq: number): boolean {
    const oldest = Math.max(this.floor, Math.max(-1, ...this.#seen) - ReplayWindow.SIZE);
    if (this.#seen.has(seq) || seq <= oldest) return false;
    this.#seen.add(seq);
    return true;
  }
}

const near = fc.nat({ max: 3 * ReplayWindow.SIZE });
const seqs = fc.oneof(near, fc.nat({ max: 8 }), near.map((seq) => seq * ReplayWindow.SIZE));

Deno.test("the replay window accepts the same sequence numbers as a naive reference implementation, for random input", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: -1, max: 6 }), fc.array(seqs), (floor, arrivals) => {
      const window = new ReplayWindow(floor);
      const naive = new NaiveWindow(floor);
      for (const seq of arrivals) assertEquals(window.accept(seq), naive.accept(seq));
    }),
  );
});

Deno.test("the replay window reports a conflict only if two different datagrams have the same sequence number", async () => {
  const markOf = (seq: number) => seq % 7919;
  await fc.assert(fc.property(fc.array(seqs), (arrivals) => {
    const window = new ReplayWindow();
    for (const seq of arrivals) window.accept(seq, markOf(seq));
    for (const seq of arrivals) assertEquals(window.conflictsWithSeen(seq, markOf(seq)), false);
  }));
  const window = new ReplayWindow();
  for (const seq of [5000, 5000 - ReplayWindow.MARKED]) window.accept(seq, seq);
  assertEquals([5000, 6].map((mark) => window.conflictsWithSeen(5000, mark)), [false, true]);
});

Deno.test("the oldest sequence number inside the replay window is accepted, and the one before it is rejected", () => {
  const window = new ReplayWindow();
  assertEquals(window.accept(50_000), true);
  assertEquals(window.accept(50_000 - ReplayWindow.SIZE + 1), true);
  assertEquals(window.accept(50_000 - ReplayWindow.SIZE), false);
});

Deno.test("a new replay window rejects every sequence number up to and including its initial sequence number", () => {
  const window = new ReplayWindow(900);
  assertEquals([window.accept(900), window.accept(1), window.accept(901)], [false, false, true]);
});

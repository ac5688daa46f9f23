/** Tests when hb keeps Redis's files. `system/daemon/redis_copies_test.ts` has real files. */
import { assertEquals, assertMatch } from "@std/assert";
import { ok, refuse } from "../../../src/base/mod.ts";
import { LostWrites } from "../../../src/daemon/databases/redis/lost_writes.ts";
import type { ResourceId } from "../../../src/model/mod.ts";
import { copy, files } from "../../support/data_copies.ts";

const BASE = { primary: { copy: copy("a50 b90") }, isCache: false, hasIgnoredDump: false };

function node() {
  const state = { isWritable: true, attempts: 0, warnings: [] as string[] };
  const keepFiles = () => {
    state.attempts++;
    return Promise.resolve(state.isWritable ? ok("kept") : refuse("denied"));
  };
  return {
    state,
    writes: new LostWrites("db" as ResourceId, keepFiles, (text) => state.warnings.push(text)),
  };
}

Deno.test("hb keeps Redis's files once, unless the primary has their data", async () => {
  for (
    const [data, more, attempts] of [
      ["a50", {}, 0],
      ["empty", {}, 0],
      ["a51", {}, 1],
      ["z10", {}, 1],
      ["unknown", {}, 1],
      ["z10", { isCache: true }, 0],
      ["empty", { hasIgnoredDump: true }, 1],
    ] as const
  ) {
    const { state, writes } = node();
    const facts = { ...BASE, own: files(data), ...more };
    assertEquals([await writes.keep(facts), await writes.keep(facts)], [null, null]);
    assertEquals(state.attempts, attempts, data);
  }
});

Deno.test("a failed copy blocks the resynchronization of possibly newer writes until it succeeds", async () => {
  const { state, writes } = node();
  state.isWritable = false;
  for (
    const [data, primary] of [
      ["a51", BASE.primary],
      ["unknown", BASE.primary],
      ["a50", {}],
    ] as const
  ) {
    assertMatch(
      `${await writes.keep({ ...BASE, own: files(data), primary })}`,
      /cannot keep its files/,
    );
  }
  assertEquals(await writes.keep({ ...BASE, own: files("a50") }), null);
  state.isWritable = true;
  assertEquals(await writes.keep({ ...BASE, own: files("a51") }), null);
  assertMatch(state.warnings.at(-1)!, /^Data files kept/);
});

import { assertMatch, assertThrows } from "@std/assert";
import { assert, describeBug } from "../../../src/base/mod.ts";

Deno.test("describeBug names the caller of a failed assertion or of the runtime", () => {
  for (const fail of [() => assert(false, "split brain"), () => JSON.parse("{"), () => atob("!")]) {
    assertMatch(describeBug(assertThrows(fail)), / at .*\/bug_test\.ts:5:\d+\)?$/);
  }
});

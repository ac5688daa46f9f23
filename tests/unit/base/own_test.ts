import { assertEquals } from "@std/assert";
import { getOwn } from "../../../src/base/mod.ts";

Deno.test("getOwn ignores inherited properties, but finds own properties with the same names", () => {
  for (const name of ["toString", "constructor", "__proto__", "hasOwnProperty"]) {
    assertEquals(getOwn<string>({}, name), undefined);
    assertEquals(getOwn(JSON.parse(`{"${name}": "set"}`), name), "set");
  }
});

import { assertEquals } from "@std/assert";
import { own } from "../../../src/base/mod.ts";

Deno.test("getOwn ignores inherited properties, but finds own properties with the same names", () => {
  for (const name of ["toString", "constructor", "__proto__", "hasOwnProperty"]) {
    assertEquals(own<string>({}, name), undefined);
    assertEquals(own(JSON.parse(`{"${name}": "set"}`), name), "set");
  }
});

import { assertEquals } from "@std/assert";
import { getOwnProperty } from "../../../src/base/mod.ts";

Deno.test("getOwnProperty ignores inherited properties, but finds own properties with the same names", () => {
  for (const name of ["toString", "constructor", "__proto__", "hasOwnProperty"]) {
    assertEquals(getOwnProperty<string>({}, name), undefined);
    assertEquals(getOwnProperty(JSON.parse(`{"${name}": "set"}`), name), "set");
  }
});

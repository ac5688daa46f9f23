import { assert } from "@std/assert";
import { Buffer } from "node:buffer";
import { screenshotFile, VERSION_TEXT } from "./screenshots.ts";

Deno.test("the screenshots show this version", async () => {
  for (const day of ["good", "bad"] as const) {
    assert(
      Buffer.from(await Deno.readFile(screenshotFile(day))).includes(VERSION_TEXT),
      "Run: deno task test tests/system/browser -- --screenshots",
    );
  }
});

import { assertEquals, assertMatch } from "@std/assert";
import { spawnSync } from "node:child_process";
import { createTarGz } from "../../../src/cli/report/tar.ts";

Deno.test("tar lists a report's files without a warning, also if they almost fill a record", () => {
  for (const size of [1, 8704, 9216]) {
    const input = createTarGz(new Map([["r/empty", ""], ["r/log", "x".repeat(size)]]), 86_400);
    const { status, stdout, stderr } = spawnSync("tar", ["--utc", "-tvzf", "-"], { input });
    assertEquals([status, `${stderr}`], [0, ""]);
    assertMatch(
      `${stdout}`,
      new RegExp(`^-rw------- 0/0 +0 1970-01-02 00:00 r/empty\\n.* ${size} .* r/log\\n$`),
    );
  }
});

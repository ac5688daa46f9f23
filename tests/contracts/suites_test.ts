/** Checks that the suites cover all test files, and that the quick suite skips nothing. */
import { assertEquals } from "@std/assert";
import { SLOW, SUITES, testFiles } from "../../tools/schedule.ts";
import { readSources } from "./sources.ts";

const files = testFiles();

Deno.test("each test file is in exactly one suite, unless it needs virtual machines", () => {
  const wrong = files.filter((path) =>
    !path.startsWith("system/vms/") && SUITES.filter(({ files }) => files.test(path)).length !== 1
  );
  assertEquals(wrong, []);
});

Deno.test("the files listed as slow exist and come first", () => {
  assertEquals(new Set(files.slice(0, SLOW.length)), new Set(SLOW));
});

Deno.test("only the system tests can be skipped", async () => {
  const skipping = (await readSources()).filter(({ path, code, imports }) =>
    /^tests\/(unit|contracts|sim)\/.*\.ts$/.test(path) &&
    (/\bignore[:] (?!\[)|\btest\.ignore\b/.test(code) ||
      imports.some((to) => /^tests\/system\/.*\.ts$/.test(to)))
  );
  assertEquals(skipping.map(({ path }) => path), []);
});

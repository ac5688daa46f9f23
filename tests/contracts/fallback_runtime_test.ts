import { assertStringIncludes } from "@std/assert";
import { FALLBACK_NPM_PACKAGE, fallbackWarning } from "../../tools/denort.ts";

Deno.test("the warning about building with the fallback Deno runtime names its npm package, its age and DENORT_BIN", () => {
  const warning = fallbackWarning(new Date("2026-07-16T23:00:00Z"));
  assertStringIncludes(warning, `third-party npm package ${FALLBACK_NPM_PACKAGE}`);
  assertStringIncludes(warning, "released on 2025-07-16, 365 days ago");
  assertStringIncludes(warning, "DENORT_BIN");
});

/**
 * A regression is a past bug, with the mutation that brings it back and a small test that then
 * fails. The test's own suite shows that it passes without the mutation.
 */
import { assertMatch, assertNotMatch } from "@std/assert";
import { runMutated, type SourceMutation } from "../mutation.ts";

export interface Regression extends SourceMutation {
  readonly test: readonly [file: string, partOfName: string];
}

/** Asserts that the regression's test fails when the bug returns. */
export async function assertDetected(regression: Regression): Promise<void> {
  const [file, name] = regression.test;
  const report = await runMutated(regression, ["--reporter=tap", `--filter=${name}`, file], "test");
  // Mutations are not type-checked, so an outdated one can fail a test without planting its bug.
  assertNotMatch(report, /(Reference|Syntax|Type)Error/, `Broken mutation:\n${report}`);
  assertMatch(report, new RegExp(`^not ok .*${RegExp.escape(name)}`, "m"), "Bug not detected");
}

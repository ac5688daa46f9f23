/** Checks the exit status and the output of a command. */
import { assertEquals, assertMatch } from "@std/assert";
import type { LabCommandResult } from "../../../src/cli/demo/lab/command.ts";

export async function expectExit(
  running: Promise<LabCommandResult>,
  status: number,
  ...patterns: readonly RegExp[]
): Promise<void> {
  const { code, output } = await running;

  assertEquals(code, status, output);
  for (const pattern of patterns) assertMatch(output, pattern);
}

/** Asks a question on the terminal with a time limit, which the runtime's own prompt lacks. */
import process from "node:process";
import { shellProgram } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import PROMPT from "./prompt.sh" with { type: "text" };

/** Returns null if nobody can answer, or nobody does. */
export async function confirmWithin(question: string, limit: Millis): Promise<boolean | null> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return null;
  const { success, stdout } = await new Deno.Command("/bin/sh", {
    args: [
      "-c",
      'exec bash -c "$@"',
      "hb",
      shellProgram(PROMPT),
      "hb",
      question,
      `${limit / 1000}`,
    ],
    stdin: "inherit",
    stderr: "inherit",
  }).output();
  return success ? /^\s*y/i.test(new TextDecoder().decode(stdout)) : null;
}

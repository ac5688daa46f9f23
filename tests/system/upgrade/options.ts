/**
 * `deno test -A FILE -- [--filter REGEXP] [--new EXECUTABLE] [--old EXECUTABLE]`
 *
 * By default, the new executable is dist/hb, and the last release is built from the git history.
 */
import { parseArgs } from "@std/cli";
import { resolve } from "node:path";
import { exitWithError } from "../../../tools/command.ts";
import { requireBinary } from "../../../tools/checkout.ts";
import { HB } from "../e2e/scenario.ts";
import { buildLastRelease } from "./release.ts";

const args = parseArgs(Deno.args, {
  string: ["filter", "new", "old"],
  unknown: (word) => exitWithError(`Unknown argument: ${word}`),
});
if (args.new === undefined) await requireBinary();

export const NEW: string = resolve(args.new ?? HB[0]);
export const OLD: string = resolve(args.old ?? await buildLastRelease());

/** Registers a test if its name matches the filter. */
export function upgradeTest(name: string, play: () => Promise<void>): void {
  if (new RegExp(args.filter ?? "").test(name)) Deno.test(name, play);
}

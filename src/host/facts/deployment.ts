/** Finds out whether `hb deploy` is at work on this host. */
import { DEPLOYMENT_JOURNAL, type Millis } from "../../model/mod.ts";

const LONGEST_TRIAL: Millis = 120_000;

/** True while a deployment tries files that it may still take back. An old journal is a leftover. */
export async function isTryingFiles(): Promise<boolean> {
  const journal = await Deno.stat(DEPLOYMENT_JOURNAL).catch(() => null);
  return Math.abs(Date.now() - (journal?.mtime?.getTime() ?? 0)) < LONGEST_TRIAL;
}

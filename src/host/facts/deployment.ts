/** Finds out whether `hb deploy` is at work on this host. */
import { DEPLOYMENT_JOURNAL, type Millis, type ResourceId, testedMarkOf } from "../../model/mod.ts";

const LONGEST_TRIAL: Millis = 120_000;
/** The deployment asks for a verification as soon as it has left the mark. */
const MARK_LIFE: Millis = 10_000;

/** True while a deployment tries files that it may still take back. An old journal is a leftover. */
export async function isTryingFiles(): Promise<boolean> {
  const journal = await Deno.stat(DEPLOYMENT_JOURNAL).catch(() => null);
  return Math.abs(Date.now() - (journal?.mtime?.getTime() ?? 0)) < LONGEST_TRIAL;
}

/** `passed` means that the files have just passed a deployment's preflight. It is returned once. */
export type DeploymentStage = "trying" | "passed" | "none";

export async function takeDeploymentStage(id: ResourceId): Promise<DeploymentStage> {
  if (await isTryingFiles()) return "trying";
  const mark = await Deno.stat(testedMarkOf(id)).catch(() => null);
  if (mark === null) return "none";
  const isTaken = await Deno.remove(testedMarkOf(id)).then(() => true, () => false);
  const age = Math.abs(Date.now() - (mark.mtime?.getTime() ?? 0));
  return isTaken && age < MARK_LIFE ? "passed" : "none";
}

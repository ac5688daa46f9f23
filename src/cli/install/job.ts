/** The state and the file operations that the steps of `hb install` share. */
import type { InstallLayout } from "./installed_files.ts";
import type { CliIo } from "../io.ts";

export interface HbInstallContext {
  readonly io: CliIo;
  readonly layout: InstallLayout;
  /** True for --dry-run and --check. */
  readonly isTrial: boolean;
  /** The paths that were written or removed. */
  readonly changed: string[];
  /**
   * True if any installation step has reported a change: to a file, a symlink, the group haclient
   * or a firewall rule.
   */
  hasChanges: boolean;
}

/** The error message of a failed step, or null. */
export type InstallStepErrorOrNull = string | null;

/**
 * Prints and records a change. Every step calls this for each change that it makes, or would make
 * in a dry run.
 */
export function printAndRecordInstallChange(
  job: HbInstallContext,
  done: string,
  what: string,
): void {
  job.hasChanges = true;
  job.io.print(`${job.isTrial ? `would be ${done}` : done}: ${what}`);
}

/** True if the path exists or cannot be read. */
export async function pathExistsOrIsUnreadable(path: string, io: CliIo): Promise<boolean> {
  const found = await io.whatIsInPlace({ path, mode: 0, text: "" });
  return !found.ok || found.value !== "absent";
}

export async function removeInstalledFile(
  job: HbInstallContext,
  path: string,
): Promise<InstallStepErrorOrNull> {
  const problem = job.isTrial ? null : await job.io.removeFile(path);
  if (problem !== null) return `Cannot remove ${path}: ${problem}`;
  job.changed.push(path);
  printAndRecordInstallChange(job, "removed", path);
  return null;
}

/** Backs up a file that an administrator may have changed. */
export async function backUpFile(path: string, io: CliIo): Promise<InstallStepErrorOrNull> {
  const old = await io.readFile(path);
  return old.ok
    ? await io.putInPlace({ path: `${path}.old`, mode: 0o644, text: old.value })
    : old.problem;
}

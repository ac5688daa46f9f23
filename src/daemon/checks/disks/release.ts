/**
 * Completes the stop of a mount.
 *
 * An unmount proves little: a container's private copy, a bind mount or a lazy unmount keeps the
 * file system and its cache, which would later overwrite the next node's writes. And any open file
 * makes it fail. So hb removes whatever is left, until it can open the device exclusively.
 */
import type { RawAgentRunResult } from "../../../engine/executor/mod.ts";
import { cString, libc } from "../../../host/system/libc.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import type { Millis } from "../../../model/mod.ts";
import { EXCLUSIVE } from "./devices.ts";
import type { AskKernel } from "./users/client.ts";
import { type Finding, PATIENCE, stillClaimed, type Target } from "./users/format.ts";

export interface Release {
  readonly target: Target;
  /** The time between SIGTERM and SIGKILL. Null if no process may get a signal. */
  readonly grace: Millis | null;
  /** The agent's stop timeout. An unmount may have much to write. */
  readonly timeout: Millis;
  /**
   * systemd goes first, because it stops the units that need the mount in order. The stock
   * Filesystem would spend its whole timeout on a user that restarts, or that it cannot find.
   */
  readonly isAgentFirst: boolean;
  /** systemd must do the unmount. */
  readonly isUnit: boolean;
  readonly stop: () => Promise<RawAgentRunResult>;
  readonly isStopped: (outcome: RawAgentRunResult) => boolean;
}

export interface Released {
  /** The agent's last result. Null if it has not run, because the target is in use. */
  readonly outcome: RawAgentRunResult | null;
  /** Set if the target is still in use, or if that is unknown. */
  readonly left: Finding | null;
}

const OPEN_WITHIN: Millis = 2000;

/**
 * The ordinary stop needs no child process, so it also works after hb's file has been replaced. The
 * open and the close run on another thread, because they can wait for a dead path.
 */
export async function isFree(device: string): Promise<boolean> {
  const opened = libc().openBeside(cString(device), EXCLUSIVE, 0)
    .then(async (fd) => fd >= 0 && await libc().closeBeside(fd) === 0);
  return await awaitWithTimeout(OPEN_WITHIN, opened) ?? false;
}

export async function release(
  { target, grace, timeout, isAgentFirst, isUnit, stop, isStopped }: Release,
  ask: AskKernel,
  log: (text: string) => void,
): Promise<Released> {
  const isDone = async (outcome: RawAgentRunResult): Promise<boolean> =>
    isStopped(outcome) && (target.device === null || await isFree(target.device.path));
  const first = isAgentFirst ? await stop() : null;
  if (first !== null && await isDone(first)) return { outcome: first, left: null };
  const limit = Math.max(timeout, (grace ?? 0) + 2 * PATIENCE);
  const answers = await ask({ kind: "free", target, grace, isUnit }, limit);
  for (const one of answers) if (one.kind === "log") log(`Freeing ${target.path}: ${one.text}`);
  const finding = answers.find((one) => one.kind === "finding");
  if (finding?.isClaimed) return { outcome: first, left: finding };
  const outcome = first !== null && isStopped(first) ? first : await stop();
  const isKnown = finding !== undefined || await isDone(outcome);
  return { outcome, left: isKnown ? null : stillClaimed(target.path) };
}

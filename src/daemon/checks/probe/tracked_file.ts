/** Reads a number from a file with the rules of keepalived's `track_file`. */
import type { HealthCheckResult } from "../../../model/mod.ts";
import { readHead } from "../../../host/file/file_head.ts";
import { SingleFlight } from "../../../host/system/shared_calls.ts";

export interface TrackFileCheckResult {
  readonly result: HealthCheckResult;
  /**
   * The score that the check gives this node. keepalived would change the VRRP priority by some
   * amount, and the score is ten times that amount.
   */
  readonly score: number;
}

const FAULT = -254;
const reads = new SingleFlight<number>();

export const failedTrackFileCheckResult = (detail: string): TrackFileCheckResult => ({
  result: { verdict: "failed", cause: "body", detail },
  score: 10 * FAULT,
});

/**
 * Reads the number in a file, as keepalived's `track_file` does, and returns the check's result and
 * score. If `weight` is 0, the check passes only if the number is 0. Errors are returned as
 * results, never thrown.
 */
export async function checkTrackedFile(
  path: string,
  weight: number,
): Promise<TrackFileCheckResult> {
  let number = 0;
  try {
    number = await reads.run(path, () => readNumber(path));
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) {
      return failedTrackFileCheckResult((error as Error).message);
    }
  }
  const detail = `the value is ${number}`;
  if (weight === 0 ? number !== 0 : number * weight <= FAULT) {
    return failedTrackFileCheckResult(detail);
  }
  const score = 10 * Math.min(number * weight, 253);
  return { result: { verdict: "passed", cause: null, detail }, score };
}

/** Like strtol with base 0: accepts octal and hexadecimal numbers, and reads other text as 0. */
async function readNumber(path: string): Promise<number> {
  const [, sign, digits = "0"] =
    /^\s*([+-]?)(0x[\da-f]+|0[0-7]*|\d+)/i.exec(await readHead(path, 127)) ?? [];
  return (sign === "-" ? -1 : 1) * Number(digits.replace(/^0(?=\d)/, "0o"));
}

/**
 * Writes the initial number to a tracked file. It never writes through a symbolic link, because
 * such files are often in shared directories.
 */
export async function initializeTrackedFile(
  path: string,
  number: string,
  overwrite: boolean,
): Promise<void> {
  const existing = await Deno.lstat(path).catch(() => null);
  if (existing !== null && !overwrite) return;
  if (existing !== null) {
    if (!existing.isFile) throw new Error(`Cannot initialize ${path}: not a regular file`);
    await Deno.remove(path);
  }
  await Deno.writeTextFile(path, `${number}\n`, { createNew: true });
}

/**
 * Locks the state directory and reads the file that stores the generation number. A restarted
 * daemon needs this before it can send its first heartbeat. The module is small and separate, so
 * the daemon can do that before it loads the rest of its code.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { MAX_GENERATION } from "../../model/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { O_DIRECTORY } from "../../host/system/architecture.ts";
import { cString, lastSystemError, libc, O_CLOEXEC } from "../../host/system/libc.ts";

/**
 * The name of the file that stores an upper bound on all generations that daemons on this node have
 * used.
 */
export const GENERATION_FILE_NAME = "generation";

/** Parses the generation file. On failure, returns the reason. */
export function parseGenerationFile(text: string): Result<number, string> {
  const digits = text.trim();
  if (!/^\d+$/.test(digits)) {
    return refuse(`${JSON.stringify(text.slice(0, 40))} is not a whole number`);
  }
  return Number(digits) < MAX_GENERATION
    ? ok(Number(digits))
    : refuse(`${digits.slice(0, 40)} is too large: a generation must be below ${MAX_GENERATION}`);
}

/**
 * True if the previous daemon has reserved this generation number for the next daemon by writing it
 * to the generation file. See `StateDirectoryWriter.reserveNextGeneration`.
 */
export function isGenerationReservedOnDisk(directory: string, generation: number): boolean {
  const text = readTextSync(`${directory}/${GENERATION_FILE_NAME}`);
  const stored = text.ok ? parseGenerationFile(text.value) : text;
  return stored.ok && stored.value === generation;
}

/** Source: flock(2). */
const LOCK_EX = 2;
const LOCK_NB = 4;
const LOCK_UN = 8;

/**
 * Locks the directory exclusively, and returns a function that unlocks it.
 *
 * The lock is on the directory itself, so it works on a full disk. The kernel releases it when the
 * process ends for any reason.
 *
 * Unlocking uses LOCK_UN, because closing the descriptor is not enough. A forked child shares the
 * descriptor until it calls exec, and would keep the lock.
 */
export function lockStateDirectory(path: string): Result<() => void, string> {
  const fd = libc().open(cString(path), O_DIRECTORY | O_CLOEXEC, 0);
  if (fd < 0) return refuse(`Cannot open state directory ${path}: ${lastSystemError().text}`);
  if (libc().flock(fd, LOCK_EX | LOCK_NB) === 0) {
    return ok(() => {
      libc().flock(fd, LOCK_UN);
      libc().close(fd);
    });
  }
  const refusal = lastSystemError();
  libc().close(fd);
  return refuse(
    refusal.name === "EAGAIN"
      ? `Cannot start: another hb daemon is using state directory ${path}; stop that daemon, ` +
        "or choose another directory with --state"
      : `Cannot lock state directory ${path}: ${refusal.text}`,
  );
}

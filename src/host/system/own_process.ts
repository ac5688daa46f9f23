/** Handles the daemon's uncaught errors, and re-executes its process. */
import { fileURLToPath } from "node:url";
import { cString, cStringArray, lastSystemError, libc } from "./libc.ts";

/**
 * Installs handlers for uncaught errors. An unhandled promise rejection is only logged, because it
 * can be harmless, as when a client disconnects during a response. Any other uncaught error is a
 * bug and is passed to `onBug`.
 */
export function handleUncaughtErrors(
  log: (text: string) => void,
  onBug: (error: unknown) => void,
): void {
  globalThis.addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    log(`Background task failed: ${String(event.reason)}`);
  });
  globalThis.addEventListener("error", (event) => {
    event.preventDefault();
    onBug(event.error);
  });
}

/**
 * Returns the executable's path, without the " (deleted)" that the kernel appends after the file
 * was replaced (proc(5)).
 */
export const ownExecutablePath = (): string => Deno.execPath().replace(/ \(deleted\)$/, "");

/** Returns the command that runs hb: the compiled executable, or Deno with the main module. */
export function ownCommand(): readonly string[] {
  const program = ownExecutablePath();
  if (Deno.build.standalone) return [program];
  return [program, "run", "-A", "--no-check", fileURLToPath(Deno.mainModule)];
}

/**
 * Executes the program again in this process, with the same arguments (execve(2)).
 * @returns the error. On success, it does not return.
 */
export function reexecOwnProcess(): string {
  const argv = Deno.readTextFileSync("/proc/self/cmdline").split("\0").slice(0, -1);
  const env = Object.entries(Deno.env.toObject()).map(([name, value]) => `${name}=${value}`);
  libc().execve(cString(ownExecutablePath()), cStringArray(argv), cStringArray(env));
  return lastSystemError().text;
}

/** Frees the file system of the working directory. */
export const leaveDirectory = (): void => Deno.chdir("/");

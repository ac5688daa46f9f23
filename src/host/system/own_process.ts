/** The daemon's own process: errors that nothing caught, and its replacement. */
import { cString, lastRefusal, libc, pointerTable } from "./libc.ts";

/**
 * Reports errors that nothing has caught. A rejected promise is survived, e.g. when a client goes
 * away during an answer. Any other error is a bug.
 */
export function onUncaught(say: (text: string) => void, onBug: (error: unknown) => void): void {
  globalThis.addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    say(`Background task failed: ${String(event.reason)}`);
  });
  globalThis.addEventListener("error", (event) => {
    event.preventDefault();
    onBug(event.error);
  });
}

/** Where the own program is, or what has come into its place: then the kernel adds a word (proc(5)). */
export const ownProgram = (): string => Deno.execPath().replace(/ \(deleted\)$/, "");

/**
 * Replaces this process by a new run of the program, with the same arguments and process id
 * (execve(2)).
 * @returns why not; if it succeeds, nothing after it runs.
 */
export function reexec(): string {
  const argv = Deno.readTextFileSync("/proc/self/cmdline").split("\0").slice(0, -1);
  const env = Object.entries(Deno.env.toObject()).map(([name, value]) => `${name}=${value}`);
  libc().execve(cString(ownProgram()), pointerTable(argv), pointerTable(env));
  return lastRefusal().text;
}

/** The state that the steps of `hb install` share. */
import type { World } from "./world.ts";

export interface Job {
  readonly world: World;
  /** True for --dry-run. */
  readonly isTrial: boolean;
  /** The paths that were written or removed. */
  readonly changed: string[];
}

/** The error message of a failed step, or null. */
export type Problem = string | null;

export function report({ world, isTrial }: Job, done: string, what: string): void {
  world.print(`${isTrial ? `would be ${done}` : done}: ${what}`);
}

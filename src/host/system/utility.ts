/** The way in which code that gathers facts runs a utility, on this host or on another. */

/** Returns the exit status, and the last `keptBytes` of the trimmed output. */
export type RunUtility = (
  argv: readonly [string, ...string[]],
  keptBytes: number,
) => Promise<{ readonly status: number; readonly output: string }>;

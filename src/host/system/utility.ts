/** The way in which code that gathers facts runs a utility, on this host or on another. */

export interface UtilityResult {
  readonly status: number;
  readonly output: string;
  /** Set if the output has reached `keptBytes`, so that its beginning may be missing. */
  readonly isTruncated?: true;
}

type Argv = readonly [string, ...string[]];

/** Returns the exit status, and the last `keptBytes` of the trimmed output. */
export type RunUtility = (argv: Argv, keptBytes: number) => Promise<UtilityResult>;

/** The most output that the daemon parses in one piece. */
const MAX_PARSED_BYTES = 1024 * 1024;
/** The status of a failure of the wrapper, as in timeout(1). */
const TOO_MUCH_OUTPUT = 125;

/** Runs a utility whose output is parsed. Too much output fails, because a part would mislead. */
export async function runForParsing(
  run: RunUtility,
  argv: Argv,
  maxBytes: number = MAX_PARSED_BYTES,
): Promise<UtilityResult> {
  const result = await run(argv, maxBytes);
  return result.isTruncated
    ? { status: TOO_MUCH_OUTPUT, output: `the output exceeds ${maxBytes / 1024} KiB` }
    : result;
}

const FILTER = `text=$("$@" 2>&1) && { printf '%s\\n' "$text" | awk "$0"; exit; }
status=$?; printf %s "$text" | tail -c 4096; exit $status`;

/**
 * Returns a command that passes a utility's output through an awk program, so that the daemon never
 * sees the lines that it does not need. A failure keeps its status and its message.
 */
export const filteredBy = (awk: string, argv: Argv): Argv => ["sh", "-c", FILTER, awk, ...argv];

/** Queries the daemon's configuration history and resolves the REV operands of `hb config`. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  CONFIG_REVISIONS_URL_PATH,
  type ConfigRevisionListEntry,
  type ConfigRevisionListing,
} from "../../views/status/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { type CommandFailure, fetchDaemonJson } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import type { ConfigTextWithDiffLabel } from "./unified_diff.ts";
import type { CliIo } from "../io.ts";

export const MISSING_REVISION_HINT =
  "A node stores only the recent revisions that it loaded; try another node";

export interface ConfigRevisionWithCliLabel extends ConfigRevisionListEntry {
  /**
   * The name of the revision on the command line. It is the revision number, or NUMBER.ID if a
   * conflicting revision replaced this one.
   */
  readonly label: string;
  /**
   * True if the cluster discarded this revision in favor of a conflicting one, as after a split
   * brain.
   */
  readonly superseded: boolean;
}

export interface ConfigHistory extends ConfigRevisionListing {
  readonly entries: readonly ConfigRevisionWithCliLabel[];
}

/** Fetches the configuration history from the daemon, and warns of unreadable history files. */
export async function fetchConfigHistory(
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<ConfigHistory, CommandFailure>> {
  const listing = await fetchDaemonJson<ConfigRevisionListing>(
    "read the configuration history",
    CONFIG_REVISIONS_URL_PATH,
    given,
    io,
  );
  if (!listing.ok) return listing;
  for (const problem of listing.value.problems) {
    io.printError(`Configuration history is incomplete: ${problem}`);
  }
  return ok({ ...listing.value, entries: labelled(listing.value.entries) });
}

/**
 * Gives each configuration revision its name for the command line. A revision is marked as
 * superseded if the latest revision does not descend from it.
 */
function labelled(
  entries: readonly ConfigRevisionListEntry[],
): readonly ConfigRevisionWithCliLabel[] {
  let child: ConfigRevisionListEntry["revision"] | null = null;
  return entries.toReversed().map((entry): ConfigRevisionWithCliLabel => {
    const { number, digest } = entry.revision;
    const superseded = child !== null && (number >= child.number ||
      (number + 1 === child.number && digest !== child.parent && digest !== child.digest));
    if (!superseded) child = entry.revision;
    return { ...entry, superseded, label: superseded ? `${number}.${entry.id}` : `${number}` };
  }).reverse();
}

/** Returns the gaps in this node's configuration history, as ranges of revision numbers. */
export function missingRevisionRanges(
  { entries }: ConfigHistory,
): readonly { readonly from: number; readonly to: number }[] {
  const numbers = entries.flatMap(({ superseded, revision }) =>
    superseded ? [] : [revision.number]
  );
  return numbers.map((number, index) => ({ from: (numbers[index - 1] ?? 0) + 1, to: number - 1 }))
    .filter(({ from, to }) => from <= to);
}

export const isConfigRevisionLabel = (operand: string): boolean => /^\d+(\.\d+)?$/.test(operand);

export async function fetchConfigRevision(
  label: string,
  { entries }: ConfigHistory,
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<ConfigTextWithDiffLabel, CommandFailure>> {
  const name = `revision ${label}`;
  const entry = entries.find((candidate) => candidate.label === label);
  if (entry === undefined) {
    const latest = entries.at(-1)?.revision.number ?? Infinity;
    const why = parseInt(label) > latest
      ? `the latest revision on this node is ${latest}`
      : `it is not stored on this node. ${MISSING_REVISION_HINT}`;
    return refuse({ code: ExitCode.couldNot, text: `Cannot read ${name}: ${why}` });
  }
  const stored = await fetchDaemonJson<{ readonly text: string }>(
    `read ${name}`,
    `${CONFIG_REVISIONS_URL_PATH}/${entry.id}`,
    given,
    io,
  );
  return stored.ok ? ok({ name, text: stored.value.text }) : stored;
}

/** Reads and merges the event histories of all nodes for `hb why` and `hb history`. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis, WallTime } from "../../model/mod.ts";
import {
  buildClusterEventTimeline,
  type ClusterEventTimeline,
  EVENT_HISTORY_URL_PATH,
  formatElapsedTime,
  type LocalEventHistory,
  mergeRecentHistoryLines,
  type NodeTimelineCoverage,
  parseEventHistoryLines,
  type PeerEventHistory,
} from "../../views/status/mod.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";
import { CONTROL_SOCKET_OPTION, fetchDaemonJson } from "../daemon_client.ts";
import {
  formatEventTime,
  nodeThatRecordedEvents,
  readStoredLines,
  STATE_DIR_OPTION,
} from "./event_file.ts";
import type { CliIo } from "../io.ts";

export const EVENT_TIMELINE_OPTIONS: readonly CommandOption[] = [
  { name: "local", help: "Use only the events of this node" },
  {
    ...STATE_DIR_OPTION,
    help: "Read only this state directory, as from hb report",
  },
  CONTROL_SOCKET_OPTION,
];

/**
 * The smallest clock difference between nodes that causes a warning. Smaller differences are
 * corrected silently.
 */
const NOTABLE_OFFSET: Millis = 500;

/**
 * Merges this node's events with those of the reachable peers. If the daemon does not respond, it
 * uses only the local history files. An error is a message that is ready to print.
 */
export async function readClusterEventTimeline(
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<ClusterEventTimeline, string>> {
  const own = given.values.has("state") ? null : await fetchDaemonJson<LocalEventHistory>(
    "query the daemon's events",
    EVENT_HISTORY_URL_PATH,
    given,
    io,
  );
  const stored = await readStoredLines(
    given,
    io,
    own?.ok ? own.value.stateDirectory : undefined,
  );
  if (!own?.ok) {
    if (own !== null) io.printError(own.problem.text);
    if (!stored.ok) return stored;
    const events = parseEventHistoryLines(stored.value);
    const self = nodeThatRecordedEvents(events, io);
    if (own !== null) io.printError(`Using only the events in the history file of ${self}`);
    const sources = [{ node: self, completeSince: -Infinity, clockOffset: 0 }];
    return ok({ self, events, sources, missing: [] });
  }
  const { node: self, peers, lines } = own.value;
  // Use the history files if they are readable, which requires root. They contain older events than
  // the daemon returns.
  const history = stored.ok
    ? { lines: mergeRecentHistoryLines(stored.value, lines), truncated: false }
    : own.value;
  return ok(
    await buildClusterEventTimeline(
      self,
      history,
      given.flags.has("local") ? [] : peers,
      async (node) => {
        const what = `include the events of ${node}`;
        const peer = await fetchDaemonJson<PeerEventHistory>(
          what,
          `${EVENT_HISTORY_URL_PATH}/${node}`,
          given,
          io,
        );
        return peer.ok ? peer : refuse(peer.problem.text);
      },
    ),
  );
}

/**
 * Warns if the timeline lacks a node's events after the time `since`, or if the nodes' clocks
 * differ.
 */
export function warnOfTimelineGaps(
  { sources, missing }: ClusterEventTimeline,
  since: WallTime,
  io: CliIo,
): void {
  for (const { problem } of missing) io.printError(problem);
  for (const source of sources) {
    if (since <= source.completeSince) io.printError(describeTruncation(source));
    if (Math.abs(source.clockOffset) >= NOTABLE_OFFSET) io.printError(describeOffset(source));
  }
}

function describeTruncation({ node, completeSince }: NodeTimelineCoverage): string {
  const range = completeSince === Infinity
    ? ""
    : ` before ${formatEventTime(completeSince).slice(0, 19)}`;
  return `Incomplete history: the events of ${node}${range} are not included. To see them, run ` +
    `this command as root on ${node}`;
}

const describeOffset = ({ node, clockOffset }: NodeTimelineCoverage): string =>
  `Clock offset: ${node} is ${formatElapsedTime(Math.abs(clockOffset))} ` +
  `${clockOffset > 0 ? "ahead" : "behind"}. Its events are ordered by this node's clock`;

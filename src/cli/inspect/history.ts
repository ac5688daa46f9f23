/** `hb history`: prints the recorded events of all nodes. */
import type { WallTime } from "../../model/mod.ts";
import type { ClusterEventTimeline } from "../../views/status/mod.ts";
import {
  EVENT_TIMELINE_OPTIONS,
  readClusterEventTimeline,
  warnOfTimelineGaps,
} from "./cluster_events.ts";
import type { Command } from "../command.ts";
import { formatEventTime, parseTimestampOrAgeArgument } from "./event_file.ts";
import { ExitCode, printUsageError } from "../exit_code.ts";

export const historyCommand: Command = {
  name: "history",
  operands: "",
  summary: "Show the event history of the cluster",
  details:
    "Each node keeps its events and administrators' commands for some weeks. hb adds about\n" +
    "1,000 recent events of each reachable peer. Without a daemon, root can read the local\n" +
    "ones.",
  examples: [{ args: "--since 2h", purpose: "Show the events of the last two hours" }],
  options: [
    {
      name: "since",
      value: "TIME",
      help: "Start time: 30m or 1d (ago), 03:10, yesterday or 2026-12-23T03:10",
    },
    { name: "json", help: "Print each event as a line of JSON" },
    ...EVENT_TIMELINE_OPTIONS,
  ],
  run: async (given, io) => {
    const typed = given.values.get("since");
    const since = typed === undefined
      ? 0
      : parseTimestampOrAgeArgument(typed, io.wallClock() * 1000);
    if (since === null) return printUsageError("history", `${typed} is not a valid time`, io);
    const timeline = await readClusterEventTimeline(given, io);
    if (!timeline.ok) {
      io.printError(timeline.problem);
      return ExitCode.couldNot;
    }
    const lines = linesOf(timeline.value, since, given.flags.has("json"));
    if (lines.length > 0) io.print(lines);
    warnOfTimelineGaps(timeline.value, since, io);
    return ExitCode.done;
  },
};

function linesOf(
  { self, sources, events }: ClusterEventTimeline,
  since: WallTime,
  asJson: boolean,
): readonly string[] {
  const width = Math.max(...sources.map(({ node }) => node.length));
  return events.filter(({ wall }) => wall >= since).map(({ wall, node, level, text, line }) => {
    const recorder = sources.length === 1 ? "" : `${(node ?? self).padEnd(width)}  `;
    const mark = level === "info" ? "" : `${level}: `;
    return asJson ? line : `${formatEventTime(wall)}  ${recorder}${mark}${text}`;
  });
}

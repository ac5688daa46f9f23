/** `hb why`: shows the timeline of a failure or move, from the first symptom to the recovery. */
import type { NodeName, WallTime } from "../../model/mod.ts";
import {
  type ClusterEventTimeline,
  type IncidentNarrative,
  joinWithAnd,
  narrateLatestIncident,
  narrateWithFailbacks,
} from "../../views/status/mod.ts";
import {
  EVENT_TIMELINE_OPTIONS,
  readClusterEventTimeline,
  warnOfTimelineGaps,
} from "./cluster_events.ts";
import type { Command } from "../command.ts";
import { formatEventTime, parseTimestampOrAgeArgument } from "./event_file.ts";
import { ExitCode } from "../exit_code.ts";
import { jsonLines } from "../format.ts";

/**
 * The maximum number of steps to print for one incident. The middle of a longer timeline is
 * omitted.
 */
const MAX_STEPS = 60;
const MAX_DEPLOYMENT_STEPS = 6;
const DAY = 86_400_000;

export const whyCommand: Command = {
  name: "why",
  operands: "[TIME|GROUP]",
  summary: "Show the timeline of the last failure or move",
  details: "TIME selects the closest incident: 2h (ago), 03:12 or 2026-12-23T03:12. hb uses the\n" +
    "events of all reachable nodes. Without a daemon, root can still see this node's part.",
  examples: [
    { args: "web", purpose: "Show why web last failed or moved" },
  ],
  options: [{ name: "json", help: "Print the timeline as JSON" }, ...EVENT_TIMELINE_OPTIONS],
  run: async (given, io) => {
    const timeline = await readClusterEventTimeline(given, io);
    if (!timeline.ok) {
      io.printError(timeline.problem);
      return ExitCode.couldNot;
    }
    const { self, sources, events } = timeline.value;
    const nodes = sources.map(({ node }) => node).sort();
    const [typed] = given.operands;
    const narratives = typed === undefined ? [] : narrateWithFailbacks(events, self);
    const narrative = typed === undefined
      ? narrateLatestIncident(events, self)
      : choose(narratives, typed, io.wallClock() * 1000);
    const outage = given.flags.has("json") ? null : startWithoutQuorum(timeline.value);
    if (outage !== null) io.print(outage);
    if (narrative === undefined) {
      const isGroup = narratives.length > 0;
      io.printError(
        `No failure or move${isGroup ? ` of ${typed}` : ""} is recorded on ${joinWithAnd(nodes)}`,
      );
    } else {
      io.print(
        given.flags.has("json") ? jsonLines(narrative) : narrativeLines(narrative, nodes),
      );
    }
    if (!given.flags.has("json")) {
      const now = io.wallClock() * 1000;
      const until = typed === undefined ? Infinity : narrative?.to ?? Infinity;
      const lines = deploymentLines(timeline.value, (narrative?.from ?? now) - DAY, until);
      if (lines.length > 0) io.print(["Recent deployments:", ...lines]);
    }
    warnOfTimelineGaps(timeline.value, narrative?.from ?? 0, io);
    return narrative === undefined ? ExitCode.couldNot : ExitCode.done;
  },
};

/**
 * Returns a notice if this node has never had quorum since its daemon started, and otherwise null.
 * The notice is needed because the resources are then down although the event history shows no
 * failure.
 */
function startWithoutQuorum({ self, events: all }: ClusterEventTimeline): string | null {
  const events = all.filter(({ node }) => (node ?? self) === self);
  const [start, ...rest] = events.slice(
    events.findLastIndex(({ event }) => event.kind === "started"),
  );
  if (start?.event.kind !== "started") return null;
  const missing = rest.flatMap(({ event }) => event.kind === "peerDead" ? event.node : []);
  if (missing.length === 0 || rest.some(({ event }) => event.kind === "quorum")) return null;
  return `${self} has had no quorum since hb started at ${
    formatEventTime(start.wall).slice(0, 19)
  }, ` +
    `and received no heartbeats from ${
      joinWithAnd([...new Set(missing)])
    }. For the remedy, run: hb status`;
}

/** A deployment is no incident, but it may cause one much later, as at the next failover. */
const deploymentLines = (
  { events }: ClusterEventTimeline,
  from: WallTime,
  to: WallTime,
): readonly string[] =>
  events.filter(({ event, wall }) => event.kind === "deployment" && wall >= from && wall <= to)
    .slice(-MAX_DEPLOYMENT_STEPS)
    .map(({ wall, text }) => `    ${formatEventTime(wall).slice(0, 19)}  ${text}.`);

function choose(
  narratives: readonly IncidentNarrative[],
  typed: string,
  now: WallTime,
): IncidentNarrative | undefined {
  const ofName = narratives.findLast(({ about }) => about.includes(typed));
  const moment = ofName === undefined ? parseTimestampOrAgeArgument(typed, now) : null;
  if (moment === null) return ofName;
  // Other incidents may lie between a failure and its failback.
  const distance = ({ steps }: IncidentNarrative): number =>
    steps.reduce((least, { at }) => Math.min(least, Math.abs(at - moment)), Infinity);
  return narratives.toSorted((one, other) => distance(one) - distance(other))[0];
}

function narrativeLines(
  narrative: IncidentNarrative,
  nodes: readonly NodeName[],
): readonly string[] {
  const { from, steps, coordinator } = narrative;
  const day = formatEventTime(from).slice(0, 10);
  const lines = steps.map(({ at, text }, index) =>
    `${String(index + 1).padStart(2)}. ${formatEventTime(at).replace(`${day} `, "")}  ${text}.`
  );
  const left = lines.length - MAX_STEPS;
  const half = MAX_STEPS / 2;
  const shown = left <= 0 ? lines : [
    ...lines.slice(0, half),
    `    … ${left} more: hb history --since ${
      formatEventTime(from).slice(0, 19).replace(" ", "T")
    }`,
    ...lines.slice(-half),
  ];
  const more = coordinator === null || nodes.includes(coordinator)
    ? []
    : [`${coordinator} was the DC. Run hb why there to see the reasons and the recovery time.`];
  return [
    `${day}, as recorded on ${joinWithAnd(nodes)}:`,
    ...shown,
    ...more,
  ];
}

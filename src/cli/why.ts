/** `hb why`: the last failure or move as a story, from its first sign until all was served again. */
import type { NodeName, WallTime } from "../model/mod.ts";
import { listOf, type RecordedEvent, storiesOf, type Story } from "../status/mod.ts";
import type { Command } from "./command.ts";
import { formatMoment, keeperOf, momentOf, readEvents, STATE_DIR } from "./event_file.ts";
import { ExitCode } from "./exit_code.ts";
import { jsonLines } from "./format.ts";

/** Of a longer story the beginning and the end are printed. */
const MOST_STEPS = 60;

export const why: Command = {
  name: "why",
  operands: "[TIME|GROUP]",
  summary: "Show the timeline of the last failure or move",
  details: "Specify TIME to select the incident closest to that time: 2h (two hours ago), 03:12\n" +
    "(within the last 24 hours) or 2026-12-23T03:12. Specify a group or resource to select\n" +
    "its last failure or move.\n\n" +
    "hb builds the timeline from this node's event history (see hb history), so the daemon\n" +
    "does not need to be running. The node that was DC at the time has the most detail.",
  examples: [
    { args: "web", purpose: "Show why web last failed or moved" },
    { args: "03:12", purpose: "Show the incident closest to 03:12" },
  ],
  options: [{ name: "json", help: "Print the timeline as JSON" }, STATE_DIR],
  run: async (given, world) => {
    const events = await readEvents(given, world);
    if (!events.ok) {
      world.complain(events.problem);
      return ExitCode.couldNot;
    }
    const self = keeperOf(events.value, world);
    const stories = storiesOf(events.value, self);
    const [typed] = given.operands;
    const story = choose(stories, typed, world.wallClock() * 1000);
    const outage = given.flags.has("json") ? null : startWithoutQuorum(events.value, self);
    if (outage !== null) world.print(outage);
    if (story === undefined) {
      const isGroup = typed !== undefined && stories.length > 0;
      world.complain(
        isGroup
          ? `No failure or move of ${typed} is recorded on ${self}`
          : `No failure or move is recorded on ${self}`,
      );
      return ExitCode.couldNot;
    }
    world.print(given.flags.has("json") ? jsonLines(story) : storyLines(story, self));
    return ExitCode.done;
  },
};

/** A daemon that has never had quorum records no failure, although its resources are down. */
function startWithoutQuorum(events: readonly RecordedEvent[], self: NodeName): string | null {
  const [start, ...rest] = events.slice(
    events.findLastIndex(({ event }) => event.kind === "started"),
  );
  if (start?.event.kind !== "started") return null;
  const missing = rest.flatMap(({ event }) => event.kind === "peerDead" ? event.node : []);
  if (missing.length === 0 || rest.some(({ event }) => event.kind === "quorum")) return null;
  return `${self} has had no quorum since hb started at ${
    formatMoment(start.wall).slice(0, 19)
  }, ` +
    `and received no heartbeats from ${
      listOf([...new Set(missing)])
    }. For the remedy, run: hb status`;
}

function choose(
  stories: readonly Story[],
  typed: string | undefined,
  now: WallTime,
): Story | undefined {
  if (typed === undefined) return stories.at(-1);
  const ofName = stories.findLast(({ about }) => about.includes(typed));
  const moment = ofName === undefined ? momentOf(typed, now) : null;
  if (moment === null) return ofName;
  const distance = ({ from, to }: Story) => Math.max(0, from - moment, moment - to);
  return stories.toSorted((one, other) => distance(one) - distance(other))[0];
}

function storyLines(story: Story, self: NodeName): readonly string[] {
  const { from, steps, coordinator } = story;
  const lines = steps.map(({ at, text }, index) =>
    `${String(index + 1).padStart(2)}. ${formatMoment(at).slice(11)}  ${text}.`
  );
  const left = lines.length - MOST_STEPS;
  const half = MOST_STEPS / 2;
  const shown = left <= 0 ? lines : [
    ...lines.slice(0, half),
    `    … ${left} more: hb history --since ${formatMoment(from).slice(0, 19).replace(" ", "T")}`,
    ...lines.slice(-half),
  ];
  const more = coordinator === null
    ? []
    : [`${coordinator} was the DC. Run hb why there to see the reasons and the recovery time.`];
  return [`${formatMoment(from).slice(0, 10)}, as recorded on ${self}:`, ...shown, ...more];
}

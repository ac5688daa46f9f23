/** Replays the calls of one resource on one node, to find the state that they leave behind. */
import type { Millis } from "../../../model/mod.ts";
import type { Failure } from "../../../engine/scheduler/mod.ts";
import { type Call, EXIT } from "./calls.ts";

export type Reaction = Failure["reaction"] | "ignore" | "restart-container";

export interface Replay {
  readonly state: "unknown" | "stopped" | "started" | "promoted";
  /** The failure with the most drastic reaction among those that still apply. */
  readonly failure: { readonly call: Call; readonly reaction: Exclude<Reaction, "ignore"> } | null;
  /** The calls that rule the resource out. No later success revokes that. */
  readonly exclusions: readonly Call[];
  readonly hasIgnoredFailure: boolean;
  readonly pending: Call | null;
  /** The calls whose parameters the active resource runs with. */
  readonly launches: readonly Call[];
  /** The recurring monitors that are running, by interval. */
  readonly monitors: ReadonlyMap<Millis, Call>;
}

const BLANK: Replay = {
  state: "unknown",
  failure: null,
  exclusions: [],
  hasIgnoredFailure: false,
  pending: null,
  launches: [],
  monitors: new Map(),
};

/** From mild to drastic. The last three outlast the recovery, until the failure is cleaned up. */
const REACTIONS = ["demote", "restart", "restart-container", "block", "stop", "standby", "fence"];
const severityOf = (reaction: Reaction): number => REACTIONS.indexOf(reaction);

const LAUNCHES: readonly string[] = ["start", "probe", "promote", "migrate_from"];

export const replay = (calls: readonly Call[], reactionTo: (call: Call) => Reaction): Replay =>
  calls.reduce((before, call) => {
    const after = call.outcome === "pending"
      ? begun(before, call)
      : call.outcome === "done"
      ? succeeded(before, call)
      : failed(before, call, reactionTo(call));
    if (after.state === "stopped" && call.interval === 0) return { ...after, launches: [] };
    return LAUNCHES.includes(call.task) ? { ...after, launches: [...after.launches, call] } : after;
  }, BLANK);

export const isActive = ({ state }: { readonly state: Replay["state"] }): boolean =>
  state === "started" || state === "promoted";

const atLeastStarted = ({ state }: Replay): Replay["state"] =>
  state === "promoted" ? state : "started";

function begun(before: Replay, call: Call): Replay {
  if (call.task === "probe") return before;
  if (call.task === "monitor") return { ...before, pending: before.pending ?? call };
  const isPromoted = call.task === "promote" || call.task === "demote";
  return { ...before, pending: call, state: isPromoted ? "promoted" : atLeastStarted(before) };
}

function stateAfter(before: Replay, { task, exit }: Call): Replay["state"] {
  if (task === "stop") return "stopped";
  if (task === "promote") return "promoted";
  if (task !== "probe" && task !== "monitor") {
    return task.startsWith("reload") ? atLeastStarted(before) : "started";
  }
  if (exit === EXIT.notRunning) return "stopped";
  return exit === EXIT.promoted ? "promoted" : atLeastStarted(before);
}

function succeeded(before: Replay, call: Call): Replay {
  const { task, interval } = call;
  const { failure, exclusions, monitors } = before;
  const state = stateAfter(before, call);
  const isCured = failure !== null && severityOf(failure.reaction) <= severityOf("block") &&
    (state === "stopped" || ["start", "promote", "migrate_from"].includes(task) ||
      (task === "demote" && failure.reaction === "demote") ||
      (interval > 0 && failure.call.interval === interval));
  // A probe that finds the resource stopped also makes fencing unnecessary.
  const isCleared = task === "probe" && state === "stopped";
  const endsMonitors = ["start", "stop", "migrate_to", "migrate_from"].includes(task);
  return {
    ...before,
    state,
    failure: isCured || isCleared ? null : failure,
    exclusions: call.excludes === null ? exclusions : [...exclusions, call],
    pending: interval > 0 ? before.pending : null,
    monitors: interval > 0
      ? new Map([...monitors, [interval, call]])
      : endsMonitors
      ? new Map()
      : monitors,
  };
}

function failed(before: Replay, call: Call, reaction: Reaction): Replay {
  const { task, exit, excludes } = call;
  if (reaction === "ignore") {
    const after = succeeded(before, { ...call, exit: EXIT.ok, excludes: null });
    return { ...after, hasIgnoredFailure: true };
  }
  // The restart of the container completes the stop.
  if (reaction === "restart-container" && task === "stop") {
    return { ...succeeded(before, call), failure: { call, reaction } };
  }
  const isPromoted = task === "promote" || exit === EXIT.promoted || exit === EXIT.failedPromoted;
  // A failed demotion is not repeated. The stop that follows ends the promoted role.
  const demoted = reaction === "block" ? "promoted" : "started";
  const isWorse = severityOf(reaction) >= severityOf(before.failure?.reaction ?? "ignore");
  const exclusion: Call = { ...call, excludes: excludes ?? (task === "stop" ? "node" : null) };
  return {
    ...before,
    state: task === "demote" ? demoted : isPromoted ? "promoted" : atLeastStarted(before),
    failure: isWorse ? { call, reaction } : before.failure,
    exclusions: exclusion.excludes ? [...before.exclusions, exclusion] : before.exclusions,
    pending: null,
  };
}

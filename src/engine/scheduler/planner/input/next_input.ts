/**
 * The input for the plan after the last one. A plan is made anew after every step. Half way another node
 * may look better than before. So the targets of the last plan hold until they are reached, or until
 * something changes from outside.
 */
import { baseOf } from "../../../executor/mod.ts";
import {
  type ClusterNodeState,
  type ClusterState,
  isPending,
  type ResourceId,
  type ResourceReport,
} from "../../../../model/mod.ts";
import type { Transition } from "../../transition_plan.ts";
import { carriedOut, isIdle, placesOf } from "../prediction/state_after_plan.ts";
import { continuedHistory, isPaused, newHistory } from "../rules/cycles.ts";
import { firstInput, type ScheduleInput, type Target } from "./schedule_input.ts";
import { readinessKey } from "../rules/unready_nodes.ts";

/** A plan, and the input that it was made from. */
export interface MadePlan {
  readonly input: ScheduleInput;
  readonly transition: Transition;
}

/** `last` null: no plan was made before. */
export function nextInput(last: MadePlan | null, picture: ClusterState): ScheduleInput {
  const next = firstInput(picture);
  if (last === null || hasChangedOutside(last.input, next)) {
    return { ...next, history: newHistory(next) };
  }
  const { input, transition } = last;
  const isResting = isIdle(transition);
  // Only something from outside, a date for example, leads away from a state with nothing to do.
  const isNewStart = isResting && !isPaused(transition) && input.history.pending.length === 0;
  // An instance that has just started may be the best one to promote: its score is judged anew.
  const isJudgedAnew = isResting ||
    !input.nodes.every((node, at) => hasSameAttributes(node, next.nodes[at]));
  return {
    ...next,
    targets: isJudgedAnew ? [] : targetsAfter(last),
    history: isNewStart ? newHistory(next) : continuedHistory(input.history, transition, next),
  };
}

const hasSameAttributes = (one: ClusterNodeState, other: ClusterNodeState | undefined): boolean =>
  textOf(one.attributes) === textOf(other?.attributes);

/** A unit that waits, and has no node yet, has no target either. */
function targetsAfter({ input, transition: { actions, blocked } }: MadePlan): readonly Target[] {
  const waiting = new Set(blocked.flatMap(({ unit, passing }) => passing ? unit : []));
  const begun = placesOf(actions, carriedOut(actions, input))
    .filter(({ unit, nodes }) => nodes.size > 0 || !waiting.has(unit));
  const renewed = new Set(begun.map(({ unit }) => unit));
  return [...input.targets.filter(({ unit }) => !renewed.has(unit)), ...begun];
}

/** Whether anything has changed that orders do not change. */
export const hasChangedOutside = (before: ScheduleInput, now: ScheduleInput): boolean =>
  before.config !== now.config || before.quorum !== now.quorum ||
  before.nodes.length !== now.nodes.length ||
  Object.keys({ ...before.kept, ...now.kept }).length > 0 ||
  textOf(before.wishes) !== textOf(now.wishes) ||
  textOf(before.bans) !== textOf(now.bans) ||
  textOf(before.moves) !== textOf(now.moves) ||
  now.nodes.some((node, index) => hasNodeChanged(before.nodes[index] as ClusterNodeState, node));

const textOf = (value: unknown): string => JSON.stringify(value);

/** A node that takes no orders for a moment has not changed: it reports afterwards. */
function hasNodeChanged(before: ClusterNodeState, now: ClusterNodeState): boolean {
  if (before.name !== now.name) return true;
  if (isPending(before) || isPending(now)) return isGone(before) || isGone(now);
  return before.standing !== now.standing || before.sameConfig !== now.sameConfig ||
    before.reach !== now.reach || before.unfencing !== now.unfencing ||
    readinessKey(before) !== readinessKey(now) ||
    hasOtherAttributes(before, now) ||
    hasNews(before.resources ?? {}, now.resources ?? {});
}

/**
 * An instance's promotion score (`master-db`) comes with its start and goes with its stop. It is no more
 * of a change than these are, or a circle of plans would never be noticed.
 */
function hasOtherAttributes(before: ClusterNodeState, now: ClusterNodeState): boolean {
  if (hasSameAttributes(before, now)) return false;
  const changing = new Set(
    Object.keys({ ...before.resources, ...now.resources }).flatMap((key) => {
      const id = key as ResourceId;
      const [old, report] = [before.resources?.[id], now.resources?.[id]];
      const isSame = old?.state === report?.state && old?.promoted === report?.promoted &&
        !old?.busy && !report?.busy;
      return isSame ? [] : [`master-${id}`, `master-${baseOf(id)}`];
    }),
  );
  const others = ({ attributes }: ClusterNodeState) =>
    textOf(Object.entries(attributes).filter(([name]) => !changing.has(name)));
  return others(before) !== others(now);
}

const isGone = ({ standing }: ClusterNodeState): boolean =>
  standing === "offline" || standing === "unclean";

type Reports = Readonly<Record<string, ResourceReport>>;

/** A failure is new, cleared or due for a retry, or a resource has become unknown or known. */
const hasNews = (before: Reports, now: Reports): boolean =>
  Object.entries(now).some(([id, report]) => {
    const old = before[id];
    return old === undefined || old.failcount !== report.failcount ||
      old.retry?.stage !== report.retry?.stage || old.retry?.dueAt !== report.retry?.dueAt ||
      (report.state !== old.state && (NEWS.has(report.state) || old.state === "unknown"));
  });

const NEWS: ReadonlySet<ResourceReport["state"]> = new Set(["failed", "stopFailed", "unknown"]);

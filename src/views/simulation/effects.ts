/** Sums up the steps of each instance in one word: a stop here and a start there is a `Move`. */
import type { Copy, Reason, Schedule, Step } from "../../engine/scheduler/mod.ts";
import { baseOf, type Instance, isDisabled, roleCopyOf } from "./instances.ts";

export type Verb =
  | "Start"
  | "Stop"
  | "Move"
  | "Migrate"
  | "Restart"
  | "Recover"
  | "Reload"
  | "Promote"
  | "Demote"
  | "Re-promote";

export interface Effect {
  readonly verb: Verb;
  /** Null for an instance that is stopped before. Likewise `to` for one that is stopped after. */
  readonly from: Copy | null;
  readonly to: Copy | null;
  readonly endsPromoted: boolean;
  readonly reason: Reason;
  /** The plan needs it, but omits it for `reason`. */
  readonly isBlocked: boolean;
}

/** A step, or something that stands for one. */
export type Task = Pick<Step, "task" | "copy" | "reason">;

export type Tasks = (instance: Instance) => readonly Task[];

function byInstance(tasks: readonly Task[]): Tasks {
  const found = Map.groupBy(tasks, ({ copy }) => baseOf(copy));
  return ({ copies }) => copies.flatMap((copy) => found.get(copy) ?? []);
}

/** Of the running operations, a simulation lists only stops. */
export const isListed = ({ isUnderWay, task }: Step): boolean => !isUnderWay || task === "stop";

/** Fencing counts as a stop of every copy on the node. */
export function plannedTasks({ steps, fenced, services }: Schedule): Tasks {
  const ended = services.flatMap(({ copies, roleOf }) => roleOf ? [] : copies)
    .filter(({ isUp, host }) => isUp && fenced.has(host));
  return byInstance([
    ...steps.filter(isListed),
    ...ended.map((copy): Task => ({
      task: "stop",
      copy,
      reason: { kind: "standing", node: copy.host.name, standing: "unclean" },
    })),
  ]);
}

/** The steps that are deferred, and those that the placement had to give up. */
export function blockedTasks({ deferred, limits, chosen }: Schedule): Tasks {
  const deferredOf = byInstance(deferred);
  const stuck = (copy: Copy): Reason | undefined =>
    copy.held?.reason.kind === "unclean" ? copy.held.reason : limits.pinned.get(copy)?.reason;
  function thwarted(copy: Copy): Reason | undefined {
    const { banned, held, host, score, service: { member } } = copy;
    const isWanted = !isDisabled(member) && held === null;
    if (!isWanted || host.standing !== "online" || score < 0) return undefined;
    if (banned === null) return limits.vetoed.get(copy)?.reason;
    return banned.kind === "noQuorum" && copy.service.roleOf === null ? banned : undefined;
  }

  function givenUp(copies: readonly Copy[], up: Task["task"], down: Task["task"]): readonly Task[] {
    const tasks = (task: Task["task"], some: readonly Copy[], why: typeof stuck): Task[] =>
      some.flatMap((copy) => {
        const reason = why(copy);
        return reason ? [{ task, copy, reason }] : [];
      });
    return copies.some((copy) => copy.isUp || chosen.has(copy))
      ? tasks(down, copies.filter(({ isUp }) => isUp), stuck)
      : tasks(up, copies.toSorted((a, b) => b.score - a.score), thwarted).slice(0, 1);
  }

  return (instance) => {
    const roles = instance.copies.filter((copy) => chosen.has(copy))
      .flatMap((copy) => roleCopyOf(instance, copy) ?? []);
    const isRoleFilled = instance.role?.copies.some((copy) => !copy.isUp && chosen.has(copy));
    return [
      ...deferredOf(instance),
      ...givenUp(instance.copies, "start", "stop"),
      ...isRoleFilled ? [] : givenUp(roles, "promote", "demote"),
    ];
  };
}

/** A container restarts for the failure of a resource in it, but has not failed itself. */
function hasFailed({ seen, service: { member }, id }: Copy): boolean {
  const { reason } = seen.failure ?? {};
  if (reason?.kind !== "failed") return reason !== undefined;
  return reason.resource === id || reason.resource === member.id;
}

/** The effects of one instance's tasks. There are several only if it stops on several nodes. */
export function effectsOf(tasks: readonly Task[], isBlocked: boolean): readonly Effect[] {
  const find = (...names: readonly Task["task"][]) =>
    tasks.find(({ task }) => names.includes(task));
  const [start, promote, demote, reload] = [
    find("start", "migrate_from"),
    find("promote"),
    find("demote"),
    find("reload"),
  ];
  const stops = tasks.filter(({ task }) => task === "stop");
  const effect = (verb: Verb, from: Copy | null, to: Copy | null, { reason }: Task): Effect => ({
    verb,
    from: from && baseOf(from),
    to: to && baseOf(to),
    endsPromoted: promote !== undefined || (verb === "Reload" && to?.seen.state === "promoted"),
    reason,
    isBlocked,
  });

  if (start !== undefined) {
    const stop = stops.find(({ copy }) => copy === start.copy) ?? stops[0];
    if (stop === undefined) {
      return [effect(promote ? "Promote" : "Start", null, start.copy, promote ?? start)];
    }
    const verb = start.task === "migrate_from"
      ? "Migrate"
      : stops.some(({ copy }) => hasFailed(copy))
      ? "Recover"
      : stop.copy === start.copy
      ? "Restart"
      : "Move";
    return [effect(verb, stop.copy, start.copy, stop)];
  }
  if (stops.length > 0) return stops.map((stop) => effect("Stop", stop.copy, null, stop));
  const inPlace = demote ?? promote ?? reload;
  const verb = demote ? (promote ? "Re-promote" : "Demote") : promote ? "Promote" : "Reload";
  return inPlace ? [effect(verb, inPlace.copy, inPlace.copy, inPlace)] : [];
}

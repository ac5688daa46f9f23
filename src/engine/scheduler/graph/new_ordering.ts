/**
 * Orderings between actions that may still have to be made: "start of A before start of B". Live
 * migrations follow from them.
 */
import {
  type GraphAction,
  isInside,
  ORDER,
  type Ordering,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";

/** One end of an ordering: an action, or the name that a resource's actions will have. */
type End =
  | { readonly action: GraphAction }
  | {
    readonly resource: Resource;
    readonly task: string;
    /** The interval of a recurring action. Default 0. */
    readonly interval?: number;
  };

/**
 * Says that `first` comes before `then`; `flags` (of ORDER) say what else follows. An end that
 * names a task is looked up when all actions are made, on each node. Source: pcmk__new_ordering.
 */
export function newOrdering(working: WorkingSet, first: End, then: End, flags: number): void {
  if (flags === ORDER.none) return;
  const ordering: Ordering = {
    firstResource: resourceOf(first),
    firstTask: taskOf(first),
    firstInterval: intervalOf(first),
    firstAction: actionOf(first),
    thenResource: resourceOf(then),
    thenTask: taskOf(then),
    thenInterval: intervalOf(then),
    thenAction: actionOf(then),
    type: flags,
  };
  working.orderings.push(ordering);
  orderMigrations(working, ordering);
}

/** One task of a resource comes before one of another. Neither is recurring. */
export const orderTasks = (
  working: WorkingSet,
  first: Resource,
  firstTask: string,
  then: Resource,
  thenTask: string,
  flags: number,
): void =>
  newOrdering(
    working,
    { resource: first, task: firstTask },
    { resource: then, task: thenTask },
    flags,
  );

const actionOf = (end: End): GraphAction | null => "action" in end ? end.action : null;

const resourceOf = (end: End): Resource | null =>
  "action" in end ? end.action.resource : end.resource;

const taskOf = (end: End): string | null => "action" in end ? null : end.task;

const intervalOf = (end: End): number => "action" in end ? 0 : end.interval ?? 0;

/**
 * An ordering of starts or stops must hold for live migrations, too: `migrate_to` comes before the
 * stop of a resource, `migrate_from` stands for its start. Source:
 * pcmk__order_migration_equivalents.
 */
function orderMigrations(working: WorkingSet, ordering: Ordering): void {
  const { firstResource: first, thenResource: then } = ordering;
  if (first === null || then === null || first === then) return;
  const firstMoves = first.meta.allowMigrate;
  const thenMoves = then.meta.allowMigrate;
  if (!thenMoves || isInside(first, then) || isInside(then, first)) return;
  const firstTask = ordering.firstAction?.task ?? ordering.firstTask;
  const thenTask = ordering.thenAction?.task ?? ordering.thenTask;
  // If the first resource migrates as well, its own migration stands for its start or stop.
  const unlessMigrated = firstMoves ? ORDER.optional | ORDER.unlessFirstMigrates : ORDER.optional;
  if (firstTask === "start" && thenTask === "start") {
    if (firstMoves) orderTasks(working, first, "migrate_from", then, "migrate_to", ORDER.optional);
    orderTasks(working, first, "start", then, "migrate_to", unlessMigrated);
  } else if (firstTask === "stop" && thenTask === "stop") {
    orderBefore(working, first, "stop", then, unlessMigrated);
  } else if (firstTask === "promote" && thenTask === "start") {
    orderTasks(working, first, "promote", then, "migrate_to", ORDER.optional);
  } else if (firstTask === "demote" && thenTask === "stop") {
    orderBefore(working, first, "demote", then, ORDER.optional);
  }
}

/** Where a migration has begun already, only its second half is still to come. */
function orderBefore(
  working: WorkingSet,
  first: Resource,
  task: string,
  then: Resource,
  flags: number,
): void {
  orderTasks(working, first, task, then, "migrate_to", flags);
  if (then.kind === "primitive" && then.partialMigration !== null) {
    orderTasks(working, first, task, then, "migrate_from", flags);
  }
}

/**
 * Creates orderings between actions that may not exist yet, such as "start A before start B", and
 * the equivalent orderings for live migrations.
 */
import {
  type ActionOrdering,
  containsResource,
  type GraphAction,
  ORDERING_FLAGS,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";

/**
 * The earlier or the later action of an ordering. It is given directly, or as a resource and a task
 * name that are looked up later.
 */
type End =
  | { readonly action: GraphAction }
  | {
    readonly resource: Resource;
    readonly task: string;
    /** The interval of a recurring action. Default 0. */
    readonly interval?: number;
  };

/**
 * Records that the action `first` must run before the action `then`. `flags` are bits of
 * `ORDERING_FLAGS`. Source: pcmk__new_ordering.
 *
 * Either action may be given as a resource and a task name. The matching actions, on any node, are
 * looked up after all actions have been created.
 */
export function addActionOrdering(working: WorkingSet, first: End, then: End, flags: number): void {
  if (flags === ORDERING_FLAGS.none) return;
  const ordering: ActionOrdering = {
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

/** Orders a non-recurring task of one resource before a non-recurring task of another. */
export const addOrderingBetweenTasks = (
  working: WorkingSet,
  first: Resource,
  firstTask: string,
  then: Resource,
  thenTask: string,
  flags: number,
): void =>
  addActionOrdering(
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
 * Adds the orderings for live migration that correspond to an ordering of starts or stops. In a
 * migration, `migrate_to` comes before the resource's stop, and `migrate_from` replaces its start.
 * Source: pcmk__order_migration_equivalents.
 */
function orderMigrations(working: WorkingSet, ordering: ActionOrdering): void {
  const { firstResource: first, thenResource: then } = ordering;
  if (first === null || then === null || first === then) return;
  const firstMoves = first.meta.allowMigrate;
  const thenMoves = then.meta.allowMigrate;
  if (!thenMoves || containsResource(first, then) || containsResource(then, first)) return;
  const firstTask = ordering.firstAction?.task ?? ordering.firstTask;
  const thenTask = ordering.thenAction?.task ?? ordering.thenTask;
  // If the earlier resource (`first`) can live-migrate, the orderings added after its start or stop
  // apply only while it is not migrating.
  const unlessMigrated = firstMoves
    ? ORDERING_FLAGS.optional | ORDERING_FLAGS.unlessFirstMigrates
    : ORDERING_FLAGS.optional;
  if (firstTask === "start" && thenTask === "start") {
    if (firstMoves) {
      addOrderingBetweenTasks(
        working,
        first,
        "migrate_from",
        then,
        "migrate_to",
        ORDERING_FLAGS.optional,
      );
    }
    addOrderingBetweenTasks(working, first, "start", then, "migrate_to", unlessMigrated);
  } else if (firstTask === "stop" && thenTask === "stop") {
    orderBefore(working, first, "stop", then, unlessMigrated);
  } else if (firstTask === "promote" && thenTask === "start") {
    addOrderingBetweenTasks(working, first, "promote", then, "migrate_to", ORDERING_FLAGS.optional);
  } else if (firstTask === "demote" && thenTask === "stop") {
    orderBefore(working, first, "demote", then, ORDERING_FLAGS.optional);
  }
}

/**
 * Orders the action `task` of one resource (`first`) before the live migration of another (`then`).
 * The action precedes `migrate_to`. If the migration is already half finished, the action also
 * precedes `migrate_from`.
 */
function orderBefore(
  working: WorkingSet,
  first: Resource,
  task: string,
  then: Resource,
  flags: number,
): void {
  addOrderingBetweenTasks(working, first, task, then, "migrate_to", flags);
  if (then.kind === "primitive" && then.partialMigration !== null) {
    addOrderingBetweenTasks(working, first, task, then, "migrate_from", flags);
  }
}

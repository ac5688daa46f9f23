/** Live migration: a resource moves to another node without a stop. */
import {
  type GraphAction,
  ORDERING_FLAGS,
  type Primitive,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { addOrderingBetweenTasks, findOrCreateResourceAction } from "../graph/mod.ts";
import { scheduleHistoryDeletion } from "./cleanup.ts";

/**
 * Whether live migration is possible: the resource must allow it and be managed and healthy, and
 * neither node may be unclean (pcmk__rsc_can_migrate).
 */
export function canLiveMigrate(primitive: Primitive, current: SchedulerNode): boolean {
  const { assignedTo: next } = primitive;
  return primitive.meta.allowMigrate && primitive.managed && !primitive.failed &&
    !primitive.startPending && !current.unclean && next !== null && !next.unclean;
}

/**
 * Creates `migrate_to` on the source node and `migrate_from` on the target. The existing stop is
 * ordered after the migration, and the existing start becomes a pseudo action. Source:
 * pcmk__create_migration_actions.
 */
export function scheduleMigration(
  working: WorkingSet,
  primitive: Primitive,
  current: SchedulerNode,
): void {
  const target = primitive.assignedTo as SchedulerNode;
  const partial = primitive.partialMigration !== null;
  const make = (task: string, node: SchedulerNode): GraphAction =>
    findOrCreateResourceAction(working, { resource: primitive, node, task, optional: true });
  const start = make("start", target);
  const stop = make("stop", current);
  const migrateTo = partial ? null : make("migrate_to", current);
  const migrateFrom = make("migrate_from", target);
  for (const one of [start, stop, migrateTo, migrateFrom]) {
    if (one !== null) one.migrateRunnable = true;
  }
  start.pseudo = true;
  (migrateTo ?? migrateFrom).needs = start.needs;
  const then = (first: string, second: string, flags: number): void =>
    addOrderingBetweenTasks(working, primitive, first, primitive, second, flags);
  const implied = ORDERING_FLAGS.optional | ORDERING_FLAGS.migration;
  if (migrateTo === null) {
    then("monitor", "migrate_from", ORDERING_FLAGS.optional);
  } else {
    then("monitor", "migrate_to", ORDERING_FLAGS.optional);
    then("migrate_to", "migrate_from", implied);
  }
  then("migrate_from", "stop", implied);
  then("migrate_from", "start", implied | ORDERING_FLAGS.insteadOfThen);
  for (const one of [migrateTo, migrateFrom]) {
    one?.meta.set("migrate_source", current.name);
    one?.meta.set("migrate_target", target.name);
  }
}

/**
 * Schedules a stop on the source node of each dangling migration. A live migration is dangling if
 * it reached its target, but the resource was never stopped on the source. Source:
 * pcmk__abort_dangling_migration.
 */
export function abortDanglingMigrations(working: WorkingSet, primitive: Primitive): void {
  for (const node of primitive.danglingMigrations) {
    const stop = findOrCreateResourceAction(working, {
      resource: primitive,
      node,
      task: "stop",
      optional: false,
    });
    stop.dangling = true;
    if (working.input.options.removeAfterStop) {
      scheduleHistoryDeletion(working, primitive, node, false);
    }
  }
}

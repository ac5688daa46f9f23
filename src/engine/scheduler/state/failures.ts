/** Fail counts, their expiry, and the effective on-fail policy of an operation. */
import type { SchedulerFailCount, SchedulerPrimitiveInput } from "../input.ts";
import { getOrInsertComputed } from "../../../base/mod.ts";
import { addScores, type Millis, type OnFail, type OperationOptions } from "../../../model/mod.ts";
import type { WorkingSet } from "./working_set.ts";
import type { Primitive } from "./resource.ts";
import type { SchedulerNode } from "./node.ts";

/**
 * Finds a configured operation, even a disabled one. An operation named `migrate` matches both
 * `migrate_to` and `migrate_from`.
 */
export function findConfiguredOperation(
  input: SchedulerPrimitiveInput,
  task: string,
  interval: Millis,
): OperationOptions | undefined {
  const named = (name: string) =>
    input.operations.find((one) => one.name === name && one.interval === interval);
  return named(task) ?? (task.startsWith("migrate_") ? named("migrate") : undefined);
}

/**
 * Returns the on-fail policy that applies to an operation. An invalid policy is replaced with the
 * default. For example, `stop` is invalid for a failed stop. `demote` is valid only for a promote,
 * or for a monitor of the promoted role. Source: Pacemaker Explained, "Operation Properties".
 */
function onFailOf(
  working: WorkingSet,
  input: SchedulerPrimitiveInput,
  task: string,
  interval: Millis,
): OnFail {
  const options: Partial<OperationOptions> = findConfiguredOperation(input, task, interval) ??
    input.operationDefaults(task, interval);
  let asked = options.onFail;
  if (task === "stop" && (asked === "standby" || asked === "demote" || asked === "stop")) {
    asked = undefined;
  }
  if (task === "demote" && asked === undefined) asked = promotedMonitor(input)?.onFail;
  if (asked === "demote" && task !== "promote" && !isPromotedMonitor(options)) asked = undefined;
  if (asked === "fence" && !working.input.options.fencingEnabled) return "stop";
  if (asked !== undefined) return asked;
  if (task !== "stop") return "restart";
  return working.input.options.fencingEnabled ? "fence" : "block";
}

const isPromotedMonitor = (one: Partial<OperationOptions>): boolean =>
  one.name === "monitor" && one.role === "promoted" && (one.interval ?? 0) > 0;

const promotedMonitor = (input: SchedulerPrimitiveInput): OperationOptions | undefined =>
  input.operations.find((one) =>
    isPromotedMonitor(one) && one.enabled !== false && one.onFail !== undefined &&
    one.onFail !== "demote"
  );

/**
 * A cache for each scheduler run (`WorkingSet`). It groups the fail counts by node and resource.
 */
const indexes = new WeakMap<WorkingSet, ReadonlyMap<string, readonly SchedulerFailCount[]>>();
const NONE: readonly SchedulerFailCount[] = [];

/** Failures of a resource on a node. Instances of an anonymous clone share them. */
function failuresOf(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): readonly SchedulerFailCount[] {
  if (working.input.failures.length === 0) return NONE;
  const index = getOrInsertComputed(
    indexes,
    working,
    ({ input }) => Map.groupBy(input.failures, (one) => `${one.node} ${one.resource}`),
  );
  return index.get(`${node.name} ${resource.unique ? resource.id : resource.baseId}`) ?? NONE;
}

/** The fail count, including expired failures. */
export const totalFailcount = (
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): number =>
  failuresOf(working, resource, node).reduce((sum, { count }) => addScores(sum, count), 0);

/** The fail count, or 0 if the last failure is older than failure-timeout (pe_get_failcount). */
export function effectiveFailcount(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): number {
  const failures = failuresOf(working, resource, node);
  if (failures.length === 0) return 0;
  const timeout = failureTimeout(working, resource, failures);
  const last = failures.reduce((latest, one) => Math.max(latest, one.last ?? 0), 0);
  if (timeout > 0 && last > 0 && working.input.now > last + timeout / 1000) return 0;
  return totalFailcount(working, resource, node);
}

/**
 * Returns the resource's failure-timeout. If any of the failures has on-fail = "block", returns 0,
 * which means that the failures never expire.
 */
function failureTimeout(
  working: WorkingSet,
  resource: Primitive,
  failures: readonly SchedulerFailCount[],
): number {
  const blocks = failures.some(({ operation, lasting }) =>
    lasting ??
      (operation !== null &&
        onFailOf(working, resource.input, operation.name, operation.interval) === "block")
  );
  return blocks ? 0 : resource.meta.failureTimeout;
}

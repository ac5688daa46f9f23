/**
 * Determines the recovery for a failed operation (`on-fail`). Source: Pacemaker Explained,
 * "Operation Properties".
 */
import { stripInstanceSuffix } from "../../../model/mod.ts";
import type { SchedulerOnFailPolicy } from "../../../engine/scheduler/mod.ts";
import { type CibOperation, effectiveOperationSettings, parseOnFailKeyword } from "../operation.ts";
import type { CibReadContext } from "../reading.ts";
import type { CibPrimitive } from "../primitive.ts";
import type { OperationHistoryEntry } from "./entry.ts";
import type { OperationHistoryReplayState } from "./state.ts";
import { readCibRole } from "../value.ts";

const SEVERITY: readonly SchedulerOnFailPolicy[] = [
  "ignore",
  "demote",
  "restart",
  "restart-container",
  "ban",
  "block",
  "stop",
  "standby",
  "fence",
];

export const isMoreSevereOnFailPolicy = (
  one: SchedulerOnFailPolicy,
  other: SchedulerOnFailPolicy,
): boolean => SEVERITY.indexOf(one) > SEVERITY.indexOf(other);

export function onFailPolicyForFailedOperation(
  { interpreter: { reading, options: { fencingEnabled } }, primitive, record }:
    OperationHistoryReplayState,
  entry: OperationHistoryEntry,
): SchedulerOnFailPolicy {
  const { task } = entry;
  const asked = configuredReaction(
    reading,
    primitive,
    findOperation(primitive, record.id, entry.key),
    entry,
  );
  if (asked === "fence" && !fencingEnabled) return "stop";
  if (asked !== null) return asked;
  if (primitive.input.container !== undefined) return "restart-container";
  if (task !== "stop") return "restart";
  return fencingEnabled ? "fence" : "block";
}

/**
 * Finds the configured operation for an operation key, even if it is disabled. `migrate` matches
 * both migrate_to and migrate_from.
 *
 * @param recorded the resource's id in the history.
 */
function findOperation(
  { operations }: CibPrimitive,
  recorded: string,
  key: string,
): CibOperation | null {
  const found = /^(.+?)_(migrate_to|migrate_from|[^_]+)_(\d+)$/.exec(key);
  const [, resource = "", task = "", interval] = found ?? [];
  if (stripInstanceSuffix(resource) !== stripInstanceSuffix(recorded)) return null;
  const named = (name: string, enabled: boolean) =>
    operations.find((one) =>
      one.name === name && one.interval === Number(interval) && one.enabled === enabled
    );
  const exact = named(task, true) ?? named(task, false);
  if (exact !== undefined || !task.startsWith("migrate_")) return exact ?? null;
  return named("migrate", true) ?? named("migrate", false) ?? null;
}

function configuredReaction(
  reading: CibReadContext,
  primitive: CibPrimitive,
  operation: CibOperation | null,
  { task, interval }: OperationHistoryEntry,
): SchedulerOnFailPolicy | null {
  if (task === "delete") return "ignore";
  const agent = primitive.input.agent;
  const value = effectiveOperationSettings(reading, agent, operation, task, interval).get(
    "on-fail",
  );
  const asked = parseOnFailKeyword(value);
  if (task === "stop" && asked !== null && ["standby", "demote", "stop"].includes(asked)) {
    return null;
  }
  if (task === "demote" && value === undefined) return promotedReaction(primitive);
  if (asked === "demote" && !isOfPromoted(operation)) return null;
  if (asked === "restart-container" && primitive.input.container === undefined) return null;
  return asked;
}

/**
 * Returns the `on-fail` of the resource's monitor for the promoted role. It applies to a failed
 * demote that has no `on-fail` of its own.
 */
function promotedReaction(primitive: CibPrimitive): SchedulerOnFailPolicy | null {
  for (const operation of primitive.operations) {
    const asked = parseOnFailKeyword(operation.element.attributes["on-fail"]);
    if (asked === null || asked === "demote" || !operation.enabled) continue;
    if (isPromotedMonitor(operation)) return asked;
  }
  return null;
}

const isPromotedMonitor = ({ name, interval, element }: CibOperation): boolean =>
  name === "monitor" && interval > 0 && readCibRole(element.attributes["role"]) === "promoted";

const isOfPromoted = (operation: CibOperation | null): boolean =>
  operation !== null && (operation.name === "promote" || isPromotedMonitor(operation));

/** Checks that each `[[resource.operation]]` has only keys that are valid for its action. */
import { formatMillis } from "../../model/mod.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import { isOnFailValidForAction } from "../build/monitors.ts";
import type {
  ParsedOperationTable,
  ParsedResourceTable,
  ParsedTemplateTable,
} from "../schema/resource_schema.ts";
import { isDepthZeroMonitorWithoutRole } from "../build/templates.ts";
import type { TomlPath } from "../toml/tree.ts";

type Owner = ParsedResourceTable | ParsedTemplateTable;

export const checkResourceOperationTables: ConfigValidationRule = (checking) => {
  for (const kind of ["template", "resource"] as const) {
    const list = checking.draft[kind];
    for (const { index, value: owner } of definedEntriesWithIndex<Owner>(list)) {
      checkEach(checking, [kind, index, "operation"], owner);
      checkLevel(checking, [kind, index, "params", LEVEL], owner);
    }
  }
};

/** Pacemaker sets OCF_CHECK_LEVEL like a parameter; hb uses the operation's `depth` key instead. */
const LEVEL = "OCF_CHECK_LEVEL";

function checkLevel(checking: ConfigValidationContext, path: TomlPath, { name, params }: Owner) {
  const level = params?.[LEVEL];
  if (level === undefined) return;
  checking.warning(
    path,
    `${LEVEL} in params applies to every monitor of ${name}; to keep a quick monitor too, ` +
      `replace it with a [[resource.operation]] that has name = "monitor", depth = ${level} ` +
      "and an interval",
  );
}

function checkEach(checking: ConfigValidationContext, path: TomlPath, owner: Owner): void {
  const lines = new Map<string, number>();
  for (const { index, value: operation } of definedEntriesWithIndex(owner.operation)) {
    const here = [...path, index];
    const reason = explainOperation(operation, owner) ??
      explainRepetition(operation, lines) ?? explainInterval(operation, owner, lines);
    if (reason !== null) {
      checking.error(
        here,
        `Cannot use operation "${operation.name}" of ${owner.name ?? "this resource"}: ${reason}`,
      );
      continue;
    }
    rememberLine(checking, operation, here, lines);
    // Only warn if an operation needs a promotable clone and its resource is not in one. pcs and
    // crmsh create the resource with one command and its clone with the next.
    const unused = explainRole(checking, operation, owner);
    if (unused !== null) {
      checking.warning(here, `Operation "${operation.name}" has no effect: ${unused}`);
    }
  }
}

function explainOperation(operation: ParsedOperationTable, owner: Owner): string | null {
  const { name, role, on_fail } = operation;
  if (name === undefined || role === undefined) return null;
  if (!isOnFailValidForAction(name, role, on_fail)) return explainOnFail(name, on_fail ?? "");
  return name === "monitor"
    ? explainMonitor(operation, owner)
    : explainSingle(operation, owner.name);
}

const explainOnFail = (name: string, onFail: string): string =>
  name === "stop"
    ? `on_fail = "${onFail}" would repeat the failed stop; use "fence", "block" or "ignore"`
    : 'on_fail = "demote" applies only to promote and to a monitor with role = "promoted"';

/**
 * Returns the reason why the settings of a non-recurring operation are invalid, or null if they are
 * valid.
 */
function explainSingle(operation: ParsedOperationTable, owner: string | undefined): string | null {
  const { interval, depth, role, start_delay, enabled, timeout, on_fail } = operation;
  if (interval) return "interval applies only to monitors; remove it";
  if (depth) return "depth applies only to monitors; remove it";
  if (role) return "role applies only to monitors; remove it";
  if (start_delay) return "start_delay applies only to monitors; remove it";
  if (enabled !== null) {
    return `enabled applies only to monitors; ${
      owner ?? "it"
    } needs its ${operation.name} operation`;
  }
  return timeout === null && on_fail === null ? 'it has no settings; add timeout = "60s"' : null;
}

function explainMonitor(operation: ParsedOperationTable, owner: Owner): string | null {
  const { interval, depth, role, timeout, on_fail, start_delay, enabled } = operation;
  if (depth) {
    return interval === null
      ? 'a monitor with a depth needs an interval, e.g. interval = "1m"'
      : null;
  }
  if (role) {
    return interval === null
      ? 'a monitor with a role needs an interval, e.g. interval = "11s"'
      : null;
  }
  if (interval && owner.monitor !== null) {
    return "the resource's monitor key already sets the interval; remove one of the two";
  }
  const isEmpty = [interval, timeout, on_fail, start_delay, enabled].every((each) => each === null);
  return isEmpty ? 'it has no settings; add timeout = "20s"' : null;
}

/**
 * Returns a message if the operation needs a promotable clone, but its resource is not in one.
 * Resource templates are not checked, because promotable and ordinary resources may share a
 * template.
 */
function explainRole(
  { directory }: ConfigValidationContext,
  { name, role }: ParsedOperationTable,
  owner: Owner,
): string | null {
  const isAboutRoles = role || name === "promote" || name === "demote";
  if (!isAboutRoles || owner.name === undefined || !directory.knowsAllNames) return null;
  if (directory.kindOf(owner.name) !== "resource" || directory.isPromotable(owner.name)) {
    return null;
  }
  return `${owner.name} is not promotable; put it in a [[clone]] with promotable = true`;
}

const keyOf = ({ name, depth, role }: ParsedOperationTable): string => `${name} ${depth} ${role}`;

const intervalKeyOf = (interval: number): string => `every ${interval}`;

function explainRepetition(
  operation: ParsedOperationTable,
  lines: ReadonlyMap<string, number>,
): string | null {
  const first = lines.get(keyOf(operation));
  return first === undefined
    ? null
    : `it is already defined on line ${first}; merge the two, or use a different depth for each`;
}

/**
 * Returns a message if another monitor has the same interval. Like Pacemaker, hb identifies
 * recurring operations by their intervals.
 */
function explainInterval(
  operation: ParsedOperationTable,
  { monitor }: Owner,
  lines: ReadonlyMap<string, number>,
): string | null {
  const { interval } = operation;
  if (!interval) return null;
  const isKey = !isDepthZeroMonitorWithoutRole(operation) && interval === monitor;
  const first = lines.get(intervalKeyOf(interval));
  if (first === undefined && !isKey) return null;
  const other = isKey ? "the monitor key" : `the monitor on line ${first}`;
  return `${other} already uses the interval ${formatMillis(interval)}; use ` +
    `"${formatMillis(interval + 1000)}"`;
}

function rememberLine(
  checking: ConfigValidationContext,
  operation: ParsedOperationTable,
  path: TomlPath,
  lines: Map<string, number>,
): void {
  if (operation.name === undefined) return;
  const line = checking.line(path);
  lines.set(keyOf(operation), line);
  if (operation.interval) lines.set(intervalKeyOf(operation.interval), line);
}

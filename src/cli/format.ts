/** Formats durations, resource locations and JSON for command output. */
import { toEscapedJson } from "../base/mod.ts";
import type { Millis, NodeName } from "../model/mod.ts";
import type { UnitView } from "../engine/node/mod.ts";

/** Formats data as indented JSON and splits it into lines. */
export const jsonLines = (data: unknown): readonly string[] => toEscapedJson(data, 2).split("\n");

/** Formats a duration, e.g. `40 ms`, `0.4 s` or `12 s`. */
export function formatDurationAsMsOrSeconds(length: Millis): string {
  if (length < 100) return `${Math.round(length)} ms`;
  const digits = length < 10_000 ? 1 : 0;
  return `${(length / 1000).toFixed(digits).replace(/\.0$/, "")} s`;
}

/**
 * Describes the new location of a resource, group or clone. Examples: `web now runs on n2 (vip,
 * nginx)` and `dbs is now promoted on n2`.
 */
export function describeNewResourceLocation(unit: UnitView, activeNode: NodeName): string {
  if (unit.clone?.promotable) return `${unit.name} is now promoted on ${activeNode}`;
  // A group runs without a timer that cannot start.
  const resources = unit.resources.filter(({ on }) =>
    !on.some((one) => one.node === activeNode && one.state !== "started" && one.lastFailure)
  );
  const members = formatGroupMembersInParentheses({ ...unit, resources });
  return `${unit.name} now runs on ${activeNode}${members}`;
}

/**
 * Formats a group's members as a suffix, such as ` (vip, nginx)`. Returns an empty string for a
 * clone or a standalone resource.
 */
export const formatGroupMembersInParentheses = (unit: UnitView): string =>
  unit.isGroup && unit.clone === null ? ` (${unit.resources.map(({ id }) => id).join(", ")})` : "";

/** Health checks in the status: a line for each, and a warning for each problem. */
import type { CheckStatus, NodeName, ResourceId } from "../model/mod.ts";
import type { Snapshot } from "../node/mod.ts";
import { type Warning, warning } from "./document.ts";
import type { Screen, Section } from "./section.ts";
import { everywhere, namesUp } from "./standing.ts";

interface ActiveCheck extends CheckStatus {
  readonly resource: ResourceId;
  readonly node: NodeName;
}

/** The checks of online nodes. The last report of an offline node is out of date. */
export function activeChecks(snapshot: Snapshot): readonly ActiveCheck[] {
  const online = namesUp(snapshot);
  return everywhere(snapshot).flatMap(({ resource, here: { node, check } }) =>
    check !== undefined && online.has(node) ? [{ ...check, resource: resource.id, node }] : []
  );
}

export const CHECK_PHRASES = {
  passing: "Health check passed",
  failing: "Health check failed",
  unknown: "Cannot run health check",
} as const;

const COLORS = { pending: "yellow", passing: "green", failing: "red", unknown: "yellow" } as const;

export const healthChecks = ({ document, paint }: Pick<Screen, "document" | "paint">): Section => ({
  title: "Health Checks",
  lines: activeChecks(document.snapshot).map(({ resource, node, name, state, detail }) =>
    `  * ${resource} on ${node}: ${name} ${paint(state, COLORS[state])} (${detail})`
  ),
});

export const warnOfHealthChecks = (snapshot: Snapshot): readonly Warning[] =>
  activeChecks(snapshot).flatMap(({ resource, node, name, state, detail }) =>
    state === "failing" || state === "unknown"
      ? [warning(`${CHECK_PHRASES[state]}: ${name} of ${resource} on ${node}: ${detail}`)]
      : []
  );

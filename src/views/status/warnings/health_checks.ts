/**
 * Shows health checks in the cluster status: one line per check, and a warning for each problem.
 */
import {
  allowsReaction,
  type Condition,
  conditionOf,
  formatUtcTime,
  type HealthCheckStatus,
  isHealthCheckFailing,
  type NodeName,
  type ResourceId,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, ResourceStatusOnNode } from "../../../engine/node/mod.ts";
import type { StatusRenderInput, StatusSection } from "../text/section.ts";
import { joinWithAnd } from "../format.ts";
import { type SharedPageError, sharedPageErrorOf } from "./page_errors.ts";
import { allReportedResources, upNodeNames } from "../queries.ts";

interface ActiveCheck extends HealthCheckStatus {
  readonly resource: ResourceId;
  readonly node: NodeName;
}

/**
 * Returns the health checks that online nodes report. Offline nodes are skipped, because their last
 * report is out of date.
 */
export function healthCheckStatesOnOnlineNodes(
  snapshot: ClusterStatusSnapshot,
): readonly ActiveCheck[] {
  const online = upNodeNames(snapshot);
  return allReportedResources(snapshot).flatMap(({ resource, here: { node, check } }) =>
    check !== undefined && online.has(node) ? [{ ...check, resource: resource.id, node }] : []
  );
}

export const HEALTH_CHECK_STATE_PHRASES = {
  passing: "Health check passed",
  failing: "Health check failed",
  unknown: "Cannot run health check",
} as const;

const COLORS = { pending: "yellow", passing: "green", failing: "red", unknown: "yellow" } as const;

export const healthChecksSection = (
  { document, paint }: Pick<StatusRenderInput, "document" | "paint">,
): StatusSection => ({
  title: "Health Checks",
  lines: healthCheckStatesOnOnlineNodes(document.snapshot).map((
    { resource, node, name, state, detail },
  ) => `  * ${resource} on ${node}: ${name} ${paint(state, COLORS[state])} (${detail})`),
});

export function warnOfFailingHealthChecks(
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] {
  const online = upNodeNames(snapshot);
  return snapshot.units.flatMap(({ resources }) =>
    resources.flatMap((resource) => {
      const reports = resource.on.filter(({ node }) => online.has(node));
      const shared = sharedPageErrorOf(resource, snapshot);
      return reports.flatMap((here) => warnOfCheck(resource.id, here, reports, shared) ?? []);
    })
  );
}

/**
 * Returns a warning if the resource's health check fails or cannot run on the node that `here`
 * describes. Returns null otherwise.
 * @param all the resource's state on every online node.
 */
function warnOfCheck(
  id: ResourceId,
  here: ResourceStatusOnNode,
  all: readonly ResourceStatusOnNode[],
  shared: SharedPageError | null,
): Condition | null {
  const { node, check, promoted } = here;
  if (check?.frequentError !== undefined) {
    const text = `Health check fails often: ${check.name} of ${id} on ${node}: ` +
      `${check.frequentError} for many requests. No node does better, so check the backends`;
    return conditionOf("check_failing", text, { node, resource: id });
  }
  if (check?.state === "failing" || check?.state === "unknown") {
    const text = `${
      HEALTH_CHECK_STATE_PHRASES[check.state]
    }: ${check.name} of ${id} on ${node}: ${check.detail}`;
    const isServed = all.some((one) => one.check?.state === "passing" && one.promoted === promoted);
    if (check.reaction === "hold" && isServed) {
      const held = `${text}. The fault has followed the virtual IP, so hb waits before it moves ` +
        "the address again";
      return check.symptom === "busy"
        ? conditionOf("check_failing", held, { node, resource: id })
        : conditionOf("check_failing_everywhere", held, { resource: id });
    }
    if (!isHealthCheckFailing(here) || isServed) {
      const code = check.state === "failing" ? "check_failing" : "check_cannot_run";
      const isHeldBack = check.symptom === "busy" && !allowsReaction(check, "move");
      const advice = isHeldBack ? `.${adviceOnPatience(id)}` : shared ? `. ${shared.advice}` : "";
      return conditionOf(code, text + advice, { node, resource: id });
    }
    if (shared !== null) {
      // Each node yields the same text, so the status and the alert have one warning for all.
      return conditionOf(
        "check_failing_everywhere",
        `${HEALTH_CHECK_STATE_PHRASES.failing}: ${check.name} of ${id} on ` +
          `${joinWithAnd(shared.nodes)}: HTTP status ${shared.status}. It passes on no node, so ` +
          `${id} keeps running.${nextAttempt(all)} ${shared.advice}`,
        { resource: id },
      );
    }
    return conditionOf(
      "check_failing_everywhere",
      `${text}. It passes on no node, so ${id} keeps running.` +
        (allowsReaction(check, "move")
          ? `${nextAttempt(all)} To try the other nodes now, run: hb cleanup ${id}`
          : check.symptom === "busy" || check.symptom === "flaky"
          ? adviceOnPatience(id)
          : " hb recovers it if this lasts"),
      { resource: id },
    );
  }
  return null;
}

const adviceOnPatience = (id: ResourceId): string =>
  " Check its limits and its backends. hb cuts no connection for this, unless you set " +
  `resource.${id}.check.fall`;

function nextAttempt(all: readonly ResourceStatusOnNode[]): string {
  const times = all.flatMap(({ retry }) =>
    retry?.cause === "check" && retry.stage === "waiting" ? retry.dueAt ?? [] : []
  );
  return times.length === 0
    ? ""
    : ` Next recovery attempt at ${formatUtcTime(Math.min(...times))}.`;
}

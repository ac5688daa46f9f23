/**
 * Tests new and changed health checks before a node votes to accept a new configuration.
 *
 * A check with a typo would mark a healthy service as failed. So each node first runs the check
 * against the instances that it runs, and rejects the configuration unless the check passes.
 *
 * If a failure proves nothing about the new check, the node only warns. For example, the current
 * check may be failing too. Otherwise, hb would refuse a rollback during the outage that the
 * rollback should end.
 *
 * The trial is part of the vote, so every command that changes the configuration gets it.
 */
import * as v from "valibot";
import { type Executor, resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import {
  type ChangedHealthCheck,
  changedHealthChecks,
  configuredVipAddresses,
} from "../../config/mod.ts";
import {
  brandedNameSchema,
  healthCheckDisplayName,
  type HealthCheckResult,
  type Infer,
  type Instant,
  type ResourceId,
  type ResourceReport,
  truncateWithEllipsis,
  WHOLE_NUMBER_SCHEMA,
} from "../../model/mod.ts";
import type { ConfigActivationStateMachine } from "./config_change.ts";
import type { ChangedHealthCheckToTest } from "./config_io.ts";
import { parseProposedConfig } from "./proposed_config.ts";

const PROPOSED_HEALTH_CHECK_RESULT_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  name: v.string(),
  verdict: v.picklist(["passed", "failed", "unknown"]),
  detail: v.string(),
  /**
   * The reason for accepting a new configuration although this health check did not pass its test
   * run. Null if the check passed, or if there is no such reason and the configuration is rejected.
   */
  excuse: v.nullable(
    v.picklist(["inconclusive", "altersService", "unmanaged", "alreadyFailing", "forced"]),
  ),
});
export interface ProposedHealthCheckResult
  extends Infer<typeof PROPOSED_HEALTH_CHECK_RESULT_SCHEMA> {}

/**
 * One node's results from testing the changed health checks, with rejections first. Only the first
 * few are listed, because a change to a resource template can affect thousands of checks.
 */
export const PROPOSED_HEALTH_CHECKS_REPORT_SCHEMA = v.object({
  results: v.array(PROPOSED_HEALTH_CHECK_RESULT_SCHEMA),
  omitted: WHOLE_NUMBER_SCHEMA,
});
export interface ProposedHealthChecksReport
  extends Infer<typeof PROPOSED_HEALTH_CHECKS_REPORT_SCHEMA> {}

const MAX_RESULTS = 8;
const MAX_TEXT = 200;

export const isProposedHealthCheckRejected = (
  { verdict, excuse }: ProposedHealthCheckResult,
): boolean => verdict !== "passed" && excuse === null;

export interface ProposedHealthCheckContext {
  readonly change: ConfigActivationStateMachine;
  readonly executor: Executor;
  readonly runtimeSettings: { readonly unmanaged: { here(id: ResourceId): boolean } };
}

interface PlannedTrial extends ChangedHealthCheckToTest, ChangedHealthCheck {
  /**
   * The state of the health check that the resource has in the active configuration. Null if it has
   * no health check.
   */
  readonly current: NonNullable<ResourceReport["check"]>["state"] | null;
  readonly isUnmanaged: boolean;
}

/**
 * Returns the new or changed health checks that this node can test. It can test a check if it runs
 * the check's resource, in the role to which the check applies.
 * @param text the proposed cluster.toml.
 */
export function selectTestableHealthChecks(
  text: string,
  { change, executor, runtimeSettings }: ProposedHealthCheckContext,
  now: Instant,
): readonly PlannedTrial[] {
  const running = Object.entries(executor.changesSince(0, now).resources)
    .filter(([, report]) => isTestable(report));
  const config = running.length === 0 ? null : parseProposedConfig(text);
  if (config === null) return [];
  const instances = Map.groupBy(
    running,
    ([id]) => resourceIdWithoutInstanceNumber(id as ResourceId),
  );
  const virtualIps = configuredVipAddresses(config);
  return changedHealthChecks(change.active.config, config).flatMap((changed) => {
    const { resource, check: { role } } = changed;
    const report = instances.get(resource)?.map(([, report]) => report)
      .find(({ promoted }) => role === undefined || promoted === (role === "promoted"));
    if (report === undefined) return [];
    const current = stateOfActiveCheck(report);
    return [{
      ...changed,
      virtualIps,
      current,
      isUnmanaged: runtimeSettings.unmanaged.here(resource),
    }];
  });
}

/**
 * Returns the state of the resource's current health check. A check that has no result yet counts
 * as failing in two cases: the resource's start is waiting for it, or it has failed on this node
 * before.
 */
function stateOfActiveCheck({ check, busy, retry }: ResourceReport): PlannedTrial["current"] {
  const isOverdue = check?.state === "pending" && (busy !== null || retry?.cause === "check");
  return isOverdue ? "failing" : check?.state ?? null;
}

/**
 * Returns true if the resource is in a state in which a new health check can be tested against it.
 * This is the case if it is started and idle, or if its current health check is failing or has no
 * result yet.
 */
const isTestable = ({ state, busy, check }: ResourceReport): boolean =>
  check?.state === "failing" || check?.state === "pending" ||
  (state === "started" && (busy === null || busy === "notify"));

/**
 * Decides from the test runs of the changed health checks whether this node must reject the
 * proposed configuration. Returns the decision for each check, with rejections first.
 * @param results one result for each element of `trials`, in the same order.
 */
export function evaluateProposedHealthChecks(
  trials: readonly PlannedTrial[],
  results: readonly HealthCheckResult[],
  isForced: boolean,
): ProposedHealthChecksReport {
  const judged = trials.map((trial, index): ProposedHealthCheckResult => {
    const result = results[index] ?? NOT_RUN;
    return {
      resource: trial.resource,
      name: truncateWithEllipsis(healthCheckDisplayName(trial.check), MAX_TEXT),
      verdict: result.verdict,
      detail: truncateWithEllipsis(result.detail, MAX_TEXT),
      excuse: result.verdict === "passed"
        ? null
        : excuseFor(trial, result) ?? (isForced ? "forced" : null),
    };
  });
  const rank = (one: ProposedHealthCheckResult): number =>
    isProposedHealthCheckRejected(one) ? 0 : one.verdict !== "passed" ? 1 : 2;
  return {
    results: judged.toSorted((one, other) => rank(one) - rank(other)).slice(0, MAX_RESULTS),
    omitted: Math.max(0, judged.length - MAX_RESULTS),
  };
}

const NOT_RUN: HealthCheckResult = {
  verdict: "unknown",
  cause: "cancelled",
  detail: "it did not run",
};

function excuseFor(
  { altersService, isUnmanaged, current }: PlannedTrial,
  { verdict, cause }: HealthCheckResult,
): ProposedHealthCheckResult["excuse"] {
  if (cause === "exhausted" || cause === "cancelled") return "inconclusive";
  const isNoWorse = current === "failing" ||
    (current === "unknown" && verdict === "unknown");
  if (isNoWorse) return "alreadyFailing";
  // "unknown" means that the new health check could not run, for example because its program, user
  // or CA file is missing. Returning null rejects the configuration. The exceptions below, for a
  // changed service or an unmanaged resource, do not apply to such a check.
  if (verdict === "unknown") return null;
  return altersService ? "altersService" : isUnmanaged ? "unmanaged" : null;
}

export const describeProposedHealthCheckResult = (
  { resource, name, verdict, detail }: ProposedHealthCheckResult,
): string =>
  `the new health check of ${resource} (${name}) ` +
  `${verdict === "unknown" ? "has no result" : verdict}: ${detail}`;

/**
 * Returns the message that rejects a new configuration because one of its health checks failed a
 * test run. Returns null if no check causes a rejection.
 */
export function proposedHealthCheckRejectionReason(
  { results }: ProposedHealthChecksReport,
): string | null {
  const [first, ...others] = results.filter(isProposedHealthCheckRejected);
  if (first === undefined) return null;
  const more = others.map(({ resource }) => resource).join(", ");
  return `${describeProposedHealthCheckResult(first)}${
    more && ` (also rejected: ${more})`
  }. Correct the check, or ` +
    "add --force";
}

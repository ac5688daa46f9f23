/**
 * A health check is unproven if a configuration change added or altered it, and it has not passed
 * since. Its failure is more likely a typing error than a fault of the service, so it only warns.
 *
 * The check is proven by its first pass on this node. A node that does not run the resource also
 * accepts a pass on a peer with the same configuration, so that the check acts after a failover.
 */
import { isEquivalentCheck } from "../../../config/mod.ts";
import type { HealthCheck, HealthCheckResult, ResourceReport } from "../../../model/mod.ts";
import { type ExecutorResourceState, updateVerdict } from "../resource_record.ts";

const isImplied = (proven: HealthCheck | null, check: HealthCheck | undefined): boolean =>
  check === undefined || check === proven || isEquivalentCheck(proven ?? undefined, check);

export const isUnproven = ({ verdict, config }: ExecutorResourceState): boolean =>
  !isImplied(verdict.proven, config?.check);

/** A service that had already failed its previous check is not known to work. */
export const onlyWarns = (record: ExecutorResourceState): boolean =>
  isUnproven(record) && record.verdict.failure === null && !record.verdict.failsResource;

export const asWarning = (result: HealthCheckResult): HealthCheckResult => ({
  ...result,
  detail: `the changed check has never passed, so it only warns: ${result.detail}`,
});

/** Records a pass of the configured check. Returns true if the check was unproven. */
export const prove = (record: ExecutorResourceState): boolean =>
  isUnproven(record) &&
  updateVerdict(record, { kind: "proven", check: record.config?.check ?? null });

/** Like `prove`, for the report of a peer with the same configuration. */
export const proveByPeer = (record: ExecutorResourceState, { check }: ResourceReport): boolean =>
  record.verdict.status === null && check?.state === "passing" && prove(record);

/** The saved state omits `provenCheck` if it equals this check. */
export const defaultProvenCheck = (
  { runningAs, config }: ExecutorResourceState,
): HealthCheck | null => (runningAs ?? config)?.check ?? null;

export const mustSaveProvenCheck = (record: ExecutorResourceState): boolean =>
  JSON.stringify(record.verdict.proven) !== JSON.stringify(defaultProvenCheck(record)) &&
  (record.runningAs !== null || isUnproven(record));

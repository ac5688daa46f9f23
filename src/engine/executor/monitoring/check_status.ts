/** The status of a resource's health check, as this node reports it. */
import {
  type Event,
  type HealthCheckStatus,
  MAX_SENT_EXPLANATION_LENGTH,
  type ResourceReport,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import { type ExecutorResourceState, pendingActionOf, updateVerdict } from "../resource_record.ts";
import { type Episode, isFailing } from "./check_verdict.ts";

/** The released spellings on the wire. */
const CHECK_FAULTS: Readonly<Record<Episode, ResourceReport["checkFault"]>> = {
  alive: "wrongResponse",
  dead: "noResponse",
  neverReady: "sinceStart",
  overdue: "persistent",
};

/** Stores the status of a resource's health check. Returns an event if a problem begins or ends. */
export function recordHealthCheckStatus(
  record: ExecutorResourceState,
  status: HealthCheckStatus,
): readonly Event[] {
  const before = record.verdict.status?.state ?? "pending";
  const { state } = status;
  const name = truncateWithEllipsis(status.name, MAX_SENT_EXPLANATION_LENGTH);
  const detail = truncateWithEllipsis(status.detail, MAX_SENT_EXPLANATION_LENGTH);
  const error = status.frequentError &&
    { frequentError: truncateWithEllipsis(status.frequentError, MAX_SENT_EXPLANATION_LENGTH) };
  const keepsEpisode = isDemotedForRestart(record);
  updateVerdict(record, {
    kind: "status",
    status: { ...status, name, detail, ...error },
    keepsEpisode,
  });
  const isRoutine = state === "pending" || (state === "passing" && before === "pending");
  return isRoutine || state === before
    ? []
    : [{ kind: "healthCheck", resource: record.id, check: name, state, detail }];
}

export function reportedVerdict(
  record: ExecutorResourceState,
): Pick<ResourceReport, "check" | "checkFault" | "outdoes" | "checkErrors"> {
  const { status, episode, outdoes, errors } = record.verdict;
  const showsFault = isFailing(record.verdict) || pendingActionOf(record) === "stop" ||
    isDemotedForRestart(record);
  return {
    ...status && { check: status },
    ...showsFault && episode && { checkFault: CHECK_FAULTS[episode] },
    ...status && isCompared(record) && { outdoes, checkErrors: errors },
  };
}

/**
 * One of several primaries is demoted before its restart, so its check's episode must outlast the
 * demotion. A single primary hands over first, and is checked again as a replica.
 */
const isDemotedForRestart = (record: ExecutorResourceState): boolean =>
  (record.clone?.promoted?.max ?? 0) > 1 &&
  (record.promoted ? pendingActionOf(record) === "demote" : wasJustDemoted(record));

export const wasJustDemoted = ({ history }: ExecutorResourceState): boolean =>
  history.findLast(({ action }) => action !== "monitor")?.action === "demote";

/** True if the health check tests this instance, and the clone has others to compare it with. */
export const isCompared = ({ clone, config, verdict }: ExecutorResourceState): boolean =>
  !verdict.isUntested && clone !== null && !clone.unique && clone.max > 1 &&
  config?.check?.role === undefined;

/**
 * A page error is an HTTP status that a working server may send: a login prompt, or the answer of a
 * site without a home page. A lost site looks alike, so hb keeps the alarm, and only prints the
 * command with which an administrator accepts the status.
 */
import { shellCommand } from "../../../base/mod.ts";
import type { ClusterStatusSnapshot, ResourceView } from "../../../engine/node/mod.ts";
import { type NodeName, stripInstanceSuffix } from "../../../model/mod.ts";
import { upNodeNames } from "../queries.ts";

export const PAGE_ERRORS: readonly number[] = [401, 403, 404];

export function commandToAccept(resource: string, statuses: readonly number[]): string {
  const key = `resource.${stripInstanceSuffix(resource)}.check.status`;
  return shellCommand(["hb", "set", key, `[${statuses.join()}]`]);
}

/** Reads the status from the text of a result, because older nodes report nothing else. */
function pageErrorIn(text: string): number | undefined {
  return PAGE_ERRORS.find((status) => text.includes(`HTTP status ${status}`));
}

/**
 * Returns null unless the check has failed on a page error, and would pass if it accepted that.
 * @param accepted see `acceptedStatusesOf`.
 */
export function adviseOnPageError(
  resource: string,
  accepted: readonly number[] | undefined,
  detail: string,
): string | null {
  const status = pageErrorIn(detail);
  if (status === undefined || accepted === undefined || accepted.includes(status)) return null;
  return `If the page should answer with ${status}, run: ` +
    commandToAccept(resource, [...accepted, status]);
}

export interface SharedPageError {
  readonly status: number;
  /** Includes the nodes on which hb has stopped the resource for this error. */
  readonly nodes: readonly NodeName[];
  readonly advice: string;
}

/** Returns the page error that fails the check on every online node which runs it. */
export function sharedPageErrorOf(
  { id, on, acceptedStatuses }: ResourceView,
  snapshot: ClusterStatusSnapshot,
): SharedPageError | null {
  if (acceptedStatuses === undefined) return null;
  const online = upNodeNames(snapshot);
  const reports = on.filter(({ node }) => online.has(node));
  const checks = reports.flatMap(({ check }) => check ?? []);
  const detail = checks[0]?.detail ?? "";
  const [status, advice] = [pageErrorIn(detail), adviseOnPageError(id, acceptedStatuses, detail)];
  const isShared = checks.every((check) =>
    (check.state === "failing" || check.isStarting) && check.symptom !== "flaky" &&
    pageErrorIn(check.detail) === status
  );
  if (status === undefined || advice === null || !isShared) return null;
  const affected = reports.filter(({ check, retry, lastFailure }) =>
    check !== undefined ||
    (retry?.cause === "check" && pageErrorIn(lastFailure?.reason ?? "") === status)
  );
  return { status, nodes: affected.map(({ node }) => node), advice };
}

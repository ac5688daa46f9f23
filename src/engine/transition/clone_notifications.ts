/**
 * Tracks clone notifications (`notify = true`) from one plan to the next. The scheduler does not
 * know which notifications were already sent. The DC therefore records the pre-notifications that
 * it has sent and the post-notifications that it must still send.
 */
import type { NodeName, NodeReport, ResourceId } from "../../model/mod.ts";
import {
  type PlannedAction,
  type PlannedActionId,
  prerequisitesOf,
  type TransitionPlan,
} from "../scheduler/mod.ts";

/** Returns a node's reported resources, or null if it has no current report. */
export type NodeResourceReportLookup = (node: NodeName) => NodeReport["resources"] | null;
/** Whether the DC has sent the node an action for the resource and still awaits the result. */
export type InFlightActionPredicate = (resource: ResourceId, node: NodeName) => boolean;

interface PendingPostNotification {
  readonly notice: PlannedAction;
  /** The operations whose completion this post-notification announces. */
  readonly operations: PlannedAction[];
  isSent: boolean;
}

interface SentPreNotification {
  readonly notice: PlannedAction;
  /**
   * The announced operations that have started since this pre-notification was sent. An operation
   * that runs a second time needs a new notification.
   */
  readonly operations: PlannedAction[];
}

export class CloneNotificationTracker {
  /** The pre-notifications that were sent, with their content. */
  readonly #sentPre = new Map<PlannedActionId, SentPreNotification>();
  readonly #pendingPost = new Map<PlannedActionId, PendingPostNotification>();

  /**
   * Adjusts the clone notifications in a plan. Removes notifications that were already sent, and
   * adds the post-notifications that are now due. If a resource has a pending post-notification,
   * its other actions must wait.
   */
  prepare(
    transition: TransitionPlan,
    reportOf: NodeResourceReportLookup,
    isUnderWay: InFlightActionPredicate,
  ): TransitionPlan {
    this.#forget(transition, reportOf, isUnderWay);
    if (this.#sentPre.size === 0 && this.#pendingPost.size === 0) return transition;
    const delivered = new Set(
      transition.actions.filter((action) =>
        this.#wasSent(action) && !isUnderWay(action.resource, action.node)
      ).map(({ id }) => id),
    );
    // Find the resources with a pending post-notification, because their other actions must wait
    // for it. Do not wait if the DC has no current report from one of the nodes involved.
    const owing = new Set(
      [...this.#pendingPost.values()].filter(({ notice, operations }) =>
        [notice, ...operations].every(({ node }) => reportOf(node) !== null)
      ).map(({ notice }) => notice.resource),
    );
    const rest = transition.actions.filter(({ id }) =>
      !delivered.has(id) && !this.#pendingPost.has(id)
    )
      .map((action) => ({
        ...action,
        after: action.after.filter((id) => !delivered.has(id)),
        waits: action.waits || owing.has(action.resource),
      }));
    const due = [...this.#pendingPost.values()].filter(({ notice, operations, isSent }) =>
      !isSent && reportOf(notice.node) !== null &&
      !operations.some((one) => isOpen(one, reportOf, isUnderWay))
    );
    return { ...transition, actions: [...due.map(({ notice }) => notice), ...rest] };
  }

  /**
   * Records the actions that the DC has just sent, in order to track their clone notifications.
   * Pass the scheduler's unmodified plan as the second argument, not the result of `prepare`.
   */
  begin(begun: readonly PlannedAction[], { actions }: TransitionPlan): void {
    const byId = new Map(actions.map((action) => [action.id, action]));
    const notices = actions.filter(isPostNotification);
    for (const action of begun) {
      const owed = this.#pendingPost.get(action.id);
      if (owed !== undefined) owed.isSent = true;
      else if (isPreNotification(action)) {
        this.#sentPre.set(action.id, { notice: action, operations: [] });
      } else {
        this.#recordAnnounced(action);
        this.#queuePost(action, notices, byId);
      }
    }
  }

  #recordAnnounced(operation: PlannedAction): void {
    for (const { notice, operations } of this.#sentPre.values()) {
      const isAnnounced = notice.resource === operation.resource &&
        notice.meta["notify_operation"] === operation.kind;
      if (isAnnounced) operations.push(operation);
    }
  }

  #queuePost(
    operation: PlannedAction,
    notices: readonly PlannedAction[],
    byId: ReadonlyMap<PlannedActionId, PlannedAction>,
  ): void {
    for (const notice of notices) {
      if (notice.meta["notify_operation"] !== operation.kind) continue;
      if (
        notice.resource !== operation.resource || !prerequisitesOf(notice, byId).has(operation.id)
      ) continue;
      const known = this.#pendingPost.get(notice.id);
      this.#pendingPost.set(notice.id, {
        notice: { ...notice, after: [], waits: false },
        operations: [...known?.operations ?? [], operation],
        isSent: false,
      });
    }
  }

  #wasSent(action: PlannedAction): boolean {
    const sent = this.#sentPre.get(action.id);
    return sent !== undefined && contentOf(sent.notice) === contentOf(action);
  }

  #forget(
    { actions }: TransitionPlan,
    reportOf: NodeResourceReportLookup,
    isUnderWay: InFlightActionPredicate,
  ): void {
    const planned = new Set(actions.map(({ id }) => id));
    for (const [id, { operations }] of this.#sentPre) {
      const hasEnded = operations.some((one) => !isOpen(one, reportOf, isUnderWay));
      if (hasEnded || !planned.has(id)) this.#sentPre.delete(id);
    }
    for (const [id, { notice, operations, isSent }] of this.#pendingPost) {
      const delivered = isSent && !isUnderWay(notice.resource, notice.node);
      const over = !operations.some((one) => isOpen(one, reportOf, isUnderWay));
      const failed = operations.every(({ kind, resource, node }) => {
        const report = reportOf(node)?.[resource];
        return report === undefined || !hasTakenEffect(kind, report);
      });
      const reports = reportOf(notice.node);
      const inactive = reports !== null && isInactive(reports[notice.resource]);
      if (delivered || (over && (failed || inactive))) this.#pendingPost.delete(id);
    }
  }
}

/** Whether the clone instance is stopped or missing, so that it cannot be notified. */
const isInactive = (report: NodeReport["resources"][ResourceId] | undefined): boolean =>
  report === undefined || (report.state === "stopped" && report.busy === null);

const isPreNotification = ({ kind, meta }: PlannedAction): boolean =>
  kind === "notify" && meta["notify_type"] === "pre";
const isPostNotification = ({ kind, meta }: PlannedAction): boolean =>
  kind === "notify" && meta["notify_type"] === "post";

const contentOf = ({ meta }: PlannedAction): string => JSON.stringify(meta);

/**
 * True if the operation's result is not known yet. The operation may still be running, or its node
 * may be unreachable. A node that has returned must first probe the resource.
 */
function isOpen(
  { resource, node }: PlannedAction,
  reportOf: NodeResourceReportLookup,
  isUnderWay: InFlightActionPredicate,
): boolean {
  const reports = reportOf(node);
  if (reports === null || isUnderWay(resource, node)) return true;
  const report = reports[resource];
  return report !== undefined &&
    (report.state === "unknown" || (report.busy !== null && report.busy !== "notify"));
}

/** Whether the report shows that the operation has taken effect. */
function hasTakenEffect(
  kind: PlannedAction["kind"],
  { state, promoted }: NodeReport["resources"][ResourceId],
): boolean {
  switch (kind) {
    case "start":
      return state === "started";
    case "stop":
      return state === "stopped";
    case "promote":
      return state === "started" && promoted;
    case "demote":
      return !promoted;
    default:
      return true;
  }
}

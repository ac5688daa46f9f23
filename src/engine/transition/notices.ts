/**
 * Tracks clone notifications (`notify = true`) across plans. Each new plan contains all of them, so
 * the DC remembers which pre-notifications it has sent and which post-notifications are still due.
 */
import type { NodeName, NodeReport, ResourceId } from "../../model/mod.ts";
import { type Action, type ActionId, allBefore, type Transition } from "../scheduler/mod.ts";

/** Returns a node's reported resources, or null if it has no current report. */
export type ReportOf = (node: NodeName) => NodeReport["resources"] | null;
/** Whether the node has an outstanding order for the resource. */
export type IsUnderWay = (resource: ResourceId, node: NodeName) => boolean;

interface Owed {
  readonly notice: Action;
  /** The operations that the notification reports on. */
  readonly operations: Action[];
  isSent: boolean;
}

interface SentPreNotification {
  readonly notice: Action;
  /** The announced operations that have begun. A repetition of one needs a new notification. */
  readonly operations: Action[];
}

export class Notices {
  /** The pre-notifications that were sent, with their content. */
  readonly #given = new Map<ActionId, SentPreNotification>();
  readonly #owed = new Map<ActionId, Owed>();

  /**
   * Removes the notifications that were already sent from the plan, and adds the post-notifications
   * that are due. A resource's other actions wait for its pending post-notifications.
   */
  prepare(transition: Transition, reportOf: ReportOf, isUnderWay: IsUnderWay): Transition {
    this.#forget(transition, reportOf, isUnderWay);
    if (this.#given.size === 0 && this.#owed.size === 0) return transition;
    const said = new Set(
      transition.actions.filter((action) =>
        this.#isGiven(action) && !isUnderWay(action.resource, action.node)
      ).map(({ id }) => id),
    );
    // A node without a current report does not delay the others.
    const owing = new Set(
      [...this.#owed.values()].filter(({ notice, operations }) =>
        [notice, ...operations].every(({ node }) => reportOf(node) !== null)
      ).map(({ notice }) => notice.resource),
    );
    const rest = transition.actions.filter(({ id }) => !said.has(id) && !this.#owed.has(id))
      .map((action) => ({
        ...action,
        after: action.after.filter((id) => !said.has(id)),
        waits: action.waits || owing.has(action.resource),
      }));
    const due = [...this.#owed.values()].filter(({ notice, operations, isSent }) =>
      !isSent && reportOf(notice.node) !== null &&
      !operations.some((one) => isOpen(one, reportOf, isUnderWay))
    );
    return { ...transition, actions: [...due.map(({ notice }) => notice), ...rest] };
  }

  /**
   * Records the dispatched actions. The plan must be the original one, not the result of `prepare`.
   */
  begin(begun: readonly Action[], { actions }: Transition): void {
    const byId = new Map(actions.map((action) => [action.id, action]));
    const notices = actions.filter(isAfter);
    for (const action of begun) {
      const owed = this.#owed.get(action.id);
      if (owed !== undefined) owed.isSent = true;
      else if (isBefore(action)) this.#given.set(action.id, { notice: action, operations: [] });
      else {
        this.#recordAnnounced(action);
        this.#owe(action, notices, byId);
      }
    }
  }

  #recordAnnounced(operation: Action): void {
    for (const { notice, operations } of this.#given.values()) {
      const isAnnounced = notice.resource === operation.resource &&
        notice.meta["notify_operation"] === operation.kind;
      if (isAnnounced) operations.push(operation);
    }
  }

  #owe(
    told: Action,
    notices: readonly Action[],
    byId: ReadonlyMap<ActionId, Action>,
  ): void {
    for (const notice of notices) {
      if (notice.meta["notify_operation"] !== told.kind) continue;
      if (notice.resource !== told.resource || !allBefore(notice, byId).has(told.id)) continue;
      const known = this.#owed.get(notice.id);
      this.#owed.set(notice.id, {
        notice: { ...notice, after: [], waits: false },
        operations: [...known?.operations ?? [], told],
        isSent: false,
      });
    }
  }

  #isGiven(action: Action): boolean {
    const sent = this.#given.get(action.id);
    return sent !== undefined && sayingOf(sent.notice) === sayingOf(action);
  }

  #forget({ actions }: Transition, reportOf: ReportOf, isUnderWay: IsUnderWay): void {
    const planned = new Set(actions.map(({ id }) => id));
    for (const [id, { operations }] of this.#given) {
      const hasEnded = operations.some((one) => !isOpen(one, reportOf, isUnderWay));
      if (hasEnded || !planned.has(id)) this.#given.delete(id);
    }
    for (const [id, { notice, operations, isSent }] of this.#owed) {
      const said = isSent && !isUnderWay(notice.resource, notice.node);
      const over = !operations.some((one) => isOpen(one, reportOf, isUnderWay));
      const failed = operations.every(({ kind, resource, node }) => {
        const report = reportOf(node)?.[resource];
        return report === undefined || !hasCome(kind, report);
      });
      const reports = reportOf(notice.node);
      const deaf = reports !== null && isDeaf(reports[notice.resource]);
      if (said || (over && (failed || deaf))) this.#owed.delete(id);
    }
  }
}

/** An instance that is not active cannot be notified. */
const isDeaf = (report: NodeReport["resources"][ResourceId] | undefined): boolean =>
  report === undefined || (report.state === "stopped" && report.busy === null);

const isBefore = ({ kind, meta }: Action): boolean =>
  kind === "notify" && meta["notify_type"] === "pre";
const isAfter = ({ kind, meta }: Action): boolean =>
  kind === "notify" && meta["notify_type"] === "post";

const sayingOf = ({ meta }: Action): string => JSON.stringify(meta);

/** Whether the result of the operation is still unknown. A node that returns must probe first. */
function isOpen(
  { resource, node }: Action,
  reportOf: ReportOf,
  isUnderWay: IsUnderWay,
): boolean {
  const reports = reportOf(node);
  if (reports === null || isUnderWay(resource, node)) return true;
  const report = reports[resource];
  return report !== undefined &&
    (report.state === "unknown" || (report.busy !== null && report.busy !== "notify"));
}

/** Whether the report shows that the operation has taken effect. */
function hasCome(
  kind: Action["kind"],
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

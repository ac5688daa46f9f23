/**
 * Creates the notifications of clones with `notify = true`. Every instance is notified before and
 * after an action. Pseudo actions enforce this order:
 *
 * 1. `pre`, the notifications, then `confirmed-pre`.
 * 2. The action itself, until it has finished.
 * 3. `post`, the notifications, then `confirmed-post`.
 */
import {
  type Clone,
  type GraphAction,
  type NotificationPseudoActions,
  ORDERING_FLAGS,
  type Primitive,
  primitivesOf,
  type Resource,
  type SchedulerNode,
  topLevelResourceOf,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addOrderingEdgeBetweenActions,
  findLatestResourceAction,
  findOrCreateResourceAction,
} from "../graph/mod.ts";
import {
  type CloneNotificationData,
  collectCloneNotificationData,
  isCloneNotificationTask,
  notificationMetaAttributes,
} from "./notification_facts.ts";

/**
 * Creates the pseudo actions that order a clone's notifications before and after an operation. They
 * are named pre, confirmed-pre, post and confirmed-post. Returns null if the resource does not use
 * notifications. Source: Pacemaker's pe__clone_notif_pseudo_ops.
 *
 * @param action the action that begins the operation. Null if fencing implies the operation, in
 * which case nothing is notified beforehand.
 * @param end the action that marks the operation as complete.
 */
export function createNotificationPseudoActions(
  working: WorkingSet,
  resource: Resource,
  operation: NotificationPseudoActions["operation"],
  action: GraphAction | null,
  end: GraphAction,
): NotificationPseudoActions | null {
  if (!resource.notify) return null;
  let pre: GraphAction | null = null;
  let preDone: GraphAction | null = null;
  if (action !== null) {
    pre = newNotificationPseudoAction(working, resource, operation, action, "pre");
    preDone = newNotificationPseudoAction(working, resource, operation, action, "confirmed-pre");
    pre.runnable = true;
    preDone.runnable = true;
    addOrderingEdgeBetweenActions(pre, preDone, ORDERING_FLAGS.optional);
    addOrderingEdgeBetweenActions(preDone, action, ORDERING_FLAGS.optional);
  }
  const post = newNotificationPseudoAction(working, resource, operation, end, "post");
  const postDone = newNotificationPseudoAction(working, resource, operation, end, "confirmed-post");
  post.runnable = end.runnable;
  postDone.runnable = end.runnable;
  addOrderingEdgeBetweenActions(end, post, ORDERING_FLAGS.impliesThen);
  addOrderingEdgeBetweenActions(post, postDone, ORDERING_FLAGS.impliesThen);
  if (preDone !== null) addOrderingEdgeBetweenActions(preDone, post, ORDERING_FLAGS.optional);
  return { operation, pre, preDone, post, postDone };
}

function newNotificationPseudoAction(
  working: WorkingSet,
  resource: Resource,
  operation: string,
  next: GraphAction,
  type: "pre" | "confirmed-pre" | "post" | "confirmed-post",
): GraphAction {
  const task = type === "pre" || type === "post" ? "notify" : "notified";
  const key = notificationKey(resource, type, next.task);
  const point = findOrCreateResourceAction(working, {
    resource,
    node: null,
    task,
    key,
    optional: next.optional,
  });
  point.pseudo = true;
  point.meta.set("notify_key_type", type);
  point.meta.set("notify_key_operation", next.task);
  point.meta.set("notify_type", type.endsWith("pre") ? "pre" : "post");
  point.meta.set("notify_operation", operation);
  return point;
}

const notificationKey = (resource: Resource, type: string, operation: string): string =>
  `${resource.id}_${type}_notify_${operation}_0`;

/**
 * Creates a clone's notify actions. Call this only after it is settled which of the clone's other
 * actions are required and runnable.
 */
export function createCloneNotifyActions(working: WorkingSet, clone: Clone): void {
  const { start, stop, promote, demote } = clone.notifications;
  for (const points of [start, stop, promote, demote]) {
    if (points === null) continue;
    const facts = collectCloneNotificationData(clone, true);
    if (facts.doing[points.operation].length > 0) require(points);
    notifyAll(
      { working, points, meta: notificationMetaAttributes(working, clone, facts) },
      clone,
      facts,
    );
  }
}

/** Notifies the other instances of a stop that fencing implies (pe__order_notifs_after_fencing). */
export function notifyAfterFencing(
  working: WorkingSet,
  stop: GraphAction,
  instance: Primitive,
  fencing: GraphAction,
): void {
  const points = createNotificationPseudoActions(working, instance, "stop", null, fencing);
  if (points === null) return;
  const meta = new Map([
    ["notify_stop_resource", instance.id],
    ["notify_stop_uname", stop.node?.name ?? ""],
  ]);
  notifyAll(
    { working, points, meta },
    topLevelResourceOf(instance),
    collectCloneNotificationData(instance, false),
  );
}

function require({ pre, preDone, post, postDone }: NotificationPseudoActions): void {
  for (const point of [pre, preDone, post, postDone]) if (point !== null) point.optional = false;
}

/**
 * The data needed to create the notify actions for one clone operation. `points` are the pseudo
 * actions between which they run, and `meta` holds their meta attributes.
 */
interface Notice {
  readonly working: WorkingSet;
  readonly points: NotificationPseudoActions;
  readonly meta: ReadonlyMap<string, string>;
}

function notifyAll(notice: Notice, resource: Resource, facts: CloneNotificationData): void {
  const { operation } = notice.points;
  // Skip the notifications if no clone instance performs the operation. Never skip them for a stop,
  // because fencing can stop instances without a stop action in the plan.
  const needless = operation !== "stop" && facts.doing[operation].length === 0;
  for (const instance of primitivesOf(resource)) {
    for (const action of instance.actions) {
      if (action.optional || action.node === null || !isCloneNotificationTask(action.task)) {
        continue;
      }
      for (const [name, value] of notice.meta) action.meta.set(name, value);
    }
    if (needless) continue;
    if (operation === "stop" || operation === "demote") notifyStopOrDemote(notice, instance);
    else notifyStartOrPromote(notice, instance);
  }
}

/**
 * Creates the notify actions that inform `instance` of a stop or demote in its clone. They run on
 * the nodes where `instance` is active. If `instance` is itself being stopped, it is not notified
 * after the stop.
 */
function notifyStopOrDemote(notice: Notice, instance: Primitive): void {
  if (instance.role === "stopped") return;
  const stop = findLatestResourceAction(instance, "stop", null);
  for (const node of instance.runningOn) {
    if (stop?.pseudo && node.unclean) continue;
    notifyBefore(notice, instance, node);
    if (notice.points.operation === "demote" || stop === null || stop.optional) {
      notifyAfter(notice, instance, node);
    }
  }
}

/**
 * Creates the notify actions that inform `instance` of a start or promote in its clone. They run on
 * the node to which `instance` is assigned. If `instance` is itself being started, it is not
 * notified before the start.
 */
function notifyStartOrPromote(notice: Notice, instance: Primitive): void {
  const node = instance.assignedTo;
  if (instance.nextRole === "stopped" || node === null) return;
  const start = findLatestResourceAction(instance, "start", null);
  if (notice.points.operation !== "start" || start === null || start.optional) {
    notifyBefore(notice, instance, node);
  }
  notifyAfter(notice, instance, node);
}

function notifyBefore(notice: Notice, instance: Primitive, node: SchedulerNode): void {
  const { pre, preDone } = notice.points;
  if (pre !== null && preDone !== null) newNotify(notice, instance, node, pre, preDone);
}

function notifyAfter(notice: Notice, instance: Primitive, node: SchedulerNode): void {
  const { post, postDone } = notice.points;
  newNotify(notice, instance, node, post, postDone);
  for (const action of instance.actions) {
    if (action.interval === 0 || action.task === "cancel") continue;
    addOrderingEdgeBetweenActions(postDone, action, ORDERING_FLAGS.optional);
  }
}

/** Creates a notify action, unless the node is offline or the pseudo action is unrunnable. */
function newNotify(
  { working, meta }: Notice,
  resource: Primitive,
  node: SchedulerNode,
  point: GraphAction,
  done: GraphAction,
): void {
  if (!node.online || !point.runnable) return;
  const type = point.meta.get("notify_type") ?? "";
  const key = notificationKey(resource, type, point.meta.get("notify_operation") ?? "");
  const { task, optional } = point;
  const notify = findOrCreateResourceAction(working, { resource, node, task, key, optional });
  for (const [name, value] of point.meta) {
    if (!notify.meta.has(name)) notify.meta.set(name, value);
  }
  for (const [name, value] of meta) notify.meta.set(name, value);
  addOrderingEdgeBetweenActions(point, notify, ORDERING_FLAGS.optional);
  addOrderingEdgeBetweenActions(notify, done, ORDERING_FLAGS.optional);
}

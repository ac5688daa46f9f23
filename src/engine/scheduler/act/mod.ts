/**
 * Creates every action that a plan may need. Most stay optional; `order/` decides which are
 * required.
 *
 *     before assignment   clearObsoleteFailcounts · scheduleActionsForConfigChanges
 *     each node           scheduleProbes · scheduleFencingAndShutdowns
 *     each resource       createResourceActions: role changes, monitors, migrations, and the
 *                         pseudo actions of groups and clones
 *     orphans             clearOrphanFailcounts
 *     the finished plan   createCloneNotifyActions
 *
 * Input: resources with `role`, `runningOn`, `nextRole` and `assignedTo`. Output: the graph's
 * actions.
 */
export { clearObsoleteFailcounts, clearOrphanFailcounts } from "./cleanup.ts";
export { scheduleActionsForConfigChanges } from "./config_change.ts";
export { createResourceActions } from "./create_actions.ts";
export { scheduleFencingAndShutdowns } from "./node_down.ts";
export { createCloneNotifyActions } from "./notifications.ts";
export { scheduleProbes } from "./probe.ts";

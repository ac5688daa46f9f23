/**
 * Creates every action that a plan may need. Most stay optional; `order/` decides which are
 * required.
 *
 *     before assignment   clearPastFailures · applyConfigChanges
 *     each node           scheduleProbes · scheduleFencingAndShutdowns
 *     each resource       createActions: role changes, monitors, migrations, and the
 *                         pseudo actions of groups and clones
 *     orphans             clearOrphanFailcounts
 *     the finished plan   createNotifications
 *
 * Input: resources with `role`, `runningOn`, `nextRole` and `assignedTo`. Output: the graph's
 * actions.
 */
export { clearOrphanFailcounts, clearPastFailures } from "./cleanup.ts";
export { applyConfigChanges } from "./config_change.ts";
export { createActions } from "./create_actions.ts";
export { scheduleFencingAndShutdowns } from "./node_down.ts";
export { createNotifications } from "./notifications.ts";
export { scheduleProbes } from "./probe.ts";

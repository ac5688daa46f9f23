/**
 * The output format of Pacemaker's crm_mon: rows as plain data, and their text renderer.
 *
 * `status/text/rows.ts` builds the rows from the snapshot of a running cluster, and
 * `simulation/status.ts` builds them from a simulated cluster. The rows are rendered as text,
 * as tables on the status page, or as XML (`crm_mon --as-xml`).
 *
 * The wording, its order and the short form of clone sets match Pacemaker 2.1.5. `deno task
 * conformance` compares the lines with those of crm_simulate.
 *
 * The module is separate so that `status` need not import the scheduler, and `simulation` need not
 * import the engine.
 */
export {
  columnWidthsOf,
  type CrmMonLayout,
  formatBulletLine,
  formatNodeLines,
  formatResourceLines,
  nodeLinesWithResources,
  summarizeCloneInstances,
} from "./lines.ts";
export { inactiveUnitRows, resourceRowsIn } from "./rows.ts";
export type {
  CloneRow,
  CrmMonRowSeverity,
  CrmMonUnitRow,
  GroupRow,
  LabelledNodeList,
  NodeRow,
  ResourceInstanceCounts,
  ResourceRow,
  UnmanagedLabel,
} from "./rows.ts";
export {
  formatGroupOrCloneTitle,
  formatParenthesizedList,
  MAINTENANCE_BANNER,
  nodeRowSeverity,
  nodeStateLabel,
  pendingTaskLabel,
  resourceRowSeverity,
  resourceStateLabel,
  ROLE_LABELS,
} from "./labels.ts";

/**
 * Converts Heartbeat, Pacemaker and keepalived configurations to cluster.toml and a keys file.
 *
 *     files ─ parser ─► Statement[] ─ rules ─► Draft ─► cluster.toml, annotated with source lines
 *                           └─► Account: carried · changed · needless · left · refused
 *
 * Invariants
 * - Every source statement has at least one outcome. A statement that no rule handles is reported
 *   as `left`.
 * - A comment marks each value that is missing from the source or that the converter changed.
 * - The output passes `parseConfig`, unless the source has errors that cannot be corrected.
 *
 * The output is built from a draft instead of a `ClusterConfig`, because administrators will edit
 * it. The draft keeps only their own settings, in their order, with the origin of each key.
 */
export { type Conversion, convert, convertible } from "./convert.ts";
export type { Remark } from "./statement.ts";
export type { Host, OldFile } from "./task.ts";
export type { Assignments, CibChange } from "./live/cib_change.ts";
export { applyCibChanges, cibEdit } from "./live/apply_changes.ts";

/**
 * The types that all modules share: names, times, scores, epochs, events, reports and the
 * configuration. One schema defines each type that hb sends or stores:
 *
 *     schema.ts ─► HISTORY_ENTRY ─┬─► type HistoryEntry
 *                                 ├─► wire: messages
 *                                 └─► node, io: the saved state
 *
 * This module has no I/O, clock or unseeded randomness, and imports no other module of hb.
 */
export { FEATURE_SET, nodesLacking } from "./features.ts";
export * from "./agent_ref.ts";
export * from "./ban.ts";
export * from "./bounds.ts";
export * from "./bug.ts";
export * from "./certificate.ts";
export * from "./cluster.ts";
export * from "./command_line.ts";
export * from "./computed.ts";
export * from "./constraint.ts";
export * from "./digest.ts";
export * from "./effects.ts";
export * from "./epoch.ts";
export * from "./event.ts";
export * from "./external_check.ts";
export * from "./fencing.ts";
export * from "./fence_conflicts.ts";
export * from "./device_bans.ts";
export * from "./unfencing.ts";
export * from "./health_check.ts";
export * from "./keys.ts";
export * from "./lease_left.ts";
export * from "./link_config.ts";
export * from "./names.ts";
export * from "./needs.ts";
export * from "./node_entry.ts";
export * from "./node_state.ts";
export * from "./one_of.ts";
export * from "./operator_wishes.ts";
export * from "./own.ts";
export * from "./paint.ts";
export * from "./pair.ts";
export * from "./part.ts";
export * from "./picture.ts";
export * from "./printable.ts";
export * from "./random.ts";
export * from "./reason.ts";
export { reasonText } from "./reason_text.ts";
export * from "./recent_worst.ts";
export * from "./release.ts";
export * from "./readiness.ts";
export * from "./report.ts";
export * from "./resource_config.ts";
export * from "./resource_options.ts";
export * from "./result.ts";
export * from "./retry.ts";
export * from "./revision.ts";
export * from "./notify.ts";
export * from "./rule.ts";
export * from "./sbd.ts";
export * from "./schema.ts";
export * from "./score.ts";
export * from "./secret.ts";
export * from "./settings.ts";
export * from "./shell_word.ts";
export * from "./spelling.ts";
export * from "./stop_evidence.ts";
export * from "./single_instance.ts";
export * from "./stray.ts";
export * from "./terms.ts";
export * from "./time.ts";
export * from "./unit.ts";
export * from "./watchdog.ts";

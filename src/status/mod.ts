/**
 * The status: pure views of one `StatusDocument`.
 *
 *     Snapshot + events ─► StatusDocument ─┬─► warnings ──────┐
 *                                          ├─► screen (text) ◄┤
 *                                          ├─► page/ (HTML)  ◄┤  its first sentence: headline
 *                                          ├─► nagios, metrics◄┘
 *                                          └─► probes
 *     events ─► stories: what happened, step by step
 *     Request ─► app (Hono, reads only) ◄─ control (adds requests, on the unix socket only)
 *
 *     Snapshots, one after the other ─► activity: who was active when
 *
 * Invariants: nothing here changes the cluster or reads a clock. Every view says when its document
 * was made, and by which node. Warnings are derived once (`warnings.ts`), so all views have the
 * same. Nodes and resources are derived once (`rows.ts`); the last report of a silent node is not
 * shown as its present state. Text and page show the sections that `screen.ts` lists.
 *
 * Why crm_mon's screen: administrators and their scripts know its words and options.
 */
export { unacknowledgedMaintenance, warnOfUnknownState } from "./warn_of_exemptions.ts";
export { ACTIVITY, type Activity, withLook } from "./activity.ts";
export { isOwnHost, type Source, type StatusApp, statusApp } from "./app.ts";
export { CONFIG_PATH, controlApp, PICTURE_PATH, type Submit } from "./control.ts";
export { describe, type Description, type Level } from "./describe.ts";
export { type Alert, alertOf } from "./alert.ts";
export { mailOf, webhookBody } from "./alert_message.ts";
export type {
  ProgramView,
  RecordedEvent,
  RejectedFile,
  StatusDocument,
  Warning,
} from "./document.ts";
export { nagios, type NagiosResult, nagiosWithout } from "./nagios.ts";
export { type LiveUpdate, liveUpdate, renderHtml } from "./page/page.tsx";
export { isProbe } from "./probes.ts";
export { resourcesOn, rowsOf } from "./rows.ts";
export { renderText } from "./screen.ts";
export { fencingOf, renderFencing } from "./screen_fencing.ts";
export { SCREEN_PARTS, type ScreenFlags, type ScreenOptions, type ScreenPart } from "./section.ts";
export {
  countInstances,
  everywhere,
  holderOf,
  isMember,
  namesUp,
  partlyActiveOn,
  type Place,
  placesByNode,
  placesOf,
  promotedOn,
  reportsOf,
  resourceNames,
  upkeepOf,
} from "./standing.ts";
export { type Gap, storiesOf, type Story } from "./story.ts";
export { warningsOf, whyNotStopped } from "./warnings.ts";
export { count, formatAge, formatTask, formatWall, listOf } from "./format.ts";
export { isMixed } from "./versions.ts";

/** Builds a resource's recurring monitors, including those that hb adds by default. */
import type {
  ActionWithConfigurableTimeout,
  Millis,
  MonitorConfig,
  OnFail,
} from "../../model/mod.ts";
import type { ParsedOperationTable } from "../schema/resource_schema.ts";
import { isDepthZeroMonitorWithoutRole, type ResourceMergedWithTemplate } from "./templates.ts";

/**
 * The monitor settings from [defaults]. A field is undefined if its value in cluster.toml is
 * invalid.
 */
export interface MonitorOperationDefaults {
  readonly interval: Millis | undefined;
  readonly onFail: OnFail | null | undefined;
}

/**
 * Returns a resource's monitors: first the plain monitor (depth 0, no role), then those with a
 * depth or role in file order. Invalid values are skipped, so this also works on a file with
 * errors.
 *
 * Pacemaker identifies a recurring monitor by its interval, so the monitors that hb adds avoid the
 * configured intervals. hb adds:
 * - the plain monitor, every 10 s, unless a monitor of the unpromoted role replaces it;
 * - for a promotable clone, a monitor of the promoted role at 90% of the plain monitor's interval.
 */
export function buildMonitors(
  resource: ResourceMergedWithTemplate,
  isPromotable: boolean,
  defaults: MonitorOperationDefaults,
): readonly MonitorConfig[] {
  const drafts = (resource.operation ?? []).flatMap((each) =>
    each?.name === "monitor" && (isPromotable || each.role === null) ? each : []
  );
  const plainDraft = drafts.find(isDepthZeroMonitorWithoutRole);
  const others = drafts.filter((each) => !isDepthZeroMonitorWithoutRole(each)).flatMap((each) =>
    each.interval ? [buildMonitor(each, each.interval, each.role ?? null, defaults)] : []
  );
  const plain = plainInterval(resource, plainDraft, others, defaults.interval ?? 0);
  const all = plain === 0 ? others : [buildMonitor(plainDraft, plain, null, defaults), ...others];
  const isWatched = others.some(({ role }) => role === "promoted");
  if (!isPromotable || isWatched || plain === 0) return all;
  const interval = unusedInterval(all, Math.max(100, Math.floor(plain * 0.9)));
  return [...all, buildMonitor(plainDraft, interval, "promoted", defaults)];
}

function plainInterval(
  { monitor }: ResourceMergedWithTemplate,
  draft: ParsedOperationTable | undefined,
  others: readonly MonitorConfig[],
  usual: Millis,
): Millis {
  const written = draft?.interval ?? monitor;
  if (written !== null && written !== undefined) return written;
  const isReplaced = others.some(({ role }) => role === "unpromoted");
  return isReplaced || usual === 0 ? 0 : unusedInterval(others, usual);
}

/** Shifts `interval` in steps of one second until no other monitor uses it. */
function unusedInterval(others: readonly MonitorConfig[], interval: Millis): Millis {
  return others.some((other) => other.interval === interval)
    ? unusedInterval(others, interval + (interval > 3_600_000 ? -1000 : 1000))
    : interval;
}

function buildMonitor(
  draft: ParsedOperationTable | undefined,
  interval: Millis,
  role: MonitorConfig["role"],
  { onFail: usual }: MonitorOperationDefaults,
): MonitorConfig {
  const onFail = draft?.on_fail ?? (isOnFailValidForAction("monitor", role, usual) ? usual : null);
  // The default monitor (depth 0, no role) shares its timeout with probes. That timeout is stored
  // in the resource's `timeouts`, so omit it here.
  const timeout = draft !== undefined && isDepthZeroMonitorWithoutRole(draft)
    ? null
    : draft?.timeout;
  return {
    interval,
    depth: draft?.depth ?? 0,
    role,
    ...(timeout ? { timeout } : {}),
    ...(onFail ? { onFail } : {}),
    ...(draft?.start_delay ? { startDelay: draft.start_delay } : {}),
    ...(draft?.enabled === false ? { enabled: false } : {}),
  };
}

/**
 * Returns true if the `on_fail` value is valid for the action (Pacemaker Explained, "Failure
 * Response").
 * - For a stop, values that would need another stop are invalid.
 * - "demote" is valid only for promote and for monitors of the promoted role.
 */
export function isOnFailValidForAction(
  action: ActionWithConfigurableTimeout,
  role: MonitorConfig["role"],
  onFail: OnFail | null | undefined,
): boolean {
  if (action === "stop") return onFail !== "standby" && onFail !== "stop" && onFail !== "demote";
  return onFail !== "demote" || action === "promote" ||
    (action === "monitor" && role === "promoted");
}

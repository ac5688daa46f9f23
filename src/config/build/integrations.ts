/**
 * Builds the configuration from the parsed [arbiter], [[ping]] and [compat] tables, and fills in
 * defaults.
 */
import {
  type ArbiterConfig,
  asPingNodeName,
  type Heartbeat3CompatConfig,
  type Millis,
  type PingConfig,
} from "../../model/mod.ts";
import { tomlTableToConfigFields, type WithoutInvalidValues } from "./accepted.ts";
import {
  ARBITER_SCHEMA,
  HEARTBEAT_COMPAT_SCHEMA,
  type ParsedArbiterTable,
  type ParsedHeartbeatCompatTable,
  type ParsedPingTable,
  type ParsedSupervisedProgramTable,
} from "../schema/integration_schema.ts";
import type { HeartbeatTimingSettings } from "./times.ts";

export const buildArbiterConfig = (
  draft: WithoutInvalidValues<ParsedArbiterTable> | null,
  cluster: string,
  deadtime: Millis,
): ArbiterConfig | null =>
  draft && {
    ...tomlTableToConfigFields(ARBITER_SCHEMA, draft),
    key: draft.key ?? `/hb/${cluster}`,
    ...resolveArbiterTtlAndTimeout(draft, deadtime),
  };

/**
 * Returns the arbiter's `ttl` and request `timeout`, with defaults filled in.
 *
 * A node counts the arbiter's vote for the first ¾ of `ttl`. The last quarter gives it time to stop
 * its resources after losing the vote. The default `ttl` is `deadtime`, but at least 5 s, so that
 * the vote outlasts an etcd leader election (2 s). The default is rounded up because etcd accepts
 * only whole seconds.
 */
export function resolveArbiterTtlAndTimeout(
  { ttl, timeout }: Pick<ParsedArbiterTable, "ttl" | "timeout">,
  deadtime: Millis,
): { readonly ttl: Millis; readonly timeout: Millis } {
  const length = ttl ?? Math.max(5000, Math.ceil(deadtime / 1000) * 1000);
  return { ttl: length, timeout: timeout ?? Math.round(length / 4) };
}

export function buildPingConfig(
  draft: ParsedPingTable,
  times: HeartbeatTimingSettings,
): PingConfig {
  const addresses = pingAddressesOf(draft);
  return {
    name: asPingNodeName(draft.name ?? addresses[0] ?? ""),
    addresses,
    ...resolvePingIntervalAndDeadping(draft, times),
  };
}

export const pingAddressesOf = ({ address, addresses }: ParsedPingTable): readonly string[] =>
  address ? [address] : (addresses ?? []).flatMap((each) => each ?? []);

/**
 * Returns the times of a [[ping]] table, with these defaults:
 * - `interval` is keepalive, but at least 1 s, to limit the load on hosts outside the cluster.
 * - `deadping` is deadtime, but at least three intervals, because a reply may be lost.
 */
export function resolvePingIntervalAndDeadping(
  draft: Pick<ParsedPingTable, "interval" | "deadping">,
  { keepalive = 0, deadtime = 0 }: HeartbeatTimingSettings,
): { readonly interval: Millis; readonly deadping: Millis } {
  const interval = draft.interval ?? Math.max(1000, keepalive);
  return { interval, deadping: draft.deadping ?? Math.max(deadtime, 3 * interval) };
}

/** Returns the name of a [[run]] program. The default is the base name of its executable. */
export const supervisedProgramName = ({ name, command }: ParsedSupervisedProgramTable): string =>
  name ?? command?.[0]?.replace(/^.*\//, "") ?? "";

export function buildHeartbeat3CompatConfig(
  draft: WithoutInvalidValues<ParsedHeartbeatCompatTable> | null,
): Heartbeat3CompatConfig | null {
  if (draft === null) return null;
  const { heartbeat3, ...heartbeat } = tomlTableToConfigFields(HEARTBEAT_COMPAT_SCHEMA, draft);
  return heartbeat3 ? heartbeat : null;
}

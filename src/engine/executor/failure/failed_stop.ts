/**
 * A stop can fail and still take effect later, as when the processes wait for stalled storage. hb
 * therefore keeps probing a systemd service, whose probe reads the control group. Any other agent's
 * "not running" may only mean that a PID file is gone.
 */
import {
  fullSystemdUnitName,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
} from "../../../model/mod.ts";
import type { ExecutorResourceState } from "../resource_record.ts";

const INTERVAL: Millis = 5000;

/** The time of the next probe of a resource whose stop has failed. */
export function reprobeDueAt(record: ExecutorResourceState): Instant {
  const { state, config, runningAs, running, failedAt, reprobedAt } = record;
  if (state !== "stopFailed" || running !== null || config === null) return NEVER;
  const { agent } = runningAs ?? config;
  const isProvable = agent.class === "systemd" &&
    fullSystemdUnitName(agent.type).endsWith(".service");
  return isProvable && config.onFail.stop === undefined
    ? instantAfter(Math.max(failedAt ?? 0, reprobedAt ?? 0) as Instant, INTERVAL)
    : NEVER;
}

/** Checks that keepalive, warntime, deadtime and initdead are consistent with each other. */
import { formatMillis, type Millis } from "../../model/mod.ts";
import { heartbeatTimingWithDefaults, MIN_KEEPALIVES_PER_DEADTIME } from "../build/times.ts";
import type { ConfigValidationContext, ConfigValidationRule } from "./checking.ts";

export const validateHeartbeatTimingConfig: ConfigValidationRule = (checking) => {
  const { cluster } = checking.draft;
  if (cluster === undefined) return;
  const { keepalive, warntime, deadtime, initdead } = heartbeatTimingWithDefaults(cluster);
  const refuse = (key: string, other: string, value: Millis, reason: string) =>
    checking.error(
      checking.firstSetPath("cluster", key, other),
      `Cannot use ${key} = ${formatMillis(value)}: ${reason}`,
    );
  if (
    keepalive !== undefined && deadtime !== undefined &&
    MIN_KEEPALIVES_PER_DEADTIME * keepalive > deadtime
  ) {
    refuseLongKeepalive(checking, keepalive, deadtime);
  }
  if (warntime !== undefined && deadtime !== undefined && warntime >= deadtime) {
    refuse(
      "warntime",
      "deadtime",
      warntime,
      `it must be less than deadtime (${formatMillis(deadtime)}), or the warning is never ` +
        "logged",
    );
  }
  if (cluster.warntime && keepalive !== undefined && cluster.warntime <= keepalive) {
    refuse(
      "warntime",
      "keepalive",
      cluster.warntime,
      `it must be more than keepalive (${formatMillis(keepalive)}), or every heartbeat ` +
        "counts as late",
    );
  }
  if (initdead !== undefined && deadtime !== undefined && initdead < deadtime) {
    refuse(
      "initdead",
      "deadtime",
      initdead,
      `it must be at least deadtime (${formatMillis(deadtime)}), or a booting node is ` +
        "declared dead before it can send a heartbeat",
    );
  }
};

/**
 * Reports an error because keepalive is too long for deadtime. The error points at `keepalive` if
 * the file sets that key, and otherwise at `deadtime`. It suggests a valid value for each key.
 */
function refuseLongKeepalive(
  checking: ConfigValidationContext,
  keepalive: Millis,
  deadtime: Millis,
): void {
  const path = checking.firstSetPath("cluster", "keepalive", "deadtime");
  const [beat, dead] = [formatMillis(keepalive), formatMillis(deadtime)];
  const maxKeepalive = formatMillis(Math.floor(deadtime / MIN_KEEPALIVES_PER_DEADTIME));
  const minDeadtime = formatMillis(Math.ceil(MIN_KEEPALIVES_PER_DEADTIME * keepalive));
  const rule = path.at(-1) === "keepalive"
    ? `Cannot use keepalive = ${beat}: it must be at most a third of deadtime (${dead})`
    : `Cannot use deadtime = ${dead}: it must be at least three times keepalive (${beat})`;
  checking.error(
    path,
    `${rule}, or healthy nodes may stop their resources; set keepalive = "${maxKeepalive}" or ` +
      `less, or deadtime = "${minDeadtime}" or more`,
  );
}

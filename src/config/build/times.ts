/** Resolves keepalive, warntime, deadtime and initdead, whose defaults depend on each other. */
import type { Millis } from "../../model/mod.ts";
import type { ParsedConfigTables } from "../schema/cluster_schema.ts";

/**
 * The heartbeat timing. A value is undefined if it is invalid or is derived from an invalid one.
 */
export interface HeartbeatTimingSettings {
  readonly keepalive: Millis | undefined;
  readonly warntime: Millis | undefined;
  readonly deadtime: Millis | undefined;
  readonly initdead: Millis | undefined;
}

/**
 * The lower limit of the default `initdead`. It gives a peer time to boot and to bring up its
 * network.
 */
const MIN_INITDEAD: Millis = 12_000;

/**
 * The minimum ratio of deadtime to keepalive. The acknowledgement of a heartbeat can take two
 * keepalive intervals, and must arrive before the sender's lease expires. A lease lasts ¾ of
 * deadtime from the last acknowledged heartbeat. A ratio of 3 leaves a small margin for delayed
 * datagrams.
 */
export const MIN_KEEPALIVES_PER_DEADTIME = 3;

/**
 * Fills in the defaults: warntime is half of deadtime, and initdead is twice deadtime but at least
 * 12 s.
 */
export function heartbeatTimingWithDefaults(
  cluster: Pick<NonNullable<ParsedConfigTables["cluster"]>, keyof HeartbeatTimingSettings>,
): HeartbeatTimingSettings {
  const { keepalive, deadtime, warntime, initdead } = cluster;
  const fromDeadtime = (derive: (deadtime: Millis) => Millis) =>
    deadtime === undefined ? undefined : derive(deadtime);
  return {
    keepalive,
    deadtime,
    warntime: warntime === null ? fromDeadtime((dead) => Math.round(dead / 2)) : warntime,
    initdead: initdead === null
      ? fromDeadtime((dead) => Math.max(2 * dead, MIN_INITDEAD))
      : initdead,
  };
}

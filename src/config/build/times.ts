/** The cluster's four times: the defaults that follow from each other. */
import type { Millis } from "../../model/mod.ts";
import type { Draft } from "../schema/cluster_schema.ts";

/** Undefined: the value was refused, or depends on one that was. */
export interface Times {
  readonly keepalive: Millis | undefined;
  readonly warntime: Millis | undefined;
  readonly deadtime: Millis | undefined;
  readonly initdead: Millis | undefined;
}

/** Time for the other host to boot and to bring up its network. */
const MIN_INITDEAD: Millis = 12_000;

/**
 * The least number of keepalives in deadtime. A node releases all ¾ deadtime after its last echo,
 * and an echo is up to two keepalives old when it comes: the rest is for datagrams that are late.
 */
export const KEEPALIVES = 3;

/** Defaults: warntime is half of deadtime; initdead is twice deadtime, and 12 s at least. */
export function timesOf(cluster: Pick<NonNullable<Draft["cluster"]>, keyof Times>): Times {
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

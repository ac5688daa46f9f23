/** Defines the strongest reaction that each disturbance justifies. */
import {
  type ClusterConfig,
  type Millis,
  type NodeName,
  statelessResourcesOf,
} from "../../../src/model/mod.ts";
import type { Fault } from "../faults/fault.ts";

/**
 * No reaction includes the stop of a stateless instance.
 * - `none`: no resource stops or starts, and no node is fenced.
 * - `drain`: a virtual IP may move with a drain. Nothing that serves stops.
 * - `standby`: the disturbed standby may stop its replica, or be fenced.
 * - `restart`: resources may stop, and start again where they ran. No node is fenced.
 * - `failover`: resources may move, and nodes may be fenced.
 */
export type Reaction = "none" | "drain" | "standby" | "restart" | "failover";

/** An outage or pause below these lengths justifies only the named reaction. */
export const limitsOf = (
  { deadtime, keepalive }: ClusterConfig,
): Readonly<Record<"none" | "restart", Millis>> => ({
  none: 0.75 * deadtime - 2 * keepalive,
  restart: deadtime - 2 * keepalive,
});

/** The tolerated packet loss on all nodes, and on one standby. */
export const LINK_LOSS = 0.3;
export const STANDBY_LOSS = 0.7;
/** The tolerated share of requests that fail at random. */
export const ERROR_RATE = 0.1;
/** The tolerated length of a backend's failure. */
export const BACKEND_RESTART: Millis = 2500;
/** The tolerated time for which a living process closes its port. */
export const FAILED_RELOAD: Millis = 8000;

export function reactionTo(fault: Fault, config: ClusterConfig, active: NodeName): Reaction {
  const limits = limitsOf(config);
  const toOutage = (length: Millis): Reaction =>
    length < limits.none ? "none" : length < limits.restart ? "restart" : "failover";
  switch (fault.kind) {
    case "cut":
    case "stop":
    case "freeze":
      return toOutage(fault.for);
    case "lossy": {
      const isStandby = fault.nodes.length === 1 && !fault.nodes.includes(active);
      return fault.rate <= (isStandby ? STANDBY_LOSS : LINK_LOSS) ? "none" : toOutage(fault.for);
    }
    case "backlog": {
      if (fault.node === active) return "failover";
      if (fault.stall === 0 && fault.lag < limits.none) return "none";
      return resemblesOneWayLink(fault, config) ? "failover" : "standby";
    }
    case "rush":
      return "drain";
    case "backendFlaky":
      // Only a clone has a peer that can show that it does better.
      return fault.nodes.join() === active && config.clones.length > 0 ? "failover" : "none";
    case "checkGlitch":
      return "none";
    case "backendDown":
    case "backendSlow":
      return fault.for <= BACKEND_RESTART ? "none" : "failover";
    case "portClosed":
      // The address may leave a stateless instance, which keeps running.
      return fault.for <= FAILED_RELOAD && statelessResourcesOf(config).size === 0
        ? "none"
        : "failover";
    default:
      return "failover";
  }
}

/** True if the active node of a pair must assume that its overloaded standby will take over. */
function resemblesOneWayLink(
  { lag, stall, bursts }: Fault & { kind: "backlog" },
  { nodes, pings, fencing, clones, deadtime }: ClusterConfig,
): boolean {
  // Fencing does not let a primary continue, because its replica may miss the writes.
  const isFenced = fencing.devices.length > 0 && !clones.some(({ meta }) => meta.promotable);
  // Between two bursts the standby also misses its ping replies, and reports its isolation.
  if (nodes.length > 2 || isFenced || (bursts && pings.length > 0)) return false;
  const awake = stall === 0 ? lag : (lag + stall) / 2;
  return awake >= deadtime / 2;
}

/** Defines which resource stops and which fencing each simulated fault or command can justify. */
import { LEASE_FRACTION } from "../../../src/engine/membership/mod.ts";
import type { Millis, NodeName } from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import type { Fault } from "../faults/fault.ts";

export interface DisruptionCause {
  /** These nodes may lose their lease, or be fenced. */
  readonly unreliable?: readonly NodeName[];
  /** The resources of these nodes may move away. */
  readonly evacuated?: readonly NodeName[];
  /**
   * These resources, groups or clones may stop on any node, as may the resources that constraints
   * link to them.
   */
  readonly resources?: readonly string[];
  /** The arbiter's vote may be unavailable. */
  readonly arbiter?: true;
  /**
   * How long the simulated fault or command lasts; the default is zero. Infinity means that its
   * effects may appear at any later time.
   */
  readonly for?: Millis;
}

/**
 * The longest time that a daemon can be down without its node losing the lease. A safety margin is
 * subtracted, because the new daemon reads the lease from disk, where it is slightly out of date.
 */
const maxCoveredRestart = (
  { config: { deadtime, keepalive, watchdog } }: SimulatedCluster,
): Millis =>
  Math.min(deadtime * LEASE_FRACTION - 3 * keepalive, (watchdog?.timeout ?? Infinity) / 2);

/**
 * Returns the resource stops and the fencing that a fault may acceptably cause, or null if it may
 * cause none. If the result names no nodes or resources, resources may move only because their
 * placement scores changed.
 */
export function disruptionCauseOf(fault: Fault, cluster: SimulatedCluster): DisruptionCause | null {
  const lasts = "for" in fault ? { for: fault.for } : {};
  switch (fault.kind) {
    case "kill":
      return fault.for <= maxCoveredRestart(cluster)
        ? null
        : { unreliable: [fault.node], ...lasts };
    // Return no cause for these faults. `HarmChecker` already observes their effects on the hosts:
    // missing daemons, failed agents and dead services.
    case "crash":
    case "mishap":
    case "startsFail":
    case "slowStart":
    case "disk":
    case "slowDisk":
    case "readOnlyConfig":
    case "replay":
      return null;
    case "leave":
      return { evacuated: [fault.node] };
    case "stop":
    case "busy":
    case "backlog":
    case "freeze":
    case "jump":
    case "deaf":
    case "wipe":
    case "revert":
    case "twin":
      return { unreliable: [fault.node], ...lasts };
    case "lossy":
      return { unreliable: fault.nodes, ...lasts };
    case "cut":
      return { unreliable: fault.ways.flatMap(({ from, to }) => [from, to]), ...lasts };
    case "mtu":
      return { unreliable: [fault.way.from, fault.way.to], ...lasts };
    case "mail":
      return { unreliable: [fault.way.from, fault.way.to], for: fault.for + (fault.by ?? 0) };
    case "pingLost":
      return { evacuated: fault.nodes, ...lasts };
    case "arbiterDown":
    case "arbiterCut":
    case "arbiterForgets":
      return { arbiter: true, ...lasts };
    case "die":
    case "removeAddress":
      return null;
    case "manualStart":
    case "freezeService":
    case "backendDown":
    case "backendSlow":
    case "portClosed":
    case "rush":
    case "backendFlaky":
    case "checkGlitch":
      return { resources: [fault.resource], ...lasts };
    case "unready":
    case "agentMissing":
    case "device":
    case "deviceCut":
    case "confirm":
      return lasts;
    case "ask":
      return causeOfRequest(fault.request, cluster.aliases);
    // A configuration change can redefine any resource or node, and takes effect at an unknown
    // time. So the checker accepts resource stops and fencing on any node from then on.
    case "set":
    case "edit":
    case "merge":
    case "reinstall":
    case "reload":
    case "apply":
      return { unreliable: cluster.names, evacuated: cluster.names, for: Infinity };
  }
}

function causeOfRequest(
  request: AdminOrAgentRequest,
  aliases: ReadonlyMap<string, string>,
): DisruptionCause {
  switch (request.kind) {
    case "standby":
      return { evacuated: request.on ? [request.node] : [], for: request.lasts ?? 0 };
    case "move":
      return { resources: [aliases.get(request.unit) ?? request.unit] };
    case "target":
    case "restart":
    case "ban":
      return { resources: [request.name] };
    case "fence":
      return { unreliable: [request.node] };
    case "manage":
    case "maintenance":
      return { for: Infinity };
    default:
      return {};
  }
}

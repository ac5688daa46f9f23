/** Reports the facts from which the daemon decides whether systemd may start a resource here. */
import {
  isResourceKnownToHaveRun,
  type LiveState,
  type NodeName,
  type ResourceId,
} from "../../../model/mod.ts";
import type { NodeStateWithoutDcOrders } from "../../coordinator/mod.ts";
import type { LocalResource } from "../../executor/mod.ts";

export interface LocalControl extends LocalResource {
  /**
   * The state on the other nodes, or null unless an administrator may start the resource on this
   * one. "stopped" also means that hb will not start it there.
   */
  readonly elsewhere: LiveState | null;
}

type Peer = Pick<NodeStateWithoutDcOrders, "name" | "standing" | "resources" | "departure">;

/** @param nodes is called only under manual control, because it is expensive. */
export function localControlOf(
  self: NodeName,
  resources: readonly LocalResource[],
  nodes: () => readonly Peer[],
): readonly LocalControl[] {
  let peers: readonly Peer[] | undefined;
  return resources.map((resource) => {
    if (!resource.isManual) return { ...resource, elsewhere: null };
    peers ??= nodes().filter(({ name }) => name !== self);
    const states = peers.map((peer) => stateOn(peer, resource.id));
    const elsewhere = (["running", "unknown"] as const).find((one) => states.includes(one));
    return { ...resource, elsewhere: elsewhere ?? "stopped" };
  });
}

function stateOn({ standing, resources, departure }: Peer, id: ResourceId): LiveState {
  if (standing === "witness") return "stopped";
  if (departure !== undefined) return departure.except.includes(id) ? "unknown" : "stopped";
  const report = resources?.[id];
  if (report === undefined || standing === "unclean") return "unknown";
  if (report.busy !== null && report.busy !== "probe") return "running";
  if (report.live !== undefined) return report.live;
  if (isResourceKnownToHaveRun(report)) return "running";
  // A peer that manages the resource may be between the stop and the start of a restart.
  const staysStopped = report.manualControl !== undefined || standing === "standby";
  return report.state === "stopped" && staysStopped ? "stopped" : "unknown";
}

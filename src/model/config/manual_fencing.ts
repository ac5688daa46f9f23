/** Finds the nodes from which every failover waits for an administrator. */
import type { NodeName } from "../names.ts";
import type { ClusterConfig } from "./cluster.ts";

/** hb tries no level after a manual device. Nothing fails over from a witness or a sole node. */
export function manuallyFencedNodes({ nodes, fencing }: ClusterConfig): readonly NodeName[] {
  const runners = nodes.filter(({ witness }) => !witness).map(({ name }) => name);
  if (!fencing.enabled || runners.length < 2) return [];
  return runners.filter((node) => {
    const own = fencing.devices.filter(({ targets }) => Object.hasOwn(targets, node));
    const first = Math.min(...own.map(({ level }) => level));
    return own.some(({ level, agent }) => level === first && agent.kind === "manual");
  });
}

/**
 * Simulates another program that removes virtual IPs from their interfaces. The daemon adds an
 * address again only if its cluster logic (the engine) allows that.
 */
import { Random } from "../../../src/base/mod.ts";
import type { NodeName } from "../../../src/model/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import type { ScheduledFault } from "./fault.ts";
import { generateFocusedRun } from "../generate/focused.ts";
import type { RunSpec } from "../generate/run_spec.ts";

/**
 * Generates a run that removes addresses during network partitions, moves, pauses and daemon
 * restarts.
 */
export function generateAddressRemovalRun(seed: number): RunSpec {
  const random = new Random(seed).fork();
  const spec = generateFocusedRun(seed, random.pick(["cuts", "late", "busy", "fencing"] as const));
  const { nodes, deadtime } = spec.config;
  const others = spec.faults.filter(({ at }) => at < 24 * deadtime);
  const removals = others.flatMap(({ at }) =>
    nodes.map(({ name: node }): ScheduledFault => ({
      at: at + random.between(0, deadtime),
      fault: {
        kind: "removeAddress",
        node,
        nth: random.between(0, 5),
        delay: random.between(0, deadtime / 2),
      },
    }))
  );
  const faults = [...others, ...removals].toSorted((one, other) => one.at - other.at);
  return { ...spec, load: "removals", faults };
}

/**
 * Simulates another program removing a virtual IP. The simulator treats one of the node's running
 * resources as that address.
 *
 * The simulated daemon tries to restore the address after `delay`. Unlike the real daemon, it tries
 * even if the resource was stopped in the meantime.
 */
export function removeAddress(
  cluster: SimulatedCluster,
  node: NodeName,
  nth: number,
  delay: number,
): void {
  const { running, clock } = cluster.host(node);
  const resource = [...running][nth % Math.max(1, running.size)];
  if (resource === undefined) return;
  running.delete(resource);
  cluster.onLoss(node, resource);
  const daemon = cluster.daemons.get(node);
  const repair = (): void => {
    if (daemon === undefined || cluster.daemons.get(node) !== daemon) return;
    if (daemon.paused) return cluster.onHost(node, 5, repair);
    const isAllowed = daemon.node.mayClaimAddress(resource, clock.at(cluster.now));
    cluster.note(node, `${resource} is ${isAllowed ? "" : "not "}restored`);
    if (isAllowed) running.add(resource);
    else cluster.deliver(node, daemon, { kind: "addressInterface", resource, state: "down" });
  };
  cluster.onHost(node, delay, repair);
}

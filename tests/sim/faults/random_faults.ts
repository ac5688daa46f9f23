/** Injects random faults one at a time, for the simulator workloads `groups` and `mixture`. */
import type { Random } from "../../../src/base/mod.ts";
import {
  type ClusterConfig,
  instantAfter,
  type NodeName,
  unitsOf,
} from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { SITE_ATTRIBUTE_VALUES } from "../generate/mixture.ts";
import type { UnscheduledRun } from "../generate/unscheduled_run.ts";

/**
 * Picks and injects one fault. Faults do not end by themselves, but a later call may repair one.
 */
export function injectRandomFault(
  { cluster, random, profile, config, load }: UnscheduledRun,
): void {
  const name = random.pick(cluster.names);
  const roll = random.next();
  if (roll < 0.25) return toggleHost(cluster, name);
  if (roll < 0.35) return failResource(cluster, name, random);
  if (roll < 0.5) return command(cluster, name, random, config);
  if (roll < 0.6) return leave(cluster, name);
  if (roll < 0.7) return restart(cluster, name, random, config);
  if (load === "mixture" && roll > 0.9) return change(cluster, random, config);
  if (profile === "cuts") return cut(cluster, random);
  if (profile === "stalls") return stall(cluster, name, random);
}

function toggleHost(cluster: SimulatedCluster, name: NodeName): void {
  if (cluster.daemons.has(name)) cluster.crash(name);
  else cluster.start(name);
}

function failResource(cluster: SimulatedCluster, name: NodeName, random: Random): void {
  const running = [...cluster.host(name).running];
  if (running.length === 0) return;
  const victim = random.pick(running);
  cluster.host(name).running.delete(victim);
  cluster.host(name).promoted.delete(victim);
  cluster.note(name, `${victim} dies`);
}

function command(
  cluster: SimulatedCluster,
  name: NodeName,
  random: Random,
  config: ClusterConfig,
): void {
  if (!cluster.daemons.has(name)) return;
  const node = random.pick(cluster.names);
  const unit = random.pick(unitsOf(config)).name;
  const request = random.pick(
    [
      { kind: "standby", node, on: true },
      { kind: "standby", node, on: false },
      { kind: "standby", node, on: false },
      { kind: "move", unit, to: node },
      { kind: "move", unit, to: null },
      { kind: "cleanup", resource: null, node: null },
    ] as const,
  );
  submitRequest(cluster, name, request);
}

function submitRequest(
  cluster: SimulatedCluster,
  name: NodeName,
  request: AdminOrAgentRequest,
): void {
  const daemon = cluster.daemons.get(name);
  if (daemon === undefined) return;
  cluster.note(name, `command ${JSON.stringify(request)}`);
  cluster.deliver(name, daemon, { kind: "request", id: 0, request, wall: cluster.now });
}

/** Changes a random runtime setting or node attribute, or restarts a resource. */
function change(cluster: SimulatedCluster, random: Random, config: ClusterConfig): void {
  const asked = random.pick(cluster.names);
  const node = random.pick(cluster.names);
  const { name } = random.pick(unitsOf(config));
  const value = random.pick(SITE_ATTRIBUTE_VALUES);
  const on = random.chance(0.5);
  submitRequest(
    cluster,
    asked,
    random.pick<AdminOrAgentRequest>([
      { kind: "attribute", node, name: "site", value, scope: "forever" },
      { kind: "attribute", node: asked, name: "site", value, scope: "reboot", delay: on ? 500 : 0 },
      { kind: "target", name, role: on ? "started" : "stopped" },
      { kind: "restart", name },
      { kind: "manage", name, on },
      { kind: "maintenance", node: null, on },
      { kind: "maintenance", node, on },
    ]),
  );
}

function leave(cluster: SimulatedCluster, name: NodeName): void {
  const daemon = cluster.daemons.get(name);
  if (daemon === undefined) return cluster.start(name);
  cluster.note(name, "shutdown requested");
  cluster.deliver(name, daemon, { kind: "leave" });
}

/**
 * Kills the daemon and restarts it promptly, as systemd does. The new daemon adopts the running
 * resources.
 */
function restart(
  cluster: SimulatedCluster,
  name: NodeName,
  random: Random,
  { deadtime }: ClusterConfig,
): void {
  if (!cluster.daemons.has(name)) return;
  cluster.kill(name);
  const back = random.between(1, deadtime / 4);
  cluster.at(instantAfter(cluster.now, back), () => cluster.start(name));
}

function cut(cluster: SimulatedCluster, random: Random): void {
  if (random.chance(0.4)) {
    cluster.note("net", "heals");
    return cluster.network.heal();
  }
  if (random.chance(0.2)) return cutRandomPaths(cluster, random);
  const pair = random.chance(0.3);
  const side = pair ? [random.pick(cluster.names)] : cluster.names.filter(() => random.chance(0.5));
  const others = cluster.names.filter((name) => !side.includes(name));
  const rest = pair ? [random.pick(others)] : others;
  const oneWay = random.chance(0.3);
  cluster.note("net", `partition ${side.join(" ")} ${oneWay ? ">" : "|"} ${rest.join(" ")}`);
  for (const here of side) {
    for (const there of rest) {
      cluster.network.cut(here, there);
      if (!oneWay) cluster.network.cut(there, here);
    }
  }
}

/** Blocks random one-way paths throughout the cluster. */
function cutRandomPaths(cluster: SimulatedCluster, random: Random): void {
  cluster.note("net", "flickers");
  for (const from of cluster.names) {
    for (const to of cluster.names) if (random.chance(0.35)) cluster.network.cut(from, to);
  }
}

function stall(cluster: SimulatedCluster, name: NodeName, random: Random): void {
  const daemon = cluster.daemons.get(name);
  if (daemon === undefined) return cluster.start(name);
  if (daemon.paused) return cluster.resume(name);
  if (random.chance(0.5)) cluster.pause(name);
  else cluster.kill(name);
}

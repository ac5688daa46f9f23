/** Injects a fault into the cluster, and schedules its end. */
import { removeAddress } from "./address_removals.ts";
import {
  asResourceId,
  type ClusterConfig,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
} from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest, EngineInput } from "../../../src/engine/node/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { expectPeerToServe } from "./receive_loss.ts";
import { describeFault, type Fault } from "./fault.ts";
import { freezeService } from "./frozen_services.ts";
import { applyConfigFile } from "../cluster/config_distribution.ts";
import { scheduleRollback, startClonedHost, wipeSavedState } from "./identity_faults.ts";

export function injectFault(cluster: SimulatedCluster, fault: Fault): void {
  cluster.note("fault", describeFault(fault));
  switch (fault.kind) {
    case "backendDown":
    case "backendSlow":
    case "portClosed":
    case "rush":
    case "backendFlaky":
    case "checkGlitch":
    case "slowStart":
    case "startsFail":
    case "agentMissing":
      for (const node of fault.nodes) {
        after(cluster, fault.for, cluster.host(node).faults.add(fault));
      }
      if (fault.kind !== "agentMissing") return;
      cluster.readiness.enable();
      return after(cluster, fault.for, () => cluster.readiness.enable());
    case "crash":
      if (!cluster.host(fault.node).powered) return;
      cluster.crash(fault.node);
      return cluster.onHost(fault.node, fault.for, () => cluster.start(fault.node));
    case "kill":
      cluster.kill(fault.node);
      return after(cluster, fault.for, () => cluster.start(fault.node));
    case "stop":
      cluster.pause(fault.node);
      return after(cluster, fault.for, () => cluster.resume(fault.node));
    case "busy":
      return overloadHost(cluster, fault.node, fault.stall, instantAfter(cluster.now, fault.for));
    case "lossy":
      return fault.nodes.forEach((node) => cluster.host(node).reception.impair(fault, cluster.now));
    case "backlog":
      cluster.host(fault.node).reception.impair(fault, cluster.now);
      if (fault.stall === 0) return;
      return overloadHost(cluster, fault.node, fault.stall, instantAfter(cluster.now, fault.for));
    case "freeze":
      cluster.freeze(fault.node, fault.clock);
      return after(cluster, fault.for, () => cluster.thaw(fault.node));
    case "jump":
      return cluster.jumpClock(fault.node, fault.by);
    case "cut": {
      const repairs = fault.ways.map(({ from, to }) => cluster.network.cut(from, to, fault.link));
      return after(cluster, fault.for, () => repairs.forEach((undo) => undo()));
    }
    case "replay": {
      const replayed = cluster.transport.replay(fault.node, fault.what, fault.nth);
      if (replayed !== null) {
        cluster.note("fault", `the replayed datagram was sent by ${replayed.from}`);
      }
      return;
    }
    case "unready": {
      const repair = cluster.readiness.breakOn(fault.node, fault.resource);
      cluster.readiness.enable();
      return after(cluster, fault.for, () => {
        repair();
        cluster.readiness.enable();
      });
    }
    case "mtu": {
      const { from, to } = fault.way;
      return after(cluster, fault.for, cluster.network.limitMtu(from, to, fault.mtu));
    }
    case "mail": {
      const { way, what: kind, by: late, count } = fault;
      const datagramFault = { ...way, kind, late, count };
      cluster.transport.datagramFaults.add(datagramFault);
      return after(
        cluster,
        fault.for,
        () => cluster.transport.datagramFaults.delete(datagramFault),
      );
    }
    case "wipe":
      wipeSavedState(cluster, fault.node, fault.what);
      return after(cluster, fault.for, () => cluster.start(fault.node));
    case "revert":
      return scheduleRollback(cluster, fault.node, fault.for);
    case "twin":
      return startClonedHost(cluster, fault.node, fault.for);
    case "manualStart":
      return void cluster.host(fault.node).running.add(fault.resource);
    case "freezeService":
      return freezeService(cluster.host(fault.node), fault.resource);
    case "removeAddress":
      return removeAddress(cluster, fault.node, fault.nth, fault.delay);
    case "die":
      return die(cluster, fault);
    case "mishap":
      return injectAgentFault(cluster, fault);
    case "disk": {
      const { disk } = cluster.host(fault.node);
      disk.writeError = "No space left on device";
      return after(cluster, fault.for, () => disk.writeError = null);
    }
    case "slowDisk": {
      const { disk } = cluster.host(fault.node);
      disk.stalledUntil = instantAfter(cluster.now, fault.for);
      disk.busyUntil = Math.max(disk.busyUntil, disk.stalledUntil) as Instant;
      return;
    }
    case "readOnlyConfig": {
      const host = cluster.host(fault.node);
      host.isConfigReadOnly = true;
      return after(cluster, fault.for, () => host.isConfigReadOnly = false);
    }
    case "set":
    case "edit":
    case "merge":
    case "reinstall":
      return cluster.admin.perform(fault);
    case "reload": {
      const { node, file } = fault;
      return cluster.onHost(node, 0, () => cluster.reload(node, fileOf(cluster, file)));
    }
    case "apply":
      return applyConfigFile(cluster, fault.node, fileOf(cluster, fault.file));
    case "leave": {
      const daemon = cluster.daemons.get(fault.node);
      if (daemon !== undefined) cluster.deliver(fault.node, daemon, { kind: "leave" });
      return after(cluster, fault.for, () => cluster.start(fault.node));
    }
    case "ask":
      return submitRequest(cluster, fault.node, fault.request);
    case "device": {
      const { behaviours } = cluster.external.devices;
      behaviours.set(fault.device, fault.behaviour);
      return after(cluster, fault.for, () => behaviours.delete(fault.device));
    }
    case "deviceCut":
      return exclude(
        cluster,
        cluster.external.devices.unreachable,
        [`${fault.device}<${fault.node}`],
        fault.for,
      );
    case "arbiterDown":
      cluster.external.arbiter.isUp = false;
      return after(cluster, fault.for, () => cluster.external.arbiter.isUp = true);
    case "arbiterCut":
      return exclude(cluster, cluster.external.arbiter.unreachableFrom, [fault.node], fault.for);
    case "arbiterForgets":
      return cluster.external.arbiter.expireLeases();
    case "deaf": {
      const { node, pingsFor } = fault;
      for (const from of cluster.names) after(cluster, fault.for, cluster.network.cut(from, node));
      const ways = cluster.config.pings.map(({ name }) => `${name}<${node}`);
      exclude(cluster, cluster.external.unreachablePings, ways, pingsFor);
      return expectPeerToServe(cluster, fault);
    }
    case "pingLost": {
      const ways = fault.nodes.map((node) => `${fault.ping}<${node}`);
      return exclude(cluster, cluster.external.unreachablePings, ways, fault.for);
    }
    case "confirm":
      return confirm(cluster, fault.node);
  }
}

function fileOf({ files, config }: SimulatedCluster, nth: number): ClusterConfig {
  return files[nth] ?? config;
}

/** The factor by which agents take longer on a busy host. */
const SLOWNESS = 4;

function overloadHost(
  cluster: SimulatedCluster,
  name: NodeName,
  stall: Millis,
  until: Instant,
): void {
  const host = cluster.host(name);
  host.slowness = cluster.now < until ? SLOWNESS : 1;
  if (cluster.now >= until) return;
  const runningAgents = [...host.busyUntil.values()].filter((end) => end > cluster.now).length;
  cluster.pause(name);
  after(cluster, stall * (1 + runningAgents), () => {
    cluster.resume(name);
    after(cluster, stall, () => overloadHost(cluster, name, stall, until));
  });
}

/** Submits a request to a host's daemon, as an administrator's command does. */
export function submitRequest(
  cluster: SimulatedCluster,
  name: NodeName,
  request: AdminOrAgentRequest,
): void {
  const daemon = cluster.daemons.get(name);
  if (daemon === undefined || cluster.host(name).frozen !== null) return;
  cluster.deliver(name, daemon, { kind: "request", id: 0, request, wall: cluster.now });
}

function after(cluster: SimulatedCluster, wait: Millis, run: () => void): void {
  cluster.at(instantAfter(cluster.now, wait), run);
}

function exclude<What>(
  cluster: SimulatedCluster,
  from: Set<What>,
  what: readonly What[],
  wait: Millis,
): void {
  for (const one of what) from.add(one);
  after(cluster, wait, () => what.forEach((one) => from.delete(one)));
}

function die(
  cluster: SimulatedCluster,
  { node: name, nth, resource }: Fault & { kind: "die" },
): void {
  const { running, promoted } = cluster.host(name);
  const victim = resource ?? [...running][nth % Math.max(1, running.size)];
  if (victim === undefined || !running.delete(victim)) return;
  cluster.onLoss(name, victim);
  promoted.delete(victim);
  cluster.note(name, `${victim} dies`);
  // In half of the cases, tell the daemon immediately that the resource's process has ended. In the
  // other half, the next monitor has to detect it.
  if (nth % 2 === 1) return;
  notifyDaemon(cluster, name, { kind: "processEnded", resource: victim });
}

/** Notifies the daemon of a change on its host, 1 ms later. */
function notifyDaemon(cluster: SimulatedCluster, name: NodeName, input: EngineInput): void {
  const daemon = cluster.daemons.get(name);
  if (daemon !== undefined) cluster.onHost(name, 1, () => cluster.deliver(name, daemon, input));
}

function injectAgentFault(
  cluster: SimulatedCluster,
  { node, action, resource, how, for: wait }: Fault & { kind: "mishap" },
): void {
  const { agentFaults } = cluster.host(node);
  const key = `${action} ${resource}`;
  agentFaults.set(key, how);
  after(cluster, wait, () => {
    agentFaults.delete(key);
    // When a fault in a start action ends, sometimes notify the daemon that the resource's network
    // interface is up again. This happens in half of the cases.
    if (action !== "start" || Math.trunc(wait) % 2 === 1) return;
    notifyDaemon(cluster, node, {
      kind: "addressInterface",
      resource: asResourceId(resource),
      state: "up",
    });
  });
}

/** Runs `hb fence confirm`, but only if the target has no daemon, resource or running agent. */
function confirm(cluster: SimulatedCluster, target: NodeName): void {
  const { running, busyUntil } = cluster.host(target);
  const busy = [...busyUntil.values()].some((until) => until > cluster.now);
  if (cluster.daemons.has(target) || running.size > 0 || busy) return;
  const asked = cluster.names.find((name) => cluster.daemons.has(name));
  if (asked !== undefined) submitRequest(cluster, asked, { kind: "fenceConfirm", node: target });
}

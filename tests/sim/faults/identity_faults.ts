/**
 * Faults that break a node's identity or history: loss of saved state, snapshot rollback and host
 * cloning.
 */
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, type Millis, type NodeName } from "../../../src/model/mod.ts";
import type { Effect } from "../../../src/engine/node/mod.ts";
import { HostClock } from "../cluster/clock.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { createDaemon, type SimulatedDaemon } from "../cluster/daemon.ts";
import type { WipeScope } from "./fault.ts";
import { SimulatedHost } from "../cluster/host.ts";

/** Kills the daemon, and deletes its saved state or reverts it to an older one. */
export function wipeSavedState(cluster: SimulatedCluster, name: NodeName, what: WipeScope): void {
  if (what === "disk") cluster.crash(name);
  else cluster.kill(name);
  const host = cluster.host(name);
  const { disk } = host;
  if (what === "run" || what === "all") host.runtime.lease = null;
  host.runtime.saved = null;
  if (what === "last state") disk.saved = disk.before;
  if (what === "disk" || what === "all") {
    disk.saved = null;
    disk.config = null;
    // Without a saved generation, hb derives a new one from the wall clock. That generation is
    // higher than all earlier ones.
    disk.generation += 1000;
  }
}

/** Takes a snapshot of the host now. After `wait`, crashes the host and restores the snapshot. */
export function scheduleRollback(cluster: SimulatedCluster, name: NodeName, wait: Millis): void {
  const host = cluster.host(name);
  const daemon = cluster.daemons.get(name);
  if (!daemon?.recordedInputs || daemon.paused || host.frozen !== null) return;
  const inputCount = daemon.recordedInputs.length;
  const { boot, runtime: { lease, saved: runtimeSaved }, disk: { saved, config } } = host;
  const [running, promoted] = [[...host.running], [...host.promoted]];
  const reading = host.clock.at(cluster.now);
  cluster.at((cluster.now + wait) as typeof cluster.now, () => {
    cluster.cutPower(name, "a snapshot rollback");
    host.powered = true;
    host.imposedBootId = boot;
    host.runtime.lease = lease;
    // Restore the saved state, but keep the current generation counter. A real host derives its
    // generation from the wall clock, so the number still increases after a rollback.
    host.runtime.saved = runtimeSaved;
    host.disk.saved = saved;
    host.disk.config = config;
    for (const id of running) host.running.add(id);
    for (const id of promoted) host.promoted.add(id);
    host.clock.restart(reading, cluster.now);
    const { twin, asked } = replayInputs(daemon, inputCount);
    cluster.note(name, "is rolled back to a snapshot");
    cluster.resumeSnapshot(name, twin, asked);
  });
}

/**
 * Rebuilds an earlier state of a simulated daemon by replaying its first `inputCount` recorded
 * inputs. Returns the rebuilt daemon and its unfinished I/O requests.
 */
function replayInputs(
  { recreate, recordedInputs, working }: SimulatedDaemon,
  inputCount: number,
): { twin: SimulatedDaemon; asked: readonly Effect[] } {
  const node = recreate();
  const replayed = (recordedInputs ?? []).slice(0, inputCount);
  const open = new Map<string, Effect>();
  for (const { input, now } of replayed) {
    for (const each of input.kind === "batch" ? input.inputs : [input]) {
      if (each.kind === "agentFinished") open.delete(`runAgent ${each.operation}`);
      if (each.kind === "persisted") open.delete("persist");
    }
    if (input.kind === "fenceFinished") open.delete(`runFence ${input.operation}`);
    if (input.kind === "arbiterAnswered") open.delete(`askArbiter ${input.request}`);
    if (input.kind === "configKept") open.delete("config");
    for (const effect of node.step(input, now)) {
      if (effect.kind === "runAgent") open.set(`runAgent ${effect.operation.id}`, effect);
      if (effect.kind === "runFence") open.set(`runFence ${effect.operation.id}`, effect);
      if (effect.kind === "askArbiter") open.set(`askArbiter ${effect.request.id}`, effect);
      if (effect.kind === "persist") open.set("persist", effect);
      if (effect.kind === "config") open.set("config", effect);
    }
  }
  const last = replayed.at(-1)?.now ?? (0 as (typeof replayed)[number]["now"]);
  return { twin: createDaemon(node, recreate, working, last, replayed), asked: [...open.values()] };
}

const CLONE_AGENT_PROFILE = { slowestStart: 20, slowestStop: 20, startFails: 0 };

/**
 * Starts a clone of the host under the same node name, and removes it after `wait`. The clone has a
 * copy of the disk and no running resources.
 */
export function startClonedHost(cluster: SimulatedCluster, name: NodeName, wait: Millis): void {
  const clone = asNodeName(`${name}-clone`);
  if (cluster.clones.has(clone)) return;
  const host = new SimulatedHost(new Random(1), CLONE_AGENT_PROFILE, new HostClock());
  const { disk } = cluster.host(name);
  cluster.host(name).wasCloned = true;
  Object.assign(host.disk, disk);
  host.file = cluster.host(name).file;
  // Give the original host a higher next generation than its copy. Real hosts behave the same way,
  // because they derive generation numbers from the wall clock.
  disk.generation += 1;
  host.imposedBootId = "boot of the clone";
  cluster.clones.set(clone, name);
  cluster.hosts.set(clone, host);
  cluster.start(clone);
  cluster.at((cluster.now + wait) as typeof cluster.now, () => {
    cluster.crash(clone);
    cluster.hosts.delete(clone);
    cluster.clones.delete(clone);
  });
}

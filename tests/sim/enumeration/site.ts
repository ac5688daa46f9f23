/**
 * The simulated hosts for one sequence of faults and commands. The class exposes the hosts' actual
 * state, and can stop, crash or isolate a host.
 */
import { MAX_SHUTDOWN_DELAY } from "../../../src/engine/node/shutdown_delay.ts";
import { Random } from "../../../src/base/mod.ts";
import type {
  ClusterConfig,
  FenceDeviceName,
  Millis,
  NodeName,
  ResourceId,
} from "../../../src/model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import { type HardwareProfile, IDEAL_HARDWARE, SimulatedCluster } from "../cluster/cluster.ts";
import type { Fault } from "../faults/fault.ts";
import type { NetworkConditions } from "../cluster/network.ts";
import { wipeSavedState } from "../faults/identity_faults.ts";
import { Violation } from "../checks/violation.ts";
import type { AgentProfile } from "../cluster/host.ts";
import { Defects } from "./defects.ts";
import { Replicas } from "./replicas.ts";
import {
  configForVariant,
  type ConfigVariant,
  DATA,
  DB,
  DEADTIME,
  fenceDeviceOf,
  FS,
  HOSTS,
  RENAMED,
  STACKS,
  variantOf,
  VIP,
} from "./shapes.ts";

export const RELIABLE_NETWORK: NetworkConditions = { loss: 0, doubling: 0, slowest: 1 };
export const SITE_HARDWARE: HardwareProfile = { ...IDEAL_HARDWARE, slowestDevice: 100 };
const AGENTS: AgentProfile = {
  slowestStart: 20,
  slowestStop: 20,
  startFails: 0,
  failureStatus: 1,
  dependents: { [FS]: [DB] },
};

const RESTART_TIME: Millis = 300;
const SHUTDOWN_LIMIT: Millis = 6 * DEADTIME;
const POLL: Millis = 100;

export class SimulatedSite {
  readonly cluster: SimulatedCluster;
  readonly replicas: Replicas;
  readonly defects: Defects = new Defects(this);
  /**
   * The last configuration that hb confirmed as applied. It determines which hosts are cluster
   * nodes now, and how they are fenced.
   */
  config: ClusterConfig;
  /** The hosts that are cut off from all others, with the functions that reconnect them. */
  readonly isolated = new Map<NodeName, readonly (() => void)[]>();
  /** The hosts on which an administrator has stopped the database. */
  readonly stoppedManually = new Set<NodeName>();
  /** The hosts whose daemon was stopped during the current maintenance of the cluster. */
  readonly leftInMaintenance = new Set<NodeName>();
  /** When the fencing of each host began while its daemon was reachable. */
  readonly fencedWhileUp = new Map<NodeName, number>();
  /** Called before a daemon shuts down, restarts or hangs, and before a command. */
  onFault: (fault: Fault) => void = () => {};
  /**
   * Called when a daemon resumes after a hang, or starts without taking over the lease of the
   * previous daemon on its host.
   */
  onColdStart: (name: NodeName) => void = () => {};
  /**
   * The configuration files, already parsed, so that the simulated hosts need not parse the files
   * that they receive.
   */
  readonly #files: ClusterConfig[];

  constructor(readonly shape: ConfigVariant) {
    this.config = configForVariant(shape);
    this.#files = [this.config];
    const all = shape.service === "single"
      ? configForVariant({ ...shape, nodes: HOSTS })
      : this.config;
    this.cluster = new SimulatedCluster(
      all,
      new Random(1),
      RELIABLE_NETWORK,
      AGENTS,
      SITE_HARDWARE,
      this.#files,
    );
    this.replicas = new Replicas(this);
    this.cluster.aliases.set(RENAMED, STACKS[shape.service][0]);
    this.cluster.extendAgent = (name, { action, resource }) => {
      const id = this.cluster.aliases.get(resource.id) ?? resource.id;
      this.defects.afterAction(name, action, id);
      if (id === DATA) this.replicas.agent.afterAction(name, action, resource.id);
    };
    const deliver = this.cluster.deliver.bind(this.cluster);
    this.cluster.deliver = (name, daemon, input) => {
      if (input.kind !== "agentFinished") return deliver(name, daemon, input);
      this.replicas.agent.finish(
        name,
        input.outcome,
        (outcome) => deliver(name, daemon, { ...input, outcome }),
      );
    };
    for (const [name, host] of this.cluster.hosts) {
      const perform = host.perform.bind(host);
      host.perform = (operation, now) => {
        const { action, resource: { id } } = operation;
        const refusal = id === DATA ? this.replicas.agent.beforeAction(name, action) : null;
        return refusal ?? perform(operation, now);
      };
    }
  }

  get stack(): readonly ResourceId[] {
    return STACKS[this.shape.service];
  }

  /** The resources of the stack that only one host may hold. */
  get exclusive(): readonly ResourceId[] {
    return this.shape.service === "stateless" ? [VIP] : this.stack;
  }

  /** The highest exclusive resource. Its host receives the clients. */
  get top(): ResourceId {
    return this.exclusive.at(-1) as ResourceId;
  }

  get members(): readonly NodeName[] {
    return this.config.nodes.map(({ name }) => name);
  }

  /** The cluster nodes that may run resources: all but the witness. */
  get runners(): readonly NodeName[] {
    return this.members.filter((name) => name !== this.shape.witness);
  }

  /** The hosts that run the resource or, if it is replicated, its primary. */
  holders(id: ResourceId): readonly NodeName[] {
    const { cluster } = this;
    return cluster.names.filter((name) =>
      cluster.host(name)[id === DATA ? "promoted" : "running"].has(id)
    );
  }

  /** The hosts that hold an exclusive part of the stack. */
  get active(): readonly NodeName[] {
    return [...new Set(this.exclusive.flatMap((id) => this.holders(id)))];
  }

  /** The hosts that hold the whole stack. */
  get serving(): readonly NodeName[] {
    return this.active.filter((name) => this.stack.every((id) => this.holders(id).includes(name)));
  }

  /** The largest set of members whose daemons can exchange heartbeats. */
  get connected(): readonly NodeName[] {
    const up = this.members.filter((name) => this.isUp(name));
    const linked = up.filter((name) => !this.isolated.has(name));
    return linked.length > 0 ? linked : up.slice(0, 1);
  }

  get absent(): readonly NodeName[] {
    const { connected } = this;
    return this.members.filter((name) => !connected.includes(name));
  }

  /**
   * True if the connected nodes have enough votes for quorum: a majority, or one node of a two-node
   * cluster.
   */
  get hasVotes(): boolean {
    return this.connected.length >= this.members.length - 1;
  }

  get isFenced(): boolean {
    return variantOf(this.config).fencing;
  }

  isUp(name: NodeName): boolean {
    return this.cluster.daemons.get(name)?.paused === false;
  }

  isHung(name: NodeName): boolean {
    return this.cluster.daemons.get(name)?.paused === true;
  }

  isFull(name: NodeName): boolean {
    return this.cluster.host(name).disk.writeError !== null;
  }

  canBeFenced(name: NodeName): boolean {
    return !this.cluster.external.devices.behaviours.has(fenceDeviceOf(name) as FenceDeviceName);
  }

  fileOn(name: NodeName): ClusterConfig {
    return this.cluster.host(name).file as ClusterConfig;
  }

  statusOn(name: NodeName): ClusterStatusSnapshot | undefined {
    const { cluster } = this;
    return cluster.daemons.get(name)?.node.snapshot(cluster.host(name).clock.at(cluster.now));
  }

  write(contents: ConfigVariant): ClusterConfig {
    const file = configForVariant(contents);
    this.#files.push(file);
    return file;
  }

  /**
   * Runs the simulation until `isMet` returns true. Returns false if that has not happened after
   * `limit`.
   */
  waitUntil(isMet: () => boolean, limit: Millis): boolean {
    for (let waited = 0; waited < limit; waited += POLL) {
      if (isMet()) return true;
      this.cluster.run(POLL);
    }
    return isMet();
  }

  /** Starts the daemon, first powering on its host if necessary. */
  start(name: NodeName): void {
    // A DC that has itself fenced cannot report that. If it booted within deadtime, as no real host
    // does, it would be fenced again.
    const bootTime = (this.fencedWhileUp.get(name) ?? -Infinity) + 1.5 * DEADTIME -
      this.cluster.now;
    if (bootTime > 0) this.cluster.run(bootTime);
    this.cluster.external.devices.behaviours.delete(fenceDeviceOf(name) as FenceDeviceName);
    this.cluster.host(name).powered = true;
    this.leftInMaintenance.delete(name);
    this.onColdStart(name);
    this.cluster.start(name);
  }

  stop(node: NodeName): void {
    const { cluster } = this;
    const daemon = cluster.daemons.get(node);
    if (daemon === undefined) return;
    this.onFault({ kind: "leave", node, for: 0 });
    cluster.deliver(node, daemon, { kind: "leave" });
    if (daemon.node.isShutdownDelayed) {
      this.waitUntil(() => !daemon.node.isShutdownDelayed, MAX_SHUTDOWN_DELAY);
    }
    if (this.waitUntil(() => !cluster.daemons.has(node), SHUTDOWN_LIMIT)) return;
    throw new Violation(`unavailable: the shutdown of ${node} does not end`);
  }

  restart(node: NodeName): void {
    this.onFault({ kind: "kill", node, for: RESTART_TIME });
    this.cluster.kill(node);
    this.cluster.run(RESTART_TIME);
    this.cluster.start(node);
  }

  powerOff(name: NodeName): void {
    this.cluster.cutPower(name, "a step");
  }

  /**
   * Cuts the power of the host and of its fence device, as happens to an IPMI controller in a power
   * failure.
   */
  crash(name: NodeName): void {
    this.powerOff(name);
    this.cluster.external.devices.behaviours.set(fenceDeviceOf(name) as FenceDeviceName, "fails");
  }

  hang(node: NodeName): void {
    this.onFault({ kind: "stop", node, for: Infinity });
    this.cluster.pause(node);
  }

  resume(name: NodeName): void {
    this.onColdStart(name);
    this.cluster.resume(name);
  }

  isolate(node: NodeName): void {
    const { network } = this.cluster;
    this.onFault({ kind: "deaf", node, pingsFor: 0, for: Infinity });
    const repairs = HOSTS.flatMap((other) => [network.cut(node, other), network.cut(other, node)]);
    this.isolated.set(node, repairs);
  }

  /** Isolates the node also from the fence devices, and ends the replication connections at once. */
  sever(node: NodeName): void {
    const { unreachable } = this.cluster.external.devices;
    const paths = HOSTS.map((other) => `${fenceDeviceOf(other)}<${node}`);
    this.isolate(node);
    for (const path of paths) unreachable.add(path);
    const repair = (): void => paths.forEach((path) => unreachable.delete(path));
    this.isolated.set(node, [...this.isolated.get(node) ?? [], repair]);
    this.replicas.agent.onReset();
  }

  heal(name: NodeName): void {
    for (const repair of this.isolated.get(name) ?? []) repair();
    this.isolated.delete(name);
  }

  /**
   * Fills or frees the host's disk. This affects both hb's state directory and /etc, which share
   * one file system.
   */
  setFull(name: NodeName, isFull: boolean): void {
    const host = this.cluster.host(name);
    host.disk.writeError = isFull ? "No space left on device" : null;
    host.isConfigReadOnly = isFull;
  }

  /**
   * Simulates a reinstallation: the host loses hb's saved state, and its disk and network faults
   * end.
   */
  reinstall(name: NodeName): void {
    wipeSavedState(this.cluster, name, "disk");
    this.setFull(name, false);
    this.heal(name);
  }
}

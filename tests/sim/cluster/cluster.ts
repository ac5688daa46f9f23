/**
 * A deterministic discrete-event simulation of a cluster. Each host runs the real engine with
 * simulated I/O and its own clock. All hosts share one event queue and one seed.
 */
import type { Random } from "../../../src/base/mod.ts";
import {
  asInstant,
  type ClusterConfig,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
  type ResourceId,
  type SiteInterest,
} from "../../../src/model/mod.ts";
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import type { Effect, EngineInput } from "../../../src/engine/node/mod.ts";
import { SimulatedAgents } from "./agents.ts";
import { HostClock } from "./clock.ts";
import { ConfigAdmin } from "../faults/config_admin.ts";
import {
  type HardwareProfile,
  IDEAL_HARDWARE,
  type SimulatedDaemon,
  startDaemon,
  STRICT_GUARD,
  TEST_KEYS,
} from "./daemon.ts";
import { configTextOf, executeFileEffect } from "./config_distribution.ts";
import { DatagramTransport } from "./transport.ts";
import { type NetworkConditions, SimulatedNetwork } from "./network.ts";
import { ExternalDevices } from "./external_devices.ts";
import { EventQueue } from "./event_queue.ts";
import { SimulatedReadiness } from "./readiness.ts";
import type { TraceEntry } from "./trace.ts";
import { rewriteForVersion } from "./versions.ts";
import { Violation } from "../checks/violation.ts";
import { type AgentProfile, SimulatedHost, writeSavedState } from "./host.ts";

export {
  type HardwareProfile,
  IDEAL_HARDWARE,
  randomForGeneration,
  type SimulatedDaemon,
  TEST_KEYS,
  TEST_LINK,
} from "./daemon.ts";
export { CURRENT_RELEASE } from "./versions.ts";

/** More events than this at a single instant indicate a livelock in the engine. */
const MAX_EVENTS_PER_INSTANT = 2000;
/**
 * The simulator's event rate limit, in events per second for each node pair and each resource. A
 * higher rate counts as a message storm. The limit is ten times the normal rate.
 */
const STORM_RATE = 100;
/**
 * The window, in seconds, over which the event rate is averaged to detect a message storm. A
 * shorter window would give false alarms. On five nodes, a few configuration changes can exceed the
 * limit for about a second.
 */
const STORM_WINDOW = 3;

export class SimulatedCluster {
  now = asInstant(1000);
  events = 0;
  readonly hosts = new Map<NodeName, SimulatedHost>();
  readonly daemons = new Map<NodeName, SimulatedDaemon>();
  /** The sites that each node's engine wants requested. */
  readonly siteInterests = new Map<NodeName, SiteInterest>();
  readonly names: readonly NodeName[];
  /** Maps the name of each cloned host to the node whose identity it duplicates. */
  readonly clones = new Map<NodeName, NodeName>();
  /** Maps the new name of a renamed resource to the name by which the hosts know its service. */
  readonly aliases = new Map<ResourceId, ResourceId>();
  readonly network: SimulatedNetwork;
  readonly transport: DatagramTransport;
  readonly external: ExternalDevices;
  readonly admin: ConfigAdmin = new ConfigAdmin(this);
  readonly readiness: SimulatedReadiness = new SimulatedReadiness(this);
  /** The trace of the run. Entries are added only while `logging` is true. */
  readonly log: TraceEntry[] = [];
  logging = true;
  /**
   * If true, each daemon records its inputs. Replaying them recreates an earlier state of the
   * daemon, which simulates restoring a virtual machine from a snapshot.
   */
  recordsInputs = false;
  /** The guard of the daemons that start from now on. */
  guard = STRICT_GUARD;
  readonly #agents = new SimulatedAgents(this);
  readonly #queue = new EventQueue();
  /**
   * The current time window for detecting message storms. `until` is the end of the window, and
   * `events` is the total event count at its start.
   */
  #window = { until: asInstant(0), events: 0 };
  readonly #random: Random;
  /** Called each time a node's engine has processed an input. */
  afterStep: (name: NodeName, daemon: SimulatedDaemon) => void = () => {};
  /** Called when a resource agent starts, with a null outcome, and again when it exits. */
  onAgent: (
    name: NodeName,
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult | null,
  ) => void = () => {};
  /** Called before an agent exits, to add to its behaviour. The resource has its configured name. */
  extendAgent: (name: NodeName, operation: ResourceAgentOperation) => void = () => {};
  /** Called when an injected fault kills a running resource or removes its virtual IP. */
  onLoss: (name: NodeName, id: ResourceId) => void = () => {};
  /** Called before a watchdog resets its host. */
  onWatchdog: (name: NodeName) => void = () => {};
  /** Called with each effect (I/O request) of a node's engine, before the effect is executed. */
  onEffect: (name: NodeName, effect: Effect) => void = () => {};

  constructor(
    readonly config: ClusterConfig,
    random: Random,
    networkConditions: NetworkConditions,
    agentProfile: AgentProfile,
    private readonly hardware: HardwareProfile = IDEAL_HARDWARE,
    /**
     * The versions of cluster.toml that the simulation can install on hosts. Every host starts with
     * the first version. If the list is empty, hosts use the `config` argument.
     */
    readonly files: readonly ClusterConfig[] = [],
  ) {
    this.names = config.nodes.map(({ name }) => name);
    this.network = new SimulatedNetwork(random.fork(), networkConditions);
    this.transport = new DatagramTransport(this);
    for (const { name } of config.nodes) {
      const clock = new HostClock(hardware.rates[name]);
      const host = new SimulatedHost(random.fork(), agentProfile, clock);
      host.file = files[0] ?? null;
      this.hosts.set(name, host);
    }
    this.#random = random.fork();
    this.external = new ExternalDevices(this, random.fork(), hardware);
    for (const host of this.hosts.values()) this.#setClock(host);
  }

  /**
   * Returns the node name that a host uses. It differs from the host's name only for a cloned host.
   */
  nodeNameOf(host: NodeName): NodeName {
    return this.clones.get(host) ?? host;
  }

  host(name: NodeName): SimulatedHost {
    return this.hosts.get(name) as SimulatedHost;
  }

  /** Gives the host's clock a random value at boot. A clock without drift is left unchanged. */
  #setClock({ clock }: SimulatedHost): void {
    if (clock.rate !== 1) clock.restart(this.#random.between(1000, 100_000), this.now);
  }

  /** Starts a new daemon process on the host, with the state that the previous process saved. */
  start(name: NodeName): void {
    const host = this.host(name);
    if (this.daemons.has(name) || !host.powered || host.isLost || host.frozen !== null) return;
    if (!this.#isNode(name)) return;
    host.disk.generation += 1;
    this.admin.onStart(name);
    const daemon = startDaemon(this.config, this.nodeNameOf(name), host, this.now, {
      ...this.hardware,
      recorded: this.recordsInputs,
      guard: this.guard,
    }, this.files);
    this.daemons.set(name, daemon);
    this.note(name, `daemon starts, generation ${host.disk.generation}`);
    this.deliver(name, daemon, { kind: "wake" });
    this.external.start(name, daemon);
    this.readiness.start(name, daemon);
  }

  /** Returns true if the host's own cluster.toml lists it. Otherwise hb refuses to start. */
  #isNode(name: NodeName): boolean {
    const { nodes } = this.host(name).file ?? this.config;
    return nodes.some((node) => node.name === this.nodeNameOf(name));
  }

  /**
   * Resumes a daemon after its virtual machine was rolled back to a snapshot. Repeats the I/O
   * requests that were still pending when the snapshot was taken.
   */
  resumeSnapshot(name: NodeName, daemon: SimulatedDaemon, pendingEffects: readonly Effect[]): void {
    this.daemons.set(name, daemon);
    this.external.start(name, daemon);
    for (const effect of pendingEffects) this.#execute(name, daemon, effect);
    this.deliver(name, daemon, { kind: "wake" });
  }

  /** Kills the daemon with SIGKILL. Its resources keep running. */
  kill(name: NodeName): void {
    if (this.daemons.delete(name)) this.note(name, "daemon killed");
  }

  /** Starts the successor of a daemon that systemd has ended after `timeout` without progress. */
  replaceHung(name: NodeName, timeout: number): void {
    const { runtime } = this.host(name);
    runtime.hangTimeout = timeout;
    this.start(name);
    runtime.hangTimeout = undefined;
  }

  crash(name: NodeName): void {
    this.note(name, "host crashes");
    this.#end(name);
  }

  /** Crashes the host permanently. */
  crashPermanently(name: NodeName): void {
    this.note(name, "host is lost");
    this.#end(name);
    this.host(name).isLost = true;
  }

  #end(name: NodeName): void {
    this.daemons.delete(name);
    this.host(name).crash();
    this.#setClock(this.host(name));
  }

  /** Power-cycles the host. `by` names the cause in the log. */
  reset(name: NodeName, by: string): void {
    this.note("power", `${name} is reset by ${by}`);
    this.#end(name);
    this.restorePower(name);
  }

  cutPower(name: NodeName, by: string): void {
    this.note("power", `${name} is switched off by ${by}`);
    this.#end(name);
    this.host(name).powered = false;
  }

  restorePower(name: NodeName): void {
    this.host(name).powered = true;
    this.onHost(name, this.hardware.boot, () => this.start(name));
  }

  pause(name: NodeName): void {
    const daemon = this.daemons.get(name);
    if (daemon === undefined) return;
    daemon.paused = true;
    this.note(name, "daemon paused");
  }

  resume(name: NodeName): void {
    const daemon = this.daemons.get(name);
    if (daemon === undefined || !daemon.paused) return;
    daemon.paused = false;
    this.note(name, "daemon resumes");
    const waiting = daemon.waiting.splice(0);
    const received = waiting.filter((input) => input.kind === "datagram");
    this.deliver(name, daemon, { kind: "wake", queued: received });
    const inputs = waiting.filter(({ kind }) => kind === "agentFinished" || kind === "persisted");
    for (const input of waiting) {
      if (input.kind !== "datagram" && !inputs.includes(input)) this.deliver(name, daemon, input);
    }
    // As in the real daemon, the results of agents and disk writes are delivered in one batch,
    // after the other queued inputs.
    if (inputs.length > 0) this.deliver(name, daemon, { kind: "batch", inputs });
  }

  /**
   * Freezes a host.
   * @param clock "stands" stops the host's clock, as in a paused virtual machine. "goes on" keeps
   * it running, as in a suspended host.
   */
  freeze(name: NodeName, clock: "stands" | "goes on"): void {
    const host = this.host(name);
    if (host.frozen !== null || !host.powered) return;
    host.frozen = { since: this.now, clock, work: [], datagrams: [] };
    this.note(
      name,
      `host is suspended, its clock ${clock === "stands" ? "stops" : "keeps running"}`,
    );
  }

  /**
   * Resumes a frozen host. As in the real daemon, an overdue timer fires before the queued inputs
   * are delivered.
   */
  thaw(name: NodeName): void {
    const host = this.host(name);
    if (host.frozen === null) return;
    const { since: from, clock, work, datagrams } = host.frozen;
    host.frozen = null;
    if (clock === "stands") host.clock.pauseFor(this.now - from);
    this.note(name, "host resumes");
    this.#wakeIfLate(name);
    for (const { after, run } of work) this.onHost(name, after, run);
    for (const run of datagrams) run();
  }

  jumpClock(name: NodeName, by: Millis): void {
    this.host(name).clock.jump(by);
    this.note(name, `its clock jumps by ${by} ms`);
    if (this.host(name).frozen === null) this.#wakeIfLate(name);
  }

  #wakeIfLate(name: NodeName): void {
    const daemon = this.daemons.get(name);
    if (daemon === undefined || daemon.paused) return;
    const deadline = daemon.node.deadline();
    if (deadline <= this.host(name).clock.at(this.now)) {
      this.deliver(name, daemon, { kind: "wake" });
    } else this.#queueWake(name, daemon, deadline);
  }

  /** Delivers a packet, unless a fault of the host's receive path drops or delays it. */
  receive(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    const packet = input.kind === "datagram" ? "datagram" : "ping";
    const delay = this.host(name).reception.delayOf(packet, this.now);
    if (delay === 0) this.deliver(name, daemon, input);
    else if (delay !== null) this.onHost(name, delay, () => this.deliver(name, daemon, input));
  }

  deliver(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    if (this.daemons.get(name) !== daemon) return;
    if (daemon.paused) {
      daemon.waiting.push(input);
      return;
    }
    this.#step(name, daemon, input, this.host(name).clock.at(this.now));
  }

  #step(name: NodeName, daemon: SimulatedDaemon, input: EngineInput, now: Instant): void {
    this.events += 1;
    daemon.recordedInputs?.push({ input, now });
    for (const effect of daemon.node.step(input, now)) {
      this.onEffect(name, effect);
      this.#execute(name, daemon, effect);
    }
    const deadline = daemon.node.deadline();
    if (deadline <= now) {
      throw new Error(`${daemon.node.nextPart} of ${name} is due at ${deadline}, now is ${now}`);
    }
    if (deadline !== daemon.wakeAt && deadline !== Infinity) {
      this.#queueWake(name, daemon, deadline);
    }
    this.afterStep(name, daemon);
  }

  #queueWake(name: NodeName, daemon: SimulatedDaemon, deadline: Instant): void {
    const host = this.host(name);
    daemon.wakeAt = deadline;
    this.at(host.clock.momentOf(deadline), () => {
      if (daemon.wakeAt !== deadline || this.daemons.get(name) !== daemon) return;
      if (host.frozen !== null || daemon.paused) {
        daemon.wakeAt = asInstant(-1);
        return;
      }
      const now = host.clock.at(this.now);
      // The timer fires too early if the host's clock was paused in the meantime. In that case, set
      // it again. A difference below 0.001 ms is only a rounding error.
      if (deadline - now > 0.001) return this.#queueWake(name, daemon, deadline);
      daemon.wakeAt = asInstant(-1);
      this.#step(name, daemon, { kind: "wake" }, Math.max(now, deadline) as Instant);
    });
  }

  #execute(name: NodeName, daemon: SimulatedDaemon, effect: Effect): void {
    switch (effect.kind) {
      case "send": {
        const datagram = rewriteForVersion(
          this.hardware.versions,
          this.config,
          TEST_KEYS,
          effect.datagram,
        );
        return this.transport.send(name, effect.to, datagram);
      }
      case "runAgent":
        return this.#agents.run(name, daemon, effect.operation);
      case "cancelAgent":
        return this.#agents.cancel(name, daemon, effect.operation);
      case "runFence":
      case "askArbiter":
      case "feedWatchdog":
      case "ping":
      case "pingVirtualIps":
      case "checkServices":
        return this.external.execute(name, daemon, effect);
      case "verifyReadiness":
        return this.readiness.verify(name, daemon, effect.resources);
      case "searchDisks":
        return this.readiness.search(name, daemon);
      case "watchSites":
        return void this.siteInterests.set(name, effect.interest);
      case "scanFiles":
      case "cleanUp":
        // Simulated hosts have no files or disks.
        return;
      case "panic":
        return this.#panic(name, effect.why);
      case "persist":
        return this.#persist(name, daemon, effect);
      case "config":
        return this.#saveConfig(name, daemon, effect);
      case "file":
        return executeFileEffect(this, name, daemon, effect);
      case "revision":
        return this.admin.onLoad(name, effect.text);
      case "lease":
        this.host(name).runtime.lease = effect.left;
        return;
      case "report":
        this.admin.onEvent(name, effect.event);
        return this.note(name, effect.event);
      case "reply":
        if (effect.problem !== null) this.note(name, `refused: ${effect.problem}`);
        return;
      case "exit":
        this.daemons.delete(name);
        this.host(name).resetAt = null;
        return this.note(name, `daemon exits ${effect.code}`);
    }
  }

  /**
   * Makes a node fence itself with the configured `panic` action. A custom panic command has no
   * effect in the simulator.
   */
  #panic(name: NodeName, why: string): void {
    this.note(name, `panics: ${why}`);
    const { panic } = this.config.fencing;
    if (panic === "reboot") this.reset(name, "itself");
    if (panic === "off") this.cutPower(name, "itself");
  }

  /**
   * Saves the state atomically after the disk's delay. If the daemon dies earlier, the old state
   * remains on disk.
   */
  #persist(name: NodeName, daemon: SimulatedDaemon, { state }: Effect & { kind: "persist" }): void {
    const { disk, runtime } = this.host(name);
    const { slowestWrite } = this.hardware;
    runtime.saved = state;
    if (slowestWrite === 0) writeSavedState(disk, state);
    const took = slowestWrite === 0 ? 0 : this.#random.next() * slowestWrite;
    disk.busyUntil = instantAfter(Math.max(this.now, disk.busyUntil) as Instant, took);
    this.onHost(name, disk.busyUntil - this.now, () => {
      if (this.daemons.get(name) !== daemon) return;
      if (took > 0) writeSavedState(disk, state);
      this.deliver(name, daemon, { kind: "persisted", problem: disk.writeError });
    });
  }

  #saveConfig(name: NodeName, daemon: SimulatedDaemon, effect: Effect & { kind: "config" }): void {
    const { active, number, next, serial, working } = effect;
    const { disk } = this.host(name);
    daemon.working = working;
    const keep = () => {
      if (disk.writeError === null) disk.config = { active, number, next };
    };
    const { slowestWrite } = this.hardware;
    if (slowestWrite === 0) keep();
    disk.busyUntil = instantAfter(Math.max(this.now, disk.busyUntil) as Instant, slowestWrite / 2);
    this.onHost(name, disk.busyUntil - this.now, () => {
      if (this.daemons.get(name) !== daemon) return;
      if (slowestWrite > 0) keep();
      this.deliver(name, daemon, { kind: "configKept", serial, problem: disk.writeError });
    });
  }

  /**
   * Replaces the host's cluster.toml and reloads the daemon. If the new file adds this host to the
   * cluster, the daemon is started instead.
   */
  reload(name: NodeName, file: ClusterConfig): void {
    const isNew = !this.#isNode(name);
    this.host(name).file = file;
    if (isNew) return this.start(name);
    if (this.#isNode(name)) this.reconfigure(name, file, configTextOf(file));
  }

  reconfigure(name: NodeName, config: ClusterConfig, text: string | null): void {
    const daemon = this.daemons.get(name);
    if (daemon === undefined) return;
    const read = { config, keys: TEST_KEYS, agents: new Map(), text };
    this.deliver(name, daemon, { kind: "reconfigure", ...read });
  }

  /**
   * Schedules work on a host. The work is postponed while the host is frozen, and dropped if the
   * host crashes first.
   */
  onHost(name: NodeName, delay: Millis, run: () => void): void {
    const host = this.hosts.get(name);
    // The host is missing if it was a virtual machine clone that has since been removed.
    if (host === undefined) return;
    const { boots } = host;
    this.at(instantAfter(this.now, delay), () => {
      if (host.boots !== boots) return;
      if (host.frozen === null) return run();
      host.frozen.work.push({ after: this.now - host.frozen.since, run });
    });
  }

  at(moment: Instant, run: () => void): void {
    this.#queue.add(moment, run);
  }

  /** Runs the simulation for `millis` of simulated time. */
  run(millis: number): void {
    const end = instantAfter(this.now, millis);
    let busy = 0;
    while (this.#queue.nextAt <= end) {
      const { at, run } = this.#queue.take();
      this.#checkEventRate(at);
      busy = at > this.now ? 0 : busy + 1;
      if (busy > MAX_EVENTS_PER_INSTANT) {
        throw new Violation(`endless sequence of events at ${this.now.toFixed(0)}`);
      }
      this.now = Math.max(this.now, at) as Instant;
      run();
    }
    this.now = end;
  }

  /** Throws if the event rate indicates that nodes are answering each other in an endless loop. */
  #checkEventRate(at: Instant): void {
    const maxEvents = STORM_WINDOW * STORM_RATE *
      ((2 + this.hosts.size) ** 2 + this.config.resources.length);
    if (at >= this.#window.until) {
      this.#window = { until: instantAfter(at, STORM_WINDOW * 1000), events: this.events };
    } else if (this.events - this.#window.events > maxEvents) {
      throw new Violation(`message storm at ${this.now.toFixed(0)}`);
    }
  }

  note(who: string, what: TraceEntry["what"]): void {
    if (this.logging) this.log.push({ at: this.now, who, what });
  }
}

/**
 * Lets the open TCP connections of a virtual IP finish on the old node after a move.
 *
 * The old node parks the address on `lo`, so that its sockets keep working. Its rules hide the
 * address from ARP, so the virtual IP counts as stopped. The new node forwards each segment of a
 * connection that it does not know to every node that is draining.
 *
 * A drain is open until the new node forwards: the old node still accepts new connections. To drop
 * them from the beginning would fail clients while both nodes run `nft`, for most of a second on
 * busy hosts. The old node then runs `on_drain`, so that keep-alive clients reconnect.
 *
 * `drain_course.ts` decides how long the clients stay. A drain also ends if the network drops the
 * forwarded segments.
 *
 * A restarted daemon adopts both sides of a drain from its node's attributes, if the kernel still has
 * the address. The drain time then starts again.
 *
 * Invariants:
 * - A parked address has rules, unless the virtual IP is starting on this node.
 * - Addresses and rules expire unless the daemon renews them, so a crash leaves no effect.
 * - Only a marked stop, or a start during an open drain, waits for `nft`. A takeover from a dead
 *   node or service never does.
 * - A loss of quorum ends that wait.
 *
 * The engine knows little of this. The planner only marks the stops that may drain, and omits the
 * service's stop meanwhile (`engine/scheduler/waits.ts`).
 */
import { addressesOfVipResources, parseDrainTime } from "../../config/mod.ts";
import type { ResourceAgentOperation } from "../../engine/executor/mod.ts";
import {
  type ClusterConfig,
  type Drain,
  DRAIN_MARK,
  drainAttributeName,
  type DrainEnd,
  drainOf,
  type Event,
  formatDrain,
  formatForwarding,
  forwardAttributeName,
  type Forwarding,
  forwardingOf,
  type Instant,
  instantAfter,
  mayDrain,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  servicesBehind,
  UNPLANNED_DRAIN,
} from "../../model/mod.ts";
import { formatIp } from "../../host/net/ip.ts";
import { guard } from "../../host/system/guard.ts";
import { bootNow } from "../../host/system/clock.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";
import { type Course, courseOf, type ServiceState } from "./drain_course.ts";
import * as host from "./drain_host.ts";
import { type DrainRule, drainScript, type ForwardRule } from "./drain_rules.ts";
import { type DrainPeer, Forwarder } from "./forwarder.ts";
import { type VipParams, vipsOf } from "./params.ts";

const TICK: Millis = 500;
/** How long the old node waits for a peer to forward, and the new node for a drain to be announced. */
const GRACE: Millis = 8000;
/** How long a restarted daemon waits for the draining peers. A parked address lasts twice as long. */
const REJOIN: Millis = 4000;
/** How often a wait for the rules or for the new node checks the cluster. */
const POLL: Millis = 20;
/** A fault that follows the virtual IP shows on the new node within its check's time plus this. */
const COMPARISON: Millis = 1000;
/** Each connection delays the next count by this much, which keeps counting near 1 % of a core. */
const COUNT_PAUSE: Millis = 0.2;

const NO_RULES = drainScript([], []);

export interface DrainerHost {
  /** The other nodes that are online. */
  readonly peers: () => readonly DrainPeer[];
  /** True while this node must stop its resources before a peer takes over. */
  readonly isReleasing: () => boolean;
  readonly stateOf: (service: ResourceId) => ServiceState;
  /** Runs `on_drain`, unless `isDue` has become false after the preflight. True if it succeeded. */
  readonly dismissClients: (service: ResourceConfig, isDue: () => boolean) => Promise<boolean>;
  readonly setAttribute: (name: string, value: string | null) => void;
  readonly report: (event: Event) => void;
  readonly log: (text: string) => void;
}

/** A virtual IP that is draining on this node. */
interface Leaving {
  readonly vips: readonly VipParams[];
  readonly rules: readonly Omit<DrainRule, "isOpen">[];
  readonly services: readonly ResourceConfig[];
  /** The hops at which forwarded segments have arrived. */
  readonly reached: Set<string>;
  readonly began: Instant;
  readonly length: Millis;
  readonly isPlanned: boolean;
  /** It ends a stand-in, whose own event suffices unless connections are cut. */
  readonly isQuiet: boolean;
  /** The services whose `on_drain` has begun. The value is false if it failed. */
  readonly dismissed: Map<ResourceId, boolean>;
  deadline: Instant;
  isUnlimited: boolean;
  countedAt: Instant;
  isOpen: boolean;
  forwardedAt: Instant;
  connections: number;
}

export class Drainer {
  readonly #leaving = new Map<ResourceId, Leaving>();
  /** The virtual IPs that have just started on this node, or for which this node forwards. */
  readonly #arrived = new Map<ResourceId, Forwarder>();
  /** Forwarding rules without a hop; see `stand_in/`. */
  readonly #shields = new Map<ResourceId, { rules: readonly ForwardRule[]; isStandIn: boolean }>();
  readonly #install = host.ruleInstaller();
  #hasRules = false;
  #queue: Promise<unknown> = Promise.resolve();
  #isQueued = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #lastProblem: string | null = null;
  #isInstalled = false;

  constructor(
    private readonly self: NodeName,
    private readonly config: () => ClusterConfig,
    private readonly daemon: DrainerHost,
  ) {}

  /** Adopts the drains in this node's saved attributes, and removes any other leftovers. */
  start(attributes: DrainPeer["attributes"]): void {
    const awaited: NodeName[] = [];
    for (const resource of this.config().resources.filter(mayDrain)) {
      const [{ id }, vips] = [resource, this.#vipsOf(resource)];
      this.#adopt(resource, drainOf(id, attributes));
      const { nodes } = forwardingOf(id, attributes);
      if (nodes.length > 0 && vips.every(host.isAssigned)) {
        this.#arrive(resource);
        awaited.push(...nodes);
      } else this.daemon.setAttribute(forwardAttributeName(id), null);
      this.#hasRules = true;
    }
    this.#syncAfterJoin(awaited, instantAfter(bootNow(), REJOIN));
  }

  #adopt(resource: ResourceConfig, saved: Drain | null): void {
    const [{ id }, vips] = [resource, this.#vipsOf(resource)];
    if (saved !== null && vips.every((vip) => host.isParked(vip) && !host.isAssigned(vip))) {
      const { drain, obstacle } = this.#newDrain(resource, !saved.isUnlimited);
      [drain.isOpen, drain.connections] = [saved.isOpen, saved.connections];
      // The predecessor has reset the counters, so a zero proves no loss.
      for (const hop of saved.hops) drain.reached.add(hop);
      if (!saved.isOpen && !saved.isUnlimited) {
        for (const service of drain.services) drain.dismissed.set(service.id, true);
      }
      this.#leaving.set(id, drain);
      if (obstacle !== undefined) this.#end(id, { kind: "failed", why: obstacle });
      return;
    }
    if ((saved !== null || vips.some(host.isParked)) && !vips.every(host.isAssigned)) {
      this.daemon.log(`Draining failed: the daemon's restart cut the connections to ${id}`);
    }
    this.#unpark(id, vips);
    this.daemon.setAttribute(drainAttributeName(id), null);
  }

  /** Leaves the predecessor's rules in place until `nodes` have reported their drains. */
  #syncAfterJoin(nodes: readonly NodeName[], limit: Instant): void {
    const hasJoined = (node: NodeName): boolean =>
      this.daemon.peers().some(({ name, isJoining }) => name === node && !isJoining);
    if (nodes.every(hasJoined) || bootNow() >= limit) return void this.#sync();
    this.#timer = setTimeout(() => this.#syncAfterJoin(nodes, limit), POLL);
  }

  /** Resolves when the rules are gone. */
  async close(): Promise<void> {
    for (const id of this.#leaving.keys()) this.#end(id, { kind: "failed", why: "hb is stopping" });
    this.#arrived.clear();
    this.#shields.clear();
    await this.#sync();
  }

  /** Keeps this host from resetting another's connections. Resolves to true if the rules are there. */
  async shield(id: ResourceId, vips: readonly VipParams[], isStandIn: boolean): Promise<boolean> {
    const rules = vips.map((vip) => ({ address: formatIp(vip.address), hops: [], device: 0 }));
    this.#shields.set(id, { rules, isStandIn });
    await this.#sync();
    return this.#isInstalled;
  }

  unshield(id: ResourceId): void {
    if (this.#shields.delete(id)) void this.#sync();
  }

  /** The addresses of the resource that this node has parked for a drain. */
  parked(id: ResourceId): readonly VipParams[] {
    return this.#leaving.get(id)?.vips ?? [];
  }

  isStandingIn(id: ResourceId): boolean {
    return this.#shields.get(id)?.isStandIn ?? false;
  }

  /** Forwards to the peers that drain a virtual IP of this node, as after its start. */
  async receive(resource: ResourceConfig): Promise<void> {
    if (!this.#arrived.get(resource.id)?.rules.length) this.#arrive(resource);
    await this.#sync();
  }

  /** Ends a stand-in with an unlimited drain. `remove` takes the addresses off their interfaces. */
  async giveBack(resource: ResourceConfig, remove: () => void): Promise<void> {
    const { id } = resource;
    await this.#begin(resource, false, true);
    remove();
    this.unshield(id);
    if (!this.#leaving.has(id)) this.daemon.setAttribute(drainAttributeName(id), null);
  }

  #arrive(resource: ResourceConfig): void {
    const { id } = resource;
    this.#arrived.set(id, new Forwarder(id, this.#vipsOf(resource), (why) => this.#warn(why)));
  }

  /**
   * Wraps an operation of a virtual IP.
   * @param run runs the operation. Its argument is true if a stop must keep the connections.
   */
  async around<Outcome>(
    operation: ResourceAgentOperation,
    run: (isDraining: boolean) => Promise<Outcome>,
  ): Promise<Outcome> {
    const { action, resource, meta } = operation;
    if (action === "start") return await this.#start(resource, () => run(false));
    if (action !== "stop") return await run(false);
    if (this.#arrived.delete(resource.id)) {
      this.daemon.setAttribute(forwardAttributeName(resource.id), null);
    }
    const isDraining = DRAIN_MARK in meta && mayDrain(resource) &&
      await this.#begin(resource, meta[DRAIN_MARK] !== UNPLANNED_DRAIN);
    const outcome = await run(isDraining);
    if (this.#leaving.get(resource.id)?.vips.some(host.isAssigned)) {
      this.#end(resource.id, { kind: "failed", why: "the virtual IP did not stop" });
    }
    void this.#sync();
    return outcome;
  }

  /** Returns true if the addresses are parked. */
  async #begin(resource: ResourceConfig, isPlanned: boolean, isQuiet = false): Promise<boolean> {
    const { id } = resource;
    if (this.#leaving.has(id) || !this.#vipsOf(resource).every(host.isAssigned)) return false;
    const { drain, obstacle } = this.#newDrain(resource, isPlanned, isQuiet);
    // The holder has forwarded to a stand-in before there were counters, so a zero proves no loss.
    for (const { hop } of isQuiet ? drain.rules : []) drain.reached.add(hop);
    this.#leaving.set(id, drain);
    this.#count(id, drain);
    const why = obstacle ?? (await this.#awaitRules() ? null : "this node has lost quorum");
    if (why !== null) this.#end(id, { kind: "failed", why });
    return this.#leaving.has(id);
  }

  #newDrain(
    resource: ResourceConfig,
    isPlanned: boolean,
    isQuiet = false,
  ): { drain: Leaving; obstacle: string | undefined } {
    const { id, params } = resource;
    const [vips, began] = [this.#vipsOf(resource), bootNow()];
    const config = this.config();
    const virtualIps = addressesOfVipResources([...config.resources, resource]);
    const found = vips.map((vip) => host.drainRuleFor(vip, virtualIps));
    const rules = found.flatMap((one) => one.ok ? one.value : []);
    const length = parseDrainTime(params["drain"]) ?? 0;
    const drain: Leaving = {
      vips,
      rules,
      services: servicesBehind(id, config),
      reached: new Set<string>(),
      began,
      length,
      isPlanned,
      isQuiet,
      dismissed: new Map(),
      deadline: instantAfter(began, length),
      isUnlimited: !isPlanned,
      countedAt: began,
      isOpen: true,
      forwardedAt: began,
      connections: 0,
    };
    return { drain, obstacle: found.find((one) => !one.ok)?.problem };
  }

  /** Returns false if it gave up, because no operation may delay the stop after a loss of quorum. */
  async #awaitRules(): Promise<boolean> {
    const synced = this.#sync().then(() => true);
    while (await awaitWithTimeout(POLL, synced) === null) {
      if (this.daemon.isReleasing()) return false;
    }
    return true;
  }

  async #start<Outcome>(resource: ResourceConfig, run: () => Promise<Outcome>): Promise<Outcome> {
    const { id } = resource;
    const returned = this.#leaving.get(id);
    if (returned === undefined && !mayDrain(resource)) return await run();
    // The addresses stay parked until the start has assigned them, so the connections survive.
    this.#leaving.delete(id);
    this.#arrive(resource);
    if (this.daemon.peers().some(({ attributes }) => drainOf(id, attributes)?.isOpen)) {
      await this.#awaitRules();
      const problem = host.resetOutgoing(this.#vipsOf(resource));
      if (problem) {
        this.daemon.log(`Connections not reset: local clients of ${id} may hang: ${problem}`);
      }
    } else void this.#sync();
    const outcome = await run();
    if (returned !== undefined) this.#release(id, returned, { kind: "returned" });
    return outcome;
  }

  /** Brings the kernel and the attributes up to date. Calls that wait for their turn share one. */
  #sync(): Promise<unknown> {
    const isIdle = (): boolean =>
      this.#leaving.size + this.#arrived.size + this.#shields.size === 0 && !this.#hasRules;
    if (isIdle() || this.#isQueued) return this.#queue;
    this.#isQueued = true;
    return this.#queue = this.#queue.then(async () => {
      this.#isQueued = false;
      clearTimeout(this.#timer);
      await this.#apply();
      if (!isIdle()) this.#schedule(instantAfter(bootNow(), TICK));
    });
  }

  /** Syncs at `due`, or as soon as an open drain can close. */
  #schedule(due: Instant): void {
    const open = [...this.#leaving].filter(([, { isOpen }]) => isOpen);
    const left = millisBetween(bootNow(), due);
    if (left <= 0 || open.some(([id]) => this.isForwarded(id))) return void this.#sync();
    this.#timer = setTimeout(() => this.#schedule(due), open.length > 0 ? POLL : left);
  }

  /** True if a peer has the virtual IP, and forwards to this node. */
  isForwarded(id: ResourceId): boolean {
    return this.#forwardingsOf(id).length > 0;
  }

  #forwardingsOf(id: ResourceId): readonly Forwarding[] {
    return this.daemon.peers().map(({ attributes }) => forwardingOf(id, attributes))
      .filter(({ nodes }) => nodes.includes(this.self));
  }

  async #apply(): Promise<void> {
    const peers = this.daemon.peers();
    const leaving = [...this.#leaving];
    for (const [id, drain] of leaving) {
      if (this.isForwarded(id)) [drain.isOpen, drain.forwardedAt] = [false, bootNow()];
    }
    const forwards = [...this.#arrived].map(([id, one]) => ({ id, ...one.update(peers) }));
    for (const [id, { began, rules }] of this.#arrived) {
      if (rules.length === 0 && millisBetween(began, bootNow()) > GRACE) this.#arrived.delete(id);
    }
    const script = drainScript(
      leaving.flatMap(([, { rules, isOpen }]) => rules.map((rule) => ({ ...rule, isOpen }))),
      [
        ...this.#arrived.values().flatMap(({ rules }) => rules),
        ...this.#shields.entries().flatMap(([id, { rules }]) =>
          this.#leaving.has(id) || this.#arrived.get(id)?.rules.length ? [] : rules
        ),
      ],
    );
    const problem = script === NO_RULES && !this.#hasRules ? null : await this.#install(script);
    [this.#hasRules, this.#isInstalled] = [script !== NO_RULES, problem === null];
    for (const { id, ...forwarding } of forwards) {
      const isActive = problem === null && forwarding.nodes.length > 0 && this.#arrived.has(id);
      const value = isActive ? formatForwarding(forwarding) : null;
      this.daemon.setAttribute(forwardAttributeName(id), value);
    }
    if (problem !== null) this.#warn(problem);
    for (const [id, drain] of leaving) {
      if (this.#leaving.get(id) !== drain) continue;
      drain.isUnlimited = drain.services.every((one) => this.#courseFor(one, drain) === "keep");
      if (drain.isUnlimited) drain.deadline = instantAfter(bootNow(), drain.length);
      const why = problem ?? drain.vips.map(host.park).find(Boolean) ?? this.#count(id, drain) ??
        this.#findHarm(id, drain);
      const end: DrainEnd | null = why ? { kind: "failed", why } : endOf(drain, bootNow());
      if (end === null) continue;
      const isDue = (): boolean => this.#leaving.get(id) === drain;
      if (!drain.isOpen) await host.resetClients(drain.vips, isDue);
      if (isDue()) this.#end(id, end);
    }
    this.#dismissClients(leaving.map(([, drain]) => drain));
  }

  #courseFor({ id, check, onDrain }: ResourceConfig, drain: Leaving): Course {
    const comparison = COMPARISON + (check ? check.fall * check.interval : 0);
    return courseOf({
      ...this.daemon.stateOf(id),
      isPlanned: drain.isPlanned,
      isCompared: millisBetween(drain.began, bootNow()) > comparison,
      canDismiss: onDrain !== undefined && drain.dismissed.get(id) !== false,
    });
  }

  /** A connection that the service accepts after its reload would stay, so this follows the rules. */
  #dismissClients(drains: readonly Leaving[]): void {
    for (const service of new Set(drains.flatMap(({ services }) => services))) {
      const due = drains.filter((drain) =>
        !drain.isOpen && drain.services.includes(service) && !drain.dismissed.has(service.id) &&
        this.#courseFor(service, drain) === "dismiss"
      );
      if (due.length === 0) continue;
      const note = (isDone: boolean): void =>
        due.forEach(({ dismissed }) => dismissed.set(service.id, isDone));
      const isDue = (): boolean => this.#leaving.values().some((drain) => due.includes(drain));
      note(true);
      void guard.runAsync("on_drain", () => this.daemon.dismissClients(service, isDue).then(note));
    }
  }

  /** Returns the reason why the clients are better off with a reset, if there is one. */
  #findHarm(id: ResourceId, drain: Leaving): string | null {
    const { services, rules, reached, connections } = drain;
    if (connections === 0) return null;
    const failing = services.find((service) => this.#courseFor(service, drain) === "reset");
    if (failing !== undefined) return `${failing.id} or its health check failed on this node`;
    for (const { address, hop } of rules) {
      // A counter that cannot be read proves no loss.
      if (!reached.has(hop) && host.takeSegments("received", address) !== 0) reached.add(hop);
    }
    const sentTo = this.#forwardingsOf(id).flatMap(({ sentTo }) => sentTo);
    return rules.some(({ hop }) => sentTo.includes(hop) && !reached.has(hop))
      ? "the network drops the packets that the active node forwards; allow them, or set " +
        'drain = "off"'
      : null;
  }

  /** Counts and announces the connections. Returns the problem, if any. */
  #count(id: ResourceId, drain: Leaving): string | null {
    if (millisBetween(drain.countedAt, bootNow()) >= COUNT_PAUSE * drain.connections) {
      const found = host.countConnections(drain.vips);
      if (!found.ok) return found.problem;
      [drain.connections, drain.countedAt] = [found.value.count, bootNow()];
      if (found.value.isTruncated && drain.connections === 0 && !drain.isOpen) {
        this.daemon.log(
          `Connections not counted: the kernel tracks too many, so the drain of ${id} does not ` +
            "wait for connections to containers",
        );
      }
    }
    const hops = [...new Set(drain.rules.map(({ hop }) => hop))];
    this.daemon.setAttribute(drainAttributeName(id), formatDrain({ ...drain, hops }));
    return null;
  }

  #end(id: ResourceId, end: DrainEnd): void {
    const drain = this.#leaving.get(id);
    this.#leaving.delete(id);
    if (drain !== undefined) this.#release(id, drain, end);
  }

  #release(resource: ResourceId, drain: Leaving, end: DrainEnd): void {
    const { vips, connections, began, isQuiet } = drain;
    this.#unpark(resource, vips);
    const took = Math.round(millisBetween(began, bootNow()));
    const hasCut = end.kind === "expired" || end.kind === "failed";
    if (hasCut || !isQuiet) {
      this.daemon.report({ kind: "drained", resource, end, connections, took });
    }
    this.daemon.setAttribute(drainAttributeName(resource), null);
  }

  #unpark(id: ResourceId, vips: readonly VipParams[]): void {
    const problem = vips.map(host.unpark).find(Boolean);
    if (problem) {
      this.daemon.log(`Connections not reset: idle clients of ${id} may hang: ${problem}`);
    }
  }

  #vipsOf({ params }: ResourceConfig): readonly VipParams[] {
    return vipsOf(params, this.self);
  }

  #warn(problem: string): void {
    if (problem !== this.#lastProblem) this.daemon.log(`Draining unavailable: ${problem}`);
    this.#lastProblem = problem;
  }
}

function endOf(
  { connections, isOpen, deadline, forwardedAt }: Leaving,
  now: Instant,
): DrainEnd | null {
  const isAbandoned = millisBetween(forwardedAt, now) > GRACE;
  if (connections === 0 && (!isOpen || isAbandoned || now >= deadline)) return { kind: "finished" };
  if (now >= deadline) return { kind: "expired" };
  return isAbandoned
    ? { kind: "failed", why: "no other node forwards them; see the active node's log" }
    : null;
}

/**
 * The state machine that the daemon runs as a member of a Heartbeat 3 cluster. It has the same
 * interface as hb's native state machine. It does not use hb's protocol or quorum logic, so it
 * gives none of hb's guarantees.
 */
import {
  type AgentTraitsMap,
  deriveResourceExecutorConfig,
  Executor,
} from "../../../engine/executor/mod.ts";
import {
  buildHeartbeatMessage,
  type HeartbeatMessage,
  HeartbeatReliableChannel,
  type ParsedAuthkeysFile,
  type ReceivedHeartbeatMessage,
} from "../protocol/mod.ts";
import { assert } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterKeys,
  EffectQueue,
  type Event,
  type HbReleaseInfo,
  type Heartbeat3CompatConfig,
  type Instant,
  instantAfter,
  type LinkName,
  type Millis,
  NEVER,
  type NodeName,
  type ResourceId,
  WallClock,
  type WallTime,
} from "../../../model/mod.ts";
import {
  type ClusterStatusSnapshot,
  ComponentDeadlines,
  type Effect,
  type EngineInput,
  handleHostEvent,
  LocalLinkStateTracker,
  RejectedDatagramCounter,
} from "../../../engine/node/mod.ts";
import { executeHeartbeat3AdminRequest } from "./answer_request.ts";
import { HaresourcesGroupReconciler } from "./group_runner.ts";
import { Heartbeat3TakeoverHandshake } from "./handshake.ts";
import { Heartbeat3LegacyFailbackProtocol } from "./legacy.ts";
import { type HaresourcesLine, haresourcesLinesOf } from "./haresources_lines.ts";
import { clusterSnapshotInHeartbeat3Mode, type Heartbeat3MemberState } from "./member_view.ts";
import { Heartbeat3PeerLivenessTracker, PROTOCOL_SWITCH_FIELD_NAME } from "./partner.ts";
import type { GroupOwnershipProtocol } from "./takeover.ts";
import { effectToActivateConfig, SwitchToNativeProtocol } from "./upgrade.ts";

export interface Heartbeat3MemberEngineOptions {
  readonly config: ClusterConfig;
  readonly self: NodeName;
  /**
   * hb's own generation number for this daemon. The Heartbeat 3 protocol uses a separate number,
   * `heartbeatGeneration`.
   */
  readonly generation: number;
  /**
   * The generation that this node sends in Heartbeat messages. It must exceed every generation that
   * this node has sent before.
   */
  readonly heartbeatGeneration: number;
  readonly authkeys: ParsedAuthkeysFile;
  /**
   * The keys that sign messages in hb's native protocol. This node uses them to detect that the
   * peer has already switched from Heartbeat 3 to the native protocol.
   */
  readonly keys: ClusterKeys;
  readonly release: HbReleaseInfo;
  readonly wall: WallTime;
  readonly now: Instant;
}

/**
 * The time to allow for a lost message, in two cases:
 * - A request for the node list (`reqnodes`) is repeated after this time.
 * - The daemon waits this long before it exits, in case it must resend its shutdown message
 *   (`shutdone`).
 */
const RETRANSMISSION_WAIT: Millis = 1000;

/**
 * After a network partition heals, both nodes may keep running the same groups for this long before
 * Heartbeat stops them.
 */
const SPLIT_BRAIN_DURATION: Millis = 10_000;

export class Heartbeat3MemberEngine {
  readonly #init: Heartbeat3MemberEngineOptions;
  #config: ClusterConfig;
  #lines: readonly HaresourcesLine[];
  #agents: AgentTraitsMap | null = null;
  readonly #exchange: HeartbeatReliableChannel;
  readonly #partner: Heartbeat3PeerLivenessTracker;
  readonly #executor: Executor;
  readonly #groups: HaresourcesGroupReconciler;
  readonly #takeover: GroupOwnershipProtocol;
  readonly #upgrade: SwitchToNativeProtocol;
  readonly #links: LocalLinkStateTracker;
  readonly #rejected = new RejectedDatagramCounter();
  readonly #wall = new WallClock();
  readonly #counts = { sent: 0, received: 0 };
  #phase: "starting" | "joined" | "leaving" = "starting";
  #knowsNodes = false;
  #askNodesAt: Instant;
  #nextHeartbeatAt: Instant;
  #resumedAt = -Infinity;
  /** The time at which the daemon exits, set once it has announced its shutdown to the peer. */
  #endsAt: Instant = NEVER;
  #isOver = false;
  #now: Instant;
  readonly #out = new EffectQueue<Effect>();
  readonly #deadlines: ComponentDeadlines;

  constructor(init: Heartbeat3MemberEngineOptions) {
    const { config, self, now } = init;
    this.#init = init;
    this.#config = config;
    this.#now = now;
    this.#wall.note(init.wall, now);
    this.#lines = haresourcesLinesOf(config, heartbeatOf(config), self);
    const [partner] = config.nodes.filter(({ name }) => name !== self).map(({ name }) => name);
    assert(partner !== undefined, "a Heartbeat cluster has two nodes");
    this.#exchange = new HeartbeatReliableChannel(
      self,
      [partner],
      init.heartbeatGeneration,
      init.authkeys,
    );
    this.#partner = new Heartbeat3PeerLivenessTracker(partner, config, now);
    this.#executor = new Executor(deriveResourceExecutorConfig(config, null, self), {}, () => "");
    this.#groups = new HaresourcesGroupReconciler(
      self,
      init.generation,
      this.#executor,
      this.#lines,
    );
    this.#links = new LocalLinkStateTracker(self, config.links);
    this.#upgrade = new SwitchToNativeProtocol(this.#partner, config, init.keys);
    this.#askNodesAt = this.#nextHeartbeatAt = now;
    const TakeoverClass = heartbeatOf(config).legacyFailback
      ? Heartbeat3LegacyFailbackProtocol
      : Heartbeat3TakeoverHandshake;
    const host = {
      partner,
      send: (fields: Readonly<Record<string, string | null>>) =>
        this.#sendMessage(buildHeartbeatMessage(fields)),
      isPartnerActive: () => this.#partner.state === "alive" && this.#partner.isActive,
      isAutoFailback: () => this.#config.autoFailback,
    };
    this.#takeover = new TakeoverClass(host, this.#groups, () => this.#lines);
    // Ignore deadlines that have already passed, because they would cause a busy loop. Work that is
    // still pending after its deadline is waiting for some other condition. This node rechecks such
    // work whenever it sends a heartbeat.
    const ahead = (at: Instant) => at > this.#now ? at : NEVER;
    this.#deadlines = new ComponentDeadlines({
      keepalive: () => this.#nextHeartbeatAt,
      end: () => this.#endsAt,
      exchange: () => this.#exchange.deadline(),
      "resource groups": () => this.#groups.deadline(),
      partner: () => ahead(this.#partner.deadAt()),
      takeover: () => ahead(this.#takeover.deadline()),
      upgrade: () => ahead(this.#upgrade.deadline()),
      "list of nodes": () => ahead(this.#asksNodes ? this.#askNodesAt : NEVER),
    });
    this.#emit({ kind: "started", generation: init.heartbeatGeneration });
  }

  step(input: EngineInput, now: Instant): readonly Effect[] {
    this.#now = now;
    if (this.#isLate(now)) this.#resumedAt = now;
    if (!this.#isOver) {
      this.#handleInput(input, now);
      this.#settle(now);
    }
    return this.#out.drain();
  }

  deadline(): Instant {
    return this.#isOver ? NEVER : this.#deadlines.next;
  }

  get nextPart(): string | null {
    return this.#deadlines.nextPart;
  }

  /**
   * Returns true if this node may assign the virtual IP `id` to itself. After this daemon has
   * stalled, the result is false for one `deadtime`. The peer may have taken over during the stall,
   * because Heartbeat 3 has no leases. The wait gives the peer time to report that takeover.
   */
  mayClaimAddress(id: ResourceId, now: Instant): boolean {
    return this.#phase === "joined" && !this.#isLate(now) &&
      now - this.#resumedAt > this.#config.deadtime && this.#executor.isMeantToRun(id);
  }

  #isLate(now: Instant): boolean {
    return now - this.#nextHeartbeatAt > (this.#config.deadtime - this.#config.keepalive) / 2;
  }

  /**
   * Always returns null. Only the scheduler needs a cluster state, and no scheduler runs in
   * Heartbeat 3 mode.
   */
  clusterState(): null {
    return null;
  }

  snapshot(now: Instant): ClusterStatusSnapshot {
    return clusterSnapshotInHeartbeat3Mode(this.#sources, now);
  }

  get #sources(): Heartbeat3MemberState {
    return {
      ...this.#init,
      config: this.#config,
      partner: this.#partner,
      lines: this.#lines,
      groups: this.#groups,
      executor: this.#executor,
      takeover: this.#takeover,
      links: this.#links,
      phase: this.#phase,
      awaited: this.#upgrade.awaited,
      counters: { ...this.#counts, ...this.#rejected.counters() },
    };
  }

  #handleInput(input: EngineInput, now: Instant): void {
    switch (input.kind) {
      case "wake":
        return input.queued?.forEach(({ link, bytes }) => this.#receive(bytes, link, now));
      case "datagram":
        return this.#receive(input.bytes, input.link, now);
      case "batch":
        return input.inputs.forEach((each) => this.#handleInput(each, now));
      case "agentFinished":
        this.#wall.note(input.wall, now);
        return this.#executor.finished(input, now);
      case "processEnded":
      case "addressInterface":
        return handleHostEvent(input, this.#executor, now);
      case "linkState":
        return this.#emit(...this.#links.set(input.link, input.state === "up", input.why, now));
      case "agents":
        this.#agents = input.agents;
        return this.#configure(this.#config, now);
      case "reconfigure":
        return this.#reconfigure(input, now);
      case "request": {
        const problem = executeHeartbeat3AdminRequest(input.request, this.#sources, now);
        this.#out.push({ kind: "reply", id: input.id, problem });
        return;
      }
      case "leave":
        if (this.#phase === "leaving") return;
        this.#emit({ kind: "leaving" });
        if (this.#phase === "starting") this.#takeover.begin(now);
        this.#phase = "leaving";
        return;
      case "fenceFinished":
      case "arbiterAnswered":
      case "pingAnswered":
      case "virtualIpAnswered":
      case "serviceAnswered":
      case "externalChecks":
      case "standInOffers":
      case "databases":
      case "liveState":
      case "hostScanned":
      case "hostObserved":
      case "readinessDue":
      case "readinessVerified":
      case "disksSearched":
      case "sbd":
      case "watchdog":
      case "configKept":
      case "persisted":
      case "sendTransfer":
        return;
    }
  }

  #reconfigure(
    { config, keys, agents }: EngineInput & { kind: "reconfigure" },
    now: Instant,
  ): void {
    this.#agents = agents;
    this.#upgrade.read(config, keys);
    if (config.heartbeat === null) {
      return this.#emit({ kind: "configProposed", changes: ["heartbeat3"] });
    }
    if (restartOnlySettings(config) !== restartOnlySettings(this.#config)) {
      const why =
        "in a Heartbeat 3 cluster, changing the nodes, authkeys or legacy_failback requires " +
        "a restart. Run: systemctl restart hb";
      return this.#emit({ kind: "configRefused", why });
    }
    this.#configure(config, now);
    this.#out.push(effectToActivateConfig(config));
    this.#emit({ kind: "reconfigured" });
  }

  #configure(config: ClusterConfig, now: Instant): void {
    const { self } = this.#init;
    this.#config = config;
    this.#lines = haresourcesLinesOf(config, heartbeatOf(config), self);
    this.#partner.configure(config);
    this.#links.configure(config.links);
    this.#executor.configure(deriveResourceExecutorConfig(config, this.#agents, self), now);
    this.#groups.configure(this.#lines);
  }

  get accepted(): number {
    return this.#counts.received - this.#rejected.total;
  }

  #receive(bytes: Uint8Array, link: LinkName, now: Instant): void {
    this.#counts.received += 1;
    const { received, answers, rejectReason } = this.#exchange.read(bytes, now, this.#wall.at(now));
    answers.forEach((datagram) => this.#send(datagram));
    if (
      rejectReason !== null &&
      !(rejectReason === "malformed" && this.#upgrade.detectNativeDatagram(bytes))
    ) {
      this.#emit(...this.#rejected.count(rejectReason, link, now));
    }
    if (received !== null) this.#handleMessage(received, now);
  }

  #handleMessage(received: ReceivedHeartbeatMessage, now: Instant): void {
    const silent = this.#partner.silentFor(now);
    const before = this.#partner.state;
    if (before === "silent" && received.type !== "status") return;
    const sign = this.#partner.receive(received, now);
    const { state, name: node, generation } = this.#partner;
    if (state !== "alive") return;
    if (before !== "alive" || sign === "newLife") {
      const after = before === "unseen" ? null : silent;
      this.#emit({ kind: "peerAlive", node, generation, after });
    }
    if (this.#phase !== "starting" && sign === "returned") {
      this.#takeover.partnerReturned();
      this.#groups.announce(SPLIT_BRAIN_DURATION, now);
    }
    if (this.#phase !== "starting" && sign === "newLife") this.#takeover.partnerRestarted();
    switch (received.type) {
      case "reqnodes":
        return this.#sendMessage(buildHeartbeatMessage({
          dest: node,
          t: "repnodes",
          nodelist: this.#config.nodes.map(({ name }) => `${name} `).join(""),
          delnodelist: " ",
        }));
      case "repnodes":
        this.#knowsNodes = true;
        return;
      case "shutdone":
        this.#partner.leave();
        this.#emit({ kind: "peerLeft", node });
        this.#groups.announce(0, now);
        return this.#takeover.partnerGone("left");
    }
    this.#takeover.receive(received, now);
  }

  #settle(now: Instant): void {
    this.#exchange.wake(now, this.#wall.at(now)).forEach((datagram) => this.#send(datagram));
    this.#checkPeerTimeouts(now);
    this.#emit(...this.#groups.settle(now));
    if (this.#phase === "starting") this.#join(now);
    if (this.#phase !== "starting") this.#takeover.settle(now);
    // The takeover protocol may just have requested that a group start or stop. Update the groups
    // again, so that this begins immediately.
    this.#emit(...this.#groups.settle(now));
    this.#out.push(...this.#executor.drain(now));
    if (this.#nextHeartbeatAt <= now) this.#sendHeartbeat(now);
    if (this.#phase === "leaving") this.#leave(now);
    else if (this.#upgrade.isDue(this.#takeover.isIdle, now)) this.#switchToNativeProtocol(now);
  }

  #checkPeerTimeouts(now: Instant): void {
    const { name: node } = this.#partner;
    const silent = this.#partner.silentFor(now);
    // Do not declare the peer dead while it may be switching to hb's native protocol.
    if (this.#upgrade.mayHaveSwitched(now)) return;
    if (this.#partner.checkWarntime(this.#config.warntime, now)) {
      this.#emit({ kind: "peerLate", node, silent });
    }
    const wasSeen = this.#partner.state !== "unseen";
    if (!this.#partner.checkDeadtime(now)) return;
    this.#emit({ kind: "peerDead", node, silent: wasSeen ? silent : null });
    if (this.#phase !== "starting") this.#takeover.partnerGone("silent");
  }

  get #asksNodes(): boolean {
    return this.#phase === "starting" && this.#partner.state === "alive" && !this.#knowsNodes;
  }

  /**
   * Joins the cluster once two conditions are met. All resources must have been probed, and the
   * peer must have sent its node list or be offline.
   */
  #join(now: Instant): void {
    const { state, name } = this.#partner;
    if (this.#asksNodes && this.#askNodesAt <= now) {
      this.#askNodesAt = instantAfter(now, RETRANSMISSION_WAIT);
      this.#sendMessage(buildHeartbeatMessage({ t: "reqnodes", dest: name }));
    }
    const isAlone = state === "silent" || state === "left";
    if (this.#agents === null || !this.#groups.isKnown || !(isAlone || this.#knowsNodes)) return;
    this.#phase = "joined";
    this.#sendHeartbeat(now);
    this.#takeover.begin(now);
    if (isAlone) this.#takeover.partnerGone(state);
  }

  #leave(now: Instant): void {
    this.#takeover.leave();
    if (!this.#takeover.hasLeft) return;
    if (this.#endsAt === NEVER) {
      assert(this.#groups.running.length === 0, "a node that has left runs nothing");
      this.#emit({ kind: "left" });
      this.#endsAt = this.#partner.state === "alive" ? instantAfter(now, RETRANSMISSION_WAIT) : now;
    }
    if (this.#endsAt > now) return;
    this.#isOver = true;
    this.#out.push({ kind: "exit", code: 0 });
  }

  /**
   * Ends Heartbeat 3 mode. The daemon restarts with hb's native protocol and adopts the running
   * resources.
   */
  #switchToNativeProtocol(now: Instant): void {
    this.#isOver = true;
    this.#out.push(...this.#upgrade.handOver(this.#init.generation, now));
  }

  #sendHeartbeat(now: Instant): void {
    this.#nextHeartbeatAt = instantAfter(now, this.#config.keepalive);
    this.#sendMessage(buildHeartbeatMessage({
      t: "status",
      st: this.#phase === "starting" ? "up" : "active",
      dt: Math.round(this.#config.deadtime).toString(16),
      protocol: "1",
      [PROTOCOL_SWITCH_FIELD_NAME]: this.#upgrade.flag(this.#takeover.isIdle),
    }));
  }

  #sendMessage(message: HeartbeatMessage): void {
    this.#send(this.#exchange.write(message, this.#wall.at(this.#now)));
  }

  #send(datagram: Uint8Array): void {
    this.#counts.sent += 1;
    this.#out.push({ kind: "send", datagram, to: null });
  }

  #emit(...events: readonly Event[]): void {
    this.#out.emit(...events);
  }
}

/** Serializes the settings that cannot change without a restart, for comparison. */
const restartOnlySettings = ({ nodes, heartbeat }: ClusterConfig): string =>
  JSON.stringify([nodes.map(({ name }) => name), heartbeat?.authkeys, heartbeat?.legacyFailback]);

function heartbeatOf({ heartbeat }: ClusterConfig): Heartbeat3CompatConfig {
  assert(heartbeat !== null, "a member goes by a configuration with [compat]");
  return heartbeat;
}

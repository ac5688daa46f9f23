/**
 * The engine for a member of a Heartbeat 3 cluster. It has the same inputs and effects as hb's
 * native engine, but uses none of its protocol or quorum logic and gives none of its guarantees.
 */
import { type Agents, Executor, executorRules } from "../../../engine/executor/mod.ts";
import {
  type AuthKeys,
  Exchange,
  type HeartbeatMessage,
  messageOf,
  type ReceivedMessage,
} from "../protocol/mod.ts";
import { assert } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  Effects,
  type Event,
  type HeartbeatConfig,
  type Instant,
  type Keys,
  later,
  type LinkName,
  type Millis,
  NEVER,
  type NodeName,
  type Release,
  type ResourceId,
  WallClock,
  type WallTime,
} from "../../../model/mod.ts";
import {
  Deadlines,
  type Effect,
  type Input,
  JunkLog,
  OwnLinks,
  type Snapshot,
  takeHostNews,
} from "../../../engine/node/mod.ts";
import { answerRequest } from "./answer_request.ts";
import { GroupRunner } from "./group_runner.ts";
import { Handshake } from "./handshake.ts";
import { LegacyTakeover } from "./legacy.ts";
import { type Line, linesOf } from "./lines.ts";
import { type MemberSources, viewMember } from "./member_view.ts";
import { HB_FIELD, Partner } from "./partner.ts";
import type { Takeover } from "./takeover.ts";
import { inForce, Upgrade } from "./upgrade.ts";

export interface MemberInit {
  readonly config: ClusterConfig;
  readonly self: NodeName;
  /** The daemon's generation in hb's numbering. */
  readonly generation: number;
  /**
   * The generation in Heartbeat's numbering. It must exceed all earlier generations of this node.
   */
  readonly heartbeatGeneration: number;
  readonly authkeys: AuthKeys;
  /** The keys of hb's native protocol, used to detect that the peer has already switched to it. */
  readonly keys: Keys;
  readonly release: Release;
  readonly wall: WallTime;
  readonly now: Instant;
}

/**
 * The retry interval of `reqnodes`, and how long `shutdone` remains available for retransmission.
 */
const PATIENCE: Millis = 1000;

/**
 * How long both nodes may run the same groups after a partition heals, until Heartbeat stops them.
 */
const DOUBLED: Millis = 10_000;

export class HeartbeatMember {
  readonly #init: MemberInit;
  #config: ClusterConfig;
  #lines: readonly Line[];
  #agents: Agents | null = null;
  readonly #exchange: Exchange;
  readonly #partner: Partner;
  readonly #executor: Executor;
  readonly #groups: GroupRunner;
  readonly #takeover: Takeover;
  readonly #upgrade: Upgrade;
  readonly #links: OwnLinks;
  readonly #junk = new JunkLog();
  readonly #wall = new WallClock();
  readonly #counts = { sent: 0, received: 0 };
  #phase: "starting" | "joined" | "leaving" = "starting";
  #knowsNodes = false;
  #askNodesAt: Instant;
  #beatAt: Instant;
  #resumedAt = -Infinity;
  /** When the daemon exits after it has sent `shutdone`. */
  #endsAt: Instant = NEVER;
  #isOver = false;
  #now: Instant;
  readonly #out = new Effects<Effect>();
  readonly #deadlines: Deadlines;

  constructor(init: MemberInit) {
    const { config, self, now } = init;
    this.#init = init;
    this.#config = config;
    this.#now = now;
    this.#wall.note(init.wall, now);
    this.#lines = linesOf(config, heartbeatOf(config), self);
    const [partner] = config.nodes.filter(({ name }) => name !== self).map(({ name }) => name);
    assert(partner !== undefined, "a Heartbeat cluster has two nodes");
    this.#exchange = new Exchange(self, [partner], init.heartbeatGeneration, init.authkeys);
    this.#partner = new Partner(partner, config, now);
    this.#executor = new Executor(executorRules(config, null, self), {}, () => "");
    this.#groups = new GroupRunner(self, init.generation, this.#executor, this.#lines);
    this.#links = new OwnLinks(self, config.links);
    this.#upgrade = new Upgrade(this.#partner, config, init.keys);
    this.#askNodesAt = this.#beatAt = now;
    const Way = heartbeatOf(config).legacyFailback ? LegacyTakeover : Handshake;
    const host = {
      partner,
      say: (fields: Readonly<Record<string, string | null>>) => this.#say(messageOf(fields)),
      isPartnerActive: () => this.#partner.state === "alive" && this.#partner.isActive,
      isAutoFailback: () => this.#config.autoFailback,
    };
    this.#takeover = new Way(host, this.#groups, () => this.#lines);
    // A past deadline is waiting for another condition, which is checked at every keepalive.
    const ahead = (at: Instant) => at > this.#now ? at : NEVER;
    this.#deadlines = new Deadlines({
      keepalive: () => this.#beatAt,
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

  step(input: Input, now: Instant): readonly Effect[] {
    this.#now = now;
    if (this.#isLate(now)) this.#resumedAt = now;
    if (!this.#isOver) {
      this.#take(input, now);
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

  /** Heartbeat has no leases. After a pause, the peer gets `deadtime` to report a takeover. */
  mayClaimAddress(id: ResourceId, now: Instant): boolean {
    return this.#phase === "joined" && !this.#isLate(now) &&
      now - this.#resumedAt > this.#config.deadtime && this.#executor.isMeantToRun(id);
  }

  #isLate(now: Instant): boolean {
    return now - this.#beatAt > (this.#config.deadtime - this.#config.keepalive) / 2;
  }

  /** Always null, because this mode has no planner and therefore no cluster state. */
  picture(): null {
    return null;
  }

  snapshot(now: Instant): Snapshot {
    return viewMember(this.#sources, now);
  }

  get #sources(): MemberSources {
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
      counters: { ...this.#counts, ...this.#junk.counters() },
    };
  }

  #take(input: Input, now: Instant): void {
    switch (input.kind) {
      case "wake":
        return input.heard?.forEach(({ link, bytes }) => this.#receive(bytes, link, now));
      case "datagram":
        return this.#receive(input.bytes, input.link, now);
      case "batch":
        return input.inputs.forEach((each) => this.#take(each, now));
      case "agentFinished":
        this.#wall.note(input.wall, now);
        return this.#executor.finished(input, now);
      case "processEnded":
      case "addressInterface":
        return takeHostNews(input, this.#executor, now);
      case "linkState":
        return this.#emit(...this.#links.set(input.link, input.state === "up", input.why, now));
      case "agents":
        this.#agents = input.agents;
        return this.#configure(this.#config, now);
      case "reconfigure":
        return this.#reconfigure(input, now);
      case "request": {
        const problem = answerRequest(input.request, this.#sources, now);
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
      case "externalChecks":
      case "hostScanned":
      case "readinessDue":
      case "readinessVerified":
      case "sbd":
      case "watchdog":
      case "configKept":
      case "persisted":
      case "sendTransfer":
        return;
    }
  }

  #reconfigure({ config, keys, agents }: Input & { kind: "reconfigure" }, now: Instant): void {
    this.#agents = agents;
    this.#upgrade.read(config, keys);
    if (config.heartbeat === null) {
      return this.#emit({ kind: "configProposed", changes: ["heartbeat3"] });
    }
    if (fixedOf(config) !== fixedOf(this.#config)) {
      const why =
        "in a Heartbeat 3 cluster, changing the nodes, authkeys or legacy_failback requires " +
        "a restart. Run: systemctl restart hb";
      return this.#emit({ kind: "configRefused", why });
    }
    this.#configure(config, now);
    this.#out.push(inForce(config));
    this.#emit({ kind: "reconfigured" });
  }

  #configure(config: ClusterConfig, now: Instant): void {
    const { self } = this.#init;
    this.#config = config;
    this.#lines = linesOf(config, heartbeatOf(config), self);
    this.#partner.configure(config);
    this.#links.configure(config.links);
    this.#executor.configure(executorRules(config, this.#agents, self), now);
    this.#groups.configure(this.#lines);
  }

  get accepted(): number {
    return this.#counts.received - this.#junk.total;
  }

  #receive(bytes: Uint8Array, link: LinkName, now: Instant): void {
    this.#counts.received += 1;
    const { heard, answers, junk } = this.#exchange.read(bytes, now, this.#wall.at(now));
    answers.forEach((datagram) => this.#send(datagram));
    if (junk !== null && !(junk === "malformed" && this.#upgrade.hearOther(bytes))) {
      this.#emit(...this.#junk.count(junk, link, now));
    }
    if (heard !== null) this.#hear(heard, now);
  }

  #hear(heard: ReceivedMessage, now: Instant): void {
    const silent = this.#partner.silentFor(now);
    const before = this.#partner.state;
    if (before === "silent" && heard.type !== "status") return;
    const sign = this.#partner.hear(heard, now);
    const { state, name: node, generation } = this.#partner;
    if (state !== "alive") return;
    if (before !== "alive" || sign === "newLife") {
      const after = before === "unseen" ? null : silent;
      this.#emit({ kind: "peerAlive", node, generation, after });
    }
    if (this.#phase !== "starting" && sign === "returned") {
      this.#takeover.partnerReturned();
      this.#groups.announce(DOUBLED, now);
    }
    if (this.#phase !== "starting" && sign === "newLife") this.#takeover.partnerRestarted();
    switch (heard.type) {
      case "reqnodes":
        return this.#say(messageOf({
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
    this.#takeover.hear(heard, now);
  }

  #settle(now: Instant): void {
    this.#exchange.wake(now, this.#wall.at(now)).forEach((datagram) => this.#send(datagram));
    this.#noticeSilence(now);
    this.#emit(...this.#groups.settle(now));
    if (this.#phase === "starting") this.#join(now);
    if (this.#phase !== "starting") this.#takeover.settle(now);
    // Start the actions that the takeover protocol has just decided, without waiting for a step.
    this.#emit(...this.#groups.settle(now));
    this.#out.push(...this.#executor.drain(now));
    if (this.#beatAt <= now) this.#beat(now);
    if (this.#phase === "leaving") this.#leave(now);
    else if (this.#upgrade.isDue(this.#takeover.isAtRest, now)) this.#goOver(now);
  }

  #noticeSilence(now: Instant): void {
    const { name: node } = this.#partner;
    const silent = this.#partner.silentFor(now);
    // Do not declare the peer dead while it may be switching to hb's native protocol.
    if (this.#upgrade.mayHaveGone(now)) return;
    if (this.#partner.turnsLate(this.#config.warntime, now)) {
      this.#emit({ kind: "peerLate", node, silent });
    }
    const wasSeen = this.#partner.state !== "unseen";
    if (!this.#partner.turnsSilent(now)) return;
    this.#emit({ kind: "peerDead", node, silent: wasSeen ? silent : null });
    if (this.#phase !== "starting") this.#takeover.partnerGone("silent");
  }

  get #asksNodes(): boolean {
    return this.#phase === "starting" && this.#partner.state === "alive" && !this.#knowsNodes;
  }

  /** Joins once all resources are probed, and the partner has answered or is dead. */
  #join(now: Instant): void {
    const { state, name } = this.#partner;
    if (this.#asksNodes && this.#askNodesAt <= now) {
      this.#askNodesAt = later(now, PATIENCE);
      this.#say(messageOf({ t: "reqnodes", dest: name }));
    }
    const isAlone = state === "silent" || state === "left";
    if (this.#agents === null || !this.#groups.isKnown || !(isAlone || this.#knowsNodes)) return;
    this.#phase = "joined";
    this.#beat(now);
    this.#takeover.begin(now);
    if (isAlone) this.#takeover.partnerGone(state);
  }

  #leave(now: Instant): void {
    this.#takeover.leave();
    if (!this.#takeover.hasLeft) return;
    if (this.#endsAt === NEVER) {
      assert(this.#groups.running.length === 0, "a node that has left runs nothing");
      this.#emit({ kind: "left" });
      this.#endsAt = this.#partner.state === "alive" ? later(now, PATIENCE) : now;
    }
    if (this.#endsAt > now) return;
    this.#isOver = true;
    this.#out.push({ kind: "exit", code: 0 });
  }

  /** Ends this engine. hb's native engine adopts the running resources. */
  #goOver(now: Instant): void {
    this.#isOver = true;
    this.#out.push(...this.#upgrade.handOver(this.#init.generation, now));
  }

  #beat(now: Instant): void {
    this.#beatAt = later(now, this.#config.keepalive);
    this.#say(messageOf({
      t: "status",
      st: this.#phase === "starting" ? "up" : "active",
      dt: Math.round(this.#config.deadtime).toString(16),
      protocol: "1",
      [HB_FIELD]: this.#upgrade.word(this.#takeover.isAtRest),
    }));
  }

  #say(message: HeartbeatMessage): void {
    this.#send(this.#exchange.write(message, this.#wall.at(this.#now)));
  }

  #send(datagram: Uint8Array): void {
    this.#counts.sent += 1;
    this.#out.push({ kind: "send", datagram, to: null });
  }

  #emit(...events: readonly Event[]): void {
    this.#out.tell(...events);
  }
}

/** Serializes the settings that cannot change without a restart, for comparison. */
const fixedOf = ({ nodes, heartbeat }: ClusterConfig): string =>
  JSON.stringify([nodes.map(({ name }) => name), heartbeat?.authkeys, heartbeat?.legacyFailback]);

function heartbeatOf({ heartbeat }: ClusterConfig): HeartbeatConfig {
  assert(heartbeat !== null, "a member goes by a configuration with [compat]");
  return heartbeat;
}

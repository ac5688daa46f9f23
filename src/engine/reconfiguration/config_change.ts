/**
 * The change to a new configuration. Terms (`model/config/quorum_config.ts`) decide whose votes count, so all nodes
 * change them together. All other keys each node takes from its own file at once.
 *
 *     in force ──reload──► next: said to all ──all have read it──► joint ──all are joint──► in force
 *                            │  (the coordinator notices that)       │
 *                            └──◄── the file is as before            └─ a majority of both is needed
 *
 * Invariants (Raft: joint consensus):
 * - A vote counts by the terms that its node has in force or has read, and by no others.
 * - A node says `joint` only once that is on its disk. So no later life counts by the old terms alone.
 * - The new terms count alone only once each node of the old ones is joint, or is gone and has no majority
 *   with others that are gone. So there are never two majorities by different terms.
 * - A node without a quorum that hears of later terms gets no quorum by its own, even if the others fall
 *   silent. So a new node's file counts for nothing against a running cluster.
 * - The change waits while the silent nodes may have a majority by the old terms with the arbiter.
 * - Meanwhile leases are of the shorter deadtime, and silence is judged by the longer one.
 */
import type { Agents } from "../executor/mod.ts";
import { changesOf, digestOfTerms, Digests, problemOf } from "../../config/mod.ts";
import { assert } from "../../base/mod.ts";
import {
  type AdvertisedQuorumConfig,
  type ClusterConfig,
  type Event,
  type Instant,
  type Keys,
  later,
  type Millis,
  NEVER,
  type NodeName,
  sameDigest,
  since,
  votesBy,
} from "../../model/mod.ts";
import type { Heartbeat, Received } from "../wire/mod.ts";
import { type ActiveConfig, inForce } from "./active_config.ts";
import {
  type Awaited,
  awaitedBy,
  type ChangeView,
  keysSaidBy,
  type Likeness,
  saidBy,
  timeToQuicken,
} from "./config_agreement.ts";
import type { ConfigEffect, ConfigInput } from "./config_io.ts";
import { KeyRotation } from "./key_rotation.ts";
import type { ResumedConfig } from "./resume.ts";

/** This node's configuration, compared with the others'. */
export interface ConfigView {
  /** Other nodes have later terms, so this node has no majority. */
  readonly outdated: boolean;
  /** A configuration that was read, and is in force once all nodes have read it; null: there is none. */
  readonly next: {
    /** Keys of cluster.toml. */
    readonly changes: readonly string[];
    /** The obstacles, by the coordinator's knowledge. Other nodes know only whether there is one. */
    readonly awaited: readonly Awaited[];
  } | null;
  /** Nodes that do not accept the new first key yet, so that the old one signs. */
  readonly keyless: readonly NodeName[];
}

interface ChangeInit extends ResumedConfig {
  readonly self: NodeName;
  readonly keys: Keys;
  readonly agents: Agents | null;
}

/** A configuration that was read, with the agents' meta-data. */
interface Loaded {
  readonly config: ClusterConfig;
  /** Null: the agents have not been asked yet. */
  readonly agents: Agents | null;
}

type Stage = "settled" | "proposed" | "keeping" | "joint";

/** A write that the disk has refused is tried again after this time. */
const RETRY: Millis = 5000;

export class ConfigChange {
  readonly #self: NodeName;
  #loaded: Loaded;
  #next: Loaded | null;
  /** The configuration that was next before: others may have agreed on it a moment ago. */
  #former: Loaded | null = null;
  /** A configuration that was read while another one was being changed to. It comes after `#next`. */
  #after: Loaded | null;
  #stage: Stage;
  #number: number;
  #isOutdated = false;
  /** Other nodes were heard that have gone on to later terms without this one. */
  #isBehind = false;
  /** When an unproven life of a cluster with other terms was last heard; null: never. */
  #metLaterAt: Instant | null = null;
  readonly #keys: KeyRotation;
  /** Replaced only with the keys, because digesting 1,000 resources delays a heartbeat. */
  #digests: Digests;
  #inForce: ActiveConfig;
  #retryAt: Instant | null = null;
  /** Since when all nodes that count have read the next configuration; null: they have not. */
  #agreedAt: Instant | null = null;
  #awaited: readonly Awaited[] = [];
  /** The serial of the last `config` effect. */
  #serial = 0;
  readonly #out: ConfigEffect[] = [];
  #hasChanged = false;

  constructor({ self, config, number, next, keys, agents }: ChangeInit) {
    this.#self = self;
    this.#loaded = { config, agents };
    this.#keys = new KeyRotation(keys);
    this.#digests = new Digests(this.keys);
    this.#number = number;
    this.#next = next === null ? null : { config: next.config, agents };
    this.#after = next?.after ? { config: next.after, agents } : null;
    this.#stage = next === null ? "settled" : next.joint ? "joint" : "proposed";
    this.#inForce = this.#derive();
    this.#keep();
  }

  get inForce(): ActiveConfig {
    return this.#inForce;
  }

  get agents(): Agents | null {
    return this.#loaded.agents;
  }

  get keys(): Keys {
    return this.#keys.keys;
  }

  /** This node needs a majority by each of both, though it says so only once that is on the disk. */
  get #isJoint(): boolean {
    return this.#stage === "keeping" || this.#stage === "joint";
  }

  /** The part of this node's keepalives that is about configuration and keys. */
  get toTell(): Pick<Heartbeat, "terms" | "keys"> {
    return { terms: this.#terms, keys: this.#keys.said };
  }

  get #terms(): AdvertisedQuorumConfig {
    return {
      inForce: digestOf(this.#loaded),
      number: this.#number,
      next: this.#next === null ? null : digestOf(this.#next),
      joint: this.#stage === "joint",
    };
  }

  get view(): ConfigView {
    const next = this.#next === null ? null : {
      changes: changesOf(this.#loaded.config, this.#next.config),
      awaited: this.#awaited,
    };
    return { outdated: this.#isOutdated, next, keyless: this.#keys.keyless };
  }

  /** When time alone may change the result of `settle`. */
  get deadline(): Instant {
    if (this.#stage !== "proposed" || this.#next === null || this.#agreedAt === null) {
      return this.#retryAt ?? NEVER;
    }
    const patience = timeToQuicken(this.#loaded.config, this.#next.config);
    return this.#retryAt ?? later(this.#agreedAt, patience);
  }

  /** How the sender's configuration compares with this node's. Both may be on the way to the same one. */
  likenessOf({ terms, configDigest }: Pick<Heartbeat, "terms" | "configDigest">): Likeness {
    if (terms !== null && (this.#isNext(terms.inForce) || this.#isInForceSoon(terms))) {
      return "same";
    }
    if (!votesBy(terms, { digest: this.#terms.inForce })) return "terms";
    return sameDigest(configDigest, this.#inForce.configDigest) ? "same" : "other";
  }

  drain(): readonly ConfigEffect[] {
    return this.#out.splice(0);
  }

  /** Whether the configuration or keys in force have changed since the last call. */
  hasChanged(): boolean {
    const has = this.#hasChanged;
    this.#hasChanged = false;
    return has;
  }

  /** Takes the meta-data of the agents. */
  takeAgents(agents: Agents): void {
    this.#loaded = { ...this.#loaded, agents };
    if (this.#next !== null) this.#next = { ...this.#next, agents };
    if (this.#after !== null) this.#after = { ...this.#after, agents };
    this.#hasChanged = true;
  }

  /** Takes a file that was read and found good. */
  load(
    { config, keys, agents }: ConfigInput & { kind: "reconfigure" },
    view: ChangeView,
    now: Instant,
  ): readonly Event[] {
    this.#keys.load(keys);
    this.#hasChanged = true;
    this.#compare(saidBy(view.membership), view, now);
    return this.#consider({ config, agents });
  }

  #consider(loaded: Loaded): readonly Event[] {
    const { config } = loaded;
    const problem = problemOf(this.#loaded.config, config);
    if (problem !== null) return [{ kind: "configRefused", why: problem }];
    this.#inForce = this.#derive();
    if (this.#isJoint) {
      this.#after = loaded;
      return [];
    }
    // Number 0: no node has had a quorum by these terms yet, so there is nothing to agree on.
    if (this.#number === 0 || this.#isInForce(digestOf(loaded))) {
      const isWithdrawn = this.#stage === "proposed";
      this.#former = this.#next;
      this.#take(loaded);
      return [{ kind: isWithdrawn ? "configWithdrawn" : "reconfigured" }];
    }
    this.#former = this.#next;
    this.#propose(loaded);
    return [{ kind: "configProposed", changes: changesOf(this.#loaded.config, config) }];
  }

  /** Takes the disk's answer to a `config` effect. */
  kept({ serial, problem }: ConfigInput & { kind: "configKept" }, now: Instant): readonly Event[] {
    // The answer to an earlier effect says nothing of this one.
    if (this.#stage !== "keeping" || serial !== this.#serial) return [];
    if (problem !== null) {
      this.#enter("proposed");
      this.#retryAt = later(now, RETRY);
      return [{ kind: "configNotKept", problem }];
    }
    this.#enter("joint");
    return [{ kind: "configJoint" }];
  }

  /** Goes a step further where that is safe. */
  settle(view: ChangeView, now: Instant): readonly Event[] {
    return [...this.#settleKeys(view, now), ...this.#settleTerms(view, now)];
  }

  #settleKeys({ membership }: ChangeView, now: Instant): readonly Event[] {
    if (!this.#keys.isChanging) return [];
    const news = this.#keys.settle(keysSaidBy(membership), membership.deadtime, now);
    if (news !== null) this.#enter(this.#stage);
    return news ?? [];
  }

  #settleTerms(view: ChangeView, now: Instant): readonly Event[] {
    const said = saidBy(view.membership);
    this.#compare(said, view, now);
    if (this.#retryAt !== null && now >= this.#retryAt) this.#retryAt = null;
    const later = said.find((one) => one.number > this.#number && this.#isRead(one.inForce));
    if (later !== undefined) return this.#catchUp(later);
    if (this.#isLastToChange(said, view)) return this.#commit();
    const joint = said.filter(({ inForce, joint }) => joint && this.#isInForce(inForce));
    if (!this.#isJoint && joint.some(({ next }) => this.#isFormer(next))) this.#returnToFormer();
    if (this.#next === null || this.#retryAt !== null) return [];
    this.#awaited = awaitedBy({
      ...view,
      self: this.#self,
      inForce: this.#loaded.config,
      next: this.#next.config,
      agrees: (terms) => this.#agrees(terms),
    }, now);
    const { coordinating, quorum } = view.leadership;
    const isAgreed = coordinating !== null && quorum.held && this.#awaited.length === 0;
    if (this.#stage === "joint") return isAgreed ? this.#commit() : [];
    if (this.#stage !== "proposed") return [];
    this.#agreedAt = isAgreed ? this.#agreedAt ?? now : null;
    const isDue = this.#agreedAt !== null && now >= this.deadline;
    if (isDue || joint.some(({ next }) => this.#isNext(next))) this.#enter("keeping");
    return [];
  }

  /** Activates the next configuration without agreement, after the permanent loss of a majority. */
  overrideQuorum(): readonly Event[] {
    return this.#commit();
  }

  /**
   * Whether every other node already uses the next configuration. After a two-node partition with
   * changes on both sides, the numbers do not show that.
   */
  #isLastToChange(said: readonly AdvertisedQuorumConfig[], { membership }: ChangeView): boolean {
    return said.length > 0 && said.length === membership.names.length &&
      said.every(({ inForce, number, next }) =>
        number > 0 && next === null && this.#isNext(inForce)
      );
  }

  /** The others have taken a configuration that this node has read too, so it takes it as well. */
  #catchUp({ inForce }: AdvertisedQuorumConfig): readonly Event[] {
    if (this.#isNext(inForce)) return this.#commit();
    const isAfter = this.#after !== null && inForce === digestOf(this.#after);
    const taken = isAfter ? this.#after : this.#former;
    this.#after = isAfter ? null : this.#after ?? this.#next;
    this.#next = taken;
    return this.#commit();
  }

  #compare(
    said: readonly AdvertisedQuorumConfig[],
    { leadership }: ChangeView,
    now: Instant,
  ): void {
    const alike = said.filter(({ inForce }) => this.#isInForce(inForce));
    const first = leadership.coordinating !== null && leadership.quorum.held ? 1 : 0;
    const number = Math.max(this.#number, first, ...alike.map((one) => one.number));
    if (alike.some((one) => one.number > this.#number)) this.#isBehind = false;
    const isLate = said.some((one) =>
      one.number > number && !this.#isInForce(one.inForce) && !this.#isRead(one.inForce)
    );
    // This stays true when the others fall silent. But a node with a quorum is not stopped by it.
    this.#isBehind ||= isLate && (number === 0 || !leadership.quorum.held);
    const isOutdated = this.#isBehind || this.#hasMetLater(this.#loaded.config.deadtime, now);
    if (number === this.#number && isOutdated === this.#isOutdated) return;
    this.#number = number;
    this.#isOutdated = isOutdated;
    this.#enter(this.#stage);
  }

  /**
   * Takes the keepalive of an unproven life, which may be a recording. It matters only to a new node that no
   * cluster knows yet: such a node must not begin a cluster of its own beside a running one. A keepalive that
   * refers to an earlier one is from a cluster in which all hear each other, so this node is not in it.
   */
  noteUnproven({ message, lacks }: Received, now: Instant): void {
    if (this.#number > 0) return;
    const terms = message?.kind === "keepalive" ? message.terms : null;
    const isOther = terms !== null && terms.number > 0 && !this.#isInForce(terms.inForce);
    if (isOther || lacks.length > 0) this.#metLaterAt = now;
  }

  #hasMetLater(patience: Millis, now: Instant): boolean {
    return this.#number === 0 && this.#metLaterAt !== null &&
      since(this.#metLaterAt, now) < patience;
  }

  /** The others have agreed on this node's former next configuration. So that is next, then the file's. */
  #returnToFormer(): void {
    if (this.#former === null) return;
    this.#after = this.#next ?? this.#loaded;
    this.#propose(this.#former);
    this.#former = null;
  }

  #commit(): readonly Event[] {
    if (this.#next === null) return [];
    const after = this.#after;
    this.#number += 1;
    this.#isBehind = this.#isOutdated = false;
    this.#take(this.#next);
    this.#former = null;
    this.#after = null;
    return [{ kind: "reconfigured" }, ...after === null ? [] : this.#consider(after)];
  }

  #take(loaded: Loaded): void {
    this.#loaded = loaded;
    this.#next = null;
    this.#awaited = [];
    this.#enter("settled");
  }

  #propose(next: Loaded): void {
    this.#next = next;
    this.#agreedAt = null;
    this.#enter("proposed");
  }

  #enter(stage: Stage): void {
    assert((stage === "settled") === (this.#next === null), "a change has a next configuration");
    this.#stage = stage;
    this.#inForce = this.#derive();
    this.#hasChanged = true;
    this.#keep();
  }

  #derive(): ActiveConfig {
    if (!this.#digests.hasKeys(this.keys)) this.#digests = new Digests(this.keys);
    return inForce({
      config: this.#loaded.config,
      next: this.#next?.config ?? null,
      joint: this.#isJoint,
      outdated: this.#isOutdated,
      self: this.#self,
      digests: this.#digests,
    });
  }

  #keep(): void {
    this.#serial += 1;
    this.#out.push({
      kind: "config",
      serial: this.#serial,
      working: this.#inForce.config,
      inForce: this.#loaded.config,
      number: this.#number,
      next: this.#isJoint ? this.#next?.config ?? null : null,
    });
  }

  #agrees({ inForce, number, next, joint }: AdvertisedQuorumConfig): boolean {
    if (this.#isNext(inForce)) return true;
    // The node was away, and no majority counts by its old terms any more. So it need not be joint.
    if (number < this.#number && !this.#isInForce(inForce)) return this.#isNext(next);
    return this.#isNext(next) && (joint || this.#stage === "proposed");
  }

  #isInForce(digest: string): boolean {
    return digest === digestOf(this.#loaded);
  }

  #isInForceSoon({ inForce, next }: AdvertisedQuorumConfig): boolean {
    return !this.#isInForce(inForce) && next !== null && this.#isInForce(next);
  }

  #isNext(digest: string | null): boolean {
    return this.#next !== null && digest === digestOf(this.#next);
  }

  /** This node has read that configuration, now or lately. */
  #isRead(digest: string): boolean {
    const read = [this.#next, this.#former, this.#after];
    return read.some((one) => one !== null && digestOf(one) === digest);
  }

  #isFormer(digest: string | null): boolean {
    return this.#former !== null && digest === digestOf(this.#former);
  }
}

const digestOf = ({ config }: Loaded): string => digestOfTerms(config);

/**
 * Activates a new configuration. The quorum configuration (`model/config/quorum_config.ts`)
 * determines whose votes count. If nodes switched it independently, the old and the new one could
 * each have a majority, so all nodes change it together by joint consensus. A change to any other
 * key takes effect as soon as a node loads it.
 *
 * 1. A reload proposes the new configuration. Reverting the file withdraws the proposal.
 * 2. Once all nodes have loaded it, the DC moves the change to the `joint` state. Quorum then needs
 *    a majority under both configurations.
 * 3. Once all nodes are joint, the new configuration becomes the active one.
 *
 * Invariants (Raft: joint consensus):
 * - A node's vote counts only under a quorum configuration that it has activated or loaded.
 * - A node advertises `joint` only after saving that state to disk, so it cannot fall back to the
 *   old configuration alone after a restart.
 * - The new configuration counts alone only once every old node is joint, or is offline and cannot
 *   form a majority with other offline nodes. So the two configurations never have separate
 *   majorities.
 * - A node without quorum that learns of a later quorum configuration cannot gain quorum under its
 *   own, even if the others become unreachable. So a new node's file cannot override a running
 *   cluster.
 * - The change waits while the unreachable nodes and the arbiter could form a majority under the
 *   old configuration.
 * - In the joint state, leases use the shorter deadtime and failure detection uses the longer one.
 */
import type { AgentTraitsMap } from "../executor/mod.ts";
import {
  changedQuorumTomlKeys,
  ConfigDigests,
  digestOfQuorumConfig,
  reasonToRefuseLiveConfigChange,
} from "../../config/mod.ts";
import { assert } from "../../base/mod.ts";
import {
  type AdvertisedQuorumConfig,
  type ClusterConfig,
  type ClusterKeys,
  digestListsOverlap,
  type Event,
  type Instant,
  instantAfter,
  isVoteValidForQuorumConfig,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
} from "../../model/mod.ts";
import type { FullHeartbeatMessage, ReceivedDatagram } from "../wire/mod.ts";
import { type ActiveConfig, deriveActiveConfig } from "./active_config.ts";
import {
  advertisedQuorumConfigs,
  type ConfigChangeBlocker,
  configChangeBlockersOf,
  type ConsensusComponents,
  delayBeforeFasterHeartbeatConfig,
  type PeerConfigComparison,
  peerKeyFingerprintsOf,
} from "./config_agreement.ts";
import type { ReconfigurationEffect, ReconfigurationEngineInput } from "./config_io.ts";
import { ClusterKeyRotator } from "./key_rotation.ts";
import type { StartupConfigState } from "./resume.ts";

/**
 * Describes whether this node's configuration is outdated, and the progress of any configuration
 * change or key rotation.
 */
export interface ConfigActivationStatus {
  /**
   * True if this node cannot get quorum, because other nodes have activated a later quorum
   * configuration.
   */
  readonly outdated: boolean;
  /**
   * The pending configuration, which becomes active once all nodes have loaded it. Null if there is
   * none.
   */
  readonly next: {
    /** The keys of cluster.toml that differ from the active configuration. */
    readonly changes: readonly string[];
    /**
     * The reasons why the configuration change cannot proceed yet. Only the DC has the full list.
     * On any other node, the only possible entry is that there is no DC.
     */
    readonly awaited: readonly ConfigChangeBlocker[];
  } | null;
  /**
   * The nodes that do not accept the new signing key yet. Until they all do, messages are signed
   * with the old key.
   */
  readonly keyless: readonly NodeName[];
}

interface ChangeInit extends StartupConfigState {
  readonly self: NodeName;
  readonly keys: ClusterKeys;
  readonly agents: AgentTraitsMap | null;
}

/** A loaded configuration and the meta-data of its agents. */
interface Loaded {
  readonly config: ClusterConfig;
  /** The meta-data of the configured resource agents, or null if it has not been read yet. */
  readonly agents: AgentTraitsMap | null;
}

type Stage = "settled" | "proposed" | "keeping" | "joint";

/** The delay before a failed disk write is retried. */
const WRITE_RETRY_DELAY: Millis = 5000;

export class ConfigActivationStateMachine {
  readonly #self: NodeName;
  #loaded: Loaded;
  #next: Loaded | null;
  /**
   * The configuration that was pending before the latest reload replaced it. This node keeps it
   * because the other nodes may already have agreed to activate it.
   */
  #former: Loaded | null = null;
  /**
   * A configuration that was loaded while another change was in joint consensus. It is proposed
   * after that change has become active.
   */
  #after: Loaded | null;
  #stage: Stage;
  #number: number;
  #isOutdated = false;
  /**
   * True if this node has learned that its peers activated newer quorum settings, which this node
   * has not activated.
   */
  #isBehind = false;
  /**
   * The last time at which this node received a heartbeat from a running cluster that it is not
   * part of. Null if it never has. The heartbeat was not checked for freshness, so it may have been
   * a replay.
   */
  #otherClusterSeenAt: Instant | null = null;
  readonly #keys: ClusterKeyRotator;
  /**
   * A cache of configuration digests. Hashing 1,000 resources is slow enough to delay a heartbeat,
   * so the cache is kept until the cluster keys change.
   */
  #digests: ConfigDigests;
  #active: ActiveConfig;
  #retryAt: Instant | null = null;
  /**
   * The time at which all required nodes had loaded the pending configuration. Null while any of
   * them has not.
   */
  #agreedAt: Instant | null = null;
  #obstacles: readonly ConfigChangeBlocker[] = [];
  /**
   * The serial number of the latest request to write the configuration state to disk. The write's
   * result carries the same number.
   */
  #serial = 0;
  readonly #out: ReconfigurationEffect[] = [];
  #hasChanged = false;

  constructor({ self, config, number, next, keys, agents }: ChangeInit) {
    this.#self = self;
    this.#loaded = { config, agents };
    this.#keys = new ClusterKeyRotator(keys);
    this.#digests = new ConfigDigests(this.keys);
    this.#number = number;
    this.#next = next === null ? null : { config: next.config, agents };
    this.#after = next?.after ? { config: next.after, agents } : null;
    this.#stage = next === null ? "settled" : next.joint ? "joint" : "proposed";
    this.#active = this.#derive();
    this.#save();
  }

  get active(): ActiveConfig {
    return this.#active;
  }

  get agents(): AgentTraitsMap | null {
    return this.#loaded.agents;
  }

  get keys(): ClusterKeys {
    return this.#keys.keys;
  }

  /**
   * True during joint consensus, when quorum needs a majority under both the old and the new
   * configuration. It becomes true when the node starts to save the joint state, before it notifies
   * its peers.
   */
  get #isJoint(): boolean {
    return this.#stage === "keeping" || this.#stage === "joint";
  }

  /**
   * The heartbeat fields that describe this node's quorum settings and list the fingerprints of its
   * keys.
   */
  get heartbeatFields(): Pick<FullHeartbeatMessage, "terms" | "keys"> {
    return { terms: this.#advertisedQuorumConfig, keys: this.#keys.fingerprints };
  }

  get #advertisedQuorumConfig(): AdvertisedQuorumConfig {
    return {
      inForce: digestOf(this.#loaded),
      number: this.#number,
      next: this.#next === null ? null : digestOf(this.#next),
      joint: this.#stage === "joint",
    };
  }

  get view(): ConfigActivationStatus {
    const next = this.#next === null ? null : {
      changes: changedQuorumTomlKeys(this.#loaded.config, this.#next.config),
      awaited: this.#obstacles,
    };
    return { outdated: this.#isOutdated, next, keyless: this.#keys.keyless };
  }

  /** The next time at which the configuration change may advance without new input. */
  get deadline(): Instant {
    if (this.#stage !== "proposed" || this.#next === null || this.#agreedAt === null) {
      return this.#retryAt ?? NEVER;
    }
    const duration = delayBeforeFasterHeartbeatConfig(this.#loaded.config, this.#next.config);
    return this.#retryAt ?? instantAfter(this.#agreedAt, duration);
  }

  /**
   * Compares the configuration in a peer's heartbeat with this node's configuration. The result is
   * also "same" if one node has already activated the configuration that is still pending on the
   * other.
   */
  compareWith(
    { terms, configDigest }: Pick<FullHeartbeatMessage, "terms" | "configDigest">,
  ): PeerConfigComparison {
    if (terms !== null && (this.#isNext(terms.inForce) || this.#isChangingToActive(terms))) {
      return "same";
    }
    if (!isVoteValidForQuorumConfig(terms, { digest: this.#advertisedQuorumConfig.inForce })) {
      return "terms";
    }
    return digestListsOverlap(configDigest, this.#active.configDigest) ? "same" : "other";
  }

  drain(): readonly ReconfigurationEffect[] {
    return this.#out.splice(0);
  }

  /** Whether the active configuration or keys have changed since the last call. */
  hasChanged(): boolean {
    const has = this.#hasChanged;
    this.#hasChanged = false;
    return has;
  }

  /** Stores the agents' meta-data in the active and the pending configurations. */
  setAgents(agents: AgentTraitsMap): void {
    this.#loaded = { ...this.#loaded, agents };
    if (this.#next !== null) this.#next = { ...this.#next, agents };
    if (this.#after !== null) this.#after = { ...this.#after, agents };
    this.#hasChanged = true;
  }

  /** Handles a valid configuration from a reload. */
  load(
    { config, keys, agents }: Loaded & { readonly keys: ClusterKeys },
    view: ConsensusComponents,
    now: Instant,
  ): readonly Event[] {
    this.#keys.load(keys);
    this.#hasChanged = true;
    this.#compare(advertisedQuorumConfigs(view.membership), view, now);
    return this.#consider({ config, agents });
  }

  /** Loads the latest configuration again, with other keys. */
  loadKeys(keys: ClusterKeys, view: ConsensusComponents, now: Instant): readonly Event[] {
    return this.load({ ...this.#after ?? this.#next ?? this.#loaded, keys }, view, now);
  }

  #consider(loaded: Loaded): readonly Event[] {
    const { config } = loaded;
    const problem = reasonToRefuseLiveConfigChange(this.#loaded.config, config);
    if (problem !== null) return [{ kind: "configRefused", why: problem }];
    this.#active = this.#derive();
    if (this.#isJoint) {
      this.#after = loaded;
      return [];
    }
    // Activate the new configuration immediately, without the other nodes' agreement, in two cases:
    // - The cluster has never had quorum under the active configuration (`#number` is 0).
    // - The settings that determine quorum are unchanged.
    if (this.#number === 0 || this.#isActive(digestOf(loaded))) {
      const isWithdrawn = this.#stage === "proposed";
      this.#former = this.#next;
      this.#activate(loaded);
      return [{ kind: isWithdrawn ? "configWithdrawn" : "reconfigured" }];
    }
    this.#former = this.#next;
    this.#propose(loaded);
    return [{
      kind: "configProposed",
      changes: changedQuorumTomlKeys(this.#loaded.config, config),
    }];
  }

  /**
   * Handles the result of saving the configuration state to disk. The node enters joint consensus
   * only after that state is saved.
   */
  noteSaved(
    { serial, problem }: ReconfigurationEngineInput & { kind: "configKept" },
    now: Instant,
  ): readonly Event[] {
    // Ignore the result unless it is for the latest disk write. An earlier write does not prove
    // that the joint consensus state is on disk.
    if (this.#stage !== "keeping" || serial !== this.#serial) return [];
    if (problem !== null) {
      this.#enter("proposed");
      this.#retryAt = instantAfter(now, WRITE_RETRY_DELAY);
      return [{ kind: "configNotKept", problem }];
    }
    this.#enter("joint");
    return [{ kind: "configJoint" }];
  }

  /**
   * Performs the next step of any key rotation or configuration change in progress, if that step is
   * safe now.
   */
  settle(view: ConsensusComponents, now: Instant): readonly Event[] {
    return [...this.#settleKeys(view, now), ...this.#settleQuorumConfig(view, now)];
  }

  #settleKeys({ membership }: ConsensusComponents, now: Instant): readonly Event[] {
    if (!this.#keys.isChanging) return [];
    const news = this.#keys.settle(peerKeyFingerprintsOf(membership), membership.deadtime, now);
    if (news !== null) this.#enter(this.#stage);
    return news ?? [];
  }

  #settleQuorumConfig(view: ConsensusComponents, now: Instant): readonly Event[] {
    const advertised = advertisedQuorumConfigs(view.membership);
    this.#compare(advertised, view, now);
    if (this.#retryAt !== null && now >= this.#retryAt) this.#retryAt = null;
    const later = advertised.find((one) =>
      one.number > this.#number && this.#isLoaded(one.inForce)
    );
    if (later !== undefined) return this.#catchUp(later);
    if (this.#isLastToChange(advertised, view)) return this.#commit();
    const joint = advertised.filter(({ inForce, joint }) => joint && this.#isActive(inForce));
    if (!this.#isJoint && joint.some(({ next }) => this.#isFormer(next))) this.#returnToFormer();
    if (this.#next === null || this.#retryAt !== null) return [];
    this.#obstacles = configChangeBlockersOf({
      ...view,
      self: this.#self,
      active: this.#loaded.config,
      next: this.#next.config,
      agrees: (quorumConfig) => this.#agrees(quorumConfig),
    }, now);
    const { coordinating, quorum } = view.leadership;
    const isAgreed = coordinating !== null && quorum.held && this.#obstacles.length === 0;
    if (this.#stage === "joint") return isAgreed ? this.#commit() : [];
    if (this.#stage !== "proposed") return [];
    this.#agreedAt = isAgreed ? this.#agreedAt ?? now : null;
    const isDue = this.#agreedAt !== null && now >= this.deadline;
    if (isDue || joint.some(({ next }) => this.#isNext(next))) this.#enter("keeping");
    return [];
  }

  /**
   * Activates the pending configuration without the other nodes' agreement. It is used after a
   * majority of the nodes is permanently lost.
   */
  overrideQuorum(): readonly Event[] {
    return this.#commit();
  }

  /**
   * True if all other nodes have already activated the configuration that is pending on this node.
   * Configurations are compared by digest, not by their change counter. During a partition, both
   * nodes of a two-node cluster can increment that counter independently.
   */
  #isLastToChange(
    advertised: readonly AdvertisedQuorumConfig[],
    { membership }: ConsensusComponents,
  ): boolean {
    return advertised.length > 0 && advertised.length === membership.names.length &&
      advertised.every(({ inForce, number, next }) =>
        number > 0 && next === null && this.#isNext(inForce)
      );
  }

  /**
   * Activates a configuration that this node has loaded and that other nodes have already
   * activated.
   */
  #catchUp({ inForce }: AdvertisedQuorumConfig): readonly Event[] {
    if (this.#isNext(inForce)) return this.#commit();
    const isAfter = this.#after !== null && inForce === digestOf(this.#after);
    const taken = isAfter ? this.#after : this.#former;
    this.#after = isAfter ? null : this.#after ?? this.#next;
    this.#next = taken;
    return this.#commit();
  }

  #compare(
    advertised: readonly AdvertisedQuorumConfig[],
    { leadership, membership }: ConsensusComponents,
    now: Instant,
  ): void {
    const alike = advertised.filter(({ inForce }) => this.#isActive(inForce));
    const first = leadership.coordinating !== null && leadership.quorum.held ? 1 : 0;
    const number = Math.max(this.#number, first, ...alike.map((one) => one.number));
    if (alike.some((one) => one.number > this.#number)) this.#isBehind = false;
    const isLate = advertised.some((one) =>
      one.number > number && !this.#isActive(one.inForce) && !this.#isLoaded(one.inForce)
    );
    // Mark this node as behind if its peers use newer quorum settings that it has not loaded. The
    // mark stays even if those peers become unreachable. A node with quorum is not marked, unless
    // its own settings have never been in use (`number` is 0). The end of a quorum override can
    // cause an election, which must not cut short the time for installing the peers' file.
    this.#isBehind ||= isLate &&
      (number === 0 || !(leadership.quorum.held || membership.hasOverrideLease(now)));
    const isOutdated = this.#isBehind ||
      this.#hasSeenOtherCluster(this.#loaded.config.deadtime, now);
    if (number === this.#number && isOutdated === this.#isOutdated) return;
    this.#number = number;
    this.#isOutdated = isOutdated;
    this.#enter(this.#stage);
  }

  /**
   * Handles a heartbeat that may be a replay of an old one.
   *
   * Only a new node uses such a heartbeat, to avoid forming a second cluster. It concludes that a
   * cluster is already running in two cases:
   * - The heartbeat shows that its sender already uses different quorum settings.
   * - The heartbeat is in a short form that this node cannot decode (`lacks`). Peers use that form
   *   only while all members are connected, so this node is not a member.
   */
  noteUnverified({ message, lacks }: ReceivedDatagram, now: Instant): void {
    if (this.#number > 0) return;
    const quorumConfig = message?.kind === "keepalive" ? message.terms : null;
    const isOther = quorumConfig !== null && quorumConfig.number > 0 &&
      !this.#isActive(quorumConfig.inForce);
    if (isOther || lacks.length > 0) this.#otherClusterSeenAt = now;
  }

  #hasSeenOtherCluster(duration: Millis, now: Instant): boolean {
    return this.#number === 0 && this.#otherClusterSeenAt !== null &&
      millisBetween(this.#otherClusterSeenAt, now) < duration;
  }

  /**
   * Returns to the configuration that was pending before the latest reload, because the other nodes
   * have already agreed to activate it. The configuration from that reload is queued, and is
   * applied afterwards.
   */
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
    this.#activate(this.#next);
    this.#former = null;
    this.#after = null;
    return [{ kind: "reconfigured" }, ...after === null ? [] : this.#consider(after)];
  }

  #activate(loaded: Loaded): void {
    this.#loaded = loaded;
    this.#next = null;
    this.#obstacles = [];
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
    this.#active = this.#derive();
    this.#hasChanged = true;
    this.#save();
  }

  #derive(): ActiveConfig {
    if (!this.#digests.hasKeys(this.keys)) this.#digests = new ConfigDigests(this.keys);
    return deriveActiveConfig({
      config: this.#loaded.config,
      next: this.#next?.config ?? null,
      joint: this.#isJoint,
      outdated: this.#isOutdated,
      self: this.#self,
      digests: this.#digests,
    });
  }

  #save(): void {
    this.#serial += 1;
    this.#out.push({
      kind: "config",
      serial: this.#serial,
      working: this.#active.config,
      active: this.#loaded.config,
      number: this.#number,
      next: this.#isJoint ? this.#next?.config ?? null : null,
    });
  }

  #agrees({ inForce, number, next, joint }: AdvertisedQuorumConfig): boolean {
    if (this.#isNext(inForce)) return true;
    // This peer missed an earlier configuration change, so it cannot form a majority under its own
    // configuration. It can skip joint consensus, and only has to load the pending configuration.
    if (number < this.#number && !this.#isActive(inForce)) return this.#isNext(next);
    return this.#isNext(next) && (joint || this.#stage === "proposed");
  }

  #isActive(digest: string): boolean {
    return digest === digestOf(this.#loaded);
  }

  #isChangingToActive({ inForce, next }: AdvertisedQuorumConfig): boolean {
    return !this.#isActive(inForce) && next !== null && this.#isActive(next);
  }

  #isNext(digest: string | null): boolean {
    return this.#next !== null && digest === digestOf(this.#next);
  }

  /**
   * True if the digest matches a configuration that this node has loaded but not activated. That is
   * the pending configuration, the one proposed before it, or the one queued after it.
   */
  #isLoaded(digest: string): boolean {
    const read = [this.#next, this.#former, this.#after];
    return read.some((one) => one !== null && digestOf(one) === digest);
  }

  #isFormer(digest: string | null): boolean {
    return this.#former !== null && digest === digestOf(this.#former);
  }
}

const digestOf = ({ config }: Loaded): string => digestOfQuorumConfig(config);

/**
 * The state machine of one cluster node. All inputs, such as messages and timers, arrive through
 * `step`. It returns the effects for the caller to execute, such as messages to send.
 */
import { deriveResourceExecutorConfig } from "../executor/mod.ts";
import type { Coordinator } from "../coordinator/mod.ts";
import { lastHeartbeatOfAlivePeer } from "../membership/mod.ts";
import {
  type ClusterState,
  type Disk,
  EffectQueue,
  type Event,
  type Instant,
  type LinkName,
  millisBetween,
  NEVER,
  type NodeName,
  type ResourceId,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import {
  type ActiveConfig,
  type ActiveConfigWithRuntimeState,
  adoptPassedChecks,
  isConfigFileChangeRequest,
  PeerConfigMismatchTracker,
} from "../reconfiguration/mod.ts";
import type { FullHeartbeatMessage, ReceivedDatagram } from "../wire/mod.ts";
import type { ComparedFiles, FileMatch } from "./readiness/host_facts.ts";
import { type LocalControl, localControlOf } from "./resources/local_control.ts";
import { mayClaimAddress } from "./safeguards/address_claim.ts";
import { CommandQueue } from "./requests/command_queue.ts";
import { Coordination, type FailoverInput } from "./coordination.ts";
import { ComponentDeadlines } from "./deadlines.ts";
import type { Effect } from "./effect.ts";
import { handleHostEvent } from "./resources/host_events.ts";
import type { EngineInput } from "./input.ts";
import { ActionDispatch } from "./messaging/action_dispatch.ts";
import { type NodeEngineOptions, stateSavedInThisBoot } from "./node_init.ts";
import { createNodeParts, type NodeParts } from "./node_parts.ts";
import { leaseFreeResources } from "./resources/left_running.ts";
import { moveRenamedScores } from "./resources/renamed_scores.ts";
import { storeNodeAttributeFromAgentResult } from "./settings/operation_attribute.ts";
import { handleDaemonPause, stopResourcesAndRejoin } from "./safeguards/own_pause.ts";
import { buildPublishedNodeState, type PublishedNodeState } from "./messaging/own_state.ts";
import { resourcesExcludedFromNode } from "./readiness/exclusions.ts";
import { READINESS_CHECK } from "./readiness/findings.ts";
import { isGuarded, judge, type Verdict } from "./requests/guard.ts";
import { type AdminRequestContext, validateAndApplyAdminRequest } from "./requests/requests.ts";
import { IdleFastPath } from "./idle_fast_path.ts";
import { settleHolds } from "./resources/failure_holds.ts";
import { remainingDisksOf } from "../scheduler/mod.ts";
import { deriveNodeStates } from "./node_states.ts";
import type { ClusterStatusSnapshot } from "./snapshot/snapshot.ts";
import type { StandInFacts } from "./safeguards/stand_in_watch.ts";
import { StorageAccess } from "./safeguards/storage_access.ts";
import { ShutdownDelay } from "./shutdown_delay.ts";
import { takeSnapshot } from "./take_snapshot.ts";
import { hasNodeShutDownCleanly } from "./peer_facts.ts";

const STRAYS = "the stray scan";

export class Node {
  #generation: number;
  /**
   * The generation number of this node's previous daemon run since the host booted. Null if there
   * was none.
   */
  #succeeds: number | null;
  readonly #parts: NodeParts;
  readonly #commands: CommandQueue;
  readonly #coordination: Coordination;
  readonly #dispatch: ActionDispatch;
  readonly #mismatches = new PeerConfigMismatchTracker();
  readonly #deadlines: ComponentDeadlines;
  readonly #fastPath: IdleFastPath;
  readonly #shutdown: ShutdownDelay;
  readonly #storage: StorageAccess;
  /**
   * The time by which the next call of `step` is due. If the call comes later, the process was
   * delayed or paused.
   */
  #expected: Instant;
  #now: Instant = NEVER;
  #news = 0;
  readonly #out = new EffectQueue<Effect>();

  constructor(init: NodeEngineOptions) {
    const { generation, lease, now } = init;
    this.#generation = generation;
    this.#succeeds = lease?.generation ?? stateSavedInThisBoot(init)?.generation ?? null;
    this.#parts = createNodeParts(init);
    this.#commands = new CommandQueue(
      this.#parts,
      (command, at) => this.#applyRequest(command, at),
      (command, searching, at) => this.#judge(command, searching, at),
    );
    this.#coordination = new Coordination(this.#parts);
    this.#dispatch = new ActionDispatch(this.#parts);
    this.#fastPath = new IdleFastPath(this.#parts);
    this.#shutdown = new ShutdownDelay(this.#parts, this.#coordination, (at) => this.#view(at));
    this.#storage = new StorageAccess(this.#parts);
    this.#expected = now;
    const { attributes, change, executor, leadership, lifecycle } = this.#parts;
    const { settingExpiry, membership, outbox, safeguards, runtimeSettings } = this.#parts;
    this.#deadlines = new ComponentDeadlines({
      keepalive: () => outbox.deadline,
      report: () => outbox.reportDeadline,
      configuration: () => change.deadline,
      dampening: () => attributes.deadline,
      commands: () => this.#commands.deadline,
      membership: () => membership.deadline(),
      "heartbeat requests": () => membership.requests.deadline(),
      interruptions: () => lifecycle.deadline,
      "pause recovery": () => lifecycle.pause.deadline,
      shutdown: () => this.#shutdown.deadline,
      lifetimes: () => settingExpiry.deadline(this.#now),
      "virtual IP pings": () => this.#parts.addressHold.deadline,
      "service checks": () => this.#parts.serviceHold.deadline(this.#activeConfig.config),
      ...safeguards.deadlines,
      // A releasing node only waits for its agents to exit.
      agents: () => lifecycle.phase === "releasing" ? NEVER : executor.deadline(),
      // The DC may compute a plan in several stages. This timer runs the next stage as soon as the
      // node has finished its other pending work.
      plan: () => leadership.coordinating?.deadline(this.#now) ?? NEVER,
      fencing: () => leadership.coordinating?.fencing.deadline(this.#now) ?? NEVER,
    });
    this.#emit(
      { kind: "started", generation },
      ...attributes.droppedAtStart,
      ...runtimeSettings.droppedAtStart,
    );
  }

  /**
   * Processes one input, such as a message or a timer. Returns the effects, which the caller must
   * execute in order.
   *
   * @param now must never decrease.
   */
  step(input: EngineInput, now: Instant): readonly Effect[] {
    this.#now = now;
    this.#fastPath.begin(input, now);
    this.#noticeOwnPause(now);
    const { isSilent } = this.#parts.lifecycle.pause;
    const effects = this.#process(input, now);
    return isSilent ? effects.filter(({ kind }) => kind !== "send") : effects;
  }

  #process(input: EngineInput, now: Instant): readonly Effect[] {
    this.#handleInput(input, now);
    const onlyForwards = this.#fastPath.hasNoMessage &&
      this.#out.every(({ kind }) => kind === "send" || kind === "transferReceived");
    if (onlyForwards && now < this.#expected) return this.#out.drain();
    const isIdle = this.#commands.isEmpty && this.#out.isEmpty &&
      this.#fastPath.canSkipFullStep(now) &&
      this.#idleStep(now);
    if (!isIdle) this.#settle(now);
    if (this.#fastPath.hasNews) this.#news++;
    const effects = this.#out.drain();
    this.#expected = this.#fastPath.end(isIdle ? null : effects, this.#deadlines, now);
    return effects;
  }

  /**
   * Returns the time of the next timer. If no other input arrives before then, the caller must pass
   * a `wake` input to `step` at that time.
   */
  deadline(): Instant {
    return this.#expected;
  }

  /** The component that has the next deadline, such as `membership`, or null if none has one. */
  get nextPart(): string | null {
    return this.#deadlines.nextPart;
  }

  /**
   * The DC's last plan and the cluster state that it was computed from. Null if this node is not
   * DC.
   */
  get lastPlan(): Coordinator["last"] {
    return this.#parts.leadership.coordinating?.last ?? null;
  }

  /** Returns this node's view of the cluster state, in the form that the planner takes as input. */
  clusterState(now: Instant): ClusterState {
    return this.#coordination.clusterState(this.#view(now), now);
  }

  failoverInput(now: Instant): FailoverInput {
    return this.#coordination.failoverInput(this.#view(now), now);
  }

  mayClaimAddress(id: ResourceId, now: Instant): boolean {
    return mayClaimAddress(this.#parts, id, this.#expected, now);
  }

  standInFacts(now: Instant): StandInFacts {
    return this.#parts.standIns.facts(this.#activeConfig.config, now);
  }

  /** The virtual IPs for which a peer stands in. */
  addressesWithStandIn(): readonly ResourceId[] {
    return this.#parts.standIns.taken(this.#activeConfig.config);
  }

  localControl(which: (id: ResourceId) => boolean, now: Instant): readonly LocalControl[] {
    const { self, executor } = this.#parts;
    const nodes = () => deriveNodeStates(this.#parts, this.#view(now), now);
    return localControlOf(self, executor.localResources(which), nodes);
  }

  disksOf(node: NodeName, now: Instant): readonly Disk[] {
    const state = this.clusterState(now);
    const peer = state.nodes.find(({ name }) => name === node);
    return peer ? remainingDisksOf(peer, state) : [];
  }

  compareFiles(files: ComparedFiles): ReadonlyMap<NodeName, FileMatch> {
    return this.#parts.observations.compareFiles(files);
  }

  get isShutdownDelayed(): boolean {
    return this.#shutdown.deadline !== NEVER;
  }

  /** Counts the steps with new information, such as a peer's changed report. */
  get news(): number {
    return this.#news;
  }

  get accepted(): number {
    return this.#parts.inbox.accepted;
  }

  snapshot(now: Instant): ClusterStatusSnapshot {
    const view = this.#view(now);
    const seen = deriveNodeStates(this.#parts, view, now);
    return takeSnapshot(
      { ...this.#parts, ...view, generation: this.#generation, seen },
      now,
    );
  }

  get #activeConfig(): ActiveConfig {
    return this.#parts.change.active;
  }

  #view(now: Instant): ActiveConfigWithRuntimeState {
    const { runtimeSettings: { settings }, links } = this.#parts;
    return { ...this.#activeConfig, settings, cutOffFor: links.cutOffFor(now) };
  }

  #noticeOwnPause(now: Instant): void {
    const expected = this.#expected;
    if (now <= expected) return;
    const { throttle, lifecycle, outbox: { lastKeepaliveAt } } = this.#parts;
    const { config } = this.#activeConfig;
    const delayEvents = throttle.note(millisBetween(expected, now), config, now);
    if (lifecycle.mute) return;
    const paused = handleDaemonPause({ ...this.#parts, config, expected, lastKeepaliveAt }, now);
    this.#emit(...paused.length > 0 ? paused : delayEvents);
  }

  #handleInput(input: EngineInput, now: Instant): void {
    const { change, executor, lifecycle, links, transactions } = this.#parts;
    const { persistence, safeguards, wall } = this.#parts;
    switch (input.kind) {
      case "wake":
        return input.queued?.forEach(({ link, bytes }) => this.#receive(bytes, link, now));
      case "datagram":
        return this.#receive(input.bytes, input.link, now);
      case "batch":
        return input.inputs.forEach((each) => this.#handleInput(each, now));
      case "agentFinished": {
        wall.note(input.wall, now);
        executor.finished(
          storeNodeAttributeFromAgentResult(input, this.#parts.attributes, this.#parts.self),
          now,
        );
        // Emit the agent's result now. Later parts of this step may emit events that the result
        // causes, and those must come after it.
        const effects = executor.drain(now);
        this.#parts.readiness.noteResults(effects);
        moveRenamedScores(effects, this.#parts);
        return void this.#out.push(...effects);
      }
      case "liveState":
        return executor.noteLiveState(input.resource, input.live);
      case "processEnded":
      case "addressInterface":
        return handleHostEvent(input, executor, now);
      case "fenceFinished":
      case "arbiterAnswered":
      case "pingAnswered":
      case "sbd":
      case "watchdog":
        return safeguards.handleInput(input, now);
      case "virtualIpAnswered":
        return this.#parts.addressHold.noteReply(input.address);
      case "serviceAnswered":
        return this.#parts.serviceHold.noteAnswer(input.service, now);
      case "externalChecks":
        return this.#warn("the external checks", () => this.#parts.external.update(input.report));
      case "standInOffers":
        return void (this.#parts.standIns.offers = input.offers[0] && input.offers);
      case "databases":
        return this.#parts.replicas.noteFacts(input.facts);
      case "hostScanned":
        return this.#warn(STRAYS, () => this.#parts.strays.noteScan(input.findings, now));
      case "readinessDue":
        return this.#parts.readiness.schedule();
      case "readinessVerified":
        this.#parts.readiness.noteHostName(input.renamedTo);
        return this.#emit(
          ...this.#parts.readiness.finish(input.findings, () => this.#excludedHere(now), now),
        );
      case "disksSearched":
        return this.#parts.readiness.finishSearch();
      case "hostObserved":
        this.#parts.observations.noteHost(input.facts);
        this.#parts.data.noteHost(input.facts);
        return this.#observe(now);
      case "linkState":
        return this.#emit(...links.set(input.link, input.state === "up", input.why, now));
      case "request":
        wall.note(input.wall, now);
        return void this.#out.push(...this.#commands.submit(input, now));
      case "sendTransfer":
        if (!lifecycle.mute) {
          this.#out.push(...this.#parts.outbox.send(input.message, input.to, now));
        }
        return;
      case "reconfigure":
        return this.#load(input, now);
      case "fileAnswered":
        return transactions.finishTask(input, now);
      case "configKept":
        return this.#emit(...change.noteSaved(input, now));
      case "agents":
        return change.setAgents(input.agents);
      case "persisted":
        return this.#emit(...persistence.note(input, now));
      case "leave":
        return this.#emit(...this.#shutdown.begin(now));
    }
  }

  #excludedHere(now: Instant): ReadonlySet<ResourceId> {
    const { self, guard } = this.#parts;
    return guard.run(READINESS_CHECK, () => {
      const state = this.clusterState(now);
      const attributes = state.nodes.find(({ name }) => name === self)?.attributes ?? {};
      return resourcesExcludedFromNode({ name: self, attributes }, this.#view(now), state.now);
    }) ?? new Set();
  }

  #observe(now: Instant): void {
    const { change, guard, observations, readiness, runtimeSettings } = this.#parts;
    const excluded = () => this.#excludedHere(now);
    const context = { config: this.#activeConfig.config, key: change.keys[0], excluded };
    const found = guard.run("the comparison of the nodes", () => {
      this.#out.push(...observations.noteJoins(context.config, runtimeSettings.settings));
      observations.noteServers(context.config, now);
      const occupied = observations.settle(context, now);
      this.#out.push(...observations.watchSites());
      return occupied;
    });
    const occupied = found === undefined ? observations.withdraw() : found;
    if (occupied !== null) this.#emit(...readiness.noteOccupied(occupied, excluded));
    this.#emit(...readiness.reviewTimeouts(excluded, now));
  }

  #compareData(now: Instant): void {
    const { data, executor, guard, observations, readiness, runtimeSettings, wall } = this.#parts;
    const outcome = guard.run("the comparison of the data", () =>
      data.settle({
        config: this.#activeConfig.config,
        settings: runtimeSettings.settings,
        version: executor.version,
        resources: () => executor.changesSince(0, now).resources,
        nodes: () => this.clusterState(now).nodes,
        disksOf: (node) => observations.disksOf(node),
        seconds: Math.floor(wall.at(now) / 1000),
      }));
    if (!outcome) return;
    this.#adoptSettings(outcome.settings);
    if (outcome.needsSurvey) readiness.schedule();
    this.#emit(...readiness.noteData(outcome.verdicts, () => this.#excludedHere(now)));
  }

  #load(input: EngineInput & { kind: "reconfigure" }, now: Instant): void {
    const { change, transactions } = this.#parts;
    const events = transactions.isReplaced(input.text)
      ? change.loadKeys(input.keys, this.#parts, now)
      : change.load(input, this.#parts, now);
    this.#emit(...events);
    if (events.every(({ kind }) => kind !== "configRefused")) {
      transactions.noteLoaded(input.text, now);
    }
  }

  #receive(bytes: Uint8Array, link: LinkName, now: Instant): void {
    const { change, inbox, lifecycle, membership } = this.#parts;
    if (lifecycle.mute) return;
    const { incoming, unverified, effects } = inbox.receive(
      bytes,
      link,
      this.#activeConfig.order,
      now,
    );
    this.#out.push(...effects);
    if (unverified !== undefined) {
      this.#fastPath.noteMessage(unverified, null);
      change.noteUnverified(unverified, now);
    } else if (incoming === null) this.#fastPath.noteDiscarded();
    else this.#acceptMessage(incoming, link, now);
    if (membership.identity.isRolledBack) this.#restartAsNewGeneration(now);
  }

  #acceptMessage(word: ReceivedDatagram, link: LinkName, now: Instant): void {
    this.#fastPath.noteMessage(
      word,
      lastHeartbeatOfAlivePeer(this.#parts.membership.peer(word.from)),
    );
    const events = this.#parts.membership.receive(word, link, now);
    this.#out.push(...this.#parts.outbox.requestRetransmission(word.from, word.lacks, now));
    if (events === null) return;
    this.#emit(...this.#coordination.forgetPeers(events));
    this.#handleMessage(word, now);
  }

  /**
   * Takes a new generation number, because a cloned VM or a restored snapshot of this host has used
   * the current one. See "Unique identity" in src/engine/safety.md.
   */
  #restartAsNewGeneration(now: Instant): void {
    this.#beginGeneration(null, now);
    this.#parts.entries.discardEndings();
    this.#emit(
      { kind: "putBack" },
      ...stopResourcesAndRejoin(
        "a snapshot rollback or cloned VM was detected",
        true,
        { ...this.#parts, config: this.#activeConfig.config },
        now,
      ),
    );
  }

  #beginGeneration(succeeds: number | null, now: Instant): void {
    const generation = this.#generation += 1 + Math.floor(now * 1000) % 1000;
    this.#succeeds = succeeds;
    const { codec, membership, attributes, leadership, observations, readiness } = this.#parts;
    if (succeeds === null) codec.begin(generation);
    else codec.continueAs(generation);
    for (const part of [membership, attributes, leadership, observations, readiness]) {
      part.begin(generation);
    }
  }

  #handleMessage(received: ReceivedDatagram, now: Instant): void {
    const { attributes, outbox, reports, runtimeSettings } = this.#parts;
    const { from, generation, message } = received;
    switch (message?.kind) {
      case undefined:
        return;
      case "keepalive":
        return this.#handleHeartbeat(from, generation, message, now);
      case "report":
        if (reports.take(from, generation, message)) outbox.noteReport(from);
        else {
          this.#out.push(
            ...outbox.requestReport(from, this.#activeConfig.config.keepalive, now),
          );
        }
        attributes.confirm(message.report);
        this.#parts.executor.notePeerReports(from, message.report.resources, now);
        for (const [id, { migration, busy }] of Object.entries(message.report.resources)) {
          if (busy !== "migrate_to" || migration?.node !== this.#parts.self) continue;
          this.#parts.executor.noteMigration(id as ResourceId, from);
        }
        adoptPassedChecks(this.#parts.executor, this.#activeConfig.configDigest, message.report);
        this.#parts.readiness.notePeer(reports.of(from));
        this.#parts.observations.notePeer(reports.of(from));
        this.#warn(STRAYS, () => this.#parts.strays.notePeer(reports.of(from)));
        return this.#emit(...runtimeSettings.merge(from, message.settings, now));
      case "want":
        return void this.#out.push(...outbox.answer(message, this.#ownState(now), from, now));
      case "fence":
      case "instruct":
        this.#dispatch.obey(received, message, this.#activeConfig.config, now);
        if (!this.#dispatch.awaitsSettings) return;
        return void this.#out.push(...this.#parts.outbox.requestReport(from, 0, now));
      case "write":
        return this.#emit(...attributes.receive(from, generation, message.attributes, now));
      case "getEvents":
      case "events":
        return void this.#out.push({ kind: "transferReceived", from, message });
    }
  }

  #handleHeartbeat(
    from: NodeName,
    generation: number,
    keepalive: FullHeartbeatMessage,
    now: Instant,
  ): void {
    const { change, leadership, outbox, reports } = this.#parts;
    const { highest, report, phase } = keepalive;
    leadership.highest = Math.max(leadership.highest, highest);
    const isMissed = reports.current(from, generation, report) === null;
    const comparison = change.compareWith(keepalive);
    // Do not log a configuration mismatch while a configuration change is being installed, because
    // it is expected then. The peer's report shows whether that is the case, so do not log while
    // the report is missing either.
    const isExpected = comparison === "other" &&
      (isMissed || this.#parts.transactions.isInstalling(from));
    if (!isExpected) this.#emit(...this.#mismatches.note(from, comparison));
    if (!isMissed || phase === "left") return;
    this.#out.push(...outbox.noteMissingReport(from, this.#activeConfig.config.keepalive, now));
  }

  /** Validates and applies a request. Returns the reason if it is refused, otherwise null. */
  #applyRequest(
    { request, by, wall }: EngineInput & { kind: "request" },
    now: Instant,
  ): string | null {
    if (isConfigFileChangeRequest(request)) {
      return this.#parts.transactions.request(request, by ?? null, now);
    }
    const accepted = validateAndApplyAdminRequest(by, request, this.#requestContext(now), wall);
    if (!accepted.ok) return accepted.problem;
    this.#adoptSettings(accepted.value.settings, accepted.value.events);
    return null;
  }

  /** Runs the guard, and changes nothing. An invalid request is left to `#applyRequest`. */
  *#judge(
    { request, by, wall }: EngineInput & { kind: "request" },
    searching: readonly NodeName[],
    now: Instant,
  ): Generator<void, Verdict> {
    if (!isGuarded(request)) return {};
    const accepted = validateAndApplyAdminRequest(by, request, this.#requestContext(now), wall);
    if (!accepted.ok) return {};
    const view = { ...this.#view(now), settings: accepted.value.settings };
    const after = this.#coordination.clusterState(view, now);
    return yield* judge(request, view, this.clusterState(now), after, { searching });
  }

  #requestContext(now: Instant): AdminRequestContext {
    let made: ClusterStatusSnapshot | undefined;
    const snapshot = () => made ??= this.snapshot(now);
    return { ...this.#parts, ...this.#view(now), generation: this.#generation, snapshot, now };
  }

  #configure(now: Instant): void {
    const { self, absentNodes, change, codec, executor, links, membership, safeguards } =
      this.#parts;
    const { config, members, peers } = this.#activeConfig;
    codec.configure(change.keys, peers, config.encrypt);
    membership.configure(members);
    absentNodes.clear();
    links.configure(config.links);
    this.#parts.removed.configure(config);
    executor.configure(deriveResourceExecutorConfig(config, change.agents, self), now);
    for (const { name } of config.nodes) {
      adoptPassedChecks(executor, this.#activeConfig.configDigest, this.#parts.reports.of(name));
    }
    safeguards.configure(config, now);
  }

  /**
   * Updates all components of the node, each after those that it depends on. Calling it again with
   * the same time changes nothing.
   */
  #settle(now: Instant): void {
    this.#updateConfiguration(now);
    this.#detectFailures(now);
    this.#applySettings(now);
    this.#checkStorageAccess(now);
    this.#updateRole(now);
    this.#runTransactions(now);
    this.#updateEntries(now);
    this.#updateSafeguards(now);
    this.#parts.attributes.dampen(this.#activeConfig.config.nodes, now);
    this.#updateReplicas(now);
    this.#observe(now);
    this.#compareData(now);
    this.#runResources(now);
    this.#out.push(...this.#parts.readiness.settle(this.#activeConfig.config, now));
    this.#warn(STRAYS, () => this.#parts.strays.settle());
    // Send messages and save the state last, so that both include every change that this update has
    // made.
    this.#sendMessages(now);
    this.#save(now);
  }

  /**
   * Advances a pending configuration change. This runs first in each update, because all other
   * components read the configuration. The arbiter's timeouts are processed just before, because
   * the change must not count an expired arbiter vote.
   */
  #updateConfiguration(now: Instant): void {
    const { change, safeguards, transactions } = this.#parts;
    safeguards.tick(now);
    if (transactions.overridesQuorum) this.#emit(...change.overrideQuorum());
    this.#emit(...change.settle(this.#parts, now));
    if (change.hasChanged()) this.#configure(now);
    this.#out.push(...change.drain());
  }

  /**
   * Detects dead peers and expired leases. It runs before any decision, so that no decision relies
   * on an expired lease or on a dead peer's report.
   */
  #detectFailures(now: Instant): void {
    const { entries, leadership, membership, runtimeSettings } = this.#parts;
    membership.expectNoHeartbeats([...this.#activeConfig.added, ...entries.endedAs("added")]);
    for (const event of this.#coordination.forgetPeers(membership.tick(now))) {
      if (event.kind === "peerDead") this.#parts.executor.notePeerLoss(event.node);
      // If the peer is known to have shut down cleanly, log it as "left" and not as "dead". This
      // node may simply have missed the peer's final heartbeat.
      const hasLeft = event.kind === "peerDead" &&
        entries.endingOf(event.node, this.#activeConfig.config, now) === "left";
      this.#emit(hasLeft ? { kind: "peerLeft", node: event.node } : event);
    }
    membership.assumeOff([
      ...leadership.confirmedOff(runtimeSettings.settings),
      ...entries.presumedOff(this.#activeConfig.config),
    ]);
  }

  /**
   * Applies commands and runtime settings. Maintenance mode determines which resources keep running
   * without quorum, so this runs before `#updateRole` reacts to a loss of quorum.
   */
  #applySettings(now: Instant): void {
    const { self, executor, settingExpiry, manualControl, runtimeSettings } = this.#parts;
    this.#out.push(...this.#commands.settle(now));
    this.#adoptSettings(settingExpiry.end(now));
    this.#out.push(...runtimeSettings.applyLocally(self, this.#activeConfig.config, executor));
    manualControl.update(this.#activeConfig.config, now);
  }

  /**
   * Checks whether a peer has fenced this node from shared storage, and reacts if so. It runs
   * before the DC election (`#updateRole`), because a fenced node must not remain DC.
   */
  #checkStorageAccess(now: Instant): void {
    const { leadership, lifecycle, safeguards } = this.#parts;
    if (this.#storage.detectFencing(this.#generation, this.#activeConfig, now)) {
      this.#emit(...leadership.stepDown(now));
      this.#beginGeneration(this.#generation, now);
      // This node has been fenced, so its records of stopped and fenced peers may be outdated.
      // Discard them: such a peer may be running again, and may have done the fencing.
      this.#parts.entries.discardEndings();
    }
    if (safeguards.unfencer.isMissing) this.#emit(...lifecycle.stopBeforeUnfencing(now));
  }

  /**
   * Updates the node's lifecycle phase, such as starting or ready, and then runs the DC election.
   * The order matters, because a node that has begun to stop all its resources must not be DC.
   */
  #updateRole(now: Instant): void {
    const { leadership, lifecycle, links, membership } = this.#parts;
    const { config, units } = this.#activeConfig;
    this.#emit(...this.#shutdown.settle(now));
    this.#emit(...lifecycle.settle(this.#activeConfig, now));
    this.#out.push(...lifecycle.drain());
    this.#parts.manualStarts.publish(config, lifecycle.phase, now);
    const { settings } = this.#parts.runtimeSettings;
    this.#adoptSettings(settleHolds(this.#parts, { config, units, settings }, now));
    leadership.lacksRevision = this.#parts.transactions.staysBehind(now);
    this.#emit(...leadership.settle(lifecycle.phase, config, now));
    this.#parts.absentNodes.settle(now);
    this.#dispatch.settle(config, now);
    if (!membership.hasQuorumLease(now)) links.noteLeaseLost(now);
  }

  /**
   * Advances any cluster-wide change of cluster.toml that is in progress. It needs up-to-date
   * quorum information, so it runs after the DC election in `#updateRole`.
   */
  #runTransactions(now: Instant): void {
    const { persistence, transactions } = this.#parts;
    this.#out.push(...transactions.settle(persistence.written, now));
  }

  /**
   * Updates the records of which peers have shut down or were fenced. It uses only the reports of
   * current cluster members, so it runs after `#updateRole` has determined them.
   */
  #updateEntries(now: Instant): void {
    const { entries, persistence, rejoining } = this.#parts;
    const { config, added, isJoint } = this.#activeConfig;
    this.#emit(...entries.settle({
      config,
      added: isJoint ? added : [],
      hasLeftCleanly: (name) => hasNodeShutDownCleanly(name, this.#parts),
    }, now));
    rejoining.settle(config, this.#generation, persistence.unsavedReturns(entries.saved));
    this.#parts.versions.settle();
  }

  /**
   * Updates the watchdog, the arbiter and fencing. This runs after `#updateRole`, because it needs
   * the result of the DC election. It runs before planning, because the planner needs to know which
   * nodes were fenced.
   */
  #updateSafeguards(now: Instant): void {
    const { executor, lifecycle, safeguards } = this.#parts;
    const { config } = this.#activeConfig;
    const overdue = lifecycle.overdue(config, now);
    const runs = () => executor.active().some((id) => !leaseFreeResources(config).has(id));
    safeguards.unfence(this.#storage.obstacle(config, now), now);
    safeguards.settle({ config, overdue, runs, leaves: lifecycle.phase === "left" }, now);
    this.#out.push(
      ...safeguards.drain(),
      ...this.#parts.serviceHold.settle(config, now),
      ...this.#parts.addressHold.settle(config, now),
    );
  }

  /** Records which replicas follow this node's primaries. The planner reads that record. */
  #updateReplicas(now: Instant): void {
    const { attributes, lifecycle, replicas, runtimeSettings: { settings } } = this.#parts;
    const view = { ...this.#activeConfig, settings, attributes };
    // After a failed stop, the peers are about to take over.
    const isLast = lifecycle.phase === "left" && this.#parts.executor.stuck().length === 0;
    this.#adoptSettings(replicas.settle(view, isLast, now));
  }

  /**
   * Starts the probes and monitors that are due. If this node is the DC, it then computes a plan,
   * which takes those probes into account.
   */
  #runResources(now: Instant): void {
    const { executor, lifecycle: { phase }, throttle, safeguards } = this.#parts;
    executor.maxConcurrentAgents = throttle.agentsAtOnce(phase, this.#activeConfig.config, now);
    if (phase !== "releasing") {
      executor.tick(now);
      this.#coordinate(now);
    }
    this.#out.push(...executor.drain(now), ...safeguards.drain());
  }

  /**
   * Handles a step cheaply while the node is idle: it only starts due monitors and repeats the last
   * heartbeat. Returns false if something has changed, in which case the caller must update all
   * components.
   */
  #idleStep(now: Instant): boolean {
    const { executor, outbox, safeguards } = this.#parts;
    const { config } = this.#activeConfig;
    executor.tick(now);
    if (this.#fastPath.hasNews) return false;
    this.#out.push(...executor.drain(now));
    if (outbox.isDue(now)) {
      this.#out.push(
        ...outbox.repeatHeartbeat(safeguards.lend(config, now), config.keepalive, now),
      );
      this.#save(now);
    } else {
      this.#parts.guard.run(
        "the failover rehearsal",
        () => this.#coordination.rehearse(() => this.#view(now), now),
      );
    }
    return true;
  }

  #coordinate(now: Instant): void {
    const { entries, exemption, safeguards } = this.#parts;
    exemption.revoke((peer) => entries.endingOf(peer, this.#activeConfig.config, now) === "off");
    const work = this.#coordination.coordinate(this.#view(now), now);
    if (work === null) return;
    this.#emit(...work.events);
    this.#adoptSettings(work.settings);
    safeguards.recordFenced(work.ended, now);
    this.#out.push(...this.#dispatch.dispatch(work.begun, now));
    // Plan again if a node has just been fenced, because starts may have been waiting for that.
    if (work.ended.length > 0) this.#coordinate(now);
  }

  #ownState(now: Instant): PublishedNodeState {
    const { self, attributes, change, leadership, lifecycle, links, safeguards, runtimeSettings } =
      this.#parts;
    const { config, configDigest } = this.#activeConfig;
    return buildPublishedNodeState(leadership, {
      self,
      generation: this.#generation,
      phase: lifecycle.phase,
      succeeds: this.#succeeds,
      lent: safeguards.lend(config, now),
      ...change.heartbeatFields,
      spares: this.#parts.serviceHold.spares,
      configDigest,
      settings: runtimeSettings.settings,
      cutOffFor: links.cutOffFor(now),
      reported: {
        attributes: attributes.own,
        delays: attributes.delays,
        written: attributes.written,
        readiness: this.#parts.readiness.of(self),
        observations: this.#parts.observations.report,
        externalChecks: this.#parts.external.report,
        standIns: this.#parts.standIns.offers,
        isJudging: this.#commands.isJudging || undefined,
        databases: this.#parts.replicas.factsOn(self),
        ...this.#parts.replicas.reportFor(config),
        ...this.#parts.strays.report,
        unsaved: this.#parts.persistence.unsaved(
          runtimeSettings.settings,
          this.#parts.entries.saved,
        ),
        saveProblem: this.#parts.persistence.problem ?? undefined,
        ...this.#parts.entries.reported,
        ...safeguards.reported,
      },
    });
  }

  #sendMessages(now: Instant): void {
    const { self, attributes, executor, lifecycle, outbox } = this.#parts;
    const { keepalive } = this.#activeConfig.config;
    if (lifecycle.mute) return outbox.skip(keepalive, now);
    const ownState = this.#ownState(now);
    this.#out.push(...outbox.sendDue(ownState, attributes, keepalive, now));
    this.#emit(...outbox.tooLong(self, now));
    if (lifecycle.phase !== "left") return;
    // Send the final heartbeat two more times in case it is lost. The daemon is about to exit and
    // cannot resend it later.
    this.#out.push(...outbox.repeat(ownState, 2, now));
    this.#out.push({ kind: "exit", code: executor.stuck().length === 0 ? 0 : 1 });
  }

  /**
   * Saves the state for the next daemon process. After a clean shutdown, the saved state has no
   * transient node attributes and no lease.
   */
  #save(now: Instant): void {
    const { attributes, executor, leadership, lifecycle } = this.#parts;
    const { membership, persistence, safeguards, runtimeSettings } = this.#parts;
    const hasLeft = lifecycle.phase === "left";
    if (hasLeft) attributes.clear();
    this.#out.push(
      ...persistence.save(
        {
          generation: this.#generation,
          epoch: leadership.highest,
          settings: runtimeSettings.settings,
          cleaned: runtimeSettings.carriedOut,
          attributes: attributes.own,
          fencing: safeguards.fencing.attempts,
          unacknowledged: this.#parts.exemption.unacknowledged,
          nodes: this.#parts.entries.saved,
          versions: this.#parts.versions.last,
          lacksRecords: this.#parts.replicas.reportFor(this.#activeConfig.config).lacksRecords ??
            false,
          revision: this.#parts.transactions.saved,
          unfenced: safeguards.unfencer.saved,
        },
        executor,
        now,
      ),
      ...persistence.saveLease(
        hasLeft ? null : membership.inheritableLease,
        this.#activeConfig.config.keepalive,
      ),
    );
  }

  #adoptSettings(settings: RuntimeSettingsByKey, why: readonly Event[] = []): void {
    this.#emit(...this.#parts.runtimeSettings.adopt(settings), ...why);
  }

  /** Runs a part that only warns, and emits its events. */
  #warn(part: string, work: () => readonly Event[]): void {
    this.#emit(...this.#parts.guard.run(part, work) ?? []);
  }

  #emit(...events: readonly Event[]): void {
    this.#out.emit(...events);
  }
}

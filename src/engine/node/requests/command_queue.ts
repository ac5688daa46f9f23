/**
 * Confirms an administrator's command with the other nodes, before and after it is stored.
 *
 * Runtime settings merge when a network partition heals. A command that was stored in a minority
 * partition would therefore take effect at an unexpected time. Checking the quorum flag is not
 * enough, because the flag stays set until the partition is detected.
 *
 * 1. The node sends a heartbeat request, and waits until a quorum acknowledges a message sent after
 *    the command arrived. If that fails, it refuses the command and stores nothing.
 * 2. The node stores the command with a timestamp. It now has the quorum's current settings, so
 *    this timestamp is later than that of every confirmed command, regardless of the clocks.
 * 3. The node replies when a quorum has saved the setting. If the network fails between steps 1 and
 *    3, the reply states that the result is unknown.
 *
 * A ban with a precondition is a compare-and-set. It waits for all members, and runs steps 2 and 3
 * twice. The first write is tentative and has the lowest possible timestamp. If two members race,
 * each has both tentative writes after step 3. The loser's precondition then fails at its second
 * write. The winner's second write also overrides a tentative write that an isolated node delivers
 * later.
 *
 * A mark that releases a standby (`standby_mark.ts`) also runs steps 2 and 3 twice. Step 1 keeps an
 * isolated primary from storing even the first write.
 *
 * The guard (`guard.ts`) judges a move, standby or ban between steps 1 and 2.
 *
 * Two standbys with `keepServices` must not each count on the other's node. A node reports such a
 * command from its arrival until step 2, and step 1 waits for all members. So the later command sees
 * either that report or the stored standby. If both see a report, the node with the later name
 * postpones its command, and the other waits for that.
 *
 * No step waits for a resource action, so an agent can issue a command during a transition.
 */
import { hasQuorum } from "../../membership/mod.ts";
import {
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type NodeName,
  type RuntimeSettingsByKey,
} from "../../../model/mod.ts";
import {
  type ConfirmationParts,
  findPartyYetToConfirmCommand,
  hasPeerReceivedRuntimeSettings,
  ignoresLossOfQuorum,
  type RequiredCommandConfirmations,
  settingsReplicationProgressOf,
  warningIfOfflineNodesLackSetting,
} from "./confirmation.ts";
import type { Effect } from "../effect.ts";
import type { AdminOrAgentRequest, EngineInput } from "../input.ts";
import { advance, isGuarded, keepsServices, readinessScopeOf, type Verdict } from "./guard.ts";
import type { Lifecycle } from "../lifecycle.ts";
import type { Outbox } from "../messaging/outbox.ts";
import type { ReadinessRequest, ResourceReadinessTracker } from "../readiness/readiness.ts";
import type { Replicas } from "../replicas/replicas.ts";
import { CatchUp } from "./catch_up.ts";
import { releasesStandby } from "./standby_mark.ts";

interface Parts extends ConfirmationParts {
  readonly lifecycle: Lifecycle;
  readonly outbox: Outbox;
  readonly readiness: ResourceReadinessTracker;
  readonly replicas: Replicas;
}

type Command = EngineInput & { readonly kind: "request" };

/**
 * Two time limits for an administrator's command, both counted from its arrival. The daemon must
 * reach a quorum of nodes within `CONTACT_WITHIN`, and reply within `REPLY_WITHIN`. The client
 * waits 10 s for the reply.
 */
const CONTACT_WITHIN: Millis = 6000;
const REPLY_WITHIN: Millis = 9000;
/**
 * How long an administrator's command waits for a quorum of nodes to save its change to disk. After
 * that, the command succeeds with a warning. This limit applies only if saving is optional for the
 * command.
 */
const SAVE_WITHIN: Millis = 1000;
const RETRY_AFTER: Millis = 250;
/**
 * The longest time that a command waits for a peer's report, or for the peer's check of whether it
 * could start the resources. The guard then judges without that data.
 */
const PEER_DATA_WITHIN: Millis = 3000;
/** A client repeats a postponed command within this time. */
const REPEAT_WITHIN: Millis = 3000;
/** The guard must finish early enough to leave time for steps 2 and 3. */
const JUDGE_WITHIN: Millis = 5500;

interface Waiting {
  readonly command: Command;
  readonly needs: RequiredCommandConfirmations;
  readonly arrived: Instant;
  /** The readiness verification that this command waits for, or null. */
  readonly verification: ReadinessRequest | null;
}

interface Stored extends Waiting {
  readonly changes: RuntimeSettingsByKey;
  readonly storedAt: Instant;
  readonly isTentative: boolean;
  readonly warnings: readonly (string | undefined)[];
}

interface Trial {
  readonly waiting: Waiting;
  readonly stages: Generator<void, Verdict>;
  nextAt: Instant;
  accepted?: { readonly verdict: Verdict; readonly catchUp: CatchUp };
}

const REQUIRED: RequiredCommandConfirmations = { quorum: true, save: "required" };
const ADVISED: RequiredCommandConfirmations = { quorum: true, save: "advised" };

/**
 * Returns the confirmations that a request needs from other nodes, such as quorum or a save to
 * disk. Returns null for requests that must work on an isolated node, or that have their own
 * confirmation protocol.
 */
function requirementsOf(
  request: AdminOrAgentRequest,
  parts: Parts,
): RequiredCommandConfirmations | null {
  const { self, leadership } = parts;
  // A standby whose disk is full or hangs must not block the primary's commits.
  if (releasesStandby(request, parts)) return ADVISED;
  switch (request.kind) {
    case "ban":
      if (request.validateOnly) return null;
      return {
        quorum: true,
        dc: true,
        save: "required",
        ...request.replaces === undefined ? {} : { allMembers: true },
      };
    case "fence":
      // A fencing request needs confirmation from the DC. If there is no DC, do not wait:
      // `acceptFence` will refuse the request anyway.
      return leadership.coordinator === null ? null : { dc: true };
    case "fenceConfirm":
    case "overrideQuorum":
      // These commands confirm that a node is off, and must identify the last run (generation) of
      // its daemon. Wait for the peers' reports, because only a peer may know that generation.
      return { reports: true, ...leadership.quorum.held && { save: "advised" } };
    case "standby":
      if (request.keepServices) return { ...ADVISED, allMembers: true };
      if (request.node !== self) return ADVISED;
      return leadership.quorum.held ? { save: "advised" } : null;
    case "cleanup":
      return request.node === self ? null : ADVISED;
    // Requests from resource agents need no quorum. An agent may record its state during a stop or
    // demotion, and refusing that request would delay or fail the operation.
    case "attribute":
      return request.fromAgent || request.scope === "reboot" ? null : REQUIRED;
    case "property":
      return request.fromAgent ? null : REQUIRED;
    case "clear":
      return request.stage === undefined ? ADVISED : null;
    case "maintenance":
    case "manage":
    case "target":
      return REQUIRED;
    case "acceptDataLoss":
    case "acknowledge":
    case "checkQuorum":
    case "move":
    case "restart":
      return ADVISED;
    default:
      return null;
  }
}

export class CommandQueue {
  readonly #waiting = new Set<Waiting>();
  readonly #stored = new Set<Stored>();
  #retryAt: Instant = NEVER;
  /** The guard judges one command at a time, so that it sees the effect of the previous one. */
  #trial: Trial | null = null;
  /** The repetition of a postponed command awaits this search, because a new one would be late too. */
  #unfinished: { readonly verification: ReadinessRequest; readonly until: Instant } | null = null;

  /**
   * @param store a callback that validates and stores a command. It returns null on success, or the
   * reason why it refused the command.
   */
  constructor(
    private readonly parts: Parts,
    private readonly store: (command: Command, now: Instant) => string | null,
    private readonly judge: (
      command: Command,
      searching: readonly NodeName[],
      now: Instant,
    ) => Generator<void, Verdict>,
  ) {}

  get isEmpty(): boolean {
    return this.#waiting.size === 0 && this.#stored.size === 0;
  }

  get isJudging(): boolean {
    return this.#waiting.values().some(({ command }) => keepsServices(command.request));
  }

  get deadline(): Instant {
    return this.isEmpty ? NEVER : earliestInstant(
      this.#retryAt,
      this.#trial?.nextAt ?? NEVER,
      ...[...this.#waiting].map(({ arrived }) => instantAfter(arrived, CONTACT_WITHIN)),
      ...[...this.#stored].map(({ arrived }) => instantAfter(arrived, REPLY_WITHIN)),
    );
  }

  submit(command: Command, now: Instant): readonly Effect[] {
    const needs = command.confirm ? requirementsOf(command.request, this.parts) : null;
    const scope = command.confirm ? readinessScopeOf(command.request) : null;
    const verification = scope && this.#verify(command, scope, now);
    if (needs === null && verification === null) {
      return [reply(command, this.store(command, now))];
    }
    this.#waiting.add({ command, needs: needs ?? {}, arrived: now, verification });
    this.#retryAt = now;
    return [];
  }

  #verify({ request }: Command, scope: "all" | "own", now: Instant): ReadinessRequest | null {
    const unfinished = isGuarded(request) ? this.#unfinished : null;
    if (unfinished === null || now >= unfinished.until) return this.parts.readiness.request(scope);
    this.#unfinished = null;
    return unfinished.verification;
  }

  settle(now: Instant): readonly Effect[] {
    return this.isEmpty ? [] : [
      ...[...this.#waiting].flatMap((one) => this.#admit(one, now)),
      ...[...this.#stored].flatMap((one) => this.#finish(one, now)),
      ...this.#requestHeartbeats(now),
    ];
  }

  #admit(waiting: Waiting, now: Instant): readonly Effect[] {
    const { command, needs, arrived, verification } = waiting;
    const { self, readiness } = this.parts;
    if (this.#trial?.waiting === waiting) this.#trial.nextAt = NEVER;
    const missing = findPartyYetToConfirmCommand(
      this.parts,
      needs,
      (peer) => this.#hasEchoed(peer, arrived),
      now,
    );
    const isLate = now >= instantAfter(arrived, CONTACT_WITHIN);
    const lacksQuorum = missing !== null && this.#lacksQuorum(now);
    if (missing !== null && !isLate && !lacksQuorum) return [];
    const verifying = verification === null ? [] : readiness.awaited(verification);
    const awaitsPeers = verifying.length > 0 || (needs.reports && this.#lacksReports());
    if (awaitsPeers && !lacksQuorum && now < instantAfter(arrived, PEER_DATA_WITHIN)) return [];
    const searching = verification === null ? [] : readiness.searching(verification);
    const verdict = lacksQuorum || isLate ? {} : this.#verdictOn(waiting, searching, now);
    if (verdict === null) return [];
    this.#waiting.delete(waiting);
    if (this.#trial?.waiting === waiting) this.#trial = null;
    if (lacksQuorum || isLate) {
      const why = lacksQuorum ? "has no quorum" : `cannot reach ${missing ?? "its peers in time"}`;
      const { request } = command;
      const local = request.kind === "cleanup"
        ? `, or add --node ${self}`
        : request.kind === "standby" && request.node === self
        ? ", or add --force"
        : "";
      const remedy = `Check hb status, and repeat the command on a node that has quorum${local}`;
      return [reply(command, `${self} ${why}; nothing was changed. ${remedy}`)];
    }
    const { problem, warning, waitsFor } = verdict;
    if (waitsFor !== undefined && verification !== null && searching.length > 0) {
      this.#unfinished = { verification, until: instantAfter(now, REPEAT_WITHIN) };
    }
    if (problem !== undefined) return [{ ...verdict, kind: "reply", id: command.id, problem }];
    const stale = isGuarded(command.request) && verifying.length > 0
      ? `the readiness check of ${verifying.join(", ")} took more than ` +
        `${PEER_DATA_WITHIN / 1000} s, so hb used the previous result`
      : undefined;
    const isTentative = (command.request.kind === "ban" && needs.allMembers === true) ||
      releasesStandby(command.request, this.parts);
    return this.#write({ ...waiting, warnings: [warning, stale] }, isTentative, now);
  }

  /** Returns null while the guard is still planning, or a replica is catching up. */
  #verdictOn(waiting: Waiting, searching: readonly NodeName[], now: Instant): Verdict | null {
    const { command, command: { request }, arrived } = waiting;
    if (!isGuarded(request)) return {};
    const isLate = now >= instantAfter(arrived, JUDGE_WITHIN);
    if (this.#trial?.waiting === waiting && this.#trial.accepted) {
      const { verdict, catchUp } = this.#trial.accepted;
      const waitsFor = catchUp.awaited(now);
      if (waitsFor === null) return verdict;
      const problem = `${waitsFor}. Nothing was changed. Check the replication`;
      return isLate ? { problem, waitsFor } : null;
    }
    const rival = keepsServices(request) && this.#trial?.waiting !== waiting ? this.#rival() : null;
    if (rival !== null) {
      const waitsFor = `${rival} is processing another standby`;
      const problem = `${waitsFor}. Nothing was changed`;
      return isLate || rival < this.parts.self ? { problem, waitsFor } : null;
    }
    if (isLate) {
      return request.force ? {} : {
        problem: "hb could not predict in time whether a service would stop. Nothing was " +
          `changed. Repeat the command, or use hb ${request.kind} with --force`,
      };
    }
    const trial = this.#trial ??= {
      waiting,
      stages: this.judge(command, searching, now),
      nextAt: now,
    };
    if (trial.waiting !== waiting) return null;
    trial.nextAt = instantAfter(now, 1);
    const verdict = advance(trial.stages, this.parts.change.active.config);
    if (verdict?.switchovers === undefined) return verdict;
    const catchUp = new CatchUp(this.parts.replicas, verdict.switchovers, arrived);
    trial.accepted = { verdict, catchUp };
    return this.#verdictOn(waiting, searching, now);
  }

  #write(
    waiting: Waiting & Pick<Stored, "warnings">,
    isTentative: boolean,
    now: Instant,
  ): readonly Effect[] {
    const { command } = waiting;
    const { runtimeSettings } = this.parts;
    const before = runtimeSettings.settings;
    const problem = this.store(isTentative ? { ...command, wall: 0 } : command, now);
    const changed = Object.entries(runtimeSettings.settings).filter(([key, one]) =>
      one !== before[key]
    );
    // If an administrator repeats a command, no setting changes. The reply must still wait until
    // the nodes have saved the setting to disk, because the earlier command's save may not be
    // complete.
    const isRepeated = changed.length === 0 && waiting.needs.save === "required";
    if (problem !== null || (changed.length === 0 && !isRepeated)) return [reply(command, problem)];
    const changes = isRepeated ? before : Object.fromEntries(changed);
    this.#stored.add({ ...waiting, changes, storedAt: now, isTentative });
    return [];
  }

  #finish(stored: Stored, now: Instant): readonly Effect[] {
    const { command, needs, arrived, changes, storedAt, isTentative, warnings } = stored;
    const { self } = this.parts;
    const hasChanges = (peer: NodeName): boolean =>
      hasPeerReceivedRuntimeSettings(this.parts, peer, changes);
    const missing = findPartyYetToConfirmCommand(this.parts, needs, hasChanges, now);
    const save = needs.save && !(isTentative && command.request.kind === "ban")
      ? settingsReplicationProgressOf(this.parts, changes, now)
      : null;
    const awaitsDisks = save?.isPending &&
      (needs.save === "required" || now < instantAfter(storedAt, SAVE_WITHIN));
    if ((missing !== null || awaitsDisks) && now < instantAfter(arrived, REPLY_WITHIN)) return [];
    this.#stored.delete(stored);
    if (missing !== null) {
      const problem = `the result is unknown: ${self} stored the request, but ${missing} did not ` +
        "acknowledge it. It can still take effect; check hb status on a node that has quorum";
      return [reply(command, problem)];
    }
    if (isTentative) return this.#write(stored, false, now);
    if (save === null) return [reply(command, null, ...warnings)];
    if (needs.save === "advised") return [reply(command, null, ...warnings, save.problem)];
    return [
      save.problem === null
        ? reply(
          command,
          null,
          ...warnings,
          warningIfOfflineNodesLackSetting(command.request, save.savedBy, this.parts),
        )
        : reply(command, save.problem),
    ];
  }

  #rival(): NodeName | null {
    const { membership, reports } = this.parts;
    return membership.onlinePeers.filter((peer) => reports.of(peer)?.isJudging).toSorted()[0] ??
      null;
  }

  #lacksReports(): boolean {
    const { membership, reports } = this.parts;
    return membership.names.some((peer) => membership.isMutual(peer) && reports.of(peer) === null);
  }

  /**
   * Returns true if too few nodes are reachable to form a quorum. A command then fails immediately
   * instead of waiting for the partition to heal. Returns false during a DC election or daemon
   * startup, so that the command waits.
   */
  #lacksQuorum(now: Instant): boolean {
    const { leadership, lifecycle, membership } = this.parts;
    const reachable = membership.names.filter((peer) => !membership.off(peer));
    return !leadership.quorum.held && !ignoresLossOfQuorum(this.parts) &&
      lifecycle.phase !== "starting" &&
      !hasQuorum(membership.votes(reachable, now));
  }

  #hasEchoed(name: NodeName, since: Instant): boolean {
    const peer = this.parts.membership.peer(name);
    return peer.kind === "alive" && peer.echoedSentAt !== null && peer.echoedSentAt >= since &&
      this.parts.reports.currentOf(name, peer) !== null;
  }

  /**
   * Periodically requests heartbeats from the peers while commands wait for confirmation. This also
   * recovers lost reports, because each heartbeat contains the version of its sender's latest
   * report.
   */
  #requestHeartbeats(now: Instant): readonly Effect[] {
    if (this.isEmpty || now < this.#retryAt) return [];
    const { lifecycle, membership: { links, names }, outbox } = this.parts;
    this.#retryAt = instantAfter(
      now,
      Math.max(RETRY_AFTER, ...names.map((peer) => links.delay(peer))),
    );
    return lifecycle.mute ? [] : outbox.exchangeHeartbeats(now);
  }
}

function reply(
  { id }: Command,
  problem: string | null,
  ...warnings: readonly (string | null | undefined)[]
): Effect {
  const warning = warnings.filter((one) => one).join("; ");
  return { kind: "reply", id, problem, ...warning !== "" && { warning } };
}

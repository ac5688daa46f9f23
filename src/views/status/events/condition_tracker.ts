/**
 * Decides when a condition has begun or ended, and which node sends the alert.
 *
 * The nodes cannot agree on the sender by a vote, because the alerts matter most when they have no
 * quorum. "The DC sends everything" fails too: a new DC would repeat a beginning, or never have seen
 * the condition whose end is due. So every node tracks all conditions, and remembers an owner:
 *
 * - The sender of a partition is its DC, or else its first node. It announces a beginning, and
 *   becomes the owner. A node is the sender of the conditions that only it sees.
 * - The owner announces the end. If it is unreachable, the sender becomes the owner.
 * - A node assumes that a peer has sent an alert only if that peer was alive well after the alert
 *   was due. A failure can therefore repeat an alert, but does not lose it.
 * - A node that has lost its own network cannot deliver alerts, so it is the last choice as a sender.
 *
 * A tracker that folds omits each consequence that the alert of its cause names, or is about to
 * name. Any other consequence, such as one that outlasts its cause, is tracked on its own.
 */
import {
  type Condition,
  type ConditionCode,
  conditionKey,
  conditionOf,
  CONDITIONS,
  type Instant,
  type Millis,
  millisBetween,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { hasLostNetwork, isNodeUp } from "../queries.ts";
import { foldConditions, type FoldedCondition, worstSeverityOf } from "../warnings/causes.ts";
import type { EventDescription } from "./describe.ts";

/** A change must last this much longer than `deadtime`, so that a failover can finish first. */
const DELAY: Millis = 10_000;
/** The longest delay of a condition that is in progress, such as a move of a slow service. */
const MAX_IN_PROGRESS: Millis = 600_000;
/** How much later than this node a peer may notice a change. It exceeds the polling interval. */
const PEER_LAG: Millis = 15_000;
/** A new daemon needs this long to repeat its checks. Until then, an absence proves nothing. */
const WARM_UP: Millis = 60_000;
/** The open conditions of one code. One more, without a subject, stands for all further ones. */
const MAX_PER_CODE = 10;
/** An alert counts the consequences of one code if there are more than this. */
const MAX_NAMED = 3;

/** A condition that has begun, and whose end this node has not yet seen announced. */
export interface OpenCondition {
  readonly condition: FoldedCondition;
  readonly owner: string;
}

export interface ConditionChange {
  readonly state: "began" | "ended";
  readonly condition: FoldedCondition;
}

export interface ConditionChanges {
  /** The changes that this node has noticed. */
  readonly toLog: ConditionChange[];
  /** The changes that this node announces for the cluster. */
  readonly toSend: ConditionChange[];
}

/** A beginning or an end that is not announced yet. */
interface Pending {
  readonly since: Instant;
  /** The last time at which the condition was in progress, or else `since`. */
  settledSince: Instant;
  /** The time at which the delay ended. */
  dueAt: Instant | null;
}

export class ConditionTracker {
  readonly #open: Map<string, OpenCondition>;
  /** The keys of the conditions that an earlier daemon opened, and that this one has not seen. */
  readonly #inherited: Set<string>;
  readonly #pending = new Map<string, Pending>();
  /** The last description of each condition that is pending or open. */
  readonly #known = new Map<string, FoldedCondition>();
  /** For a tracker that folds: the time since which each condition has been present. */
  #presentSince = new Map<string, Instant>();

  constructor(
    private readonly startedAt: Instant,
    open: readonly OpenCondition[],
    private readonly folds: boolean,
  ) {
    this.#open = new Map(open.map((one) => [conditionKey(one.condition), one]));
    this.#inherited = new Set(this.#open.keys());
    for (const [key, { condition }] of this.#open) this.#known.set(key, condition);
  }

  get open(): readonly OpenCondition[] {
    return [...this.#open.values()];
  }

  /** True if time alone can produce a change. */
  get isWaiting(): boolean {
    return this.#pending.size > 0;
  }

  /** @param proven a code that needs no delay now, because the DC has acted on it. */
  update(
    document: StatusDocument,
    conditions: readonly Condition[],
    now: Instant,
    proven?: ConditionCode,
  ): ConditionChanges {
    const { snapshot } = document;
    const changes: ConditionChanges = { toLog: [], toSend: [] };
    const present = this.#limited(
      this.folds ? this.#folded(conditions, document, now) : conditions,
    );
    for (const [key, condition] of present) this.#known.set(key, condition);
    for (const [key, condition] of this.#known) {
      const isPresent = present.has(key);
      if (isPresent) this.#inherited.delete(key);
      const owner = this.#ownerOf(key, condition, snapshot);
      if (!isPresent && !this.#open.has(key) && this.#awaitsPeer(key)) {
        // The peer has probably sent the beginning, so some node must send the end.
        this.#pending.delete(key);
        this.#open.set(key, { condition, owner });
      }
      const isChanging = this.#open.has(key)
        ? !isPresent && this.#canSeeEnd(key, condition, snapshot, now)
        : isPresent;
      const change: ConditionChange = { state: isPresent ? "began" : "ended", condition };
      if (!isChanging) {
        // The condition is back, but its end is in the log already.
        if (this.#awaitsPeer(key)) changes.toLog.push(change);
        this.#pending.delete(key);
        if (!this.#open.has(key)) this.#known.delete(key);
        continue;
      }
      const pending = this.#pending.get(key) ?? { since: now, settledSince: now, dueAt: null };
      this.#pending.set(key, pending);
      if (pending.dueAt === null) {
        if (isPresent && condition.inProgress) pending.settledSince = now;
        const isDue = (isPresent && condition.code === proven) ||
          millisBetween(pending.settledSince, now) >= document.deadtime + DELAY ||
          millisBetween(pending.since, now) >= MAX_IN_PROGRESS;
        if (!isDue) continue;
        pending.dueAt = now;
        changes.toLog.push(change);
      }
      if (owner === snapshot.node) changes.toSend.push(change);
      else if (!hasOutlived(owner, millisBetween(pending.dueAt, now), snapshot)) continue;
      this.#pending.delete(key);
      if (isPresent) this.#open.set(key, { condition, owner });
      else this.#open.delete(key);
    }
    return changes;
  }

  #folded(
    conditions: readonly Condition[],
    document: StatusDocument,
    now: Instant,
  ): readonly FoldedCondition[] {
    const { snapshot, deadtime } = document;
    this.#presentSince = new Map(
      conditions.map(conditionKey).map((key) => [key, this.#presentSince.get(key) ?? now]),
    );
    // A peer sends what it sees when the alert is due, and later consequences are not in that alert.
    const announced = (key: string): FoldedCondition | undefined =>
      this.#open.has(key) || this.#awaitsPeer(key) ? this.#known.get(key) : undefined;
    const named = new Set(
      [...this.#known.keys()].flatMap((key) =>
        announced(key)?.consequences?.map((one) => key + conditionKey(one)) ?? []
      ),
    );
    const mayFold = (root: Condition, effect: Condition): boolean => {
      const [rootKey, key] = [conditionKey(root), conditionKey(effect)];
      const isLocal = CONDITIONS[effect.code].scope === "node";
      if (announced(key) || (isLocal && this.#ownerOf(rootKey, root, snapshot) !== snapshot.node)) {
        return false;
      }
      // A cause that flaps is never announced, and must not hide its consequence for ever.
      // Those of a failed service change with each retry, and are no news.
      return announced(rootKey)
        ? named.has(rootKey + key) || root.code === "service_failed"
        : millisBetween(this.#presentSince.get(key) ?? now, now) < 2 * (deadtime + DELAY);
    };
    return foldConditions(conditions, document, mayFold).map((one) => ({
      ...one,
      consequences: (announced(conditionKey(one)) ?? one).consequences ?? [],
    }));
  }

  /** True if a change is due and logged, but a peer must announce it. */
  #awaitsPeer(key: string): boolean {
    return (this.#pending.get(key)?.dueAt ?? null) !== null;
  }

  /** Returns the node that announces the next change, and replaces an unreachable owner. */
  #ownerOf(key: string, { code }: Condition, snapshot: ClusterStatusSnapshot): string {
    const open = this.#open.get(key);
    const senders = sendersIn(snapshot);
    // A daemon that is starting has not met its peers yet.
    if (open && (snapshot.phase === "starting" || senders.includes(open.owner))) return open.owner;
    const owner = CONDITIONS[code].scope === "node"
      ? snapshot.node
      : senders.find((name) => name === snapshot.coordinator) ?? senders[0] ?? snapshot.node;
    if (open) this.#open.set(key, { ...open, owner });
    return owner;
  }

  /** False if the condition may be absent only because this node lacks the information. */
  #canSeeEnd(
    key: string,
    { code }: Condition,
    { quorum }: ClusterStatusSnapshot,
    now: Instant,
  ): boolean {
    if (this.#inherited.has(key) && millisBetween(this.startedAt, now) < WARM_UP) return false;
    return quorum.held || CONDITIONS[code].scope === "node";
  }

  /** Returns the conditions to track, by key. Their number does not grow with the resources. */
  #limited(all: readonly FoldedCondition[]): ReadonlyMap<string, FoldedCondition> {
    const tracked = new Map<string, FoldedCondition>();
    const alertable = all.filter(({ severity }) => severity !== "notice");
    for (const [code, conditions] of Map.groupBy(alertable, ({ code }) => code)) {
      const restKey = conditionKey(conditionOf(code, ""));
      const known = [...this.#known.values()].filter((one) => one.code === code).length;
      // While the summary stands for the others, none of them takes a place that becomes free.
      let room = this.#known.has(restKey) ? 0 : MAX_PER_CODE - known;
      const rest: FoldedCondition[] = [];
      for (const condition of conditions) {
        const key = conditionKey(condition);
        if (tracked.has(key)) continue;
        if (key !== restKey && (this.#known.has(key) || room-- > 0)) tracked.set(key, condition);
        else rest.push(condition);
      }
      const first = rest.find(({ inProgress }) => !inProgress) ?? rest[0];
      if (first === undefined) continue;
      const more = rest.length === 1 ? "" : ` (and ${rest.length - 1} more; see: hb status)`;
      tracked.set(restKey, { ...first, node: null, resource: null, text: first.text + more });
    }
    return tracked;
  }
}

/** A peer with another configuration, such as an older hb, may send no alerts for conditions. */
const canSend = (node: NodeView): boolean => isNodeUp(node) && node.sameConfig !== false;

function sendersIn({ nodes }: ClusterStatusSnapshot): readonly string[] {
  const able = nodes.filter(canSend);
  const connected = able.filter((node) => !hasLostNetwork(node));
  // An older hb expects the DC to send, even without a network, and would not take its place.
  const isMixed = new Set(able.map(({ hb }) => hb?.version)).size > 1;
  return (connected.length === 0 || isMixed ? able : connected).map(({ name }) => name);
}

/** True if the peer was alive long enough to send an alert that has been due for `overdue`. */
const hasOutlived = (peer: string, overdue: Millis, { nodes }: ClusterStatusSnapshot): boolean =>
  nodes.some(({ name, heardAgo }) =>
    name === peer && heardAgo !== null && overdue - heardAgo >= PEER_LAG
  );

export function describeConditionChange({ state, condition }: ConditionChange): EventDescription {
  // The last text would describe the problem, and recommend a command, as if it still existed.
  if (state === "ended") return { level: "info", text: `Condition ended: ${nameOf(condition)}` };
  const { code, text, consequences = [] } = condition;
  const severity = worstSeverityOf(condition);
  const names = [...Map.groupBy(consequences, ({ code }) => code)].flatMap(([code, all]) =>
    all.length > MAX_NAMED ? `${code} (${all.length} times)` : all.map(nameOf)
  );
  const more = names.length === 0 ? "" : `. Consequences: ${names.join(", ")}`;
  return {
    level: severity === "critical" ? "error" : "warning",
    text: `Condition began: ${code} (${severity}): ${text}${more}`,
  };
}

const nameOf = ({ code, node, resource }: Condition): string =>
  `${code}${resource === null ? "" : ` of ${resource}`}${node === null ? "" : ` on ${node}`}`;

/**
 * Protects against replay attacks. A message from a new generation of a peer's daemon may be a
 * replay, so this node ignores its content but acknowledges it. If the peer then acknowledges this
 * node's reply, its daemon is really running. This module tracks the generations that still await
 * that proof.
 */
import { type Instant, type Millis, millisBetween, type NodeName } from "../../model/mod.ts";
import type { PeerEcho } from "../wire/mod.ts";

interface UnverifiedGeneration {
  readonly generation: number;
  readonly seq: number;
  readonly direct: boolean;
  readonly lastReceivedAt: Instant;
  /**
   * The time at which two daemons with this node name were found running concurrently, or null if
   * that has not happened. It suggests that two hosts use the same node name.
   */
  readonly duplicateSince: Instant | null;
  /**
   * Whether this node has already reported that two hosts use this node name (the `sameName`
   * event).
   */
  readonly isReported: boolean;
}

/**
 * How many daemon generations are tracked for each peer before their messages are proved not to be
 * replays. The newest generation is always kept, so an attacker cannot evict it by replaying older
 * ones.
 */
const MAX_GENERATIONS_PER_NODE = 3;

export class PossiblyReplayedPeerGenerations {
  readonly #known = new Map<NodeName, readonly UnverifiedGeneration[]>();

  note(
    node: NodeName,
    received: Pick<UnverifiedGeneration, "generation" | "seq" | "direct">,
    now: Instant,
  ): void {
    const known = this.#known.get(node) ?? [];
    const before = known.find(({ generation }) => generation === received.generation);
    const seq = Math.max(before?.seq ?? 0, received.seq);
    const { duplicateSince = null, isReported = false } = before ?? {};
    const one = { ...received, seq, lastReceivedAt: now, duplicateSince, isReported };
    const others = known.filter((each) => each !== before);
    const latest = [one, ...others].toSorted((a, b) => b.generation - a.generation)[0];
    const rest = [one, ...others].filter((each) => each !== latest).slice(
      0,
      MAX_GENERATIONS_PER_NODE - 1,
    );
    this.#known.set(node, latest === undefined ? rest : [latest, ...rest]);
  }

  /**
   * Records that a second daemon is running under the same node name as a known one. `generation`
   * identifies the second daemon.
   */
  noteDuplicate(node: NodeName, generation: number, now: Instant): void {
    this.#change(
      node,
      generation,
      (one) => ({ ...one, duplicateSince: one.duplicateSince ?? now }),
    );
  }

  /**
   * Detects a second host that uses the same node name, and returns the generation of its daemon.
   * Returns null if there is none or it was already returned.
   *
   * The hosts must have been alive at the same time, because a restart also produces a second
   * generation. The proof is that the first host acknowledged a message that this node sent after
   * it had found the second host.
   * @param echoedSentAt when this node sent the message that the first host acknowledged.
   */
  duplicateOf(node: NodeName, echoedSentAt: Instant): number | null {
    const duplicate = this.#known.get(node)?.find(({ duplicateSince, isReported }) =>
      duplicateSince !== null && duplicateSince < echoedSentAt && !isReported
    );
    if (duplicate === undefined) return null;
    this.#change(node, duplicate.generation, (one) => ({ ...one, isReported: true }));
    return duplicate.generation;
  }

  hasDuplicate(node: NodeName): boolean {
    return this.#known.get(node)?.some(({ duplicateSince }) => duplicateSince !== null) ?? false;
  }

  #change(
    node: NodeName,
    generation: number,
    change: (one: UnverifiedGeneration) => UnverifiedGeneration,
  ): void {
    const known = this.#known.get(node) ?? [];
    this.#known.set(node, known.map((one) => one.generation === generation ? change(one) : one));
  }

  /**
   * Stops tracking a generation of a peer's daemon, once it has proved that its messages are not
   * replays.
   */
  forget(node: NodeName, generation: number): void {
    this.#keep(node, (one) => one.generation !== generation);
  }

  clear(): void {
    this.#known.clear();
  }

  tick(timeout: Millis, now: Instant): void {
    for (const node of this.#known.keys()) {
      this.#keep(node, ({ lastReceivedAt }) => millisBetween(lastReceivedAt, now) < timeout);
    }
  }

  #keep(node: NodeName, isKept: (one: UnverifiedGeneration) => boolean): void {
    const kept = (this.#known.get(node) ?? []).filter(isKept);
    if (kept.length > 0) this.#known.set(node, kept);
    else this.#known.delete(node);
  }

  /**
   * Returns the acknowledgements that this node's heartbeat carries for peers that are not trusted
   * yet, because their messages might be replays. Each generation of a peer's daemon gets one
   * acknowledgement, newest first.
   */
  echoes(): readonly PeerEcho[] {
    return [...this.#known].flatMap(([node, known]) =>
      known.map(({ generation, seq, direct }) => ({
        node,
        generation,
        seq,
        direct,
        alive: false,
        twins: false,
      }))
    );
  }

  /**
   * Returns each peer's newest daemon generation that has not yet proved that its messages are live
   * and not replayed. When this list changes, this node sends a heartbeat immediately.
   */
  latest(): readonly (readonly [NodeName, number])[] {
    return [...this.#known].flatMap(([node, [one]]) =>
      one === undefined ? [] : [[node, one.generation] as const]
    );
  }
}

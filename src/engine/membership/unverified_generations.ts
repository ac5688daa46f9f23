/**
 * Tracks the generations that have not proved yet that they are current. Their messages may be
 * replays, so their content is ignored. This node still echoes them, because a generation needs a
 * reply before it can prove itself.
 */
import { type Instant, type Millis, type NodeName, since } from "../../model/mod.ts";
import type { PeerEcho } from "../wire/mod.ts";

interface UnverifiedGeneration {
  readonly generation: number;
  readonly seq: number;
  readonly direct: boolean;
  readonly lastReceivedAt: Instant;
  /**
   * When this generation proved current while another one of the same name was alive. Null if it
   * has not.
   */
  readonly duplicateSince: Instant | null;
  /** Whether the `sameName` event has been emitted. */
  readonly isReported: boolean;
}

/**
 * The number of generations kept for each node. The latest is always kept, so that replays cannot
 * evict it.
 */
const MAX_GENERATIONS_PER_NODE = 3;

export class UnverifiedGenerations {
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
   * Records that the generation proved current while another generation of the same name is alive.
   */
  noteDuplicate(node: NodeName, generation: number, now: Instant): void {
    this.#change(
      node,
      generation,
      (one) => ({ ...one, duplicateSince: one.duplicateSince ?? now }),
    );
  }

  /**
   * Returns a second generation that is alive beside the verified one, once. Both are alive if the
   * verified one has echoed a message that was sent (at `echoedSentAt`) after the second proved
   * current. Null if there is none to report.
   */
  duplicateOf(node: NodeName, echoedSentAt: Instant): number | null {
    const duplicate = this.#known.get(node)?.find(({ duplicateSince, isReported }) =>
      duplicateSince !== null && duplicateSince < echoedSentAt && !isReported
    );
    if (duplicate === undefined) return null;
    this.#change(node, duplicate.generation, (one) => ({ ...one, isReported: true }));
    return duplicate.generation;
  }

  #change(
    node: NodeName,
    generation: number,
    change: (one: UnverifiedGeneration) => UnverifiedGeneration,
  ): void {
    const known = this.#known.get(node) ?? [];
    this.#known.set(node, known.map((one) => one.generation === generation ? change(one) : one));
  }

  /** Removes a generation that has been verified. */
  forget(node: NodeName, generation: number): void {
    this.#keep(node, (one) => one.generation !== generation);
  }

  clear(): void {
    this.#known.clear();
  }

  tick(timeout: Millis, now: Instant): void {
    for (const node of this.#known.keys()) {
      this.#keep(node, ({ lastReceivedAt }) => since(lastReceivedAt, now) < timeout);
    }
  }

  #keep(node: NodeName, isKept: (one: UnverifiedGeneration) => boolean): void {
    const kept = (this.#known.get(node) ?? []).filter(isKept);
    if (kept.length > 0) this.#known.set(node, kept);
    else this.#known.delete(node);
  }

  /** The echoes for these generations, with each node's latest generation first. */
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

  /** The latest generation of each node. A change triggers an immediate heartbeat. */
  latest(): readonly (readonly [NodeName, number])[] {
    return [...this.#known].flatMap(([node, [one]]) =>
      one === undefined ? [] : [[node, one.generation] as const]
    );
  }
}

/**
 * Lives that have not proved yet that they are current. Their messages may be recordings, so
 * nothing in them counts. But they are answered: without an echo of that answer a life cannot prove
 * itself.
 */
import { type Instant, type Millis, type NodeName, since } from "../../model/mod.ts";
import type { PeerEcho } from "../wire/mod.ts";

interface UnverifiedGeneration {
  readonly generation: number;
  readonly seq: number;
  readonly direct: boolean;
  readonly heardAt: Instant;
  /** Since when it is known to be current while another life has its name; null: it is not. */
  readonly duplicateSince: Instant | null;
  /** The event `sameName` was told. */
  readonly told: boolean;
}

/** Lives kept for each name, always with the latest, so that recordings do not replace that. */
const MOST = 3;

export class UnverifiedGenerations {
  readonly #known = new Map<NodeName, readonly UnverifiedGeneration[]>();

  note(
    node: NodeName,
    said: Pick<UnverifiedGeneration, "generation" | "seq" | "direct">,
    now: Instant,
  ): void {
    const known = this.#known.get(node) ?? [];
    const before = known.find(({ generation }) => generation === said.generation);
    const seq = Math.max(before?.seq ?? 0, said.seq);
    const { duplicateSince = null, told = false } = before ?? {};
    const one = { ...said, seq, heardAt: now, duplicateSince, told };
    const others = known.filter((each) => each !== before);
    const latest = [one, ...others].toSorted((a, b) => b.generation - a.generation)[0];
    const rest = [one, ...others].filter((each) => each !== latest).slice(0, MOST - 1);
    this.#known.set(node, latest === undefined ? rest : [latest, ...rest]);
  }

  /** The life has proved that it is current, while another life has its name. */
  noteDuplicate(node: NodeName, generation: number, now: Instant): void {
    this.#change(
      node,
      generation,
      (one) => ({ ...one, duplicateSince: one.duplicateSince ?? now }),
    );
  }

  /**
   * Another life of the node that is alive at the same time. The believed one has echoed a message
   * of the time `answered`: if that is after the proof of the other, both are alive. Null: there is
   * none, or it was told already.
   */
  duplicateOf(node: NodeName, answered: Instant): number | null {
    const duplicate = this.#known.get(node)?.find(({ duplicateSince, told }) =>
      duplicateSince !== null && duplicateSince < answered && !told
    );
    if (duplicate === undefined) return null;
    this.#change(node, duplicate.generation, (one) => ({ ...one, told: true }));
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

  /** The life is believed now, or gone. */
  forget(node: NodeName, generation: number): void {
    this.#keep(node, (one) => one.generation !== generation);
  }

  clear(): void {
    this.#known.clear();
  }

  tick(patience: Millis, now: Instant): void {
    for (const node of this.#known.keys()) {
      this.#keep(node, ({ heardAt }) => since(heardAt, now) < patience);
    }
  }

  #keep(node: NodeName, isKept: (one: UnverifiedGeneration) => boolean): void {
    const kept = (this.#known.get(node) ?? []).filter(isKept);
    if (kept.length > 0) this.#known.set(node, kept);
    else this.#known.delete(node);
  }

  /** The echoes for these lives; for each name the latest life first. */
  answers(): readonly PeerEcho[] {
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

  /** The latest life of each name. A new one is answered at once. */
  latest(): readonly (readonly [NodeName, number])[] {
    return [...this.#known].flatMap(([node, [one]]) =>
      one === undefined ? [] : [[node, one.generation] as const]
    );
  }
}

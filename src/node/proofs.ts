/**
 * Proofs that a node is off, by a fence device or an operator. A proof is of one life and all before it.
 *
 * Invariant: a proof lasts only while a majority counts on this node without a break. In a break others may
 * have given resources to a later life of the fenced node. So proofs are never kept on disk.
 */
import type { Membership } from "../membership/mod.ts";
import {
  type Event,
  type FencingConfig,
  type Instant,
  later,
  type Millis,
  type NodeName,
  type NodeReport,
  since,
  survivesFencing,
} from "../model/mod.ts";

interface Proof {
  readonly generation: number;
  readonly notedAt: Instant;
}

export interface ProofsView {
  /** No other part of the cluster can have a majority now. */
  readonly sure: boolean;
  /** The generation of the node's last life that this node or a peer knows of. */
  readonly generationOf: (node: NodeName) => number;
  /** Of the other members. */
  readonly reports: readonly NodeReport[];
  readonly deadtime: Millis;
  readonly fencing: FencingConfig;
}

/** Messages that a node had sent before it was switched off arrive within this part of deadtime. */
const GRACE_PART = 0.25;

export class Proofs {
  readonly #latest = new Map<NodeName, Proof>();
  /** Lives that spoke after their proof: other members' proofs of them do not count any more. */
  readonly #refuted = new Map<NodeName, number>();
  #reported: NodeReport["fenced"] = {};

  constructor(private readonly membership: Membership) {}

  /** For the report; the same object until something in it changes. */
  get reported(): NodeReport["fenced"] {
    return this.#reported;
  }

  clear(): void {
    this.#latest.clear();
    if (Object.keys(this.#reported).length > 0) this.#reported = {};
  }

  /** Notes a proof. @param generation of the last life of `node` that is over. */
  note(node: NodeName, generation: number, now: Instant): void {
    if (generation > (this.#latest.get(node)?.generation ?? -1)) {
      this.#latest.set(node, { generation, notedAt: now });
    }
  }

  /** Takes the other members' proofs, and drops those that are refuted. */
  settle(view: ProofsView, now: Instant): readonly Event[] {
    if (!view.sure) this.clear();
    for (const { fenced } of view.sure ? view.reports : []) {
      for (const [name, generation] of Object.entries(fenced)) {
        this.#adopt(name as NodeName, generation, now);
      }
    }
    const events = [...this.#latest].flatMap(([node, proof]) => this.#review(node, proof, view));
    if (this.#isNews()) {
      this.#reported = Object.fromEntries(
        [...this.#latest].map(([node, { generation }]) => [node, generation]),
      );
    }
    return events;
  }

  has(node: NodeName, generation: number): boolean {
    return generation <= (this.#latest.get(node)?.generation ?? -1);
  }

  #isNews(): boolean {
    const latest = [...this.#latest];
    return latest.length !== Object.keys(this.#reported).length ||
      latest.some(([node, { generation }]) => this.#reported[node] !== generation);
  }

  #adopt(node: NodeName, generation: number, now: Instant): void {
    if (!this.membership.names.includes(node) || generation <= (this.#refuted.get(node) ?? -1)) {
      return;
    }
    this.note(node, generation, now);
  }

  #review(node: NodeName, { generation, notedAt }: Proof, view: ProofsView): readonly Event[] {
    if (view.generationOf(node) > generation) {
      this.#latest.delete(node);
      return [];
    }
    // The node finds this confirmation in the report, and begins a new generation.
    if (survivesFencing(view.fencing, node)) return [];
    const peer = this.membership.peer(node);
    const grace = view.deadtime * GRACE_PART;
    if (peer.kind !== "alive" || peer.heardAt <= later(notedAt, grace)) return [];
    this.#latest.delete(node);
    this.#refuted.set(node, generation);
    return [{ kind: "stillThere", node, generation: peer.generation }];
  }

  /**
   * Whether the life `generation` of the node is proved to be over. While the node was heard a moment ago,
   * its next keepalive may refute the proof, so the answer is no.
   */
  covers(node: NodeName, generation: number, keepalive: Millis, now: Instant): boolean {
    const proof = this.#latest.get(node);
    if (proof === undefined || generation > proof.generation) return false;
    const peer = this.membership.peer(node);
    if (peer.kind !== "alive") return true;
    return peer.heardAt <= later(proof.notedAt, keepalive) &&
      since(peer.heardAt, now) > 2 * keepalive;
  }
}

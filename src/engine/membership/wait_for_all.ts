/**
 * After a cold start: whether all configured nodes have been there at once (votequorum:
 * wait_for_all). Until then a node has no quorum, for it cannot know what the absent nodes have
 * done.
 */
import type { NodeName } from "../../model/mod.ts";
import { type Alive, type Peer } from "./peer.ts";

export class WaitForAll {
  #isOver: boolean;
  #absent: readonly NodeName[] = [];
  #assumedOff: readonly NodeName[] = [];

  /** @param goesOn the last life had waited already, and this one goes on from there. */
  constructor(goesOn: boolean) {
    this.#isOver = goesOn;
  }

  /**
   * The wait is over once all nodes hear each other. It is over, too, once a coordinator with
   * quorum is heard: its members had waited.
   */
  settle(isAsked: boolean, peers: ReadonlyMap<NodeName, Peer>): void {
    if (this.#isOver) return;
    this.#absent = [...peers].filter(([name, peer]) =>
      !isMutual(peer) && !(peer.kind === "unseen" && peer.isUnexpected) &&
      !this.#isAssumedOff(name, peer)
    )
      .map(([name]) => name);
    this.#isOver = !isAsked || this.#absent.length === 0 ||
      [...peers.values()].some((peer) => isMutual(peer) && peer.keepalive?.leads?.quorum === true);
  }

  /** @param nodes are off, as an operator has confirmed. */
  assumeOff(nodes: readonly NodeName[]): void {
    this.#assumedOff = nodes;
  }

  #isAssumedOff(name: NodeName, { kind }: Peer): boolean {
    return kind !== "alive" && this.#assumedOff.includes(name);
  }

  /** An administrator has overridden quorum. */
  cancel(): void {
    this.#isOver = true;
  }

  /** After a long pause this node cannot know what has happened meanwhile. */
  startOver(): void {
    this.#isOver = false;
  }

  /** The nodes that are still missing; none: the wait is over. */
  get waitsFor(): readonly NodeName[] {
    return this.#isOver ? [] : this.#absent;
  }
}

const isMutual = (peer: Peer): peer is Alive => peer.kind === "alive" && peer.hearsUs;

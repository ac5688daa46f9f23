/**
 * Implements `wait_for_all`, as in Corosync's votequorum. After a cold start, a node has no quorum
 * until all nodes have been online together. Before that, it cannot know what the absent nodes have
 * done.
 */
import type { NodeName } from "../../model/mod.ts";
import { type AlivePeer, type Peer } from "./peer.ts";

export class WaitForAllTracker {
  #isOver: boolean;
  #absent: readonly NodeName[] = [];
  #assumedOff: readonly NodeName[] = [];

  /**
   * @param isSatisfied true if this node had already finished waiting for all nodes before its
   * daemon restarted.
   */
  constructor(isSatisfied: boolean) {
    this.#isOver = isSatisfied;
  }

  /**
   * Ends the `wait_for_all` wait once this node exchanges heartbeats with all peers. The wait also
   * ends if this node reaches a DC that has quorum, because that DC's partition has already
   * finished waiting.
   */
  settle(isEnabled: boolean, peers: ReadonlyMap<NodeName, Peer>): void {
    if (this.#isOver) return;
    this.#absent = [...peers].filter(([name, peer]) =>
      !isMutual(peer) && !(peer.kind === "unseen" && peer.isUnexpected) &&
      !this.#isAssumedOff(name, peer)
    )
      .map(([name]) => name);
    this.#isOver = !isEnabled || this.#absent.length === 0 ||
      [...peers.values()].some((peer) => isMutual(peer) && peer.keepalive?.leads?.quorum === true);
  }

  /** Stops waiting for the nodes that an administrator has confirmed as off. */
  assumeOff(nodes: readonly NodeName[]): void {
    this.#assumedOff = nodes;
  }

  #isAssumedOff(name: NodeName, { kind }: Peer): boolean {
    return kind !== "alive" && this.#assumedOff.includes(name);
  }

  /** Ends the wait, because an administrator has overridden quorum. */
  cancel(): void {
    this.#isOver = true;
  }

  /**
   * Restarts the wait for all nodes after this process was paused for a long time. The node cannot
   * know what its peers did meanwhile.
   */
  resetAfterPause(): void {
    this.#isOver = false;
  }

  /** The nodes for which `wait_for_all` is still waiting. Empty once the wait is over. */
  get waitsFor(): readonly NodeName[] {
    return this.#isOver ? [] : this.#absent;
  }
}

const isMutual = (peer: Peer): peer is AlivePeer =>
  peer.kind === "alive" && peer.receivesOurHeartbeats;

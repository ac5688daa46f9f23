/**
 * Requests a file scan whenever a peer joins, which includes the end of its standby. The periodic
 * scan can be minutes old, so a failback that trusted it would lose an edit that was made during the
 * peer's absence.
 */
import type { NodeName, Observations } from "../../../model/mod.ts";

/** The generation of each node. */
export type Generations = ReadonlyMap<NodeName, number>;

export class JoinScans {
  #joins = new Map<NodeName, { readonly generation: number; readonly request: number }>();
  #request = 0;

  /** The number of the latest request. */
  get request(): number {
    return this.#request;
  }

  /** Returns true if a peer has joined or left. One that returns needs a new scan in any case. */
  update(peers: Generations): boolean {
    const isKnown = ([node, generation]: [NodeName, number]): boolean =>
      this.#joins.get(node)?.generation === generation;
    const hasJoined = ![...peers].every(isKnown);
    if (!hasJoined && peers.size === this.#joins.size) return false;
    if (hasJoined) this.#request += 1;
    this.#joins = new Map([...peers].map(([node, generation]) => [
      node,
      isKnown([node, generation]) ? this.#joins.get(node)! : { generation, request: this.#request },
    ]));
    return true;
  }

  /** The peers that joined before the scan that answers the request. */
  before(answered: number): NonNullable<Observations["scannedAfter"]> {
    return Object.fromEntries(
      [...this.#joins].filter(([, { request }]) => request <= answered)
        .map(([node, { generation }]) => [node, generation]),
    );
  }
}

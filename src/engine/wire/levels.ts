/**
 * How two versions of hb understand each other: each says in its keepalives which levels of the
 * language it speaks, and each writes in the highest level that all nodes are known to read.
 *
 * docs/internals/protocol-versions.md lists the changes that need a new level.
 */
import * as v from "valibot";
import { FEATURE_SET, type Levels, type NodeName, RELEASE, type Release } from "../../model/mod.ts";

/**
 * What this hb reads. It writes none that another node does not read.
 *
 * 2: `hears` of a keepalive in short form. It has all nodes, so with many its length is most of the traffic.
 * 3: a keepalive that says nothing new is a `beat`, which is a fifth as long.
 */
export const LEVELS: Levels = { lowest: 1, highest: 3, featureSet: FEATURE_SET };

/** The release of an hb that does not say it. */
const UNTOLD: Release = { version: null, lowest: 1, highest: 1 };

/** In a keepalive; of the same form in every level. */
export const RELEASE_SAID = v.optional(
  v.pipe(RELEASE, v.check(({ lowest, highest }) => lowest <= highest)),
  UNTOLD,
);

export const reads = ({ lowest, highest }: Levels, written: number): boolean =>
  lowest <= written && written <= highest;

/** There is a level that both speak. */
export const haveCommon = (one: Levels, other: Levels): boolean =>
  one.lowest <= other.highest && other.lowest <= one.highest;

/** The level that this node writes in: the highest that all nodes are known to read. */
export class CommonLevel {
  readonly #highest = new Map<NodeName, number>();

  constructor(private readonly own: Levels, private peers: ReadonlySet<NodeName>) {}

  configure(peers: ReadonlySet<NodeName>): void {
    this.peers = peers;
    for (const name of this.#highest.keys()) if (!peers.has(name)) this.#highest.delete(name);
  }

  /**
   * A node's keepalive has come. A life that is not believed yet may be a recording. It can lower the
   * level, for it might not understand an answer otherwise, and that harms nobody; it cannot raise it.
   */
  note(from: NodeName, { highest }: Levels, isBelieved: boolean): void {
    const known = this.#highest.get(from);
    if (isBelieved || (known !== undefined && highest < known)) this.#highest.set(from, highest);
  }

  /** A node that this life has not heard yet counts as reading the lowest only. */
  get level(): number {
    const { lowest, highest } = this.own;
    const known = [...this.peers].map((name) => this.#highest.get(name) ?? lowest);
    return Math.max(lowest, Math.min(highest, ...known));
  }
}

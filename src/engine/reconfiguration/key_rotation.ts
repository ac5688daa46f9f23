/**
 * The change to new keys, without a moment in which a node refuses another one's messages. Old keys are kept
 * beside the new ones until no node needs them.
 *
 *     file read ──► the old first key signs, keys of both files are accepted
 *               ──► every node that is heard accepts the new first key: it signs
 *               ──► every node signs with a key of the new file: the old ones are dropped
 *
 * Silent nodes are not waited for. A node that comes back with old keys only is refused, and both logs say
 * so.
 */
import { fingerprintOf } from "../../config/mod.ts";
import {
  type Event,
  type Instant,
  type Key,
  type Keys,
  type Millis,
  type NodeName,
  since,
} from "../../model/mod.ts";

/**
 * For each node that is heard the fingerprints of the keys that it accepts, the signing one first; null: it
 * does not tell them.
 */
export type SaidKeys = readonly (readonly [NodeName, readonly string[] | null])[];

export class KeyRotation {
  /** The keys of the file. */
  #keys: Keys;
  /** The keys of the former file that are still accepted. */
  #old: readonly Key[] = [];
  #signing: Key;
  #keyless: readonly NodeName[] = [];
  /** Since when no node signs with an old key; null: a node does. */
  #turnedAt: Instant | null = null;
  readonly #known = new WeakMap<Key, string>();

  constructor(keys: Keys) {
    this.#keys = keys;
    this.#signing = keys[0];
  }

  /** All keys that are accepted; the first one signs. */
  get keys(): Keys {
    const others = [...this.#keys, ...this.#old].filter((key) => key !== this.#signing);
    return [this.#signing, ...others];
  }

  /** An old key is still accepted, or signs. */
  get isChanging(): boolean {
    return this.#signing !== this.#keys[0] || this.#old.length > 0;
  }

  get said(): readonly string[] {
    return this.keys.map((key) => this.#print(key));
  }

  /** Nodes that do not accept the new first key yet, so that the old one signs. */
  get keyless(): readonly NodeName[] {
    return this.#keyless;
  }

  load(keys: Keys): void {
    const before = this.keys;
    const isNew = (key: Key) => !keys.some((each) => this.#print(each) === this.#print(key));
    this.#keyless = [];
    this.#old = before.filter(isNew);
    this.#keys = keys;
    const same = keys.find((key) => this.#print(key) === this.#print(before[0]));
    this.#signing = same ?? before[0];
  }

  /** Goes a step further where that is safe. @returns the events; null: nothing has changed. */
  settle(said: SaidKeys, deadtime: Millis, now: Instant): readonly Event[] | null {
    const first = this.#keys[0];
    if (this.#signing !== first) {
      const print = this.#print(first);
      this.#keyless = said.filter(([, keys]) => keys?.includes(print) !== true)
        .map(([name]) => name);
      if (this.#keyless.length > 0) return null;
      this.#signing = first;
      return [{ kind: "keysTurned", key: first.id }];
    }
    const prints = this.#keys.map((key) => this.#print(key));
    const areTurned = said.every(([, keys]) => keys !== null && prints.includes(keys[0] ?? ""));
    this.#turnedAt = areTurned ? this.#turnedAt ?? now : null;
    // Messages that were signed with an old key may still be on their way.
    if (this.#turnedAt === null || since(this.#turnedAt, now) < deadtime) return null;
    this.#turnedAt = null;
    this.#old = [];
    return [{ kind: "keysDropped" }];
  }

  #print(key: Key): string {
    const known = this.#known.get(key) ?? fingerprintOf(key);
    this.#known.set(key, known);
    return known;
  }
}

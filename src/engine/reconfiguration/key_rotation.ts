/**
 * Rotates the cluster's keys so that no node ever rejects another node's messages. The steps are:
 *
 * 1. A node loads the new keys file. It still signs with the old key, but accepts old and new keys.
 * 2. When all reachable nodes accept the new file's first key, the node signs with that key.
 * 3. When all reachable nodes sign with keys from the new file, the node drops the old keys.
 *
 * The rotation does not wait for unreachable nodes. A node that returns with only old keys is
 * rejected, and both sides log the rejection.
 */
import { clusterKeyFingerprintOf } from "../../config/mod.ts";
import {
  type ClusterKey,
  type ClusterKeys,
  type Event,
  type Instant,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../model/mod.ts";

/**
 * Pairs each reachable node with the fingerprints of the cluster keys that it accepts. The first
 * fingerprint is that of the key with which the node signs. The list is null if the node does not
 * advertise its keys.
 */
export type KeyFingerprintsByNode = readonly (readonly [NodeName, readonly string[] | null])[];

export class ClusterKeyRotator {
  /** The keys in the most recently loaded keys file. */
  #keys: ClusterKeys;
  /** The keys of the previous keys file that are still accepted. */
  #old: readonly ClusterKey[] = [];
  #signing: ClusterKey;
  #keyless: readonly NodeName[] = [];
  /**
   * The time at which all nodes had stopped signing with old keys. Null while any node still uses
   * one.
   */
  #rotatedAt: Instant | null = null;
  readonly #known = new WeakMap<ClusterKey, string>();

  constructor(keys: ClusterKeys) {
    this.#keys = keys;
    this.#signing = keys[0];
  }

  /** All accepted keys. The first one signs. */
  get keys(): ClusterKeys {
    const others = [...this.#keys, ...this.#old].filter((key) => key !== this.#signing);
    return [this.#signing, ...others];
  }

  /** Whether a rotation is in progress: an old key still signs or is still accepted. */
  get isChanging(): boolean {
    return this.#signing !== this.#keys[0] || this.#old.length > 0;
  }

  get fingerprints(): readonly string[] {
    return this.keys.map((key) => this.#fingerprint(key));
  }

  /** The nodes that do not accept the new signing key yet. The old key signs until they do. */
  get keyless(): readonly NodeName[] {
    return this.#keyless;
  }

  load(keys: ClusterKeys): void {
    const before = this.keys;
    const isNew = (key: ClusterKey) =>
      !keys.some((each) => this.#fingerprint(each) === this.#fingerprint(key));
    this.#keyless = [];
    this.#old = before.filter(isNew);
    this.#keys = keys;
    const same = keys.find((key) => this.#fingerprint(key) === this.#fingerprint(before[0]));
    this.#signing = same ?? before[0];
  }

  /**
   * Performs the next step of the key rotation if that is safe.
   * @returns the events for that step, or null if nothing has changed.
   */
  settle(
    advertised: KeyFingerprintsByNode,
    deadtime: Millis,
    now: Instant,
  ): readonly Event[] | null {
    const first = this.#keys[0];
    if (this.#signing !== first) {
      const print = this.#fingerprint(first);
      this.#keyless = advertised.filter(([, keys]) => keys?.includes(print) !== true)
        .map(([name]) => name);
      if (this.#keyless.length > 0) return null;
      this.#signing = first;
      return [{ kind: "keysTurned", key: first.id }];
    }
    const fingerprints = this.#keys.map((key) => this.#fingerprint(key));
    const areRotated = advertised.every(([, keys]) =>
      keys !== null && fingerprints.includes(keys[0] ?? "")
    );
    this.#rotatedAt = areRotated ? this.#rotatedAt ?? now : null;
    // Messages that were signed with an old key may still be in flight.
    if (this.#rotatedAt === null || millisBetween(this.#rotatedAt, now) < deadtime) return null;
    this.#rotatedAt = null;
    this.#old = [];
    return [{ kind: "keysDropped" }];
  }

  #fingerprint(key: ClusterKey): string {
    const known = this.#known.get(key) ?? clusterKeyFingerprintOf(key);
    this.#known.set(key, known);
    return known;
  }
}

/**
 * Judges the *orphans*: the current replicas of a primary whose node is absent.
 *
 * A primary takes up to `deadtime` to record that a replica has failed, and no comparison shows
 * whether a stopped server's files were restored. An orphan is therefore current only if it was seen
 * to outlive its primary, or if that primary was demoted in order.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  databaseOf,
  includesCopy,
  type Instant,
  type NodeName,
  type Unit,
  type UnitName,
} from "../../../model/mod.ts";
import { type ReplicaRecord, replicaRecordOf } from "../../settings/mod.ts";
import { type Instances, type InstancesParts, resourceOf, type View } from "./instances.ts";
import { hasLasted } from "./survivors.ts";

export class Orphans {
  /** These may restart, as after a failed promotion. */
  readonly #outlived = new Map<UnitName, Set<NodeName>>();

  constructor(private readonly parts: InstancesParts, private readonly instances: Instances) {}

  update(clones: readonly Unit[], { settings, definitions }: View, now: Instant): void {
    const { membership } = this.parts;
    const hasAbsent = membership.onlinePeers.length < membership.names.length;
    for (const clone of clones) {
      const record = hasAbsent ? replicaRecordOf(settings, clone, definitions) : null;
      if (record === null || !this.#isAbsent(record.primary)) this.#outlived.delete(clone.name);
      else {
        const nodes = getOrInsertComputed(this.#outlived, clone.name, () => new Set());
        for (const node of record.current) {
          if (this.#hasKeptRunning(node, clone, record, now)) nodes.add(node);
        }
      }
    }
  }

  /** True if the absent primary may have writes that this current replica lacks. */
  mayTrail(node: NodeName, clone: Unit, record: ReplicaRecord, now: Instant): boolean {
    const { primary, received, runs } = record;
    if (node === primary || !this.#isAbsent(primary)) return false;
    if (this.#outlived.get(clone.name)?.has(node)) return false;
    if (!this.instances.isProbed(node, resourceOf(clone, record), now)) return false;
    const database = databaseOf(clone.members);
    if (!database?.isSynchronous) {
      return runs?.[node] !== undefined && !this.#hasKeptRunning(node, clone, record, now);
    }
    const holding = database.holdingOf(this.instances.holderOn(node, database, now));
    return holding.kind === "cold" && !(received && includesCopy(holding.copy, received));
  }

  #isAbsent(node: NodeName): boolean {
    const { self, membership } = this.parts;
    return node !== self && !membership.onlinePeers.includes(node);
  }

  #hasKeptRunning(node: NodeName, clone: Unit, record: ReplicaRecord, now: Instant): boolean {
    const database = databaseOf(clone.members);
    return database?.isSynchronous
      ? database.holdingOf(this.instances.holderOn(node, database, now)).kind === "live"
      : hasLasted(record, node, this.instances.on(node, resourceOf(clone, record), now));
  }
}

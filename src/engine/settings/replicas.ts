/** Reads and writes the replica records, and administrators' acceptances of data loss. */
import {
  type ClusterState,
  type NodeName,
  otherNamesOf,
  type RuntimeSettingsByKey,
  type Unit,
  type UnitName,
} from "../../model/mod.ts";
import { fitRecord, type ReplicaRecord } from "./replica_record.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

const { replicas, dataLoss } = RUNTIME_SETTING_KINDS;

/** The record of the clone's latest primary, also under a former name. Null if there was none. */
export function replicaRecordOf(
  settings: RuntimeSettingsByKey,
  { name, members }: Unit,
  definitions: ClusterState["definitions"],
): ReplicaRecord | null {
  const isMember = (resource: string): boolean => members.some(({ id }) => id === resource);
  const all = replicas.entriesIn(settings);
  const named = all.filter(({ names: [clone], value }) =>
    clone === name || isMember(value.resource)
  );
  const own = named.length > 0
    ? named
    : all.filter(({ value }) =>
      otherNamesOf(value.resource, value.definition, definitions).some(isMember)
    );
  const [latest] = own.toSorted((one, other) =>
    other.value.term - one.value.term || other.stamp.counter - one.stamp.counter ||
    (one.key < other.key ? -1 : 1)
  );
  const [author, ...rivals] = replicas.unreadableIn(settings)
    .filter(({ names, stamp }) =>
      names[0] === name && stamp.counter >= (latest?.stamp.counter ?? 0)
    )
    .map(({ names: [, node] }) => node).toSorted();
  if (author === undefined) return latest?.value ?? null;
  // An unreadable record may exclude any replica but its author, which may itself be deposed.
  const isCurrent = rivals.length === 0 && (latest?.value.current.includes(author) ?? true);
  return {
    resource: "",
    definition: "",
    writtenAt: 0,
    ...latest?.value,
    term: (latest?.value.term ?? 0) + 1,
    primary: author,
    current: isCurrent ? [author] : [],
    former: [],
    runs: undefined,
  };
}

/** The record that the node wrote when it last was the clone's primary. */
export const replicaRecordBy = (
  settings: RuntimeSettingsByKey,
  unit: UnitName,
  node: NodeName,
): ReplicaRecord | null => replicas.valueIn(settings, unit, node) ?? null;

/** Corrects or deletes the record of a former primary. */
export const reviseReplicaRecord: RuntimeSettingUpdater<
  [unit: UnitName, node: NodeName, record: ReplicaRecord | null]
> = (settings, unit, node, record, ...now) =>
  replicas.write(settings, [unit, node], record && fitRecord(record), ...now);

/** Stores the record unless only its time differs. A running primary also ends all acceptances. */
export const setReplicaRecord: RuntimeSettingUpdater<[unit: UnitName, record: ReplicaRecord]> = (
  settings,
  unit,
  whole,
  ...now
) => {
  const record = fitRecord(whole);
  const stored = replicas.valueIn(settings, unit, record.primary);
  const textOf = (one: ReplicaRecord): string => {
    const { term, resource, definition, current, former, runs, reserve, startedAt } = one;
    const lists = [current, former, reserve, one.verified, one.starts, one.floor, one.received];
    const facts = [runs, startedAt, one.mayWriteAlone, one.serverId, one.final];
    return JSON.stringify([term, resource, definition, facts, lists]);
  };
  return dataLoss.entriesIn(settings, unit).reduce(
    (all, { names }) => dataLoss.write(all, names, null, ...now),
    stored && textOf(stored) === textOf(record)
      ? settings
      : replicas.write(settings, [unit, record.primary], record, ...now),
  );
};

/** Deletes the records under the clone's former name, which a rollback would bring back. */
export const clearFormerRecords: RuntimeSettingUpdater<
  [unit: UnitName, last: ReplicaRecord | null]
> = (settings, unit, last, ...now) =>
  replicas.entriesIn(settings)
    .filter(({ names: [clone], value }) => clone !== unit && value.resource === last?.resource)
    .reduce((all, { names }) => replicas.write(all, names, null, ...now), settings);

export const isDataLossAccepted = (
  settings: RuntimeSettingsByKey,
  unit: UnitName,
  node: NodeName,
  record: ReplicaRecord | null,
): boolean => dataLoss.valueIn(settings, unit, node) === termOf(record);

/** A clone that has never had a primary is in term 0. */
const termOf = (record: ReplicaRecord | null): string => String(record?.term ?? 0);

/** Lets the replica on `node` succeed the primary of `record`, but no later primary. */
export const acceptDataLoss: RuntimeSettingUpdater<
  [unit: UnitName, node: NodeName, record: ReplicaRecord | null]
> = (settings, unit, node, record, ...now) =>
  dataLoss.write(settings, [unit, node], termOf(record), ...now);

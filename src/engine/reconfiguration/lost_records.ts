/**
 * Refuses a change after which hb would no longer know that a replica is outdated.
 *
 * A replica record follows its clone by the clone's name, the resource's name or the resource's
 * definition. A change of all three looks like the removal of one clone and the addition of another.
 */
import {
  type ClusterConfig,
  formatAgentRef,
  isWitness,
  type RuntimeSettingsByKey,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";
import { replicaRecordOf } from "../settings/mod.ts";
import type { ActiveConfig } from "./active_config.ts";

const agentsOf = ({ members }: Unit): string =>
  members.map(({ agent }) => formatAgentRef(agent)).join();

const isPromotable = ({ clone }: Unit): boolean => clone?.meta.promotable === true;

export function explainLostRecord(
  { config, units, definitions, digests }: ActiveConfig,
  next: ClusterConfig,
  settings: RuntimeSettingsByKey,
): string | null {
  const nextDefinitions = Object.fromEntries(
    next.resources.map((one) => [one.id, digests.ofResource(one)]),
  );
  const clones = unitsOf(next).filter(isPromotable)
    .map((unit) => ({ unit, record: replicaRecordOf(settings, unit, nextDefinitions) }));
  for (const old of units.filter(isPromotable)) {
    const record = replicaRecordOf(settings, old, definitions);
    if (record === null || clones.some((one) => one.record?.resource === record.resource)) continue;
    const outdated = config.nodes.find(({ name }) =>
      !isWitness(config, name) &&
      (record.mayWriteAlone ? name !== record.primary : !record.current.includes(name))
    );
    const added = clones.find(({ unit, record }) =>
      record === null && agentsOf(unit) === agentsOf(old) &&
      !units.some(({ name }) => name === unit.name)
    );
    if (outdated === undefined || added === undefined) continue;
    return `the replica of ${old.name} on ${outdated.name} may be outdated, and hb would not know ` +
      `that of ${added.unit.name}. Change the names and the parameters separately. If ` +
      `${added.unit.name} has other data, remove ${old.name} first`;
  }
  return null;
}

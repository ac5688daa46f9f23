/**
 * Finds storage and databases that may still be stopping when another node takes over without fencing.
 *
 * Agents do not declare whether they hold data, so this is a heuristic based on names and promotability.
 */
import {
  type ClusterConfig,
  formatMillis,
  isIpAddressAgent,
  LEASE_FRACTION,
  type Millis,
  type ResourceConfig,
  type ResourceId,
  runsInProcess,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";
import type { SafetyFacts } from "./safety_facts.ts";

const STORAGE =
  "filesystem|fs|mount|disk|storage|drbd(disk)?|lvm|zfs|(md)?raid|crypt|iscsi[a-z]*|" +
  "nfs(server)?|virtualdomain|xen";
const DATABASES =
  "db|database|mysqld?|mariadb|galera|pgsql(ms)?|postgres(ql)?|oracle|oraasm|mssql|" +
  "sybasease|sapdatabase|saphana|mongo(db?)?|redis|valkey|slapd";
/** Matches a whole word, as in `postgresql@15-main`, `LVM-activate` and `srv-data.mount`. */
const STATEFUL = new RegExp(`(?<![a-z])(${STORAGE}|${DATABASES})(?![a-z])`, "i");

/**
 * The time that a node has to stop its resources after it loses quorum, before its peers may take
 * over.
 */
export const timeToStop = ({ deadtime }: ClusterConfig): Millis =>
  Math.floor(deadtime * (1 - LEASE_FRACTION));

/**
 * Returns the resources whose data a slow stop puts at risk. The list is empty if the takeover does
 * not rely on a timely stop.
 */
export function slowStops(config: ClusterConfig, grounds: SafetyFacts): readonly ResourceId[] {
  const { fencing, panics, releases, runners } = grounds;
  if (fencing.kind === "covers" || panics || !releases || runners.length < 2) return [];
  if (config.heartbeat !== null) return [];
  const units = unitsOf(config);
  // With order constraints, the sum of all stops is an upper bound for any chain.
  const ofAll = config.orders.length + config.orderSets.length > 0 ? longestStop(units) : null;
  return units.filter((unit) => (ofAll ?? longestStop([unit])) > timeToStop(config))
    .flatMap((unit) => unit.members.filter((member) => isExclusiveData(member, unit)))
    .map(({ id }) => id);
}

/**
 * Returns the condition that slow stops add to the guarantee for a network partition, or null if
 * there are none.
 */
export function timelyStopCondition(config: ClusterConfig, grounds: SafetyFacts): string | null {
  const slow = slowStops(config, grounds);
  if (slow.length === 0) return null;
  const time = formatMillis(timeToStop(config));
  return `the isolated node stops ${slow.join(", ")} within ${time} (otherwise split brain)`;
}

function isExclusiveData({ id, agent, overlap }: ResourceConfig, { clone }: Unit): boolean {
  if (isIpAddressAgent(agent) || overlap) return false;
  // An ordinary clone is meant to run on several nodes.
  if (clone !== null) return clone.meta.promotable === true;
  return STATEFUL.test(agent.type) || STATEFUL.test(id);
}

/** Returns the sum of the units' stop and demote timeouts, or Infinity if one is not configured. */
function longestStop(units: readonly Unit[]): Millis {
  return units.flatMap(({ clone, members }) =>
    members.filter(({ agent }) => !runsInProcess(agent)).flatMap(({ timeouts }) =>
      clone?.meta.promotable ? [timeouts.demote, timeouts.stop] : [timeouts.stop]
    )
  ).reduce((sum: Millis, timeout) => sum + (timeout ?? Infinity), 0);
}

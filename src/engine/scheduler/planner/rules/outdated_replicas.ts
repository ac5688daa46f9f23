/**
 * Keeps the promoted role, or the address of replicated servers, off outdated replicas. A running
 * primary is never demoted for that.
 */
import {
  databaseOf,
  findOutdatedReplica,
  INFINITY,
  isInferior,
  isIpAddressAgent,
  type OutdatedReplica,
  type ResourceConfig,
  type Unit,
} from "../../../../model/mod.ts";
import type { Wait } from "../../problem.ts";
import type { Copy } from "../../terms.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/** The failed promotions of a current replica after which hb suggests to accept data loss. */
const ATTEMPTS = 3;

export const excludedReplicas = (unit: Unit, input: ScheduleInput): readonly OutdatedReplica[] =>
  input.outdatedReplicas === undefined ? [] : input.nodes.flatMap((node) => {
    const replica = findOutdatedReplica(input, unit.name, node.name);
    const isPrimary = (one: ResourceConfig): boolean => {
      const { promoted, state } = resourceStatusOn(node, one);
      return unit.clone === null ? state === "on" && isIpAddressAgent(one.agent) : promoted;
    };
    return replica && !unit.members.some(isPrimary) ? replica : [];
  });

/** True for a successor that is about to catch up. A ban would return the address to its source. */
export const isAwaited = (unit: Unit, { objection }: OutdatedReplica): boolean =>
  unit.clone === null && objection?.finding === "pending";

/**
 * The outdated instances that must wait for a primary. Other agents may need a peer for a promotion.
 *
 * Redis starts as a primary, and a replica that still points to it would copy its old data.
 * PostgreSQL's agent elects by position alone, and permanently marks the loser. A server that
 * started on an empty mount point would not see its volume later.
 */
export function prematureStarts(unit: Unit, input: ScheduleInput): readonly OutdatedReplica[] {
  const database = unit.clone && databaseOf(unit.members);
  if (database === null) return [];
  const online = input.nodes.filter(({ standing }) => standing === "online")
    .map((node) => ({ node: node.name, ...resourceStatusOn(node, database) }));
  const running = online.filter(({ state }) => state === "on");
  if (running.some(({ promoted, changing }) => promoted && !changing)) return [];
  const outdated = excludedReplicas(unit, input);
  const eligible = online.filter(({ node }) => !outdated.some((one) => one.node === node));
  const mayBeCopied = database.memory !== null && eligible.some(({ state }) => state === "on");
  const holdsElection = database.markName !== null && eligible.length > 0;
  return outdated.filter(({ node, objection }) =>
    running.some((one) => one.node === node)
      ? holdsElection && (objection?.finding === "diverged" || objection?.finding === "unrelated")
      : mayBeCopied || objection !== undefined
  );
}

/** PostgreSQL's agent sets -INFINITY until its election has ended. */
const lacksOnlyScore = ({ banned, merit, parts }: Copy): boolean =>
  banned?.kind === "told" ||
  (banned?.kind === "constraint" && merit <= -INFINITY &&
    parts.filter(({ score }) => score <= -INFINITY).length === 1);

/** If no current replica can be promoted, names the outdated one that has missed the least. */
export function onlyOutdatedReplicas(
  unit: Unit,
  chosen: readonly Copy[],
  roles: readonly Copy[],
  input: ScheduleInput,
): readonly Wait[] {
  const online = excludedReplicas(unit, input).filter(({ node }) =>
    input.nodes.some(({ name, standing }) => name === node && standing === "online")
  );
  const [replica] = online.toSorted((one, other) =>
    Number(isInferior(one)) - Number(isInferior(other)) || (other.since ?? 0) - (one.since ?? 0)
  );
  // A replica that only lacks a score may be about to get one.
  const isExcluded = ({ host }: Copy): boolean =>
    online.some(({ node }) => node === host.name) ||
    roles.some((role) => role.host === host && role.banned !== null && !lacksOnlyScore(role));
  const isRetried = chosen.some(({ host, id }) => {
    const { promotionBackoff, failures } =
      input.nodes.find(({ name }) => name === host.name)?.resources?.[id] ?? {};
    return promotionBackoff && !online.some(({ node }) => node === host.name) &&
      !failures?.some(({ action, count }) => action === "promote" && count >= ATTEMPTS);
  });
  if (replica === undefined || isRetried || !chosen.every(isExcluded)) return [];
  // The node with the writes may be about to join.
  const passing = input.nodes.some(({ standing }) => standing === "joining") ||
    online.some(({ objection }) => objection?.finding === "pending");
  const source = online.find(({ node, objection }) =>
    objection && node === replica.primary && node !== replica.node &&
    node !== replica.objection?.rival
  );
  return [{ reason: { kind: "outdatedReplica", replica, ...source && { source } }, passing }];
}

/**
 * Folds each condition that follows from another under its cause. The JSON, the metrics, the log
 * and `--nagios` do not fold.
 */
import {
  type Condition,
  type ConditionCode,
  SEVERITIES,
  type Severity,
} from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";
import { allReportedResources, hasLostNetwork, localNodeOf } from "../queries.ts";
import { runsStray } from "./strays.ts";

export interface FoldedCondition extends Condition {
  /** The conditions that follow from this one, directly or indirectly. */
  readonly consequences?: readonly Condition[];
}

/** Decides whether `effect` follows from `cause`, given that their codes are related. */
type Relation = (cause: Condition, effect: Condition, document: StatusDocument) => boolean;

const always: Relation = () => true;
const sameNode: Relation = (cause, effect) => cause.node === effect.node;
const sameSubject: Relation = (cause, effect) =>
  cause.node === effect.node && cause.resource === effect.resource;

/** A direct link also fails if the peer loses power, so a failed link alone proves nothing. */
const cutsOff: Relation = ({ node }, _, { snapshot }) => {
  const self = localNodeOf(snapshot);
  const hasNoInterface = snapshot.links.every(({ up, why }) => !up && why.endsWith("not exist"));
  return self?.name === node && (hasLostNetwork(self) || hasNoInterface);
};

/** This node still has a network, and its failed links lead only to the lost node. */
const leadsTo: Relation = (cause, effect, { snapshot }) => {
  const self = localNodeOf(snapshot);
  if (self?.name !== effect.node || hasLostNetwork(self)) return false;
  const down = snapshot.links.filter(({ up }) => !up);
  return down.length < snapshot.links.length && down.every(({ link }) => {
    const peers = snapshot.nodes.filter((node) =>
      node !== self && node.links.some((one) => one.link === link)
    );
    return peers.length === 1 && peers[0]?.name === cause.node;
  });
};

/** An obstacle without a node, such as a lack of votes, counts for every node. */
const obstructs: Relation = (cause, effect, { failover }) =>
  failover?.units.some(({ from, obstacles }) =>
    from === (effect.node ?? from) &&
    obstacles.some(({ node }) => (node ?? cause.node) === cause.node)
  ) ?? false;

const unitNameOf = ({ resource }: Condition, { snapshot }: StatusDocument): string | undefined =>
  snapshot.units.find(({ name, resources }) =>
    name === resource || resources.some(({ id }) => id === resource)
  )?.name;

const sameUnit: Relation = (cause, effect, document) =>
  unitNameOf(cause, document) === unitNameOf(effect, document);

/** The effect concerns the service's clone, or a group that the service is a member of. */
const sameGroup: Relation = (cause, effect, document) =>
  sameUnit(cause, effect, document) ||
  document.snapshot.units.some(({ name, statelessClones = [] }) => {
    const group: readonly unknown[] = [name, ...statelessClones];
    return [cause, effect].every((one) => group.includes(unitNameOf(one, document)));
  });

/** Limits a relation to a stray copy beside which hb has failed to run the resource. */
const ifDisplaced = (relation: Relation): Relation => (cause, effect, document) =>
  relation(cause, effect, document) &&
  document.snapshot.nodes.some((node) =>
    node.name === cause.node && runsStray(node, cause.resource)
  ) &&
  allReportedResources(document.snapshot).some(({ resource, here }) =>
    resource.id === cause.resource && here.node === cause.node && here.lastFailure !== null
  );

const NETWORK_LOSS = {
  node_isolated: sameNode,
  vip_unreachable: sameNode,
  vip_not_routed: sameNode,
  node_unreachable: cutsOff,
  arbiter_unreachable: cutsOff,
  no_quorum: cutsOff,
  waiting_for_all: cutsOff,
  takeover_held: cutsOff,
  node_never_seen: cutsOff,
  failover_impossible: obstructs,
};

const NODE_LOSS = {
  link_down: leadsTo,
  resource_state_unknown: sameNode,
  failover_impossible: obstructs,
};

/**
 * The consequences of each cause. A cause is never a notice, and precedes its consequences. Only a
 * failed link can be either the cause or the consequence of a lost node.
 */
export const CONSEQUENCES: {
  readonly [Cause in ConditionCode]?: { readonly [Effect in ConditionCode]?: Relation };
} = {
  link_down: {
    ...NETWORK_LOSS,
    connectivity_lost: sameNode,
    // A node that has only lost a redundant link can still take over.
    failover_impossible: (cause, effect, document) =>
      document.snapshot.nodes.some((node) => node.name === cause.node && hasLostNetwork(node)) &&
      obstructs(cause, effect, document),
  },
  connectivity_lost: NETWORK_LOSS,
  node_isolated: { node_unreachable: cutsOff, no_quorum: cutsOff },
  one_way_connectivity: { no_quorum: always, failover_impossible: obstructs },
  no_quorum: {
    no_dc: always,
    not_running: always,
    resource_blocked: always,
    failover_impossible: always,
  },
  takeover_held: {
    node_unreachable: sameNode,
    node_never_seen: sameNode,
    resource_state_unknown: sameNode,
    not_running: always,
    resource_blocked: always,
  },
  node_unclean: NODE_LOSS,
  node_unreachable: NODE_LOSS,
  stray_resource: {
    service_failed: ifDisplaced(sameGroup),
    not_running: ifDisplaced(sameGroup),
    resource_blocked: ifDisplaced(sameGroup),
    node_not_ready: ifDisplaced(sameSubject),
    failover_impossible: ifDisplaced(obstructs),
  },
  service_failed: {
    // The address runs without the service, so its loss is news.
    not_running: sameUnit,
    resource_blocked: sameUnit,
    instance_recovering: sameGroup,
    check_failing: sameGroup,
    check_failing_everywhere: sameGroup,
    external_check_failed: sameGroup,
  },
  commits_waiting: { database_full: sameNode, database_agent_failing: sameNode },
  node_never_seen: { failover_impossible: obstructs },
  node_not_ready: { failover_impossible: obstructs },
  port_closed: { failover_impossible: obstructs },
  site_fails: { failover_impossible: obstructs },
  route_missing: { failover_impossible: obstructs },
  deployment_missed: { failover_impossible: obstructs },
  check_failing: { failover_impossible: obstructs },
  instance_recovering: { failover_impossible: obstructs },
};

/**
 * Returns the conditions that follow from no other, the most severe first.
 * @param mayFold returns false to keep a consequence separate from the cause that would contain it.
 */
export function foldConditions(
  conditions: readonly Condition[],
  document: StatusDocument,
  mayFold: (root: Condition, effect: Condition) => boolean = () => true,
): readonly FoldedCondition[] {
  const roots = new Map<Condition, Condition>();
  // Folding one of these would hide its own consequences.
  const explaining = new Set<Condition>();
  for (const [code, effects] of Object.entries(CONSEQUENCES)) {
    for (const cause of conditions.filter((one) => one.code === code)) {
      const root = roots.get(cause) ?? cause;
      for (const effect of conditions) {
        if (roots.has(effect) || explaining.has(effect)) continue;
        if (!effects[effect.code]?.(cause, effect, document) || !mayFold(root, effect)) continue;
        roots.set(effect, root);
        explaining.add(root);
      }
    }
  }
  const byRoot = Map.groupBy(conditions, (one) => roots.get(one));
  return (byRoot.get(undefined) ?? [])
    .map((root) => ({ ...root, consequences: byRoot.get(root) ?? [] }))
    .sort((one, other) => rankOf(one) - rankOf(other));
}

const rankOf = (one: FoldedCondition): number => SEVERITIES.indexOf(worstSeverityOf(one));

/** A cause is as severe as its worst consequence. */
export const worstSeverityOf = ({ severity, consequences = [] }: FoldedCondition): Severity =>
  SEVERITIES.find((level) =>
    level === severity || consequences.some((one) => one.severity === level)
  ) ?? severity;

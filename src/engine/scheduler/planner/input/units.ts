/** Turns the units of cluster.toml, with the runtime settings applied, into the scheduler's. */
import { isCheckAgent, nodeAttributeForCheckResult } from "../../../executor/mod.ts";
import {
  backingsOf,
  colocationClosureOf,
  coreOf,
  earlyBackendsOf,
  effectiveMetaAttributes,
  INFINITY,
  isFailbackAllowed,
  isIpAddressAgent,
  isTimer,
  isUniqueClone,
  isVirtualIp,
  mayDrain,
  nodeAttributesUsedBy,
  type NodeName,
  type ResourceConfig,
  resourceHierarchyByName,
  type ResourceHierarchyEntry,
  type ResourceId,
  type Score,
  servicesBehind,
  stripInstanceSuffix,
  type Unit,
  type UnitName,
} from "../../../../model/mod.ts";
import type { CloneSpec, Host, Member, Reason, UnitSpec } from "../../problem.ts";
import { overlappingIn } from "../rules/multiple_active.ts";
import { lastActiveNodeOfResource, lastActiveNodesOfUnit } from "./last_active.ts";
import type { ReactionContext } from "./reactions.ts";
import { nodesWithActiveUnitMember } from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";

/** It exceeds the configured preferences, but not the score of `hb move`. */
const LOW_STICKINESS: Score = 10_000;

export function unitSpecsOf(input: ScheduleInput, hosts: number): readonly UnitSpec[] {
  const { config, wishes, nodes, units, kept } = input;
  const parts = resourceHierarchyByName(config);
  const overlapping = overlappingIn(input);
  const failsBack = isFailbackAllowed(input);
  const active = new Map(units.map((unit) => [unit, nodesWithActiveUnitMember(unit, nodes)]));
  const isScattered = (unit: Unit): boolean => {
    if (active.get(unit)!.length < 2) return false;
    const members = unit.members.filter(({ id }) => !overlapping.has(id));
    return nodesWithActiveUnitMember({ ...unit, members }, nodes).length > 1;
  };
  // An infinite stickiness would hide the scores that decide a move or join a scattered group.
  const loose = colocationClosureOf(config, [
    ...Object.keys(input.moves),
    ...failsBack ? [] : units.filter(isScattered).map(({ name }) => name),
  ]);
  const checks = config.resources.filter(({ agent }) => isCheckAgent(agent));

  function memberOf(resource: ResourceConfig, unit: Unit): Member {
    const { id } = resource;
    const part = parts.get(id) as ResourceHierarchyEntry;
    // At least 1, so that the resource does not move to an equally good node.
    const usual = failsBack ? Math.max(1, resource.stickiness) : INFINITY;
    const stickiness = loose.has(id) ? Math.min(usual, LOW_STICKINESS) : usual;
    const meta = effectiveMetaAttributes(part, config.defaults, wishes);
    // A node that loses its lease stops its resources, whatever they require.
    const needsLease = meta.requires === "nothing" && config.noQuorum !== "freeze";
    return {
      id,
      meta: {
        ...meta,
        stickiness,
        ...needsLease && { requires: "quorum" },
        // A timer that cannot start moves no service.
        ...isTimer(resource.agent) && { critical: meta.critical ?? false },
      },
      ownStickiness: failsBack ? undefined : resource.stickiness,
      params: new Map(Object.entries(resource.params)),
      utilization: new Map(Object.entries(resource.utilization)),
      stoppedBy: stoppedBy(part, input),
      lastNode: homeOf(resource, unit, active.get(unit) ?? [], input),
      overlaps: overlapping.has(id),
      isStateless: resource.stateless,
      isVirtualIp: isVirtualIp(resource.agent),
      isAddress: isIpAddressAgent(resource.agent),
      checksPage: resource.check?.http !== undefined,
      drainsTo: mayDrain(resource) ? servicesBehind(id, config).map(({ id }) => id) : undefined,
      earlyBackends: earlyBackendsOf(resource, config),
      ...isTimer(resource.agent) && unit.clone === null && { restsOn: baseOfTimer(resource, unit) },
    };
  }

  return units.map((unit): UnitSpec => {
    const { name, clone, members, isGroup, prefer } = unit;
    const group = isGroup ? parts.get(clone?.of ?? name) : undefined;
    const names = new Set<string>([name, ...members.map(({ id }) => id)]);
    return {
      name,
      prefer,
      group: group === undefined ? null : {
        name: group.name,
        isOrdered: group.meta.ordered ?? true,
        isColocated: group.meta.colocated ?? true,
      },
      clone: cloneSpecOf(unit, input, hosts),
      members: members.map((resource) => memberOf(resource, unit)),
      behind: clone === null ? backingsOf(name, config) : undefined,
      keeper: kept[name],
      lastNode: lastActiveNodesOfUnit(unit, input)[0],
      needsAnnouncement: input.announce.includes(name),
      readsChecks: checks.filter((check) =>
        !names.has(check.id) && config.locations.some((location) =>
          names.has(location.resource) &&
          nodeAttributesUsedBy(location).includes(nodeAttributeForCheckResult(check))
        )
      ).map(({ id }) => id),
    };
  });
}

function cloneSpecOf(unit: Unit, { config }: ScheduleInput, hosts: number): CloneSpec | null {
  if (unit.clone === null) return null;
  const meta = { ...config.defaults, ...unit.clone.meta };
  return {
    max: meta.cloneMax ?? hosts,
    nodeMax: meta.cloneNodeMax ?? 1,
    min: meta.cloneMin ?? 0,
    isUnique: isUniqueClone(unit),
    isOrdered: meta.ordered ?? false,
    interleaves: meta.interleave ?? false,
    notifies: meta.notify ?? false,
    promoted: meta.promotable
      ? { max: meta.promotedMax ?? 1, nodeMax: meta.promotedNodeMax ?? 1 }
      : null,
  };
}

/** A timer among the extras needs only the core. */
function baseOfTimer(timer: ResourceConfig, { members }: Unit): ResourceId | undefined {
  const core = coreOf(members);
  return core.includes(timer) ? undefined : core.at(-1)?.id;
}

function stoppedBy(part: ResourceHierarchyEntry, { wishes }: ScheduleInput): Reason | undefined {
  for (const { name: what } of [part, ...part.parents]) {
    if (wishes.restarting.includes(what)) return { kind: "operator", does: "restarts", what };
    if (wishes.targetRoles[what] === "stopped") {
      return { kind: "operator", does: "has stopped", what };
    }
  }
}

/** A restarting resource keeps its stickiness. A plan made after its stop could otherwise move it. */
function homeOf(
  member: ResourceConfig,
  unit: Unit,
  active: readonly NodeName[],
  input: ScheduleInput,
): NodeName | undefined {
  if (unit.clone !== null) return undefined;
  const { id } = member;
  const node = lastActiveNodeOfResource(id, input) ??
    input.nodes.find(({ resources }) => resources?.[id]?.interrupted)?.name;
  if (node === undefined || (active.length > 0 && !active.includes(node))) return undefined;
  const own = nodesWithActiveUnitMember({ ...unit, members: [member] }, input.nodes);
  return own.length === 0 ? node : undefined;
}

/** The resources that need a stop because they are no longer configured. */
export function removedUnits(
  hosts: readonly Host[],
  context: ReactionContext,
): readonly UnitSpec[] {
  const ids = new Set(hosts.flatMap(({ sightings }) => [...sightings.keys()]));
  return [...ids].filter((id) => !context.isConfigured(id)).map((id): UnitSpec => {
    const of = stripInstanceSuffix(id);
    return {
      name: id as UnitName,
      group: null,
      clone: null,
      removed: context.byId.has(of) ? { kind: "tooMany", of } : { kind: "removed" },
      members: [{ id: id as ResourceId, meta: {}, params: new Map(), utilization: new Map() }],
    };
  });
}

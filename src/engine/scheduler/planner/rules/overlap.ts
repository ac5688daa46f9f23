/**
 * Resources with `overlap = true` may run on two nodes while their unit moves. So a service that starts slowly
 * is up on the new node before the address goes there:
 *
 *     n1   vip, nginx ─────────────────── vip stops ──────────── nginx stops
 *     n2                nginx starts ─────────────── vip starts
 *
 * One that runs where the rest of its unit does not, or not yet, is a _copy_. The scheduler, as Pacemaker's,
 * knows a resource on one node only. It is not told of copies, and so plans an ordinary move, which
 * `overlap_move.ts` puts in this order.
 */
import {
  type ClusterNodeState,
  type NodeName,
  overlappingIn,
  type ResourceConfig,
  type ResourceId,
  type Unit,
} from "../../../../model/mod.ts";
import { asStopped } from "./multiple_active.ts";
import { definitionOf } from "../input/reported_facts.ts";
import { lastActiveNodes } from "../input/last_active.ts";
import { activeNodesOf, isActive, statusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export interface Copy {
  readonly unit: Unit;
  readonly resource: ResourceId;
  readonly node: ClusterNodeState;
  /** It runs well, and as it is configured now; so do those that come before it. */
  readonly isGood: boolean;
}

/** A unit with resources that may run on two nodes. */
export interface Overlapping {
  readonly unit: Unit;
  readonly members: readonly ResourceConfig[];
}

/** Without quorum nothing moves in a better order, so there are none. */
export const overlappingUnits = (
  { units, config, kept, quorum }: ScheduleInput,
): readonly Overlapping[] =>
  !quorum ? [] : units.flatMap((unit) => {
    const members = overlappingIn(unit, config);
    // Of several holders of a whole unit one keeps it, and the others stop all of it.
    return members.length === 0 || kept[unit.name] !== undefined ? [] : [{ unit, members }];
  });

export const copiesIn = (
  input: ScheduleInput,
  overlapping: readonly Overlapping[],
): readonly Copy[] =>
  overlapping.flatMap(({ unit, members }) => {
    const bound = unit.members.filter((member) => !members.includes(member));
    const seats = activeNodesOf({ ...unit, members: bound }, input.nodes);
    // Two nodes have all of it; which one keeps it is about to be decided.
    if (seats.length > 1) return [];
    const seat = seats[0] ?? seatOf(unit, input);
    return input.nodes.flatMap((node) =>
      members.filter((member) => {
        if (!isActive(statusOn(node, member))) return false;
        const before = unit.members.slice(0, unit.members.indexOf(member));
        return node.name !== seat ||
          before.some((one) => bound.includes(one) && statusOn(node, one).state !== "on");
      }).map((member) => ({
        unit,
        resource: member.id,
        node,
        isGood: members.slice(0, members.indexOf(member) + 1)
          .every(({ id }) => isGood(id, node, input)),
      }))
    );
  });

function isGood(id: ResourceId, node: ClusterNodeState, { definitions }: ScheduleInput): boolean {
  const report = node.resources?.[id];
  return report !== undefined && definitionOf(id, report, definitions) === "same" &&
    statusOn(node, { id }).state === "on";
}

/** Nothing but copies runs: where the unit is to be, else where it was started last. */
function seatOf(
  unit: Unit,
  input: ScheduleInput,
): NodeName | undefined {
  const { nodes, targets } = input;
  const holders = activeNodesOf(unit, nodes);
  const target = targets.find((one) => one.unit === unit.name);
  const last = lastActiveNodes(unit, input);
  return holders.find((name) => target?.nodes.has(name)) ??
    holders.find((name) => last.includes(name)) ?? holders[0];
}

/** The picture as the scheduler is to see it: copies count as stopped. */
export function withoutCopies(input: ScheduleInput, copies: readonly Copy[]): ScheduleInput {
  if (copies.length === 0) return input;
  const nodes = input.nodes.map((node): ClusterNodeState => {
    const hidden = new Set(copies.flatMap((copy) => copy.node === node ? copy.resource : []));
    if (hidden.size === 0 || node.resources === null) return node;
    const resources = Object.entries(node.resources).map((
      [id, report],
    ) => [id, hidden.has(id as ResourceId) ? asStopped(report) : report]);
    const ordered = Object.entries(node.ordered).filter(([id]) => !hidden.has(id as ResourceId));
    return {
      ...node,
      resources: Object.fromEntries(resources),
      ordered: Object.fromEntries(ordered),
    };
  });
  return { ...input, nodes };
}

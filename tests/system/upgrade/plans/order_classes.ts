/** The accepted reasons to drop an order that 0.4.0 had. */
import type { ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { INFINITY, type Unit } from "../../../../src/model/mod.ts";
import { type Class, type LostOrder, unitOf } from "./differences.ts";
import { isInterruption, isNotice } from "./plan.ts";

const unitsOf = ({ state, first, then }: LostOrder) =>
  [unitOf(state, first.resource), unitOf(state, then.resource)] as const;

/** The order constraints between the two units, in either direction. */
function ordersBetween(lost: LostOrder) {
  const { state } = lost;
  const [one, other] = unitsOf(lost);
  return [
    ...state.config.orders.map((order) => ({ ...order, names: [order.first, order.then] })),
    ...state.config.orderSets.map((order) => (
      { ...order, names: order.sets.flatMap(({ resources }) => resources) }
    )),
  ].map((order) => ({ ...order, units: order.names.map((name) => unitOf(state, name)) }))
    .filter(({ units }) => one !== other && units.includes(one) && units.includes(other));
}

/** The unit and all that follow it through mandatory orders. */
function dependentsOf(unit: Unit, state: ScheduleInput): ReadonlySet<Unit | undefined> {
  const { orders, orderSets } = state.config;
  const chains = [
    ...orders.map(({ kind, first, then }) => ({ kind, names: [first, then] })),
    ...orderSets.map(({ kind, sets }) => ({ kind, names: sets.flatMap((set) => set.resources) })),
  ].filter(({ kind }) => kind === "mandatory")
    .map(({ names }) => names.map((name) => unitOf(state, name)));
  const found = new Set<Unit | undefined>([unit]);
  for (const one of found) {
    for (const chain of chains.filter((chain) => chain.includes(one))) {
      for (const later of chain.slice(chain.indexOf(one))) found.add(later);
    }
  }
  return found;
}

/** True if `first` frees capacity for `then`, or removes an anti-colocated resource from its node. */
function isInTheWay(lost: LostOrder): boolean {
  const { state, now, first, then } = lost;
  const units = unitsOf(lost);
  const arrival = then.task === "migrate_to"
    ? now.values().find(({ task, resource }) =>
      task === "migrate_from" && resource === then.resource
    )
    : isInterruption(then)
    ? undefined
    : then;
  if (!isInterruption(first) || arrival === undefined) return false;
  const isHere = first.node === arrival.node;
  const uses = (unit: Unit | undefined) =>
    unit?.members.some(({ utilization }) => Object.values(utilization).some(Boolean));
  return (isHere && state.config.options.placementStrategy !== "default" && units.every(uses)) ||
    state.config.colocations.some((one) =>
      one.score <= -INFINITY && (isHere || one.nodeAttribute !== "#uname") &&
      [one.resource, one.with].every((name) => units.includes(unitOf(state, name)))
    );
}

const isReversed = ({ now, first, then }: LostOrder): boolean =>
  now.get(first.id)?.after.has(then.id) === true;

export const ORDER_CLASSES: readonly Class<LostOrder>[] = [
  {
    name: "indirect order",
    reason: "No order links the two resources; 0.4.0 ordered them only through a third action.",
    matches: (lost) => {
      const [one, other] = unitsOf(lost);
      return !lost.then.next.has(lost.first.id) && one !== undefined && one !== other &&
        ordersBetween(lost).length === 0;
    },
  },
  {
    name: "notification",
    reason: "A notification keeps its place in its clone, and follows the order of its action.",
    matches: (lost) => {
      const [one, other] = unitsOf(lost);
      return [lost.first, lost.then].some(isNotice) && one !== undefined &&
        (one !== other || !lost.then.next.has(lost.first.id));
    },
  },
  {
    name: "fencing elsewhere",
    reason: "An action waits for fencing only if the lost node can affect it.",
    matches: ({ state, first, then }) => {
      const unit = unitOf(state, then.resource);
      if (first.task !== "fence" || unit === undefined) return false;
      // A stop needs no fencing, and a notification only accompanies an action that may.
      if (isInterruption(then) || isNotice(then)) return true;
      const member = unit.members.find(({ id }) => id === then.resource);
      const requires = member?.meta.requires;
      if (requires !== undefined) return requires === "quorum" || requires === "nothing";
      const reports = state.nodes.find(({ name }) => name === first.node)?.resources;
      // Without a report, the DC relies on the node on which it last saw the resource.
      const wasElsewhere = ({ id }: Unit["members"][number]): boolean =>
        reports?.[id] === undefined
          ? (state.lastHolders[id] ?? first.node) !== first.node
          : reports[id].state === "stopped";
      return unit.clone === null && unit.members.every(wasElsewhere);
    },
  },
  {
    name: "ordered instances",
    reason:
      "The instances of an ordered clone still go one at a time, but in the order of the nodes.",
    matches: (lost) => {
      const [one, other] = unitsOf(lost);
      return one === other && one?.clone?.meta.ordered === true && isReversed(lost) &&
        lost.first.task === lost.then.task && lost.first.node !== lost.then.node;
    },
  },
  {
    name: "interleaved clone",
    reason: "An interleaved clone is ordered only against the other clone's instance on its node.",
    matches: (lost) => {
      const { now, first, then } = lost;
      const orders = ordersBetween(lost);
      const awaitsOtherNode = first.node !== then.node ||
        (first.task === "start" && !now.has(`promote ${first.resource} on ${first.node}`) &&
          orders.every((order) => "firstAction" in order && order.firstAction === "promote"));
      return awaitsOtherNode && unitsOf(lost).every((unit) => unit?.clone) && orders.length > 0 &&
        orders.every(({ units }) => units.at(-1)?.clone?.meta.interleave);
    },
  },
  {
    name: "serialized",
    reason: "The actions of a serialize order still do not overlap, but run in the other sequence.",
    matches: (lost) =>
      isReversed(lost) && ordersBetween(lost).some(({ kind }) => kind === "serialize"),
  },
  {
    name: "not required",
    reason: "No order links the two resources, and the first is not in the way on the same node.",
    matches: (lost) => {
      const [one, other] = unitsOf(lost);
      return one !== undefined && other !== undefined && one !== other &&
        ordersBetween(lost).length === 0 && !isInTheWay(lost) &&
        !dependentsOf(one, lost.state).has(other) && !dependentsOf(other, lost.state).has(one);
    },
  },
];

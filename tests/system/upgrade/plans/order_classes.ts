/** The accepted reasons to drop an order that 0.4.0 had. */
import { INFINITY, stripInstanceSuffix, type Unit } from "../../../../src/model/mod.ts";
import { type Class, dependentsOf, type LostOrder, unitOf } from "./differences.ts";
import { type Action, isInterruption, isNotice } from "./plan.ts";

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

/** True if the node has capacity for all that it runs and all that arrives, even if nothing leaves. */
function hasRoomForAll({ state: { config, nodes }, now }: LostOrder, node: string): boolean {
  const present = Object.entries(nodes.find(({ name }) => name === node)?.resources ?? {})
    .flatMap(([id, { state }]) => state === "stopped" ? [] : id);
  const arriving = [...now.values()].flatMap((one) =>
    one.node === node && ["start", "migrate_from"].includes(one.task) ? one.resource : []
  );
  const needs = [...present, ...arriving].map((name) =>
    config.resources.find(({ id }) => id === stripInstanceSuffix(name))?.utilization ?? {}
  );
  const capacity = config.nodes.find(({ name }) => name === node)?.utilization ?? {};
  return needs.flatMap(Object.keys).every((key) =>
    needs.reduce((sum, need) => sum + (need[key] ?? 0), 0) <= (capacity[key] ?? 0)
  );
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
  return (isHere && state.config.options.placementStrategy !== "default" && units.every(uses) &&
    first.task !== "demote" && then.task !== "promote" && !hasRoomForAll(lost, arrival.node)) ||
    state.config.colocations.some((one) =>
      one.score <= -INFINITY && (isHere || one.nodeAttribute !== "#uname") &&
      [one.resource, one.with].every((name) => units.includes(unitOf(state, name)))
    );
}

const isReversed = ({ now, first, then }: LostOrder): boolean =>
  now.get(first.id)?.after.has(then.id) === true;

const isSerialized = (lost: LostOrder): boolean =>
  ordersBetween(lost).some(({ kind }) => kind === "serialize");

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
    matches: (lost) => isReversed(lost) && isSerialized(lost),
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
  {
    name: "opposite direction",
    reason:
      "An order relates starts to starts and stops to stops, and no longer a start to a stop.",
    matches: (lost) => {
      const [one, other] = unitsOf(lost);
      return one !== undefined && one !== other && isInterruption(lost.first) &&
        !isInterruption(lost.then) && !isInTheWay(lost) && !isSerialized(lost);
    },
  },
  {
    name: "other role",
    reason: "A constraint on one role of a clone no longer orders the actions of its other role.",
    matches: (lost) => {
      const [one, other] = unitsOf(lost);
      const isOtherRole = ({ task, resource }: Action): boolean => {
        const unit = unitOf(lost.state, resource);
        const roles = [
          ...ordersBetween(lost).flatMap((order) =>
            !("firstAction" in order) ? [] : [
              order.units[0] === unit ? order.firstAction : order.thenAction,
            ]
          ),
          ...lost.state.config.colocations.flatMap((link) => {
            const units = [link.resource, link.with].map((name) => unitOf(lost.state, name));
            if (!units.includes(one) || !units.includes(other)) return [];
            return (units[0] === unit ? link.resourceRole : link.withRole) ?? "start";
          }).filter(() =>
            isInTheWay(lost) && isInterruption(lost.first) && !isInterruption(lost.then)
          ),
        ];
        const isRoleTask = task === "promote" || task === "demote";
        return roles.some((role) => /mote/.test(role) !== isRoleTask);
      };
      return one !== other && !isSerialized(lost) && [lost.first, lost.then].some(isOtherRole);
    },
  },
  {
    name: "live migration",
    reason: "A live migration is a stop and a start, so it can keep only one of the two orders.",
    matches: (lost) =>
      lost.now.values().some(({ task, resource }) =>
        task === "migrate_to" &&
        unitsOf(lost).some((unit) =>
          unit === unitOf(lost.state, resource) ||
          (unitsOf(lost)[0] === unitsOf(lost)[1] && unit !== undefined &&
            dependentsOf(unit, lost.state).has(unitOf(lost.state, resource)))
        )
      ) && !isInTheWay(lost),
  },
  {
    name: "contradiction",
    reason: "Optional or serialize orders close a cycle, and another link of it gives way.",
    matches: (lost) =>
      isReversed(lost) && [lost.first, lost.then].every(isInterruption) &&
      lost.state.config.orders.some(({ kind }) => kind === "serialize"),
  },
  {
    name: "no overlap",
    reason: "The members of a group ran on different nodes, so the old copy now stops first.",
    matches: (lost) => {
      const [one, other] = unitsOf(lost);
      return one === other && one?.clone === null && one.members.some(({ overlap }) => overlap) &&
        !one.members.every(({ id }) =>
          lost.state.nodes.some(({ name, resources }) =>
            name === lost.then.node && resources?.[id]?.state === "started"
          )
        );
    },
  },
];

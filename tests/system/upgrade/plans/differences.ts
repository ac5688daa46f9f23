/** Finds the differences between two plans for one state. */
import type { ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { stripInstanceSuffix, type Unit } from "../../../../src/model/mod.ts";
import { type Action, isNotice, type Plan } from "./plan.ts";

/** A kind of difference that has a reason. The first class that matches explains a difference. */
export interface Class<Difference> {
  readonly name: string;
  readonly reason: string;
  readonly matches: (difference: Difference) => boolean;
  /** The new plan may be the worse one, so every case is printed. */
  readonly isListed?: true;
}

export interface Comparison {
  readonly state: ScheduleInput;
  readonly old: Plan;
  readonly now: Plan;
}

/** Resources that affect each other, and for which the plans have different actions. */
export interface OtherActions extends Comparison {
  readonly units: readonly Unit[];
  readonly dropped: readonly Action[];
  readonly added: readonly Action[];
}

/** Both plans have both actions, but only the old one makes `then` wait for `first`. */
export interface LostOrder extends Comparison {
  readonly first: Action;
  readonly then: Action;
}

/** Only one plan has the notification, although both have the same actions for the clone. */
export interface OtherNotice extends Comparison {
  readonly notice: Action;
}

/** The unit of a resource, or of the name in a constraint. */
export const unitOf = ({ units }: ScheduleInput, name: string): Unit | undefined =>
  units.find((unit) =>
    [unit.name, unit.clone?.of, ...unit.members.map(({ id }) => id)].some((id) =>
      id === stripInstanceSuffix(name)
    )
  );

/** The units, divided so that no constraint and no capacity links two parts. */
function partsOf(state: ScheduleInput): readonly (readonly Unit[])[] {
  const { colocations, orders, colocationSets, orderSets, options } = state.config;
  const links = [
    ...colocations.map((one) => [one.resource, one.with]),
    ...orders.map(({ first, then }) => [first, then]),
    ...[...colocationSets, ...orderSets].map(({ sets }) => sets.flatMap((set) => set.resources)),
    state.units.filter(({ members }) =>
      options.placementStrategy !== "default" &&
      members.some(({ utilization }) => Object.values(utilization).some(Boolean))
    ).map(({ name }) => name),
  ];
  return links.reduce((parts, names) => {
    const units = names.map((name) => unitOf(state, name));
    const linked = parts.filter((part) => part.some((unit) => units.includes(unit)));
    return [...parts.filter((part) => !linked.includes(part)), linked.flat()];
  }, state.units.map((unit) => [unit]));
}

const only = (plan: Plan, other: Plan): readonly Action[] =>
  [...plan.values()].filter(({ id }) => !other.has(id));

export function otherActions(comparison: Comparison): readonly OtherActions[] {
  const { state, old, now } = comparison;
  // The last part has no unit. It collects fencing, and the stops of removed resources.
  const parts = [...partsOf(state), []];
  const partOf = ({ resource }: Action) =>
    parts.find((units) => units.includes(unitOf(state, resource) as Unit)) ?? parts.at(-1);
  return parts.flatMap((units) => {
    const isOwn = (action: Action): boolean => !isNotice(action) && partOf(action) === units;
    const [dropped, added] = [only(old, now).filter(isOwn), only(now, old).filter(isOwn)];
    return dropped.length + added.length === 0 ? [] : { ...comparison, units, dropped, added };
  });
}

/** An order that only the new plan has can delay an action, but cannot harm it. */
export const lostOrders = (comparison: Comparison): readonly LostOrder[] =>
  [...comparison.old.values()].flatMap((then) =>
    [...then.after].filter((id) =>
      comparison.now.has(id) && comparison.now.get(then.id)?.after.has(id) === false
    ).map((id) => ({ ...comparison, first: comparison.old.get(id) as Action, then }))
  );

export function otherNotices(comparison: Comparison): readonly OtherNotice[] {
  const { state, old, now } = comparison;
  const all = [...only(old, now), ...only(now, old)];
  const changed = all.filter((one) => !isNotice(one)).map((one) => unitOf(state, one.resource));
  return all.filter((one) => isNotice(one) && !changed.includes(unitOf(state, one.resource)))
    .map((notice) => ({ ...comparison, notice }));
}

/** The unit and all that follow it through mandatory orders. */
export function dependentsOf(unit: Unit, state: ScheduleInput): ReadonlySet<Unit | undefined> {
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

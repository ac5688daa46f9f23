/** Turns groups, roles, constraints and resource sets into plain colocations and orders. */
import {
  adjacentPairs,
  type ColocationConstraint,
  colocationsOf,
  INFINITY,
  type OrderConstraint,
  type OrderConstraintAction,
  type OrderSetConstraint,
  statelessOrderId,
} from "../../model/mod.ts";
import type { Resolver } from "./names.ts";
import type { Problem, UnitSpec } from "./problem.ts";
import { leaders } from "./scores.ts";
import type { Colocation, Direction, Order, Service } from "./terms.ts";

interface Relations {
  readonly colocations: readonly Colocation[];
  readonly orders: readonly Order[];
}

export function relationsOf(
  { constraints }: Problem,
  services: readonly Service[],
  resolve: Resolver,
): Relations {
  const inherent = services.flatMap((service, index) => {
    const { restsOn } = service.member;
    const previous = restsOn === undefined
      ? services[index - 1]
      : services.find(({ member }) => member.id === restsOn);
    return [
      ...service.roleOf ? [stack(service.roleOf, service)] : [],
      ...previous?.unit === service.unit && !previous.roleOf === !service.roleOf
        ? [stack(previous, service)]
        : [],
    ];
  });
  const pairs = [
    ...constraints.orders.map((one) => ({ ...one, first: [one.first] })),
    ...constraints.orderSets.flatMap(pairsInOrderSet),
  ];
  const leading = new Set(
    pairs.flatMap(({ first }) => first).flatMap((name) => resolve(name)[0]?.unit ?? []),
  );
  const orders = pairs.map((one) => ordersFor(one, resolve, leading));
  const colocations = colocationsOf(constraints).flatMap((one) => colocationsFor(one, resolve));
  const all = [...inherent, { colocations, orders: [] }, ...orders];
  return {
    colocations: all.flatMap((one) => one.colocations),
    orders: all.flatMap((one) => one.orders),
  };
}

const WITH = { unless: null, score: INFINITY, attribute: "#uname" } as const;

/** `above` runs on top of `below`: a group member on its predecessor, or a role on its instance. */
function stack(below: Service, above: Service): Relations {
  const { group, clone } = above.unit;
  const isRole = above.roleOf === below;
  const shared = { scope: clone === null ? "cluster" : "instance", quorum: null } as const;
  return {
    colocations: !isRole && !clone && !group?.isColocated ? [] : [{
      ...WITH,
      name: isRole ? `an instance of ${below.member.id}` : `colocation group ${group?.name}`,
      dependent: above,
      primary: below,
      influence: !isRole && (above.member.meta.critical ?? true),
    }],
    orders: !isRole && !group?.isOrdered ? [] : [
      {
        ...shared,
        ...going("up", "up"),
        first: [below],
        then: above,
        strength: "support",
        needsOnlyProcess: !isRole && (isProxyOf(below, above) || areAddressesOfSite(below, above)),
      },
      { ...shared, ...going("down", "down"), first: [above], then: below, strength: "condition" },
    ],
  };
}

/** True if the unit of `then` has an early backend of `first`. */
const isProxyOf = ({ member: { earlyBackends = [] } }: Service, { unit }: Service): boolean =>
  earlyBackends.length > 0 && unit.members.some(({ id }) => earlyBackends.includes(id));

/** The check of the first tests the site, and must not keep the second down. */
const areAddressesOfSite = (first: Service, second: Service): boolean =>
  Boolean(first.member.isAddress && second.member.isAddress && first.unit.behind?.length);

/**
 * An error page serves clients better than no address. An address therefore waits only for the
 * process of its group's server, and not for an application behind it. This must not release what an
 * administrator has ordered after the group.
 */
function forAddress(order: Order): readonly Order[] {
  const servers = order.then.unit.behind?.filter(({ role }) => role === "server") ?? [];
  const isAwaited = servers.length === 0 ||
    servers.some(({ id }) => order.first.some(({ member }) => member.id === id));
  return isAwaited ? [{ ...order, needsOnlyProcess: true }] : [];
}

const going = (firstGoes: Direction, thenGoes: Direction) => ({ firstGoes, thenGoes });

/** A group follows through its first member. To require a group is to require its last member. */
function colocationsFor(one: ColocationConstraint, resolve: Resolver): readonly Colocation[] {
  const primaries = resolveOrPlain(resolve, one.with, one.withRole);
  const primary = one.score >= INFINITY ? primaries.at(-1) : primaries[0];
  if (primary === undefined) return [];
  const [promoted = null] = resolve(primary.member.id, "promoted");
  return leaders(resolveOrPlain(resolve, one.resource, one.resourceRole))
    .filter((dependent) =>
      dependent !== primary && (one.score !== 0 || ranksBy(dependent, primary))
    )
    .map((dependent) => ({
      name: one.id.startsWith("colocation-") ? one.id : `colocation ${one.id}`,
      dependent,
      primary,
      unless: one.withRole === "unpromoted" ? promoted : null,
      isForReplicas: one.resourceRole === "unpromoted",
      score: one.score,
      attribute: one.nodeAttribute,
      influence: one.influence ?? dependent.member.meta.critical ?? true,
    }));
}

/** Such a primary needs its turn first, and its probe, although it adds no score. */
const ranksBy = ({ unit }: Service, { member }: Service): boolean =>
  unit.behind?.some(({ id, isRanking }) => isRanking && id === member.id) ?? false;

/** A resource that cannot be promoted stands for its own promoted role. */
const resolveOrPlain = (resolve: Resolver, ...[name, role]: Parameters<Resolver>) =>
  resolve(name, role).length > 0 ? resolve(name, role) : resolve(name);

/** With `requireAll = false`, any one of `first` suffices. */
type OrderPair = Omit<OrderConstraint, "first"> & { readonly first: readonly string[] };

function pairsInOrderSet({ id, sets, kind, symmetrical }: OrderSetConstraint): OrderPair[] {
  type Set = OrderSetConstraint["sets"][number];
  const pair = (first: readonly string[], from: Set, then: string, to: Set, requireAll = true) => {
    const [firstAction, thenAction] = [from.action ?? "start", to.action ?? "start"];
    return { id, kind, symmetrical, first, firstAction, then, thenAction, requireAll };
  };
  return [
    ...sets.filter(({ sequential }) => sequential).flatMap((set) =>
      set.resources.flatMap((then, index) =>
        set.resources.slice(kind === "serialize" ? 0 : Math.max(0, index - 1), index)
          .map((first) => pair([first], set, then, set))
      )
    ),
    ...adjacentPairs(sets).flatMap(([from, to]) =>
      to.resources.flatMap((then) =>
        from.requireAll
          ? from.resources.map((first) => pair([first], from, then, to))
          : [pair(from.resources, from, then, to, false)]
      )
    ),
  ];
}

const MEANING = {
  start: { role: "started", goes: "up" },
  stop: { role: "started", goes: "down" },
  promote: { role: "promoted", goes: "up" },
  demote: { role: "promoted", goes: "down" },
} as const satisfies Record<OrderConstraintAction, unknown>;

const opposite = (goes: Direction): Direction => goes === "up" ? "down" : "up";

/** The members of a group that go in this direction first, or last. The rest follow from them. */
const endsOf = (members: readonly Service[], goes: Direction, end: "first" | "last") =>
  members[0]?.unit.group?.isOrdered === false
    ? members
    : (goes === "up") === (end === "first")
    ? members.slice(0, 1)
    : members.slice(-1);

/** @param leading the units that some order puts first. */
function ordersFor(one: OrderPair, resolve: Resolver, leading: ReadonlySet<UnitSpec>): Relations {
  const [from, to] = [MEANING[one.firstAction], MEANING[one.thenAction]];
  const firsts = one.first.map((name) => resolve(name, from.role));
  const thens = resolve(one.then, to.role);
  const [first, then] = [firsts.flat()[0], thens[0]];
  if (first === undefined || then === undefined) return { colocations: [], orders: [] };
  const isMandatory = one.kind === "mandatory";
  const quorum = first.unit.clone?.min || (one.requireAll ? null : 1);
  // An address that leaves a frozen stateless instance must not wait for that instance's restart.
  const isLocal = first.unit.clone !== null &&
    ((then.unit.clone?.interleaves && quorum === null) ||
      (one.kind === "optional" && first.member.isStateless));
  const scope = isLocal ? "node" : "cluster";
  // An administrator's own order always waits for the check.
  const isGenerated = one.id === statelessOrderId(first.unit.name, then.unit.name);
  const needsOnlyProcess = isGenerated && isProxyOf(first, then);
  const link = (
    before: readonly (readonly Service[])[],
    firstGoes: Direction,
    after: readonly Service[],
    thenGoes: Direction,
    isRequired: boolean,
    quorum: number | null,
  ): Order[] => {
    const supports = one.symmetrical && firstGoes === "up" && thenGoes === "up";
    const strength = !isRequired ? "sequence" : supports ? "support" : "condition";
    // A mere sequence does not pass through members without a step, so it names them all.
    const ends = (members: readonly Service[], goes: Direction, end: "first" | "last") =>
      isRequired ? endsOf(members, goes, end) : members;
    const lasts = before.flatMap((members) => ends(members, firstGoes, "last"));
    return (quorum === null ? lasts.map((service) => [service]) : [lasts]).flatMap((first) =>
      ends(after, thenGoes, "first")
        .map((then) => ({
          first,
          firstGoes,
          then,
          thenGoes,
          scope,
          strength,
          quorum,
          needsOnlyProcess,
        }))
    );
  };

  // No two actions of serialized resources overlap, whichever role they change.
  if (one.kind === "serialize") {
    const whole = (name: string) => [...resolve(name), ...resolve(name, "promoted")];
    const [earlier, later] = [one.first.flatMap(whole), whole(one.then)];
    const orders = [
      ...link([earlier], "down", later, "down", false, null),
      ...link([earlier], "down", later, "up", false, null),
      ...link([later], "down", earlier, "up", false, null),
      ...link([earlier], "up", later, "up", false, null),
    ];
    return { colocations: [], orders };
  }
  const orders = [
    ...link(firsts, from.goes, thens, to.goes, isMandatory, quorum)
      .flatMap((order) =>
        isGenerated && !leading.has(then.unit) && order.then.member.isAddress
          ? forAddress(order)
          : order
      ),
    ...!one.symmetrical ? [] : firsts.flatMap((members) =>
      link(
        [thens],
        opposite(to.goes),
        members,
        opposite(from.goes),
        isMandatory && !quorum,
        null,
      )
    ),
  ];
  // A service that needs support on its own node can run only there.
  const colocations = orders.filter(({ strength }) => isLocal && strength === "support")
    .flatMap(({ first, then }) =>
      first.map((primary) => (
        { ...WITH, name: `order ${one.id}`, dependent: then, primary, influence: false }
      ))
    );
  return { colocations, orders };
}

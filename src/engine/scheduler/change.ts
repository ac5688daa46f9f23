/** Derives what goes down and up to reach a placement, and finds the parts that are impossible. */
import { INFINITY } from "../../model/mod.ts";
import type { Placement } from "./place.ts";
import type { Reason, Wait } from "./problem.ts";
import {
  type Cluster,
  type Copy,
  type Direction,
  firstsOf,
  isWorking,
  type Limits,
  mayBeUp,
  type Order,
  peersOf,
  placeOf,
  type Service,
} from "./terms.ts";

/** The copies that go down and up. A copy in both is restarted. */
export interface Change extends Readonly<Record<Direction, ReadonlySet<Copy>>> {
  /** The support for whose sake a chosen copy restarts. */
  readonly causes: ReadonlyMap<Copy, Copy>;
  /** The source of each copy that goes up by a live migration. */
  readonly migrations: ReadonlyMap<Copy, Copy>;
}

export function changeFor(cluster: Cluster, { chosen }: Placement, limits: Limits): Change {
  const free = cluster.services.flatMap(({ copies }) =>
    copies.filter((copy) =>
      (copy.isUp || isLeftover(copy, chosen)) && !copy.held && !limits.pinned.has(copy)
    )
  );
  const down = new Set(
    free.filter((copy) =>
      !copy.isUp || !chosen.has(copy) || copy.broken !== null || ails(copy, limits)
    ),
  );
  const causes = new Map<Copy, Copy>();
  const migrations = new Map(
    [...down].filter((source) => mayMigrate(source, limits) && !chosen.has(source)).flatMap(
      (source) => {
        const peers = peersOf(source);
        const [target, ...more] = peers.filter((one) => chosen.has(one) && !one.isUp);
        const isAlone = more.length === 0 && peers.filter((one) => down.has(one)).length === 1;
        return target && isAlone ? [[target, source] as const] : [];
      },
    ),
  );
  // A resource keeps serving its dependents throughout a live migration.
  const isInFlight = (copy: Copy): boolean =>
    migrations.has(copy) || copy.seen.busy === "migrate_to" ||
    (copy.seen.arrivesFrom !== undefined && chosen.has(copy));
  const stays = (copy: Copy): boolean => copy.isUp ? !down.has(copy) : mayBeUp(copy);

  /** An instance of a cloned group has failed as a whole. */
  const hasFailed = (copy: Copy): boolean =>
    !isWorking(copy) || (copy.service.unit.clone !== null &&
      copy.service.unit.members.some(({ id }) =>
        copy.host.sightings.get(id + copy.instance)?.failure
      ));

  /** A copy cannot stay up if its support has yet to come up. */
  function lostSupport(copy: Copy): Copy | undefined {
    const { unit, member } = copy.service;
    for (const order of cluster.ordersOf(copy.service)) {
      const isSupport = order.strength === "support" ||
        (member.meta.restartType === "restart" && order.firstGoes === "up" &&
          order.thenGoes === "up");
      if (!isSupport || order.quorum !== null) continue;
      const [first] = order.first;
      if (member.overlaps && first?.unit === unit && !first.member.overlaps) continue;
      const firsts = firstsOf(order, copy).filter((one) =>
        one.host === copy.host || !isGrouped(one, copy) || isUnexpected(one)
      );
      if (firsts.some(isInFlight)) continue;
      const rises = (one: Copy): boolean => chosen.has(one) && !stays(one);
      // While some instances stay, a single resource relies only on the one on its own node.
      const lost = !firsts.some(stays)
        ? firsts.find((one) => one.isUp || chosen.has(one))
        : firsts.find((one) =>
          (one.isUp && down.has(one) &&
            ((one.host === copy.host && !hasFailed(one)) || isUnexpected(one))) ||
          rises(one) && (unit.clone !== null || one.host === copy.host) &&
            (one.isUp || (order.scope === "cluster" && !limits.spared.has(copy)))
        );
      if (lost !== undefined) return lost;
    }
  }

  for (let size = -1; size < down.size;) {
    size = down.size;
    for (const copy of free) {
      const cause = down.has(copy) ? undefined : lostSupport(copy);
      if (cause === undefined) continue;
      causes.set(copy, cause);
      down.add(copy);
    }
  }
  const up = new Set(
    chosen.values().filter((copy) => !copy.isUp || down.has(copy) || copy.going === "up"),
  );
  return { down, up, causes, migrations };
}

/** `stop_unexpected` spares one copy of a duplicate, but not the resources that depend on it. */
const isUnexpected = ({ service }: Copy): boolean =>
  service.member.meta.multipleActive === "stop_unexpected" && service.unit.clone === null;

const mayMigrate = (source: Copy, limits: Limits): boolean =>
  source.service.member.meta.allowMigrate === true && !source.service.unit.clone?.promoted &&
  isWorking(source) && source.seen.state === "started" && source.host.unclean === null &&
  !ails(source, limits) && !limits.grounded.has(source);

const ails = (copy: Copy, { spared }: Limits): boolean =>
  copy.seen.ailment !== undefined && copy.service.roleOf === null && !spared.has(copy);

/** True if a live migration has left something here that no `migrate_from` will complete. */
const isLeftover = (copy: Copy, chosen: ReadonlySet<Copy>): boolean =>
  copy.service.roleOf === null &&
  (copy.seen.isRemnant === true || (copy.seen.arrivesFrom !== undefined && !chosen.has(copy)));

/** The members of a group need each other only on their own node. */
const isGrouped = ({ service: { unit } }: Copy, other: Copy): boolean =>
  unit === other.service.unit && unit.group?.isColocated === true;

/** True if `dependent` cannot do without `copy`: it is on the same node, or no peer stays up. */
export const reliesOn = (dependent: Copy, copy: Copy, { down }: Change): boolean =>
  dependent.host === copy.host ||
  (!isGrouped(dependent, copy) &&
    !copy.service.copies.some((one) => one.isUp && !down.has(one)));

/** The limits that this change violates. If there are none, every step of it can run. */
export function violationsOf(
  cluster: Cluster,
  { chosen }: Placement,
  change: Change,
  limits: Limits,
): Pick<Limits, "vetoed" | "pinned"> {
  const vetoed = new Map<Copy, Wait>();
  const pinned = new Map<Copy, Wait>();
  const stuck = (copy: Copy): Wait | undefined =>
    copy.isUp ? copy.held ?? limits.pinned.get(copy) ?? pinned.get(copy) : undefined;

  /** Why the order keeps the copy from going in the direction of `then`, or null. */
  function unmet(order: Order, copy: Copy): Wait | null {
    const firsts = firstsOf(order, copy);
    const [resource, node] = [copy.service.member.id, copy.host.name];
    if (order.firstGoes === "down") {
      const first = firsts.find((one) => stuck(one) && reliesOn(one, copy, change));
      if (first === undefined) return null;
      // Name the copy at the end of the chain, because that one needs the repair.
      const { reason, passing } = stuck(first) as Wait;
      const cause = reason.kind === "needed"
        ? reason
        : { by: first.service.member.id, node: first.host.name };
      return { reason: { ...cause, kind: "needed", resource }, passing };
    }
    const rises = order.thenGoes === "up" && change.up.has(copy) && copy.going !== "up";
    // Nothing goes up on top of a failed copy that is not recovered.
    const serves = (one: Copy): boolean =>
      chosen.has(one) && !vetoed.has(one)
        ? one.broken === null || change.up.has(one) || !rises
        : !rises && mayBeUp(one);
    if (firsts.filter(serves).length >= (order.quorum ?? 1)) return null;
    const [{ member, roleOf }] = order.first as readonly [Service];
    const because: Reason = { kind: "waitsUntil", resource: member.id, role: roleName(roleOf) };
    const role = roleName(copy.service.roleOf);
    return { reason: { kind: "unrunnable", resource, role, node, because }, passing: false };
  }

  const firstUnmet = (copy: Copy, goes: Direction): readonly [Order, Wait] | undefined => {
    for (const order of cluster.ordersOf(copy.service)) {
      const applies = order.thenGoes === goes && order.strength !== "sequence" &&
        (order.strength === "support" || (change[goes].has(copy) && copy.going !== goes));
      const wait = applies ? unmet(order, copy) : null;
      if (wait !== null) return [order, wait];
    }
  };

  /** In a circle of colocations, the first service has chosen without regard to the others. */
  const brokenColocation = (copy: Copy): Wait | undefined => {
    const link = cluster.primariesOf(copy.service).find((link) =>
      Math.abs(link.score) >= INFINITY && link.unless === null &&
      link.score > 0 !==
        link.primary.copies.some((one) =>
          chosen.has(one) && placeOf(link, one) === placeOf(link, copy)
        )
    );
    const [resource, node] = [copy.service.member.id, copy.host.name];
    return link &&
      { reason: { kind: "constraint", resource, node, name: link.name }, passing: false };
  };

  // Each limit can cause others. Finding them here saves a round of placement for each.
  const falling = [...change.down].filter(({ host }) => !cluster.fenced.has(host)).reverse();
  for (let size = -1; size < vetoed.size + pinned.size;) {
    size = vetoed.size + pinned.size;
    for (const copy of falling) {
      const [, wait] = pinned.has(copy) || !copy.isUp ? [] : firstUnmet(copy, "down") ?? [];
      if (wait !== undefined) pinned.set(copy, wait);
    }
    for (const copy of chosen) {
      if (vetoed.has(copy) || stuck(copy)) continue;
      const [order, wait] = firstUnmet(copy, "up") ?? [];
      const veto = wait ?? (copy.isUp ? undefined : brokenColocation(copy));
      if (veto === undefined) continue;
      // An order that is unmet for the whole cluster would veto one node after the other.
      const alike = order?.scope === "cluster" ? peersOf(copy).filter(({ isUp }) => !isUp) : [];
      for (const one of [copy, ...alike]) vetoed.set(one, veto);
    }
  }
  return { vetoed, pinned };
}

const roleName = (roleOf: Service | null): "promoted" | "started" =>
  roleOf ? "promoted" : "started";

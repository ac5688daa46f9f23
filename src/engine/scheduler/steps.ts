/** Turns a change into steps, and links each to the steps that go before it. */
import { INFINITY, isMember } from "../../model/mod.ts";
import { crowdedArrivals } from "./capacity.ts";
import { type Change, reliesOn } from "./change.ts";
import { type Draft, draftOf, type Drafts, link, type Passage } from "./graph.ts";
import { type Overlap, overlapsIn } from "./overlap.ts";
import type { Placement } from "./place.ts";
import { reasonsFor } from "./reasons.ts";
import {
  type Cluster,
  type Copy,
  type Direction,
  firstsOf,
  indexBy,
  isInFlight,
  isLimited,
  type Order,
  peersOf,
  placeOf,
} from "./terms.ts";

export function draftsFor(
  cluster: Cluster,
  placement: Placement,
  change: Change,
): Drafts {
  const drafts = unlinked(cluster, placement, change);
  const overlap = overlapsIn(change);
  linkOrders(cluster, change, drafts, overlap);
  linkReplacements(cluster, change, drafts, overlap);
  linkPhases(drafts);
  overlap.link(drafts);
  const others = [...placement.chosen].filter((copy) =>
    copy.service.roleOf === null && !change.up.has(copy) && !change.down.has(copy)
  );
  const extras = others.flatMap((
    copy,
  ) => [...reloadOf(copy), ...announcementOf(copy, drafts, cluster)]);
  return { ...drafts, all: [...drafts.all, ...extras] };
}

/** On a node that is fenced, the fencing stands for every step. */
function unlinked(cluster: Cluster, placement: Placement, change: Change): Drafts {
  const reasons = reasonsFor(cluster, placement, change);
  const [down, up] = [new Map<Copy, Passage>(), new Map<Copy, Passage>()];
  const all: Draft[] = [];
  const add = (draft: Draft): Passage => (all.push(draft), { first: draft, last: draft });
  const migrate = (task: "migrate_to" | "migrate_from", copy: Copy, from: string, to: string) => {
    const draft = draftOf(task, copy, { kind: "migration", to }, copy.seen.busy === task);
    draft.meta = { migrate_source: from, migrate_target: to };
    return add(draft);
  };

  for (const { copies, roleOf } of cluster.services) {
    for (const copy of copies) {
      if (!change.down.has(copy) || cluster.fenced.has(copy.host)) continue;
      const stop = roleOf && down.get(roleOf.copies[copy.at] as Copy);
      const endsWithStop = stop && (copy.seen.cannotDemote || stop.last.isUnderWay);
      const task = roleOf ? "demote" : copy.seen.busy === "migrate_to" ? "migrate_to" : "stop";
      down.set(
        copy,
        endsWithStop ? stop : add(draftOf(task, copy, reasons.down(copy), copy.going === "down")),
      );
    }
  }
  for (const copy of change.up) {
    const { service, host, seen } = copy;
    const source = peersOf(copy).find((one) => change.down.has(one));
    const stop = source && down.get(source)?.last;
    if (seen.arrivesFrom !== undefined && service.roleOf === null && !change.down.has(copy)) {
      const arrival = migrate("migrate_from", copy, seen.arrivesFrom, host.name);
      if (stop) link(arrival.last, stop, true);
      up.set(copy, arrival);
    } else if (source && stop && change.migrations.has(copy)) {
      const { first } = migrate("migrate_to", source, source.host.name, host.name);
      const { last } = migrate("migrate_from", copy, source.host.name, host.name);
      link(first, last, true);
      link(last, stop, true);
      for (const [passages, one] of [[down, source], [up, copy]] as const) {
        passages.set(one, { first, last: stop });
      }
    } else {
      const isUnderWay = copy.going === "up" && !change.down.has(copy);
      up.set(
        copy,
        add(draftOf(service.roleOf ? "promote" : "start", copy, reasons.up(copy), isUnderWay)),
      );
    }
  }
  return { down, up, all };
}

const migrates = (passage: Passage | undefined): boolean => passage?.first.task === "migrate_to";

/** Applies the orders. A mandatory order passes through a copy without a step. */
function linkOrders(cluster: Cluster, change: Change, drafts: Drafts, overlap: Overlap): void {
  function follow(copy: Copy, goes: Direction, passage: Passage): void {
    const step = passage.first;
    const seen = { up: new Set<Copy>(), down: new Set<Copy>() };

    function apply(order: Order, from: Copy, isPathNeeded: boolean): void {
      const { firstGoes, strength, quorum } = order;
      const all = firstsOf(order, from);
      const changing = all.filter((one) =>
        change[firstGoes].has(one) && !overlap.skips(one, firstGoes, copy, goes)
      );
      const isRequired = isPathNeeded && strength !== "sequence";
      // Of several copies that go up, the step needs only enough.
      const missing = firstGoes === "down" ? 0 : (quorum ?? 1) -
        all.filter((one) => one.isUp && !change.down.has(one) && !change.up.has(one)).length;
      if (isRequired && missing > 0 && missing < changing.length) {
        step.needs.push({
          of: changing.flatMap((one) => drafts.up.get(one)?.last ?? []),
          count: missing,
        });
      }
      const needs = (first: Copy): boolean =>
        isRequired &&
        (firstGoes === "up" ? missing >= changing.length : reliesOn(first, from, change));
      for (const first of changing) {
        const before = drafts[firstGoes].get(first);
        if (before === undefined) {
          if (needs(first)) step.fences.add(first.host.name);
        } else if (before.first !== step) {
          // A live migration does not interrupt its dependents.
          const isDue = migrates(before) && !before.first.isUnderWay;
          const areLive = isDue && firstGoes === "down" && migrates(passage);
          // One that has begun ends before the next begins.
          const goesFirst = isDue && strength === "sequence" &&
            (copy.seen.isRemnant || isInFlight(copy));
          const hasProcess = order.needsOnlyProcess && before.last.task === "start" &&
            before.last.isUnderWay && first.seen.isInterruptible;
          if (!areLive && !goesFirst && !hasProcess) link(before.last, step, needs(first));
        }
      }
      if (strength === "sequence") return;
      // The copies of a single resource all have the same orders, so one stands for the rest.
      const isSingle = order.first.length === 1 && order.first[0]?.unit.clone === null;
      const moving = changing.filter((one) => drafts[firstGoes].has(one));
      // The instance below a role that stays down is no support.
      const isRelevant = ({ service, isUp }: Copy): boolean =>
        isUp || firstGoes === "down" || service.roleOf === null;
      const idle = !isSingle
        ? all.filter((one) => !moving.includes(one) && isRelevant(one))
        : moving.length > 0
        ? []
        : all.filter(({ host }) => host === from.host);
      for (const first of idle) {
        visit(first, firstGoes, firstGoes === "up" ? isRequired : needs(first));
      }
    }

    function visit(from: Copy, way: Direction, isPathNeeded: boolean): void {
      if (seen[way].has(from)) return;
      seen[way].add(from);
      for (const order of cluster.ordersOf(from.service)) {
        const isOwn = from === copy && way === goes;
        const passes = order.firstGoes === way && order.strength !== "sequence";
        if (order.thenGoes === way && (isOwn || passes)) apply(order, from, isPathNeeded);
      }
    }

    visit(copy, goes, true);
    // Whatever depends on a copy is down before that copy goes either way. A member inherits that.
    const { unit } = copy.service;
    const inherits = step.after.keys().some((first) =>
      first.copy.service.unit === unit && first.task === step.task && !first.isUnderWay
    );
    if (goes === "up" && !inherits) visit(copy, "down", false);
  }
  for (const goes of ["down", "up"] as const) {
    for (const [copy, passage] of drafts[goes]) follow(copy, goes, passage);
  }
}

/** A copy goes up only after the copies that it replaces, or that are in its way, are down. */
function linkReplacements(
  cluster: Cluster,
  change: Change,
  drafts: Drafts,
  overlap: Overlap,
): void {
  const { problem, primariesOf, dependentsOf } = cluster;
  const leaving = indexBy(drafts.down.keys(), ({ host }) => host);
  const crowded = crowdedArrivals(cluster, drafts.up.keys());
  const servicesOf = indexBy(cluster.services, ({ unit }) => unit);
  const leavers = indexBy(change.down, ({ service }) => service.unit);
  for (const [copy, { first: step }] of drafts.up) {
    const { service, host } = copy;
    const after = (other: Copy, isNeeded: boolean): void => {
      const before = drafts.down.get(other);
      if (before?.first !== step) link(before?.last, step, isNeeded);
      if (before === undefined && isNeeded && change.down.has(other)) {
        step.fences.add(other.host.name);
      }
    };
    for (const name of copy.awaits) step.fences.add(name);
    const isExclusive = isLimited(service, problem);
    const arrives = step.task === "migrate_from";
    for (const other of arrives ? [] : service.copies) {
      const isPeer = other.instance === copy.instance || service.roleOf !== null;
      // Whether a lost node is in the way depends on `requires`, which `awaits` has applied.
      const isInTheWay = other.host === host ||
        (isExclusive && isPeer && other.host.standing !== "unclean");
      if (isInTheWay && !overlap.skips(other, "down", copy, "up")) after(other, true);
    }
    // The colocations of a group hold for each of its members.
    const [leader = service] = service.unit.group?.isColocated && !service.roleOf
      ? servicesOf(service.unit)
      : [];
    const own = [...new Set([service, leader])];
    const links = own.flatMap(primariesOf);
    for (const one of [...links, ...own.flatMap(dependentsOf)]) {
      const enemy = own.includes(one.primary) ? one.dependent : one.primary;
      for (const other of one.score <= -INFINITY ? leavers(enemy.unit) : []) {
        const counts = other.service === enemy || (enemy.position === 0 && !enemy.roleOf);
        if (counts && placeOf(one, other) === placeOf(one, copy)) after(other, true);
      }
    }
    // A dependent does not go up while the start or promotion of its primary is deferred.
    for (const one of links.filter(({ score }) => score >= INFINITY)) {
      const here = one.primary.copies.filter((other) => placeOf(one, other) === placeOf(one, copy));
      const of = here.flatMap((other) => drafts.up.get(other)?.first ?? []);
      const isServed = here.some((other) => other.isUp && !change.down.has(other));
      if (of.length > 0 && !isServed && !service.member.overlaps) step.needs.push({ of, count: 1 });
    }
    if (!crowded.has(copy)) continue;
    for (const other of leaving(host)) {
      if (other.service !== service && needsCapacity(other)) after(other, true);
    }
  }
}

const needsCapacity = ({ service: { roleOf, member } }: Copy): boolean =>
  roleOf === null && member.utilization.values().some((need) => need > 0);

export const PHASES = ["demote", "stop", "start", "promote"] as const;

/** Agents expect a clone's steps in phases. An ordered clone also takes its instances in turn. */
function linkPhases({ all }: Drafts): void {
  const cloned = all.filter(({ copy }) => copy.service.unit.clone !== null);
  for (const [{ clone, members }, steps] of Map.groupBy(cloned, ({ copy }) => copy.service.unit)) {
    // A stateless instance that hangs must not keep another node's instance from starting.
    if (!clone?.isOrdered && !clone?.notifies && members.every((one) => one.isStateless)) continue;
    let earlier: readonly Draft[] = [];
    for (const phase of PHASES) {
      const isDown = phase === "demote" || phase === "stop";
      const own = steps.filter(({ task }) => task === phase)
        .sort((a, b) => a.copy.at - b.copy.at || a.copy.service.position - b.copy.service.position);
      const instances = [
        ...Map.groupBy(isDown ? own.reverse() : own, ({ copy }) => copy.at).values(),
      ];
      // In an ordered group, the other members follow from the first and the last.
      const ends = (some: readonly Draft[], at: number): readonly Draft[] =>
        some[0]?.copy.service.unit.group?.isOrdered ? [some.at(at) as Draft] : some;
      for (const [at, instance] of instances.entries()) {
        const before = clone?.isOrdered && at > 0 ? ends(instances[at - 1] ?? [], -1) : earlier;
        for (const step of ends(instance, 0)) for (const first of before) link(first, step, false);
      }
      if (own.length > 0) earlier = instances.flatMap((instance) => ends(instance, -1));
    }
  }
}

const reloadOf = (copy: Copy): readonly Draft[] =>
  copy.seen.change === "reload" && copy.held === null && copy.broken === null
    ? [draftOf("reload", copy, { kind: "reload", resource: copy.service.member.id })]
    : [];

/** After a split brain, the remaining virtual IP sends gratuitous ARP once it is alone. */
function announcementOf(
  copy: Copy,
  { down }: Drafts,
  { problem, fenced }: Cluster,
): readonly Draft[] {
  const { service: { unit, member }, host, seen } = copy;
  if (!unit.needsAnnouncement || !member.isVirtualIp) return [];
  if (!isMember(host) || host.standing === "maintenance" || host.unclean !== null) return [];
  if (seen.state !== "started" || seen.busy || seen.failure || seen.change === "reload") return [];
  const isGone = (one: Copy): boolean => problem.isSimulation && fenced.has(one.host);
  const others = peersOf(copy).filter((one) =>
    one !== copy && one.seen.state !== "stopped" && !isGone(one)
  );
  if (!others.every((one) => down.has(one))) return [];
  const step = draftOf("announce", copy, { kind: "wasDoubled" });
  for (const other of others) link(down.get(other)?.last, step, true);
  return [step];
}

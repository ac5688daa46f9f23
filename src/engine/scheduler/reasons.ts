/** Gives each step of a change its reason, such as "n1 is in standby". */
import { INFINITY } from "../../model/mod.ts";
import type { Change } from "./change.ts";
import type { Placement } from "./place.ts";
import type { Reason } from "./problem.ts";
import { type Cluster, type Copy, isAnonymous, peersOf, placeOf } from "./terms.ts";

type Reasons = Readonly<Record<"down" | "up", (copy: Copy) => Reason>>;

export function reasonsFor(cluster: Cluster, placement: Placement, change: Change): Reasons {
  const { chosen, verdictOf } = placement;
  const isOff = ({ kind }: Reason): boolean => ["operator", "targetRole", "needs"].includes(kind);

  /** A copy that only follows its primary has the reason of that primary. */
  function whyNot(copy: Copy, seen: Set<Copy>): Reason {
    const { against, lost } = verdictOf(copy);
    const { unit, roleOf } = copy.service;
    seen.add(copy);
    for (const link of copy.banned ? [] : cluster.primariesOf(copy.service)) {
      const here = link.primary.copies.filter((one) => placeOf(link, one) === placeOf(link, copy));
      const [primary] = here;
      if (
        link.score < INFINITY || !primary || here.some((one) => chosen.has(one) || seen.has(one))
      ) {
        continue;
      }
      const reason = whyNot(primary, seen);
      if (primary.service.unit === unit) return reason;
      if (reason.kind === "needs") return reason;
      if (isOff(reason)) return { kind: "needs", what: primary.service.unit.name };
    }
    if (against?.kind === "unrunnable") return against.because;
    if (against !== null) return against;
    const dependent = lost?.by === "dependents" ? strandedBy(copy) : null;
    if (dependent !== null) return dependent;
    if (lost?.flaw) return { kind: "flaw", flaw: lost.flaw };
    if (roleOf !== null && lost !== null) return { kind: "otherPromoted", of: unit.name };
    const successor = peersOf(copy).find((one) => chosen.has(one) && !one.isUp) ??
      (isAnonymous(copy.service) ? undefined : lost?.to);
    if (successor !== undefined) return { kind: "placed", node: successor.host.name };
    return unit.clone === null ? { kind: "noPlace" } : { kind: "tooMany", of: unit.name };
  }

  /** The ban that would keep a dependent down if its primary stayed on this node. */
  function strandedBy({ service, host }: Copy): Reason | null {
    const tied = new Set([service]);
    for (const one of tied) {
      const ban = one.copies.find((copy) => copy.host === host)?.banned;
      if (ban && one.copies.some((copy) => chosen.has(copy))) return ban;
      for (const link of cluster.dependentsOf(one)) {
        if (link.score >= INFINITY) tied.add(link.dependent);
      }
    }
    return null;
  }

  function down(copy: Copy): Reason {
    const { broken, seen, service: { roleOf } } = copy;
    if (broken?.kind === "kept" || (roleOf !== null && broken?.kind === "failed")) return broken;
    if (!chosen.has(copy)) return whyNot(copy, new Set());
    const cause = change.causes.get(copy);
    if (cause === undefined) return broken ?? seen.ailment ?? { kind: "plan" };
    const support = peersOf(cause).find(({ host }) => host === copy.host) ?? cause;
    if (cause.service.unit !== copy.service.unit) return { kind: "dependencyRestarts" };
    return change.down.has(support) && change.causes.get(support) !== copy
      ? down(support)
      : { kind: "notRunning", resource: support.service.member.id, node: copy.host.name };
  }

  function up(copy: Copy): Reason {
    const { service: { unit, member, roleOf }, host: { name: node }, seen } = copy;
    if (roleOf !== null) return { kind: "bestToPromote", of: unit.name };
    const before = change.down.has(copy)
      ? copy
      : peersOf(copy).find((one) => change.down.has(one) && !chosen.has(one));
    if (before !== undefined) return down(before);
    if (seen.isRetry) return { kind: "retry", resource: member.id, node };
    if (unit.clone !== null) return { kind: "instance", unit: unit.name, node };
    return { kind: "runsNowhere", prefers: unit.prefer?.includes(node) ? node : null };
  }

  return { down, up };
}

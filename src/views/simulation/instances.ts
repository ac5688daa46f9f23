/** The scheduler decides about copies. The output lists instances, which can change their node. */
import {
  type Copy,
  type Member,
  numberedId,
  type Problem,
  type Schedule,
  type Service,
  type UnitSpec,
} from "../../engine/scheduler/mod.ts";

/** A resource, or one instance of a cloned resource. */
export interface Instance {
  /** Every instance of a clone has a number. */
  readonly id: string;
  readonly service: Service;
  /** The service of its promoted role, if it has one. */
  readonly role: Service | null;
  /** Its copies. An anonymous instance has only those on the nodes that it leaves and gets. */
  readonly copies: readonly Copy[];
  /** The configuration has no room for it. */
  readonly isOrphan: boolean;
}

/** The units in the order of the output: by priority, then as configured. */
export const listedUnits = ({ problem }: Schedule): readonly UnitSpec[] =>
  problem.units.toSorted((a, b) => priorityOf(b) - priorityOf(a));

const priorityOf = ({ members }: UnitSpec): number => members[0]?.meta.priority ?? 0;

export function instancesOf(schedule: Schedule): readonly Instance[] {
  const { services, chosen } = schedule;
  const servicesOf = Map.groupBy(services, ({ unit }) => unit);
  return listedUnits(schedule).flatMap((unit) => {
    const [{ clone }, all] = [unit, servicesOf.get(unit) ?? []];
    const roles = new Map(all.map((service) => [service.roleOf, service]));
    const members = all.filter(({ roleOf }) => roleOf === null);
    const slots = clone === null || clone.isUnique
      ? Map.groupBy(members[0]?.copies ?? [], ({ instance }) => instance)
      : anonymousSlots(members, chosen);
    return [...slots].flatMap(([number, slot]) =>
      members.map((service) => ({
        id: service.member.id + number,
        service,
        role: roles.get(service) ?? null,
        copies: slot.map(({ at }) => service.copies[at] as Copy),
        isOrphan: unit.removed !== undefined || Number(number.slice(1)) >= service.max,
      }))
    );
  });
}

/** The first member's copies by instance number. An idle instance gets a node that has no other. */
function anonymousSlots(
  members: readonly Service[],
  chosen: ReadonlySet<Copy>,
): ReadonlyMap<string, readonly Copy[]> {
  const { copies = [], max = 0 } = members[0] ?? {};
  const isUsed = ({ at }: Copy): boolean =>
    members.some(({ copies: { [at]: copy } }) => copy && (copy.isUp || chosen.has(copy)));
  const used = Map.groupBy(
    copies.filter(isUsed),
    (copy) => numberedId(copy, chosen).slice(copy.id.length),
  );
  const isOnline = ({ host }: Copy): number => Number(host.standing === "online");
  const spare = copies.filter((copy) => !isUsed(copy)).sort((a, b) => isOnline(b) - isOnline(a));
  return new Map(
    Array.from({ length: Math.max(max, used.size) }, (_, number) => `:${number}`)
      .map((number) => [number, used.get(number) ?? spare.splice(0, 1)]),
  );
}

/** The copy of the promoted role on the same node. */
export const roleCopyOf = ({ role }: Instance, { at }: Copy): Copy | undefined => role?.copies[at];

/** The copy that a step acts on, also if the step promotes or demotes it. */
export const baseOf = (copy: Copy): Copy => copy.service.roleOf?.copies[copy.at] ?? copy;

/** True if a failure or `multiple_active = "block"` holds it until an administrator acts. */
export const isBlocked = ({ copies }: Instance): boolean =>
  copies.some(({ held }) =>
    held !== null && !held.isWanted && !["unclean", "outOfReach"].includes(held.reason.kind)
  );

export const isSetUnmanaged = ({ meta }: Member, { policy }: Problem): boolean =>
  policy.maintenance || meta.maintenance === true || meta.managed === false;

export const isUnmanaged = ({ copies, service }: Instance, { problem }: Schedule): boolean =>
  isSetUnmanaged(service.member, problem) ||
  copies.some(({ isUp, host }) => isUp && host.standing === "maintenance");

export const isDisabled = ({ meta, stoppedBy }: Member): boolean =>
  meta.targetRole === "stopped" || stoppedBy !== undefined;

/** The copies that the instance could be, one on each node. */
export const candidatesOf = ({ service, copies }: Instance): readonly Copy[] =>
  service.unit.clone?.isUnique ? copies : service.copies;

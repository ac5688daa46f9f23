/** Which node keeps a unit that several hold, as after a partition. */
import { assert } from "../../base/mod.ts";
import type { Millis, NodeName, ResourceReport, Unit } from "../../model/mod.ts";

export interface Holder {
  readonly node: NodeName;
  /** The node is not unfenced. */
  readonly lacksStorage?: boolean;
  /** It is to run nothing. */
  readonly inStandby: boolean;
  readonly resources: Readonly<Record<string, ResourceReport>>;
  /** How long ago it was cut off: no link of its own worked, or too few heard it. Null: never. */
  readonly cutOffFor: Millis | null;
}

export interface Kept {
  readonly node: NodeName;
  /** Why this one, as a clause. */
  readonly rule: string;
  /** How long two nodes at least have had it. */
  readonly together: Millis;
}

/**
 * The rules, in this order:
 * 1. a node that is unfenced and not in standby: otherwise the unit would have to move at once;
 * 2. the node on which more of the unit runs;
 * 3. the one that had not been cut off: its clients had not lost it, and another took over by right;
 * 4. the one that has held it longer: it has the sessions and the data;
 * 5. the first in the configuration.
 * @param holders two or more, in the order of the configuration.
 */
export function keepOne(unit: Unit, holders: readonly Holder[]): Kept {
  const together = togetherFor(unit, holders);
  const judged = holders.map((holder) => ({
    node: holder.node,
    lacksStorage: holder.lacksStorage === true,
    inStandby: holder.inStandby,
    started: unit.members.filter(({ id }) => holder.resources[id]?.state === "started").length,
    cutOff: holder.cutOffFor !== null && holder.cutOffFor <= together,
    heldFor: heldFor(unit, holder),
  }));
  const ranked = [...judged].sort((one, other) =>
    Number(one.lacksStorage) - Number(other.lacksStorage) ||
    Number(one.inStandby) - Number(other.inStandby) || other.started - one.started ||
    Number(one.cutOff) - Number(other.cutOff) ||
    other.heldFor - one.heldFor
  );
  const [first, second] = ranked;
  assert(first !== undefined && second !== undefined, "one of several holders is to be chosen");
  const rule = first.lacksStorage !== second.lacksStorage
    ? `${second.node} is not unfenced`
    : first.inStandby !== second.inStandby
    ? `${second.node} is in standby`
    : first.started !== second.started
    ? "it runs more of the group's resources"
    : first.cutOff !== second.cutOff
    ? `${second.node} was disconnected`
    : first.heldFor !== second.heldFor
    ? "it has been active longer"
    : "it comes first in the configuration";
  return { node: first.node, rule, together };
}

function heldFor(unit: Unit, { resources }: Holder): Millis {
  return Math.max(0, ...unit.members.map(({ id }) => resources[id]?.startedFor ?? 0));
}

function togetherFor(unit: Unit, holders: readonly Holder[]): Millis {
  const [, second = 0] = holders.map((holder) => heldFor(unit, holder)).sort((a, b) => b - a);
  return second;
}

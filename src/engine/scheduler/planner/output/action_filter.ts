/**
 * The filter stage. Pacemaker's scheduler plans some actions that hb must not order yet, or at all. This
 * stage removes them, together with the actions that depend on them, so that:
 *
 * - nothing is started or promoted while another node may have it;
 * - no node gets more instances of a clone than it may have;
 * - nothing is stopped while a later member of its group runs there;
 * - nothing is stopped while a failed stop keeps a dependent group from stopping;
 * - nothing healthy is stopped while a resource that it depends on is being probed;
 * - nothing moves before a check that its location rules use has a result;
 * - nothing is promoted that does not run;
 * - a unit that must run with another one does not start without it, nor one that must run apart from
 *   another beside that.
 */
import { baseOf } from "../../../executor/mod.ts";
import {
  type ClusterNodeState,
  INFINITY,
  type NodeName,
  type Reason,
  type ResourceId,
  type Unit,
  type UnitName,
} from "../../../../model/mod.ts";
import type { BlockReason } from "../../input.ts";
import {
  type Action,
  type ActionId,
  actionId,
  allBefore,
  type Blocked,
} from "../../transition_plan.ts";
import type { Limit } from "../input/configured_input.ts";
import { type Fencing, uncleanOn } from "../rules/fencing.ts";
import type { LiveInput } from "../input/scheduler_input.ts";
import { operationOn, unknownOn } from "../rules/obstacles.ts";
import { waitsForChecks } from "../rules/pending_checks.ts";
import { probeAwaitedIn } from "../rules/pending_probes.ts";
import { followersIn, type ReadPlan } from "./read_plan.ts";
import { mayRunOn } from "../input/last_active.ts";
import { isActive, type ResourceStatus, statusOn } from "../input/resource_status.ts";
import { type ScheduleInput, unitsByMember } from "../input/schedule_input.ts";

export interface Filtered {
  readonly actions: readonly Action[];
  readonly blocked: readonly Blocked[];
  /** In the order in which they were found: a unit may wait for one that waits itself. */
  readonly separated: readonly Separated[];
}

/** A unit that does not start, since one that it must run with is not on that node, or the other way round. */
export interface Separated {
  readonly unit: UnitName;
  readonly from: UnitName;
  readonly reason: Reason;
}

/** Leaves out actions that break a rule, and all that were to follow them. */
export function filterActions(
  actions: readonly Action[],
  stalled: ReadPlan["stalled"],
  { limitOf, fencing }: Pick<LiveInput, "limitOf" | "fencing">,
  input: ScheduleInput,
): Filtered {
  const byId = new Map(actions.map((action) => [action.id, action]));
  const unitOf = unitsByMember(input);
  const awaitedProbe = probeAwaitedIn(input);
  const refused: ActionId[] = [];
  const blocked: Blocked[] = [];
  for (const action of actions) {
    const reason = stalled.get(action.id);
    const why = reason
      ? { reason, passing: false }
      : otherHolder(action, byId, limitOf(action.resource), fencing, input) ??
        oneTooMany(action, byId, unitOf.get(baseOf(action.resource)), input) ??
        stillNeeded(action, byId, unitOf.get(action.resource), input) ?? awaitedProbe(action);
    if (why === null) continue;
    refused.push(action.id);
    const unit = unitOf.get(baseOf(action.resource));
    if (unit !== undefined) blocked.push({ unit: unit.name, ...why });
  }
  let { left, separated } = withoutRefused(actions, refused, unitOf, input);
  const waits = waitsForChecks(left, input);
  if (waits.length > 0) {
    const delayed = withoutRefused(left, waits.map(({ action }) => action.id), unitOf, input);
    const remaining = new Set(delayed.left.map(({ id }) => id));
    // If a check depends on a delayed action, waiting for it would deadlock.
    if (waits.every(({ start }) => start === undefined || remaining.has(start))) {
      left = delayed.left;
      separated = [...separated, ...delayed.separated];
      blocked.push(...waits.map(({ why }) => why));
    }
  }
  return {
    actions: withoutNeedlessNotices(left, left.length < actions.length),
    blocked,
    separated,
  };
}

/** Each action that is left out may leave another one without the unit that it needs. */
function withoutRefused(
  actions: readonly Action[],
  refused: ActionId[],
  unitOf: ReadonlyMap<string, Unit>,
  input: ScheduleInput,
): { readonly left: readonly Action[]; readonly separated: readonly Separated[] } {
  const separated: Separated[] = [];
  const wrongFor = wrongCompanyIn(input, unitOf);
  const withFollowers = followersIn(actions);
  for (;;) {
    const out = withFollowers(refused);
    const left = actions.filter(({ id }) => !out.has(id));
    const wrong = left.flatMap((action) => {
      const from = wrongFor(action, left);
      return from === null && !isPromotionOfStopped(action, left, input) ? [] : [{ action, from }];
    });
    if (wrong.length === 0) return { left, separated };
    for (const { action: { id, resource, node }, from } of wrong) {
      refused.push(id);
      const unit = unitOf.get(baseOf(resource));
      if (unit === undefined || from === null) continue;
      separated.push({
        unit: unit.name,
        from: from.unit,
        reason: from.isThere
          ? { kind: "together", resource, with: from.unit, node }
          : { kind: "alone", resource, without: from.unit, node },
      });
    }
  }
}

/**
 * No instance is told of an operation that is not done: it was left out just now, or no plan does it,
 * such as a stop with `on_fail = "block"`.
 */
function withoutNeedlessNotices(actions: readonly Action[], isLess: boolean): readonly Action[] {
  const notices = actions.filter(({ kind }) => kind === "notify");
  if (notices.length === 0) return actions;
  const byId = new Map(actions.map((action) => [action.id, action]));
  const awaited = new Set(isLess ? actions.flatMap(({ after }) => after) : []);
  const withFollowers = followersIn(actions);
  const followers = new Map<string, ReadonlySet<ActionId>>();
  const isAfterAny = ({ id, after }: Action, operation: string): boolean => {
    if (after.some((before) => byId.get(before)?.kind === operation)) return true;
    const all = followers.get(operation) ??
      withFollowers(actions.flatMap((one) => one.kind === operation ? one.id : []));
    followers.set(operation, all);
    return all.has(id);
  };
  const isNeedless = (notice: Action): boolean =>
    notice.meta["notify_type"] === "pre"
      ? isLess && !awaited.has(notice.id)
      : !isAfterAny(notice, notice.meta["notify_operation"] ?? "");
  const needless = new Map(notices.filter(isNeedless).map(({ id, after }) => [id, after]));
  if (needless.size === 0) return actions;
  // An action that was to follow such a notice follows those before the notice.
  const without = (after: readonly ActionId[]): readonly ActionId[] => [
    ...new Set(after.flatMap((id) => needless.has(id) ? without(needless.get(id) ?? []) : id)),
  ];
  return actions.filter(({ id }) => !needless.has(id))
    .map((action) => ({ ...action, after: without(action.after) }));
}

/** Pacemaker plans such a promotion where the start waits for a unit that must run there too. */
function isPromotionOfStopped(
  { kind, resource, node }: Action,
  plan: readonly Action[],
  { nodes }: ScheduleInput,
): boolean {
  const here = nodes.find(({ name }) => name === node);
  if (kind !== "promote" || here === undefined || isActive(statusOn(here, { id: resource }))) {
    return false;
  }
  return !plan.some((one) =>
    (one.kind === "start" || one.kind === "migrate_from") &&
    one.resource === resource && one.node === node
  );
}

/** What keeps a start from its node: a unit that it needs and that is not there, or that it shuns and is. */
interface Company {
  readonly unit: UnitName;
  readonly isThere: boolean;
}

type WrongCompany = (start: Action, plan: readonly Action[]) => Company | null;

/**
 * Example: a cache must run beside its database (a colocation of INFINITY). It starts only where the
 * database runs, or is started by the same plan; with -INFINITY only where it does neither. For Pacemaker it
 * is enough that the database is to be there, or elsewhere.
 */
function wrongCompanyIn(
  { config, units, nodes }: ScheduleInput,
  unitOf: ReadonlyMap<string, Unit>,
): WrongCompany {
  const mandatory = config.colocations.filter(({ score, resourceRole, withRole, nodeAttribute }) =>
    Math.abs(score) >= INFINITY && resourceRole === null && withRole === null &&
    nodeAttribute === "#uname"
  );
  if (mandatory.length === 0) return () => null;
  const byName = new Map<string, Unit>(units.map((unit) => [unit.name, unit]));
  const colocationsOf = Map.groupBy(mandatory, ({ resource }) => resource);

  const isThere = ({ members: [first] }: Unit, name: NodeName, plan: readonly Action[]) => {
    const node = nodes.find((one) => one.name === name);
    if (first === undefined || node === undefined) return false;
    const does = (...kinds: readonly Action["kind"][]) =>
      plan.some((one) =>
        one.node === name && kinds.includes(one.kind) && baseOf(one.resource) === first.id
      );
    if (does("start", "migrate_from")) return true;
    return isActive(statusOn(node, first)) && !does("stop", "migrate_to");
  };
  return ({ kind, resource, node }, plan) => {
    if (kind !== "start") return null;
    const unit = unitOf.get(baseOf(resource));
    if (unit === undefined) return null;
    for (const { with: name, score } of colocationsOf.get(unit.name) ?? []) {
      const other = byName.get(name);
      if (other === undefined) continue;
      const there = isThere(other, node, plan);
      if (there !== score > 0) return { unit: other.name, isThere: there };
    }
    return null;
  };
}

/** As many other nodes as allowed may have the resource, and the plan does not stop it there before. */
function otherHolder(
  action: Action,
  byId: ReadonlyMap<ActionId, Action>,
  limit: Limit,
  { isAwaited }: Fencing,
  input: ScheduleInput,
): BlockReason | null {
  const promotes = action.kind === "promote";
  if (!promotes && action.kind !== "start" && action.kind !== "migrate_from") return null;
  const most = promotes ? limit.promoted : limit.active;
  if (most === Infinity) return null;
  const holders = new Map<NodeName, BlockReason>();
  for (const node of input.nodes) {
    if (promotes && node.name === action.node) continue;
    const why = node.standing === "unclean"
      ? isAwaited(action.resource, node) ? uncleanOn(node) : null
      : holding(action.resource, statusOn(node, { id: action.resource }), promotes, node, input);
    if (why !== null) holders.set(node.name, why);
  }
  if (holders.size < most) return null;
  const ends = promotes ? ["demote", "stop"] : ["stop", "migrate_to"];
  for (const id of allBefore(action, byId)) {
    const one = byId.get(id);
    if (one?.resource === action.resource && ends.includes(one.kind)) holders.delete(one.node);
  }
  return holders.size < most ? null : holders.values().next().value ?? null;
}

/** Why the node may have the resource, or have it promoted; null: it has not. */
function holding(
  id: ResourceId,
  { state, promoted, changing }: ResourceStatus,
  promotes: boolean,
  { name }: ClusterNodeState,
  input: ScheduleInput,
): BlockReason | null {
  if (state === "unknown") {
    return mayRunOn(id, name, input) ? unknownOn(id, name) : null;
  }
  if (promotes && !promoted) return null;
  if (state === "off" && !changing) return null;
  if (changing) return operationOn(id, name);
  const passing = state !== "stopFailed";
  return { reason: { kind: "active", resource: id, node: name }, passing };
}

/**
 * The node has as many instances of the clone as it may, and the plan stops none there before. Pacemaker
 * does not count one that has failed and is left as it is (`on_fail = "block"`).
 */
function oneTooMany(
  action: Action,
  byId: ReadonlyMap<ActionId, Action>,
  unit: Unit | undefined,
  { nodes }: ScheduleInput,
): BlockReason | null {
  const { kind, resource, node: name } = action;
  const node = nodes.find((one) => one.name === name);
  // Instances without numbers are the same on each node.
  if (kind !== "start" || !unit?.clone || node === undefined || baseOf(resource) === resource) {
    return null;
  }
  const before = allBefore(action, byId);
  const there = (Object.keys(node.resources ?? {}) as ResourceId[]).filter((id) =>
    id !== resource && baseOf(id) === baseOf(resource) && isActive(statusOn(node, { id })) &&
    !before.has(actionId("stop", id, name))
  );
  const [first] = there;
  return first === undefined || there.length < (unit.clone.meta.cloneNodeMax ?? 1)
    ? null
    : { reason: { kind: "active", resource: first, node: name }, passing: false };
}

/** A later member of the group runs on the node, and the plan does not stop it. */
function stillNeeded(
  { kind, resource, node }: Action,
  byId: ReadonlyMap<ActionId, Action>,
  unit: Unit | undefined,
  { nodes }: ScheduleInput,
): BlockReason | null {
  const here = nodes.find(({ name }) => name === node);
  if (kind !== "stop" || unit === undefined || here === undefined) return null;
  const later = unit.members.slice(unit.members.findIndex(({ id }) => id === resource) + 1);
  const needing = later.find((member) => {
    const { state } = statusOn(here, member);
    return (state === "on" || state === "failed") && !byId.has(actionId("stop", member.id, node));
  });
  if (needing === undefined) return null;
  return { reason: { kind: "needed", resource, by: needing.id, node }, passing: false };
}

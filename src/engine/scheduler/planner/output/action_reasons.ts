/**
 * Explains to an administrator why each action is in the plan, such as "because n1 is in standby".
 */
import {
  type ActionReason,
  bansOfUnitOnNode,
  type ClusterDecisionReason,
  createStoppedDependencyLookup,
  type Flaw,
  type NodeName,
  type ResourceId,
  type ResourceReport,
  type Unit,
  type UnitName,
} from "../../../../model/mod.ts";
import type { GraphAction } from "../../state/action.ts";
import { type Primitive, type Resource, topLevelResourceOf } from "../../state/resource.ts";
import type { PlacementDecision } from "../../transition_plan.ts";
import { flawAgainst, flawAgainstPromotion } from "../../assign/mod.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import { needsRestartForCheck } from "../input/check_comparison.ts";
import { reloadOrRestartNeededFor } from "../input/reported_facts.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";

export class ActionReasons {
  readonly #lacking: (unit: UnitName) => string | null;
  readonly #unitOf: ReadonlyMap<string, Unit>;
  readonly #placements: ReadonlyMap<string | undefined, PlacementDecision>;

  constructor(
    private readonly input: ScheduleInput,
    private readonly working: WorkingSet,
    placements: readonly PlacementDecision[],
  ) {
    this.#placements = new Map(placements.map((one) => [one.unit, one]));
    this.#lacking = createStoppedDependencyLookup(input.config, input.units, input.wishes);
    this.#unitOf = unitsByResourceId(input);
  }

  of(action: GraphAction): ClusterDecisionReason {
    const resource = action.resource as Primitive;
    const node = action.node?.name as NodeName;
    switch (action.task) {
      case "stop":
        return this.#whyStop(resource, node, action);
      case "start":
        return this.#whyStart(resource, node, action);
      case "promote":
        return { kind: "bestToPromote", of: topLevelResourceOf(resource).id };
      case "demote":
        return this.#whyDemote(resource, node, action);
      case "notify":
        return {
          kind: "notice",
          when: action.meta.get("notify_type") ?? "",
          operation: action.meta.get("notify_operation") ?? "",
          of: topLevelResourceOf(resource).id,
        };
      case "reload-agent":
        return { kind: "reload", resource: resource.baseId };
      case "migrate_to":
      case "migrate_from":
        return { kind: "migration", to: resource.assignedTo?.name ?? "" };
    }
    return schedulerReason(action) ?? { kind: "plan" };
  }

  #whyStop(resource: Primitive, node: NodeName, action: GraphAction): ClusterDecisionReason {
    if (resource.orphan) {
      return resource.parent === null
        ? { kind: "removed" }
        : { kind: "tooMany", of: topLevelResourceOf(resource).id };
    }
    const kept = this.#kept(resource);
    if (kept !== null && kept !== node) return { kind: "kept", by: kept };
    const { quorum, config } = this.input;
    const again = resource.actions.find((one) => one.task === "start" && !one.optional);
    if (!quorum && config.noQuorum !== "ignore" && !again?.inPlan) {
      return { kind: "noQuorum", policy: config.noQuorum };
    }
    const target = resource.assignedTo?.name ?? null;
    if (target === node && resource.nextRole !== "stopped") {
      return this.#whyRestart(resource, node, action);
    }
    return this.#operatorReason(resource) ?? this.#ban(resource, node, false) ??
      this.#objection(resource, node) ??
      whyNowhere(resource) ??
      flawReason(action.node && flawAgainst(this.working, resource, action.node)) ??
      { kind: "placed", node: target };
  }

  #whyRestart(resource: Primitive, node: NodeName, action: GraphAction): ClusterDecisionReason {
    // Search for a fault in the resource first, then in the other members of its group. Restarting
    // another member can restart this resource too.
    const members = this.#unitOf.get(resource.baseId)?.members ?? [];
    for (const id of [resource.baseId, ...members.map((member) => member.id)]) {
      const fault = this.#faultOf(id, node);
      if (fault !== null) return fault;
    }
    return schedulerReason(action) ?? { kind: "dependencyRestarts" };
  }

  /**
   * Returns why the resource needs a restart on the node: it has failed, it is not running, or its
   * configuration has changed. Returns null if none of these applies.
   */
  #faultOf(id: string, name: NodeName): ActionReason | null {
    const node = this.input.nodes.find((one) => one.name === name);
    const report = node?.resources?.[id as ResourceId];
    if (node === undefined || report === undefined) return null;
    if (
      report.state === "failed" || needsRestartForCheck(id as ResourceId, node, this.input.nodes)
    ) {
      const meaning = report.lastFailure?.meaning ?? "not running";
      return { kind: "failed", resource: id, node: name, meaning };
    }
    if (report.state === "stopped") return { kind: "notRunning", resource: id, node: name };
    const definition = reloadOrRestartNeededFor(id as ResourceId, report, this.input.definitions);
    return definition === "same" ? null : { kind: "redefined", resource: id };
  }

  #whyStart(resource: Primitive, node: NodeName, action: GraphAction): ClusterDecisionReason {
    const stop = resource.actions.find((one) => one.task === "stop" && one.inPlan);
    if (stop?.node?.name === node) return this.#whyRestart(resource, node, action);
    if (stop?.node) return this.#whyStop(resource, stop.node.name as NodeName, stop);
    if (this.#reportOf(resource.baseId, node)?.retry?.cause === "failures") {
      return { kind: "retry", resource: resource.baseId, node };
    }
    const unit = this.#unitOf.get(resource.baseId);
    if (unit?.clone) return { kind: "instance", unit: unit.name, node };
    return { kind: "runsNowhere", prefers: unit?.prefer.includes(node) ? node : null };
  }

  #whyDemote(resource: Primitive, node: NodeName, action: GraphAction): ClusterDecisionReason {
    const fault = this.#faultOf(resource.baseId, node);
    if (fault?.kind === "failed") return fault;
    if (resource.nextRole === "stopped") return this.#whyStop(resource, node, action);
    return this.#ban(resource, node, true) ??
      (resource.assignedTo?.name === node ? null : this.#objection(resource, node)) ??
      flawReason(flawAgainstPromotion(this.working, resource)) ??
      { kind: "otherPromoted", of: topLevelResourceOf(resource).id };
  }

  /**
   * Explains a stop or restart that an administrator has caused, or returns null. The
   * administrator's command may have named the resource, its group or clone, or a resource that it
   * depends on.
   */
  #operatorReason(resource: Primitive): ClusterDecisionReason | null {
    const { targetRoles, restarting } = this.input.wishes;
    for (let one: Resource | null = resource; one !== null; one = one.parent) {
      const what = one.baseId === resource.baseId ? "it" : one.baseId;
      if (restarting.includes(one.baseId)) return { kind: "operator", does: "restarts", what };
      if (targetRoles[one.baseId] === "stopped") {
        return { kind: "operator", does: "has stopped", what };
      }
    }
    const members = this.#unitOf.get(resource.baseId)?.members ?? [];
    const at = members.findIndex(({ id }) => id as string === resource.baseId);
    const stopped = members.slice(0, at).find(({ id }) => targetRoles[id] === "stopped");
    if (stopped !== undefined) {
      return { kind: "operator", does: "has stopped", what: stopped.id };
    }
    const lack = this.#lacking(topLevelResourceOf(resource).baseId as UnitName);
    return lack === null ? null : { kind: "needs", what: lack };
  }

  #ban({ baseId }: Primitive, node: NodeName, promoted: boolean): ClusterDecisionReason | null {
    const unit = this.#unitOf.get(baseId);
    const ban = unit &&
      bansOfUnitOnNode(this.input.bans ?? [], unit, node).find((one) => one.promoted === promoted);
    return ban === undefined ? null : { kind: "runtimeBan", ban };
  }

  #kept({ baseId }: Primitive): NodeName | null {
    const unit = this.#unitOf.get(baseId);
    return unit === undefined ? null : this.input.kept[unit.name] ?? null;
  }

  /**
   * The reason why the resource (or the group or clone that contains it) cannot run on the node, or
   * null.
   */
  #objection({ baseId }: Primitive, node: string): ClusterDecisionReason | null {
    const unit = this.#unitOf.get(baseId);
    const placement = this.#placements.get(unit?.name);
    return placement?.candidates.find((one) => one.node === node)?.against ?? null;
  }

  #reportOf(id: string, node: NodeName): ResourceReport | undefined {
    return this.input.nodes.find(({ name }) => name === node)?.resources?.[id as ResourceId];
  }
}

const flawReason = (flaw: Flaw | null): ClusterDecisionReason | null =>
  flaw && { kind: "flaw", flaw };

function whyNowhere(resource: Primitive): ClusterDecisionReason | null {
  if (resource.meta.targetRole === "stopped") return { kind: "targetRole" };
  return resource.assignedTo === null ? { kind: "noPlace" } : null;
}

/** The reason that the scheduler recorded, in Pacemaker's wording. */
const schedulerReason = ({ reason }: GraphAction): ClusterDecisionReason | null =>
  reason === null ? null : { kind: "told", text: reason };

/**
 * Computes the keepalived state (such as MASTER or BACKUP) that `[[notify]]` scripts receive. The
 * input is this node's view of the cluster status.
 *
 * The scripts run outside the engine, so one can neither fail nor delay a resource.
 */
import {
  carrierLossAttributeName,
  INFINITY,
  isUnitFullyActiveOnNode,
  type LocationConstraint,
  type ResourceHierarchyEntry,
  type Rule,
  type VrrpNotifyState,
} from "../../../model/mod.ts";
import { evaluateRule } from "../../scheduler/mod.ts";
import type { ClusterStatusSnapshot, ResourceView } from "./snapshot.ts";

export interface ObservedVrrpState {
  /**
   * The resource's keepalived state, such as MASTER or BACKUP. Two more values mean that the state
   * is not known yet:
   * - "unchecked": the resource is stopped, and a health check that it depends on has no result
   *   yet.
   * - "unsettled": the resource has not been probed yet, or is only partly running.
   */
  readonly state: VrrpNotifyState | "unchecked" | "unsettled";
  /** The sum of the finite scores of the location rules that match this node. */
  readonly score: number;
  readonly managed: boolean;
}

/**
 * Returns a function that gives the keepalived state (MASTER, BACKUP, …) of a resource, group or
 * clone on this node. `snapshot` is this node's view of the cluster status.
 *
 * @param now seconds since 1970.
 */
export function createVrrpStateObserver(
  snapshot: ClusterStatusSnapshot,
  locations: readonly LocationConstraint[],
  now: number,
): (part: ResourceHierarchyEntry) => ObservedVrrpState {
  const self = snapshot.nodes.find(({ name }) => name === snapshot.node);
  const own = self?.attributes;
  const attributes = new Map<string, string>(
    Object.entries({ ...own?.permanent, ...own?.transient, "#uname": snapshot.node }),
  );
  const views = new Map(
    snapshot.units.flatMap(({ resources }) => resources).map((view) => [view.id, view]),
  );
  const constraints = Map.groupBy(locations, ({ resource }) => resource);
  const local = (view: ResourceView | undefined) =>
    view?.on.find(({ node }) => node === snapshot.node);
  const isFaulty = (view: ResourceView | undefined): boolean =>
    view !== undefined && (attributes.has(carrierLossAttributeName(view.id)) ||
      (local(view)?.failcount ?? 0) >= (view.migrationThreshold || INFINITY));
  const isIsolated = snapshot.phase !== "starting" && snapshot.links.every(({ up }) => !up);

  return (part) => {
    const members = part.resources.map((id) => views.get(id));
    const matches = [part.name, ...part.memberNames, ...part.parents.map(({ name }) => name)]
      .flatMap((name) => constraints.get(name) ?? [])
      .flatMap(({ where }) => {
        if (where.kind !== "rule" || !evaluateRule(where.rule, { now, attributes })) return [];
        const { rule, score } = where;
        // The scores stand for this node's VRRP priority. Ignore a rule that matches every node,
        // because it does not favour any node. The exception is a ban (-INFINITY).
        if (matchesAllNodes(rule) && score !== -INFINITY) return [];
        const value = typeof score === "number" ? score : Number(attributes.get(score.attribute));
        return [{ rule, score: value || 0 }];
      });
    const bans = matches.filter(({ score }) => score <= -INFINITY);
    const stateOf = (): ObservedVrrpState["state"] => {
      const reports = members.map(local);
      if (isUnitFullyActiveOnNode(reports, false)) return "MASTER";
      if (reports.some((report) => report?.state !== "stopped")) return "unsettled";
      if (snapshot.phase === "leaving") return "STOP";
      const isBanned = bans.some(({ rule }) => hasValues(rule, attributes));
      if (isBanned || isIsolated || members.some(isFaulty)) return "FAULT";
      return bans.length > 0 ? "unchecked" : "BACKUP";
    };
    return {
      state: stateOf(),
      score: matches.reduce((sum, { score }) => Math.abs(score) < INFINITY ? sum + score : sum, 0),
      managed: !self?.maintenance && members.every((view) => view?.managed === true),
    };
  };
}

const matchesAllNodes = (rule: Rule): boolean =>
  rule.kind === "attribute" && rule.operation === "defined" && rule.attribute === "#uname";

function hasValues(rule: Rule, attributes: ReadonlyMap<string, string>): boolean {
  if ("of" in rule) return rule.of.every((part) => hasValues(part, attributes));
  return rule.kind !== "attribute" || attributes.has(rule.attribute);
}

/**
 * The keepalived state for which notify scripts last ran. It is "INIT" if no script has run yet,
 * and the stopped resource is waiting for its first health check result.
 */
export type LastNotifiedVrrpState = VrrpNotifyState | "INIT";

/**
 * Returns the states for which notify scripts must run next, in order. As in VRRP, a node passes
 * through BACKUP before MASTER.
 */
export function vrrpStatesToNotify(
  previous: LastNotifiedVrrpState | undefined,
  { state, managed }: ObservedVrrpState,
): readonly LastNotifiedVrrpState[] {
  // Run no script if the resource has been unmanaged since hb started. This happens during a
  // migration from keepalived, while keepalived still runs the scripts itself.
  if (previous === undefined && !managed) return [];
  if (state === previous || state === "unsettled") return [];
  if (state === "unchecked") {
    if (previous === "MASTER") return ["FAULT"];
    return previous === undefined ? ["INIT"] : [];
  }
  const skipsBackup = state === "MASTER" && (previous === "FAULT" || previous === "INIT");
  return skipsBackup ? ["BACKUP", state] : [state];
}

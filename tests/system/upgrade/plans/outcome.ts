/** Rates the result of a plan from the configuration alone, without either scheduler. */
import { evaluateRule, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { INFINITY, stripInstanceSuffix, type Unit } from "../../../../src/model/mod.ts";
import { unitOf } from "./differences.ts";
import type { Plan } from "./plan.ts";

/** A resource, or its promoted role, that is up on a node. */
export interface Copy {
  readonly unit: Unit;
  readonly resource: string;
  readonly node: string;
  readonly isRole: boolean;
  /** It was working, and the plan has not interrupted it. */
  readonly stays: boolean;
}

/** The copies of `units` that are up after the plan. */
export const copiesAfter = (state: ScheduleInput, plan: Plan, units: readonly Unit[]): Copy[] =>
  state.nodes.filter(({ name }) => !plan.has(`fence ${name}`)).flatMap(
    ({ name: node, resources }) => {
      const reports = new Map(Object.entries(resources ?? {}));
      const ids = new Set([...reports.keys(), ...[...plan.values()].map((one) => one.resource)]);
      return [...ids].flatMap((resource) => {
        const [unit, report] = [unitOf(state, resource), reports.get(resource)];
        if (unit === undefined || !units.includes(unit)) return [];
        const has = (...tasks: string[]) =>
          tasks.some((task) => plan.has(`${task} ${resource} on ${node}`));
        const stays = report?.state === "started" && !has("stop");
        const leads = stays && report.promoted && !has("demote");
        const copy = { unit, resource, node };
        return [
          ...stays || has("start", "migrate_from") ? [{ ...copy, isRole: false, stays }] : [],
          ...leads || has("promote") ? [{ ...copy, isRole: true, stays: leads }] : [],
        ];
      });
    },
  );

export const serviceOf = ({ resource, isRole }: Copy): string =>
  `${stripInstanceSuffix(resource)}${isRole ? ":promoted" : ""}`;

/** The sum of the locations, preferences, promotion scores, colocations and stickiness. */
export function scoreOf(state: ScheduleInput, copies: readonly Copy[]): number {
  const { config, nodes, now, moves } = state;
  const names = (copy: Copy, name: string, role: string | null): boolean =>
    unitOf(state, name) === copy.unit && copy.isRole === (role === "promoted") &&
    stripInstanceSuffix(copy.resource) === copy.unit.members[0]?.id;
  return copies.flatMap((copy) => {
    const { unit, resource, node, isRole, stays } = copy;
    const attributes = new Map(Object.entries({
      ...config.nodes.find(({ name }) => name === node)?.attributes,
      ...nodes.find(({ name }) => name === node)?.attributes,
      "#uname": node,
    }));
    const member = unit.members.find(({ id }) => id === stripInstanceSuffix(resource));
    const rank = unit.prefer.findIndex((name) => name === node);
    const isLead = names(copy, unit.name, unit.clone?.meta.promotable ? "promoted" : null);
    return [
      ...config.locations.filter(({ resource, role, where }) =>
        (names(copy, resource, role) || names(copy, resource, role ?? "promoted")) &&
        (where.kind === "node"
          ? where.node === node
          : evaluateRule(where.rule, { now, attributes }))
      ).map(({ where: { score } }) =>
        typeof score === "number" ? score : Number(attributes.get(score.attribute) ?? 0)
      ),
      ...config.colocations.filter((one) =>
        Math.abs(one.score) < INFINITY && names(copy, one.resource, one.resourceRole) &&
        copies.some((other) => other.node === node && names(other, one.with, one.withRole))
      ).map(({ score }) => score),
      isRole ? Number(attributes.get(`master-${resource}`) ?? 0) : 0,
      isLead && rank >= 0 ? unit.prefer.length - rank : 0,
      isLead && moves[unit.name]?.to === node ? INFINITY : 0,
      stays && !isRole ? member?.stickiness ?? 0 : 0,
    ];
  }).reduce((sum, score) => sum + score, 0);
}

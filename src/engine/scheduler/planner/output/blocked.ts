/** Picks, for each unit that the plan cannot bring to its desired state, the reason to show. */
import {
  createStoppedDependencyLookup,
  INFINITY,
  isNodePending,
  type Unit,
} from "../../../../model/mod.ts";
import { fencingWait, hasQuorum } from "../../fences.ts";
import type { Wait } from "../../problem.ts";
import { type Copy, indexBy, type Lookup, type Schedule, type Service } from "../../terms.ts";
import type { BlockedUnit, PlacementDecision } from "../../transition_plan.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";
import { onlyOutdatedReplicas } from "../rules/outdated_replicas.ts";
import { reasonWithNextRetryTime } from "../rules/retries.ts";

/** A lasting reason is preferred to a passing one. */
export function blockedUnits(
  schedule: Schedule,
  servicesOf: Lookup<string, Service>,
  placements: readonly PlacementDecision[],
  input: ScheduleInput,
): readonly BlockedUnit[] {
  const { problem, chosen, limits, deferred, steps, fenced } = schedule;
  const lacking = createStoppedDependencyLookup(input.config, input.units, input.wishes);
  const unitOf = ({ service }: Copy): string => service.unit.name;
  const waitsOf = indexBy(
    [
      ...deferred.map(({ copy, ...wait }) => [copy, wait] as const),
      ...limits.pinned,
      ...[...limits.spared].filter(([copy]) => chosen.has(copy)),
    ],
    ([copy]) => unitOf(copy),
  );
  const vetoesOf = indexBy(limits.vetoed, ([copy]) => unitOf(copy));
  // While the cluster is changing, a constraint may only be waiting for another resource.
  const isChanging = steps.length > 0 || deferred.some(({ passing }) => passing) ||
    problem.hosts.some(isNodePending);
  const isLost = ({ host }: Copy): boolean => host.unclean !== null;

  /** The waits that the facts of a copy imply. */
  function problemsOf(copy: Copy): readonly Wait[] {
    const { held, host, seen: { failure, state }, service, wait } = copy;
    if (held?.isWanted === false) return [held];
    if (state === "unknown" && wait !== null && chosen.has(copy)) return [wait];
    if (service.roleOf !== null) return [];
    if (failure?.reaction === "stop") return [{ reason: failure.reason, passing: false }];
    const isFenced = failure?.reaction === "fence" && fenced.has(host);
    return isFenced ? [fencingWait(host, failure.reason)] : [];
  }

  /** Why a member that should run has no node, or a clone no primary. */
  function homeless(unit: Unit, { candidates }: PlacementDecision): readonly Wait[] {
    if (problem.policy.maintenance || lacking(unit.name) !== null) return [];
    const all = servicesOf(unit.name);
    // The members after a stopped one are meant to be stopped.
    const end = all.findIndex(({ member }) => member.meta.targetRole === "stopped");
    const wanted = all.slice(0, end < 0 ? undefined : end).filter((
      { member: { meta }, max, roleOf },
    ) =>
      meta.managed !== false && !meta.maintenance && max > 0 &&
      !(roleOf && meta.targetRole === "unpromoted")
    );
    // A group is not blocked by a timer among its extras.
    const service = wanted.find(({ copies, member }) =>
      member.restsOn === undefined &&
      !copies.some((copy) => chosen.has(copy) && (hasQuorum(problem) || !isLost(copy)))
    );
    if (service === undefined) return [];
    if (!hasQuorum(problem) && service.roleOf === null) {
      return [{ reason: { kind: "noQuorum", policy: input.config.noQuorum }, passing: false }];
    }
    if (problem.policy.stopAllResources) return [{ reason: { kind: "stopAll" }, passing: false }];
    // The rest of a unit only follows the copy that hb cannot move.
    if (
      all.some(({ copies }) => copies.some(({ isUp, held }) => isUp && held?.isWanted === false))
    ) return [];
    const instances = all[0]?.copies.filter((copy) => chosen.has(copy)) ?? [];
    const outdated = onlyOutdatedReplicas(
      unit,
      instances,
      service.roleOf ? service.copies : [],
      input,
    );
    const [, veto] = vetoesOf(unit.name).find(([copy]) => copy.service === service) ?? [];
    if (veto !== undefined) return [...outdated, { ...veto, passing: isChanging }];
    if (service.roleOf !== null || outdated.some(({ passing }) => passing)) return outdated;
    const objections = candidates.flatMap(({ node, against }) => {
      const isForbidden = all.some(({ copies, roleOf }) =>
        !roleOf &&
        copies.some(({ host, parts, seen }) =>
          host.name === node &&
          parts.some(({ score, kind, reason }) =>
            score <= -INFINITY && kind !== "soft" && !(reason && reason === seen.ban)
          )
        )
      );
      return against === null || isForbidden
        ? against ?? []
        : reasonWithNextRetryTime(against, input);
    });
    const passing = isChanging && objections.some(({ kind }) => kind === "constraint");
    const what = service.member.id;
    return [...outdated, { reason: { kind: "nowhere", what, objections }, passing }];
  }

  return input.units.flatMap((unit, index): readonly BlockedUnit[] => {
    const all = [
      ...servicesOf(unit.name).flatMap(({ copies }) => copies.flatMap(problemsOf)),
      ...waitsOf(unit.name).flatMap(([, wait]) => wait ?? []),
      ...homeless(unit, placements[index] as PlacementDecision),
    ];
    const wait = all.find(({ passing }) => !passing) ?? all[0];
    return wait === undefined
      ? []
      : [{ unit: unit.name, reason: wait.reason, passing: wait.passing }];
  });
}

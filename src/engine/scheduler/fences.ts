/** Decides which nodes are unclean, which of them the plan fences, and who must wait for that. */
import { isMember, type Millis, stripInstanceSuffix } from "../../model/mod.ts";
import type { Host, Problem, Reason, Wait } from "./problem.ts";
import type { Fence, Service } from "./terms.ts";

export const hasQuorum = ({ quorum, policy }: Problem): boolean =>
  quorum || policy.noQuorum === "ignore";

/** The reason of the first failure on the node that has this reaction. */
export function failureOn({ sightings }: Host, reaction: "fence" | "standby"): Reason | null {
  for (const { failure } of sightings.values()) {
    if (failure?.reaction === reaction) return failure.reason;
  }
  return null;
}

/** The nodes that must be fenced. */
export const uncleanHosts = ({ hosts }: Problem): ReadonlyMap<Host, Reason> =>
  new Map(hosts.flatMap((host) => {
    const reason = host.unclean ?? failureOn(host, "fence");
    return reason === null ? [] : [[host, reason] as const];
  }));

/** A partition without quorum may fence only its own members. The DC goes last. */
export function fencesOf(problem: Problem, unclean: ReadonlyMap<Host, Reason>): readonly Fence[] {
  const { fencing } = problem.policy;
  if (fencing === null || !managesAnything(problem)) return [];
  const targets = [...unclean].filter(([host]) => hasQuorum(problem) || isMember(host));
  const turns = targets.map(([host]) => host).sort((a, b) => Number(a.isDc) - Number(b.isDc));
  return targets.map(([host, reason]) => ({
    host,
    reason,
    delay: priorityDelay(host, problem, fencing.priorityDelay),
    after: fencing.isConcurrent && !host.isDc
      ? []
      : turns.slice(0, turns.indexOf(host)).map(({ name }) => name),
  }));
}

/** Otherwise fencing would recover nothing, and might end an administrator's work on the node. */
function managesAnything({ policy, units, hosts }: Problem): boolean {
  const paused = hosts.filter(({ standing }) => standing === "maintenance");
  return !policy.maintenance &&
    units.some(({ clone, members }) =>
      members.some(({ id, meta }) =>
        meta.managed !== false && !meta.maintenance &&
        (clone !== null || !paused.some(({ sightings }) => sightings.get(id)?.state === "started"))
      )
    );
}

/** Without a majority, both sides fence. The side with the more important resources goes first. */
function priorityDelay(target: Host, { hosts, units }: Problem, delay: Millis): Millis {
  if (delay === 0 || isMember(target) || hosts.filter(isMember).length * 2 > hosts.length) return 0;
  const priorities = new Map<string, number>(
    units.flatMap(({ members }) => members.map(({ id, meta }) => [id, meta.priority ?? 0])),
  );
  const weightOf = ({ sightings }: Host): number =>
    sightings.entries().reduce((sum, [id, { state }]) => {
      const priority = priorities.get(stripInstanceSuffix(id)) ?? 0;
      if (priority === 0 || state === "stopped" || state === "unknown") return sum;
      return sum + priority + (state === "promoted" ? 1 : 0);
    }, 0);
  const [own, all] = [weightOf(target), hosts.map(weightOf)];
  return own === Math.max(...all) && own > Math.min(...all) ? delay : 0;
}

/** True if the resource `id` must not go up anywhere until this unclean node is fenced. */
export function awaitsFencing({ unit, member }: Service, id: string, host: Host): boolean {
  const { requires } = member.meta;
  if (requires === "nothing" || requires === "quorum") return false;
  return requires !== undefined || unit.clone !== null ||
    (host.sightings.get(id)?.state ?? "stopped") !== "stopped";
}

export const fencingWait = ({ name, fenceProblem }: Host, because: Reason): Wait => ({
  reason: { kind: "unclean", node: name, because, problem: fenceProblem },
  passing: fenceProblem === null,
});

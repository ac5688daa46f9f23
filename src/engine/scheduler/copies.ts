/**
 * Flattens the units into services, and judges each service on each node by the facts alone. Each
 * judgement is a list of rules. The first rule that applies gives the reason.
 */
import {
  type AgentAction,
  INFINITY,
  isNodePending,
  type NodeName,
  type ResourceId,
} from "../../model/mod.ts";
import { awaitsFencing, failureOn, fencingWait, hasQuorum } from "./fences.ts";
import { type Resolver, resolverFor } from "./names.ts";
import type { Host, Problem, Reason, Sighting, UnitSpec, Wait } from "./problem.ts";
import { meritsOf, type Scorer, scorerFor, totalOf } from "./scores.ts";
import {
  type Copy,
  type Direction,
  type Hold,
  indexBy,
  isAnonymous,
  isLimited,
  NONE,
  type ScorePart,
  type Service,
} from "./terms.ts";

/** The first value that is neither null nor false. */
function first<Value>(...values: readonly (Value | false | null | undefined)[]): Value | null {
  for (const value of values) if (value) return value;
  return null;
}

const told = (text: string): Reason => ({ kind: "told", text });
const STOPPED: Sighting = { state: "stopped" };
const UNMANAGED: Hold = { reason: told("it is not managed"), passing: false, isWanted: true };
const DUPLICATE = told("it is active on several nodes");
const STOPPING = told("it is already stopping");
const INELIGIBLE = told("its promotion score is missing or negative");

const GOING: Partial<
  Record<AgentAction, readonly [instance: Direction | null, role: Direction | null]>
> = {
  start: ["up", null],
  migrate_from: ["up", null],
  stop: ["down", "down"],
  migrate_to: ["down", null],
  promote: [null, "up"],
  demote: [null, "down"],
};

const isActive = ({ state }: Sighting): boolean => state === "started" || state === "promoted";

interface Context {
  readonly problem: Problem;
  readonly unclean: ReadonlyMap<Host, Reason>;
  readonly fenced: ReadonlySet<Host>;
  /** Why a node runs nothing, in the order of the hosts. */
  readonly hostBans: readonly (Reason | null)[];
  /** The nodes on which the state of a resource is unknown. For unclean ones, fencing decides. */
  readonly doubtful: ReadonlySet<Host>;
  readonly scorer: Scorer;
  readonly obstaclesOf: (service: Service) => Problem["obstacles"];
}

export function* servicesOf(
  problem: Problem,
  unclean: ReadonlyMap<Host, Reason>,
  fenced: ReadonlySet<Host>,
): Generator<void, readonly [readonly Service[], Resolver]> {
  const services = problem.units.flatMap((unit) => flatten(unit, problem.hosts));
  const resolve = resolverFor(services);
  const named = indexBy(problem.obstacles, ({ resource }) => resource);
  const context: Context = {
    problem,
    unclean,
    fenced,
    hostBans: problem.hosts.map((host) => hostBan(host, unclean.has(host))),
    doubtful: new Set(
      problem.hosts.filter(({ unclean, sightings }) =>
        unclean === null && sightings.values().some(({ state }) => state === "unknown")
      ),
    ),
    scorer: scorerFor(problem, resolve),
    obstaclesOf: ({ unit, member, roleOf }) =>
      [...named(member.id), ...named(unit.name), ...named(null)]
        .filter(({ tasks }) => tasks.includes(roleOf ? "promote" : "start")),
  };
  for (const [index, service] of services.entries()) {
    if (index % 250 === 249) yield;
    for (const instance of instancesOf(service.unit)) {
      service.copies.push(...copiesOf(service, instance, context));
    }
  }
  return [services, resolve];
}

const instancesOf = ({ clone }: UnitSpec): readonly string[] =>
  clone?.isUnique ? Array.from({ length: clone.max }, (_, index) => `:${index}`) : [""];

/** A resource that is promoted although it should not be has a role with room for no copy. */
function flatten(unit: UnitSpec, hosts: readonly Host[]): (Service & { copies: Copy[] })[] {
  const { clone, members, removed } = unit;
  const instances = members.map((member, position) => ({
    unit,
    member,
    position,
    roleOf: null,
    max: removed ? 0 : clone?.max ?? 1,
    nodeMax: clone?.isUnique ? clone.nodeMax : 1,
    copies: [],
  }));
  const roles = instances.filter(({ member: { id } }) =>
    clone?.promoted || hosts.some(({ sightings }) => sightings.get(id)?.state === "promoted")
  ).map((roleOf) => (
    { ...roleOf, roleOf, copies: [], ...clone?.promoted ?? { max: 0, nodeMax: 1 } }
  ));
  return [...instances, ...roles];
}

const hostBan = (host: Host, isUnclean: boolean): Reason | null =>
  host.standing !== "online"
    ? { kind: "standing", node: host.name, standing: host.standing }
    : isUnclean
    ? { kind: "standing", node: host.name, standing: "unclean" }
    : failureOn(host, "standby");

function copiesOf(service: Service, instance: string, context: Context): readonly Copy[] {
  const { problem, unclean, fenced } = context;
  const { hosts, policy } = problem;
  const { unit, member, roleOf } = service;
  const { meta } = member;
  const id = member.id + instance as ResourceId;
  const sightings = hosts.map(({ sightings }) => sightings.get(id) ?? STOPPED);
  const ups = hosts.map((host, at) => isUpOn(host, sightings[at] as Sighting, service));
  const anonymous = isAnonymous(service);

  // The DC's choice of a keeper resolves a split brain, unless the configuration has a policy.
  const keeper = meta.multipleActive === undefined ? unit.keeper : undefined;
  const isDuplicate = !anonymous && keeper === undefined && !member.overlaps &&
    ups.filter(Boolean).length > 1;
  const duplicate = isDuplicate && (meta.multipleActive ?? "stop_start");
  // The failure of an anonymous instance concerns only that copy, and fencing ends every failure.
  const shared = (reaction: string): Reason | undefined =>
    anonymous
      ? undefined
      : sightings.find(({ failure }, at) =>
        failure?.reaction === reaction && !fenced.has(hosts[at] as Host)
      )?.failure?.reason;
  const [block, stop] = [shared("block"), shared("stop")];
  const isManaged = !policy.maintenance && !meta.maintenance && meta.managed !== false;
  const ban = serviceBan(service, problem) ?? first(duplicate === "stop_only" && DUPLICATE, stop);
  const awaited = [...unclean].filter(([host]) => awaitsFencing(service, id, host));
  const awaits = awaited.map(([{ name }]) => name);
  const wait = first(
    ...awaited.map(([host, reason]) =>
      !(problem.isSimulation && fenced.has(host)) && fencingWait(host, reason)
    ),
    quorumWait(service, ups.includes(true), problem),
    isLimited(service, problem) &&
      first(...[...context.doubtful].map((host) => doubtOn(host, [id], service, true))),
  );
  const obstacles = context.obstaclesOf(service);
  const flaws = problem.flaws.get(member.id);
  const neighbors = context.doubtful.size === 0 ? NONE : neighborsOf(service, instance);

  return hosts.map((host, at): Copy => {
    const seen = sightings[at] as Sighting;
    const { failure, busy } = seen;
    const isUp = ups[at] as boolean;
    const going = isUp && busy !== undefined ? GOING[busy]?.[roleOf ? 1 : 0] ?? null : null;
    const isLoser = isUp && keeper !== undefined && keeper !== host.name;
    const merits = roleOf && service.position === 0 ? meritsOf(service, instance, host) : NONE;
    const own = context.scorer(service, instance, host);
    const parts = roleOf
      ? [...merits, ...own, ...context.scorer(roleOf, instance, host).filter(isPlain)]
      : withBans(withStickiness(own, isUp && !isLoser, host.name, service, problem), seen, service);
    const merit = totalOf(merits);
    const isEligible = roleOf === null || service.position > 0 ||
      (merits.length + own.filter(isPlain).length > 0 && merit >= 0 &&
        totalOf([...merits, ...own.filter(isPlain)]) >= 0);
    const blocked = failure?.reaction === "block" ? failure.reason : isUp ? undefined : block;
    const isThere = isUp || seen.isRemnant === true;

    return {
      service,
      instance,
      id,
      host,
      at: service.copies.length + at,
      seen,
      isUp,
      going,
      held: fenced.has(host) ? null : first<Hold>(
        isThere && unclean.has(host) && hold(fencingWait(host, unclean.get(host) as Reason)),
        blocked && hold({ reason: blocked, passing: false }),
        (!isManaged || host.standing === "maintenance") && UNMANAGED,
        // A stateless instance is meant to keep running on a node without quorum.
        isThere && isNodePending(host) && {
          reason: { kind: "outOfReach", resource: member.id, node: host.name },
          passing: true,
          isWanted: member.isStateless === true,
        },
        duplicate === "block" && hold({ reason: DUPLICATE, passing: false }),
      ),
      broken: !isUp ? null : first<Reason>(
        isLoser && { kind: "kept", by: keeper },
        failure && (failure.reaction !== "demote" || roleOf !== null) && failure.reason,
        seen.change === "restart" && { kind: "redefined", resource: member.id },
        duplicate === "stop_start" && DUPLICATE,
        going === "down" && STOPPING,
      ),
      banned: ban ?? context.hostBans[at] ?? seen.ban ?? instanceBan(service, instance, host) ??
        (failure?.reaction === "stop" ? failure.reason : null) ??
        banIn(parts, false, member.id, host.name) ?? (isEligible ? null : INELIGIBLE),
      avoided: banIn(parts, true, member.id, host.name),
      wait: wait ??
        (context.doubtful.has(host) ? doubtOn(host, neighbors, service, false) : null) ??
        obstacles.find(({ node }) => (node ?? host.name) === host.name) ?? null,
      awaits,
      flaws: flaws?.filter(({ node }) => node === host.name) ?? NONE,
      parts,
      score: totalOf(parts.filter(({ kind }) => kind !== "soft")),
      merit,
    };
  });
}

const hold = (wait: Wait): Hold => ({ ...wait, isWanted: false });
const isPlain = ({ kind }: ScorePart): boolean => kind === undefined;

/** A group member that awaits its probe is presumed to run where the rest of its group does. */
function isUpOn(host: Host, seen: Sighting, { unit, roleOf }: Service): boolean {
  if (roleOf !== null) return seen.state === "promoted";
  if (seen.state !== "unknown") return seen.state !== "stopped";
  return seen.isProbing === true && unit.clone === null &&
    unit.members.some(({ id }) => isActive(host.sightings.get(id) ?? STOPPED));
}

/** An instance of a cloned group is of no use without the member that has failed there. */
const instanceBan = (
  { unit, position }: Service,
  instance: string,
  host: Host,
): Reason | undefined =>
  unit.clone === null || position > 0
    ? undefined
    : unit.members.values().map(({ id }) => host.sightings.get(id + instance)?.ban).find(Boolean);

/** Why the service must be down on every node. */
function serviceBan({ unit, member, roleOf }: Service, problem: Problem): Reason | null {
  const { noQuorum, stopAllResources } = problem.policy;
  const { targetRole } = member.meta;
  const outlastsQuorum = noQuorum === "freeze" || member.meta.requires === "nothing" ||
    (noQuorum === "demote" && Boolean(unit.clone?.promoted) && roleOf === null);
  return first<Reason>(
    unit.removed,
    !hasQuorum(problem) && !outlastsQuorum && { kind: "noQuorum", policy: noQuorum },
    member.stoppedBy,
    (targetRole === "stopped" || (roleOf !== null && targetRole === "unpromoted")) &&
      { kind: "targetRole" },
    stopAllResources && { kind: "stopAll" },
  );
}

/** With `no_quorum = "freeze"`, only what is already up in this partition may go up again. */
const quorumWait = ({ member }: Service, isUp: boolean, problem: Problem): Wait | null =>
  hasQuorum(problem) || problem.policy.noQuorum !== "freeze" || isUp ||
    member.meta.requires === "nothing"
    ? null
    : { reason: { kind: "noQuorum", policy: "freeze" }, passing: false };

/**
 * The resources whose state on a node must be known before the service goes up there: the earlier
 * members of its group, and the other instances, which count towards `node_max`.
 */
function neighborsOf({ unit, member, position }: Service, instance: string): readonly ResourceId[] {
  const earlier = unit.members.slice(0, position).map(({ id }) => id + instance);
  return [...earlier, ...instancesOf(unit).map((one) => member.id + one)] as ResourceId[];
}

/**
 * The wait for an unknown state on the node. A clone with notifications waits as a whole, because
 * a partial start would omit some of them.
 */
function doubtOn(
  host: Host,
  ids: readonly ResourceId[],
  { unit }: Service,
  isElsewhere: boolean,
): Wait | null {
  const all = unit.clone?.notifies ? [...ids, ...unit.members.map(({ id }) => id)] : ids;
  for (const resource of all) {
    const seen = host.sightings.get(resource);
    if (seen?.state !== "unknown" || (isElsewhere && seen.isRuledOut)) continue;
    return { reason: seen.doubt ?? { kind: "unknown", resource, node: host.name }, passing: true };
  }
  return null;
}

function withStickiness(
  parts: readonly ScorePart[],
  isUp: boolean,
  node: NodeName,
  { unit, member }: Service,
  { policy }: Problem,
): readonly ScorePart[] {
  if (!isUp && member.lastNode !== node) return parts;
  const score = member.meta.stickiness ?? (unit.clone ? 1 : 0);
  const name = isUp ? policy.stickinessName : "last active node";
  return score === 0 ? parts : [...parts, { name, score, kind: "stay" }];
}

/** Scripts read these two bans as scores. */
function withBans(
  parts: readonly ScorePart[],
  { ban }: Sighting,
  { member }: Service,
): readonly ScorePart[] {
  const name = member.meta.targetRole === "stopped" ? "target-role" : ban && "failures";
  return name === undefined ? parts : [...parts, { name, score: -INFINITY, reason: ban }];
}

function banIn(
  parts: readonly ScorePart[],
  isSoft: boolean,
  resource: ResourceId,
  node: NodeName,
): Reason | null {
  const part = parts.find(({ score, kind }) => score <= -INFINITY && (kind === "soft") === isSoft);
  return part ? part.reason ?? { kind: "constraint", resource, node, name: part.name } : null;
}

/**
 * The guard keeps a move, standby or ban from taking a service away by accident.
 *
 * A checklist of the destination would miss constraints and dependent resources, so the guard
 * compares the predicted outcomes with and without the command. A service that runs only without
 * the command is *lost*. The command is then:
 *
 * - postponed, if the service would run once the other nodes have joined, started and caught up.
 *   The daemon stores nothing and the client repeats the command, so an interrupted client leaves
 *   nothing behind;
 * - refused otherwise.
 *
 * The guard also refuses to move a service to a node that is unfit for it
 * (`engine/scheduler/planner/rules/takeover.ts`).
 *
 * Pacemaker's commands lack `keepServices`. Their standby or ban only warns if it takes the last node
 * from an ordinary service. A primary is never ordinary, because its replicas cannot catch up without
 * it, except in a *site shutdown*: a standby that leaves every node but the witnesses in standby.
 */
import {
  type ClusterConfig,
  type ClusterNodeState,
  type ClusterState,
  describeFlaw,
  FLAWS,
  isWitness,
  mariadbGroupOf,
  mountPointsOf,
  type NodeName,
  type Unit,
} from "../../../model/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import {
  isDispensable,
  providersOf,
  type RunningService,
  type Schedule,
  servicesIn,
} from "../../scheduler/mod.ts";
import { isNodeInStandby } from "../../settings/mod.ts";
import type { AdminOrAgentRequest } from "../input.ts";
import { type Switchover, unverifiedSwitchover } from "./catch_up.ts";
import { isUp, outcomeOf, scheduleOf, whenReady } from "./outcome.ts";
import { Successors } from "./successors.ts";

type Guarded = AdminOrAgentRequest & { readonly kind: "move" | "standby" | "ban" };

/** A ban with an ID comes from a program, such as DRBD's fence handler, and may protect data. */
export const isGuarded = (request: AdminOrAgentRequest): request is Guarded =>
  request.kind === "move" ||
  (request.kind === "standby" && request.on && !request.fromAgent) ||
  (request.kind === "ban" && request.id === null && !request.validateOnly && !request.fromAgent);

export const keepsServices = (request: AdminOrAgentRequest): boolean =>
  (request.kind === "standby" || request.kind === "ban") && request.keepServices === true;

/**
 * Returns the nodes that must verify their readiness first, because the guard or a failback depends
 * on it. Each node reports its own step of a deployment, which has changed no other node's files.
 */
export function readinessScopeOf(request: AdminOrAgentRequest): "all" | "own" | null {
  if (request.kind === "verifyReadiness") return request.deployment ? "own" : "all";
  const isNeeded = (isGuarded(request) && !request.force) || request.kind === "cleanup" ||
    (request.kind === "standby" && !request.on) ||
    (request.kind === "clear" && request.id === null);
  return isNeeded ? "all" : null;
}

/** Reads the settings, because the standing of a node that is off does not show its standby. */
const isSiteShutdown = (
  { kind }: Guarded,
  { config, settings }: ActiveConfigWithRuntimeState,
): boolean =>
  kind === "standby" &&
  config.nodes.every(({ name }) => isWitness(config, name) || isNodeInStandby(settings, name));

/** A verdict without a problem accepts the command. */
export interface Verdict {
  readonly problem?: string;
  /** Accompanies a problem that should pass by itself. */
  readonly waitsFor?: string;
  readonly warning?: string;
  /** The primaries that an accepted command moves. */
  readonly switchovers?: readonly Switchover[];
}

/** With more resources times nodes, the guard plans one stage per step, to delay no heartbeat. */
const MAX_SIZE_IN_ONE_STEP = 100;

/** Runs the stages that fit into one step. Returns null if more remain. */
export function advance(
  stages: Generator<void, Verdict>,
  { resources, nodes }: ClusterConfig,
): Verdict | null {
  do {
    const { done, value } = stages.next();
    if (done) return value;
  } while (resources.length * nodes.length <= MAX_SIZE_IN_ONE_STEP);
  return null;
}

interface Scope {
  /** Limits the verdict to their services. */
  readonly units?: readonly Unit[];
  /** The nodes whose search for the users of their disks has not ended. */
  readonly searching?: readonly NodeName[];
}

/**
 * Yields between the stages of planning.
 * @param view includes the command's settings, as `after` does.
 */
export function* judge(
  request: Guarded,
  view: ActiveConfigWithRuntimeState,
  before: ClusterState,
  after: ClusterState,
  { units = view.units, searching = [] }: Scope,
): Generator<void, Verdict> {
  const without = yield* outcomeOf(before);
  const outcome = yield* outcomeOf(after);
  const successors = new Successors(view, after);
  const workers = (service: RunningService, state: ClusterState): readonly NodeName[] =>
    providersOf(service, state).filter((node) => successors.canServe(service, node));
  const services = servicesIn(units, without).filter((one) => workers(one, without).length > 0);
  const lost = services.filter((one) => workers(one, outcome).length === 0);

  if (request.kind === "move") {
    const verdict = yield* judgeArrival(request, view, { after, without, outcome }, successors);
    if (verdict !== null) return verdict;
  }

  const warning = `${namesOf(lost)} will stop, because no other node can take over`;
  const isStrict = keepsServices(request);
  if (!isStrict && (request.force || isSiteShutdown(request, view))) {
    return lost.length === 0 ? {} : { warning };
  }
  const orForce = `, or use hb ${request.kind} with --force`;
  const refusal = (reason: string, stopped: readonly RunningService[], remedy: string): string =>
    `${reason}. Nothing was changed, because ${namesOf(stopped)} would stop. ` +
    remedy + orForce;

  const switchovers: Switchover[] = [];
  for (const service of services) {
    const [old, next] = [workers(service, without), workers(service, outcome)];
    const from = old.find((node) => !next.includes(node));
    const to = next.find((node) => !old.includes(node));
    const check = mariadbGroupOf(view.config, service.unit.name)?.check;
    if ((service.promoted || check) && from && to) {
      switchovers.push({ unit: service.unit, from, to, check });
    }
    const inUse = from && judgeUsers(service, from, before, searching.includes(from), orForce);
    if (inUse) return inUse;
    const flaw = from && to && successors.newFlawOf(service.unit, from, to);
    if (!flaw) continue;
    const { reason, remedy } = describeFlaw(flaw);
    return {
      problem: `${reason}. Nothing was changed, because ${namesOf([service])} would move ` +
        `there. To continue, ${remedy}${orForce}`,
      ...FLAWS[flaw.kind].isTemporary && { waitsFor: reason },
    };
  }
  for (const one of switchovers) {
    const doubt = unverifiedSwitchover(one);
    if (doubt === null) continue;
    const remedy = `hb move ${one.unit.name} ${one.to} --force`;
    return { problem: `${doubt}. Nothing was changed. Check the replication, then run: ${remedy}` };
  }

  const leading = lost.find(({ promoted }) => promoted) ?? lost[0];
  const later = leading === undefined
    ? outcome
    : yield* outcomeOf(whenReady(view, after, workers(leading, without)[0]!));
  const stranded = lost.filter((one) => workers(one, later).length === 0);
  let schedule: Schedule | undefined;
  for (const service of stranded) {
    schedule ??= yield* scheduleOf(later);
    const from = workers(service, without)[0]!;
    const mustRun = isStrict || service.promoted || request.kind === "move";
    const reason = successors.obstacleFor(service, from, schedule) ??
      (mustRun ? successors.explain(service, from) : null);
    const remedy = isSiteShutdown(request, view)
      ? "Run hb online for another node"
      : request.kind === "move" || service.promoted
      ? "Fix the cause"
      : `Fix the cause, first run hb stop ${nameOf(service, stranded)}`;
    if (reason !== null) return { problem: refusal(reason, stranded, remedy) };
  }

  // The prediction skips the time that a start takes. An instance that is starting anyway must be
  // up before the last working one stops.
  const early = services.filter((service) => {
    const next = workers(service, outcome);
    const running = providersOf({ ...service, promoted: false }, without);
    const up = after.nodes.filter((node) => isUp(service, node)).map(({ name }) => name);
    return service.unit.clone !== null && up.length > 0 &&
      next.some((node) => running.includes(node)) && !next.some((node) => up.includes(node));
  });
  const delayed = [...lost.filter((one) => !stranded.includes(one)), ...early];
  const first = delayed.find(({ unit }) => unit.clone !== null) ?? delayed[0];
  if (first === undefined) return { switchovers, ...lost.length > 0 && { warning } };
  const next = workers(first, lost.includes(first) ? later : outcome)[0]!;
  const waitsFor = successors.delayOf(first, next);
  return { problem: refusal(waitsFor, delayed, "Repeat the command later"), waitsFor };
}

/**
 * Holds back a move that would have no effect yet, because the DC would discard it. Not even
 * `--force` promotes a replica that is behind.
 */
function* judgeArrival(
  { unit: name, to }: Guarded & { readonly kind: "move" },
  view: ActiveConfigWithRuntimeState,
  { after, without, outcome }: Readonly<Record<"after" | "without" | "outcome", ClusterState>>,
  successors: Successors,
): Generator<void, Verdict | null> {
  const unit = view.units.find((one) =>
    one.name === name || one.members.some(({ id }) => id as string === name)
  )!;
  const moving = (state: ClusterState): readonly RunningService[] =>
    servicesIn([unit], state).filter(({ promoted }) => promoted || unit.clone === null);
  const [service] = moving(without);
  const from = service === undefined ? [] : providersOf(service, without);
  const targets = after.nodes.filter(({ name, standing }) =>
    standing === "online" && (to === null ? !from.includes(name) : name === to)
  );
  const arrivalIn = (state: ClusterState): ClusterNodeState | undefined =>
    targets.find(({ name }) => moving(state).some((one) => providersOf(one, state).includes(name)));
  if (arrivalIn(outcome)) return null;
  const conflicts = targets.map(({ name }) => successors.diskConflictOf(unit, name));
  if (conflicts[0] && !conflicts.includes(null)) return { problem: conflicts[0] };
  const next = service && arrivalIn(yield* outcomeOf(whenReady(view, after, from[0]!)));
  const lags = (next ? [next] : targets).map(({ name }) => successors.lagOf(unit, name));
  const lag = lags.includes(null) ? undefined : lags[0] ?? undefined;
  if (!next) return lag === undefined ? null : { problem: `${lag}. Nothing was changed` };
  // A current, running replica lacks only a score, which its agent may never set.
  if (lag === undefined && service.promoted && isUp(service, next)) return null;
  const waitsFor = lag ?? successors.delayOf(service, next.name);
  return { problem: `${waitsFor}. Nothing was changed`, waitsFor };
}

/** The stop of a disk kills its users, which cannot be undone. */
function judgeUsers(
  { id, unit }: RunningService,
  node: NodeName,
  state: ClusterState,
  isSearching: boolean,
  orForce: string,
): Verdict | null {
  const disks = state.nodes.find(({ name }) => name === node)?.disks
    ?.filter(({ resource }) => resource === id) ?? [];
  const refusal = (cause: string, remedy: string): string =>
    `${cause}. Nothing was changed, because hb would kill them. ${remedy}${orForce}`;
  const [path] = [
    ...disks.flatMap(({ path, atStop }) => atStop === "kept" ? [] : path),
    ...mountPointsOf(unit.members.filter((one) => one.id === id)),
  ];
  if (isSearching && path !== undefined) {
    const waitsFor = `${node} is still searching for processes that use ${path}`;
    return { problem: refusal(waitsFor, "Repeat the command"), waitsFor };
  }
  for (const { path, shellPid, strangers = `PID ${shellPid}`, searchProblem } of disks) {
    if (searchProblem !== undefined) {
      const cause = `${node} cannot list the processes that use ${path}: ${searchProblem}`;
      return { problem: refusal(cause, "Repeat the command") };
    }
    if (shellPid !== undefined) {
      const cause = `processes that hb does not manage use ${path} on ${node}: ${strangers}`;
      return { problem: refusal(cause, "Wait until they have finished, end them") };
    }
  }
  return null;
}

const MAX_NAMES = 5;

/** The loss of a timer alone is not the loss of its group. */
const nameOf = (service: RunningService, all: readonly RunningService[]): string =>
  all.every((one) => one.unit !== service.unit || isDispensable(one))
    ? service.id
    : service.unit.name;

function namesOf(services: readonly RunningService[]): string {
  const names = [
    ...new Set([
      ...services.flatMap(({ unit, promoted }) => promoted ? `the primary of ${unit.name}` : []),
      ...services.flatMap((one) => one.promoted ? [] : nameOf(one, services)),
    ]),
  ];
  const more = names.length - MAX_NAMES;
  return names.slice(0, MAX_NAMES).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

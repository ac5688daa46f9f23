/**
 * The verdict on a command: every resource that worked before it must work afterwards. The guard
 * can only predict that, and a script would otherwise reboot the one node on which a service works.
 *
 * A resource *works* on a node if it runs there in its role, and its check passes, as do those of
 * its group's stateless members. One that has been disabled or removed is not missed.
 */
import { allowsReaction, type NodeName, type ResourceId, type UnitName } from "../../model/mod.ts";
import type { ResourceStatusOnNode, ResourceView, UnitView } from "../../engine/node/mod.ts";
import { describeMissingQuorum, type StatusDocument, upNodeNames } from "../../views/status/mod.ts";
import type { CliIo } from "../io.ts";

/** Pacemaker's tools and the agents expect a command to be only a setting, which hb never undoes. */
export const isAdministrator = (io: CliIo): boolean =>
  !io.isImitating && !io.environment("OCF_RESOURCE_INSTANCE");

export interface Working {
  readonly id: ResourceId;
  readonly unit: UnitName;
  readonly node: NodeName;
  readonly promoted: boolean;
  /** The stateless members that worked beside it. */
  readonly beside: readonly ResourceId[];
}

export interface Loss {
  readonly service: Working;
  readonly text: string;
  /**
   * - `changing`: an operation is in progress, or may follow.
   * - `untested`: it runs, and its check has no result yet.
   * - `unhealthy`: it runs and fails its check, as it may while it warms up.
   * - `broken`: the same for an address that has moved alone, and can return at no cost.
   * - `down`: it runs on no node, and will not.
   */
  readonly state: "changing" | "untested" | "unhealthy" | "broken" | "down";
  /** The node on which its check fails. */
  readonly failsOn?: NodeName;
}

type Index = ReadonlyMap<ResourceId, { readonly unit: UnitView; readonly resource: ResourceView }>;

const indexOf = ({ snapshot }: StatusDocument): Index =>
  new Map(
    snapshot.units.flatMap((unit) =>
      unit.resources.map((one) => [one.id, { unit, resource: one }])
    ),
  );

const reportOn = (node: NodeName, id: ResourceId, index: Index): ResourceStatusOnNode | undefined =>
  index.get(id)?.resource.on.find((one) => one.node === node);

const isChanging = ({ busy }: ResourceStatusOnNode): boolean => busy !== null && busy !== "monitor";

const isRunning = (report: ResourceStatusOnNode | undefined): boolean =>
  report?.state === "started" && report.busy !== "stop";

const isSound = (report: ResourceStatusOnNode | undefined): boolean =>
  isRunning(report) && report?.check?.state !== "failing" && !report?.check?.isStarting;

export function workingIn(document: StatusDocument): readonly Working[] {
  const { snapshot } = document;
  const [up, index] = [upNodeNames(snapshot), indexOf(document)];
  const members = new Map(
    snapshot.units.map((one) => [one.name, one.resources.map(({ id }) => id)]),
  );
  return snapshot.units.flatMap(({ name: unit, resources, statelessClones = [] }) =>
    resources.flatMap(({ id, on }) => {
      const sound = on.filter((one) => up.has(one.node) && isSound(one));
      const { node, promoted = false } = sound.find((one) => one.promoted) ?? sound[0] ?? {};
      return node === undefined ? [] : {
        ...{ id, unit, node, promoted },
        beside: statelessClones.flatMap((clone) => members.get(clone) ?? [])
          .filter((one) => isSound(reportOn(node, one, index))),
      };
    })
  );
}

export function isInPlace(working: readonly Working[], document: StatusDocument): boolean {
  const index = indexOf(document);
  return working.every(({ id, node }) => reportOn(node, id, index)?.state === "started");
}

/** The units with a service that is leaving its node or role, or has left it. */
export function findDisplaced(
  working: readonly Working[],
  document: StatusDocument,
): readonly UnitName[] {
  const index = indexOf(document);
  return working.filter(({ id, node, promoted }) => {
    const report = reportOn(node, id, index);
    return !isRunning(report) || (promoted && !report?.promoted);
  }).map(({ unit }) => unit);
}

/** The units with a service that has failed on the node on which it worked, or with that node. */
export function findFailedInPlace(
  working: readonly Working[],
  before: StatusDocument,
  now: StatusDocument,
): readonly UnitName[] {
  const [up, earlier, index] = [upNodeNames(now.snapshot), indexOf(before), indexOf(now)];
  return working.filter(({ id, node, beside }) =>
    !up.has(node) || [id, ...beside].some((one) => {
      const { check, lastFailure } = reportOn(node, one, index) ?? {};
      return check?.state === "failing" ||
        (lastFailure && lastFailure.wall !== reportOn(node, one, earlier)?.lastFailure?.wall);
    })
  ).map(({ unit }) => unit);
}

/** True if the node has begun to stop more than its addresses, which move before a drain. */
export function hasStoppedOn(node: NodeName, before: StatusDocument, now: StatusDocument): boolean {
  const [earlier, index] = [indexOf(before), indexOf(now)];
  return earlier.entries().some(([id, { resource }]) =>
    resource.addresses === undefined && isRunning(reportOn(node, id, earlier)) &&
    !isRunning(reportOn(node, id, index))
  );
}

const SEVERITY: readonly Loss["state"][] = ["down", "broken", "unhealthy", "changing", "untested"];

/** Returns the losses, the gravest first. Without quorum, the status proves none. */
export function findLosses(working: readonly Working[], document: StatusDocument): readonly Loss[] {
  if (describeMissingQuorum(document.snapshot) !== null) return [];
  const [up, index] = [upNodeNames(document.snapshot), indexOf(document)];
  // An address may wait for a database that moves with it, and whose return is no cheaper.
  const hasMovedState = working.some(({ id, node }) => {
    const { stateless, addresses } = index.get(id)?.resource ?? { stateless: true };
    return !stateless && addresses === undefined && !isSound(reportOn(node, id, index));
  });
  // A fencing that is under way ends the wait of a blocked service.
  const { pending, manualOnly = [] } = document.snapshot.fencing;
  const isFencing = pending.some(({ node, problem }) => !problem && !manualOnly.includes(node));
  return working.flatMap((one) => lossOf(one, up, index) ?? [])
    .map((loss): Loss =>
      loss.state === "broken" && hasMovedState
        ? { ...loss, state: "unhealthy" }
        : loss.state === "down" && isFencing
        ? { ...loss, state: "changing" }
        : loss
    )
    .sort((one, other) => SEVERITY.indexOf(one.state) - SEVERITY.indexOf(other.state));
}

function lossOf(service: Working, up: ReadonlySet<NodeName>, index: Index): Loss | undefined {
  const found = index.get(service.id);
  if (found === undefined || !isWanted(service.id, index)) return undefined;
  const { unit, resource } = found;
  const needsRole = service.promoted && unit.clone?.promotable &&
    resource.targetRole !== "unpromoted";
  const places = resource.on.filter(({ node, state, busy, promoted }) =>
    up.has(node) && (busy === "start" || (state === "started" && busy !== "stop")) &&
    (!needsRole || promoted)
  );
  const faults = places.map((place) => faultOn(place, service, unit, index));
  if (faults.includes(undefined)) return undefined;
  const isDown = unit.blocked !== null && !unit.resources.some(({ on }) => on.some(isChanging));
  return faults[0] ?? {
    service,
    text: `${unit.name} is not running${unit.blocked === null ? "" : `: ${unit.blocked}`}`,
    state: isDown ? "down" : "changing",
  };
}

function isWanted(id: ResourceId, index: Index): boolean {
  const { unit, resource } = index.get(id) ?? {};
  if (unit === undefined || resource === undefined || unit.lacks !== null) return false;
  // A disabled member also stops those after it.
  return [unit, ...unit.resources.slice(0, unit.resources.indexOf(resource) + 1)]
    .every(({ targetRole }) => targetRole !== "stopped");
}

function faultOn(
  { node, busy }: ResourceStatusOnNode,
  service: Working,
  unit: UnitView,
  index: Index,
): Loss | undefined {
  const isCheap = node !== service.node &&
    unit.resources.every(({ addresses }) => addresses !== undefined);
  const ids = [service.id, ...service.beside.filter((id) => isWanted(id, index))];
  return ids.flatMap((id): Loss | [] => {
    const { state, check } = reportOn(node, id, index) ?? {};
    const loss = (text: string, state: Loss["state"]): Loss => (
      {
        service,
        text,
        state,
        ...(state === "broken" || state === "unhealthy") && { failsOn: node },
      }
    );
    const about = (verb: string): string =>
      `the health check of ${id} ${verb} on ${node} (${check?.name}: ${check?.detail})`;
    if (check?.state === "failing") {
      return loss(
        about("fails"),
        isCheap && allowsReaction(check, "move") ? "broken" : "unhealthy",
      );
    }
    // A change of the configuration has tried the check that it leaves pending.
    const hasStarted = busy === "start" || node !== service.node || check?.isStarting;
    if ((check?.state === "pending" && hasStarted) || check?.isStale) {
      // An address has nothing to start, so its page should work at the first attempt.
      const isAddress = isCheap && id === service.id && check.hasFailed;
      return loss(about("has not passed yet"), isAddress ? "broken" : "untested");
    }
    return state === "started" && busy !== "start"
      ? []
      : loss(`${id} has not started on ${node}`, "changing");
  })[0];
}

/** Describes a start that has failed on the node since the status `before`. */
export function findFailedStart(
  node: NodeName,
  before: StatusDocument,
  now: StatusDocument,
): string | undefined {
  const [earlier, index] = [indexOf(before), indexOf(now)];
  return index.keys().flatMap((id) => {
    const { state, lastFailure: failure } = reportOn(node, id, index) ?? {};
    const isNew = failure?.action === "start" && state !== "started" &&
      failure.wall !== reportOn(node, id, earlier)?.lastFailure?.wall;
    return isNew && !index.get(id)?.unit.clone
      ? [`${id} has failed to start there: ${failure.reason || failure.meaning}`]
      : [];
  }).next().value;
}

/**
 * True while the units or resources start, stop or change their role, which has its own timeout.
 * The retries of a failed stop have no end, nor has the last report of a dead node.
 */
export function isOperating(names: readonly string[], { snapshot }: StatusDocument): boolean {
  const up = upNodeNames(snapshot);
  return snapshot.units.some(({ name, resources }) =>
    resources.some(({ id, on }) =>
      (names.includes(name) || names.includes(id)) &&
      on.some(({ node, state, busy }) =>
        up.has(node) && (busy === "start" || busy === "promote" || busy === "demote" ||
          (busy === "stop" && state !== "stopFailed"))
      )
    )
  );
}

/** No setting helps a resource whose stop has failed. */
export const hasFailedStop = (ids: readonly string[], { snapshot }: StatusDocument): boolean =>
  snapshot.units.some(({ resources }) =>
    resources.some(({ id }) => ids.includes(id)) &&
    resources.some(({ on }) => on.some(({ state }) => state === "stopFailed"))
  );

/**
 * Builds the resource trees of the working set: primitives, groups, and clones with all their
 * instances.
 */
import {
  type ChildResource,
  type Clone,
  createUniformNodeScores,
  enclosingCloneOf,
  type Group,
  type Primitive,
  type ResolvedMetaAttributes,
  resolveMetaAttributes,
  type Resource,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import type {
  SchedulerCloneInput,
  SchedulerGroupInput,
  SchedulerInput,
  SchedulerPrimitiveInput,
  SchedulerResourceInput,
} from "../input.ts";
import {
  type ResourceMetaAttributes,
  type ResourceRole,
  supportsUniqueClones,
} from "../../../model/mod.ts";

type Parent = Group | Clone | null;

/**
 * Unpacks all resources and sorts them by descending priority. Ties keep the configuration order.
 */
export function unpackResources(w: WorkingSet): void {
  for (const input of w.input.resources) w.resources.push(unpackResource(w, input, null));
  w.resources.sort((one, other) => other.priority - one.priority);
}

function unpackResource(w: WorkingSet, input: SchedulerResourceInput, parent: Parent): Resource {
  switch (input.kind) {
    case "primitive":
      return unpackPrimitive(w, input, parent);
    case "group":
      return unpackGroup(w, input, parent);
    case "clone":
      return unpackClone(w, input);
  }
}

export function unpackPrimitive(
  w: WorkingSet,
  input: SchedulerPrimitiveInput,
  parent: Parent,
): Primitive {
  const meta = resolveMetaAttributes(input.meta, parent?.meta ?? null, input.defaults);
  return register(w, {
    ...baseOf(w, input, meta, parent),
    kind: "primitive",
    input,
    facts: new Map(),
    pendingTask: null,
    pendingNode: null,
    recordedAs: null,
    requires: requirementOf(input, meta, w.input),
    partialMigration: null,
    danglingMigrations: [],
    lockedTo: null,
    sortIndex: 0,
  });
}

function unpackGroup(w: WorkingSet, input: SchedulerGroupInput, parent: Parent): Group {
  const meta = resolveMetaAttributes(input.meta, parent?.meta ?? null, input.defaults);
  const group: Group = register(w, {
    ...baseOf(w, input, meta, parent),
    kind: "group",
    input,
    children: [],
    sortIndex: 0,
    ordered: meta.ordered ?? true,
    colocated: meta.colocated,
  });
  for (const member of input.members) group.children.push(unpackPrimitive(w, member, group));
  return group;
}

function unpackClone(w: WorkingSet, input: SchedulerCloneInput): Clone {
  const own = resolveMetaAttributes(input.meta, null, input.defaults);
  const unique = own.globallyUnique && canBeUnique(input.child);
  // Clones default to a stickiness of 1, so that instances do not swap nodes needlessly.
  const meta = { ...own, globallyUnique: unique, stickiness: own.stickiness ?? 1 };
  const cloneMax = meta.cloneMax ?? Math.max(1, w.nodes.length);
  // A clone that is configured as globally unique becomes anonymous if its agent does not support
  // unique instances. It then has at most one instance per node.
  const limit = own.globallyUnique && !unique ? w.nodes.length : Infinity;
  const clone: Clone = register(w, {
    ...baseOf(w, input, meta, null),
    kind: "clone",
    input,
    children: [],
    promotable: meta.promotable,
    ordered: meta.ordered ?? false,
    cloneMax: Math.min(cloneMax, limit),
    cloneNodeMax: unique ? meta.cloneNodeMax : Math.min(1, meta.cloneNodeMax),
    notifications: { start: null, stop: null, promote: null, demote: null },
  });
  // Create one instance even with clone-max = 0, in case the resource is found running somewhere.
  for (let number = 0; number < Math.max(1, clone.cloneMax); number += 1) {
    addCloneInstance(w, clone);
  }
  return clone;
}

/** Adds an instance to a clone. An instance beyond `clone-max` is an orphan, and is stopped. */
export function addCloneInstance(w: WorkingSet, clone: Clone): ChildResource {
  const instance = unpackResource(w, clone.input.child, clone) as ChildResource;
  clone.children.push(instance);
  if (clone.children.length > clone.cloneMax) {
    instance.orphan = true;
    if (instance.kind === "group") { for (const member of instance.children) member.orphan = true; }
  }
  return instance;
}

/**
 * Whether the agents support unique instances. Init scripts and systemd units cannot distinguish
 * two instances on one node.
 */
const canBeUnique = (child: SchedulerPrimitiveInput | SchedulerGroupInput): boolean =>
  child.kind === "group"
    ? child.members.every(canBeUnique)
    : supportsUniqueClones(child.agent.class);

/**
 * Returns true if the enclosing clone is configured as `globally-unique` but is treated as
 * anonymous, because its agents do not support unique instances.
 */
function isForcedAnonymous(parent: Parent): boolean {
  const clone = parent?.kind === "group" ? parent.parent : parent;
  if (clone?.kind !== "clone" || clone.unique) return false;
  const { meta, defaults } = clone.input;
  return meta.globallyUnique ?? defaults.globallyUnique ?? false;
}

/** The `:N` suffix for a clone instance or a member of a cloned group. Empty outside of clones. */
const numberIn = (parent: Parent): string =>
  parent?.kind === "clone"
    ? `:${parent.children.length}`
    : parent?.id.slice(parent.baseId.length) ?? "";

function baseOf(
  w: WorkingSet,
  input: SchedulerResourceInput,
  meta: ResolvedMetaAttributes,
  parent: Parent,
) {
  const { options } = w.input;
  const maintenance = options.maintenanceMode || meta.maintenance;
  const size = w.nodes.length;
  const allowed = createUniformNodeScores(size, SCORE_NOT_ALLOWED);
  if (options.symmetric) {
    for (const node of w.nodes) allowed.scores[node.index] = node.input.score;
  }
  const number = numberIn(parent);
  return {
    id: `${input.id}${number}`,
    baseId: input.id,
    index: w.byId.size,
    parent,
    meta,
    priority: meta.priority,
    stickiness: meta.stickiness ?? 0,
    managed: meta.managed && !maintenance,
    blocked: false,
    failed: false,
    failureIgnored: false,
    orphan: false,
    unique: number !== ""
      ? meta.globallyUnique && !isForcedAnonymous(parent)
      : input.kind !== "clone" || meta.globallyUnique,
    notify: meta.notify,
    maintenance,
    unassigned: true,
    assigning: false,
    startPending: false,
    stopping: false,
    restarting: false,
    reload: false,
    role: "stopped" as ResourceRole,
    nextRole: roleForcedByTargetRole(meta, parent) ?? "unknown" as ResourceRole,
    nextRoleBecause: null,
    runningOn: [],
    known: new Uint8Array(size),
    allowed,
    assignedTo: null,
    locations: [],
    thisWith: [],
    withThis: [],
    actions: [],
    tickets: [],
    discovery: undefined,
    parts: null,
  };
}

/** The role to which `target-role` limits the resource, or null if there is no limit. */
export function roleForcedByTargetRole(
  meta: ResourceMetaAttributes,
  parent: Parent,
): ResourceRole | null {
  switch (meta.targetRole) {
    case undefined:
    case "started":
    case "promoted":
      return null;
    case "stopped":
      return "stopped";
    case "unpromoted":
      return isPromotable(meta, parent) ? "unpromoted" : null;
  }
}

function isPromotable(meta: ResourceMetaAttributes, parent: Parent): boolean {
  const clone = parent === null ? null : enclosingCloneOf(parent);
  return clone?.promotable ?? meta.promotable ?? false;
}

/**
 * Returns the effective value of a resource's `requires` meta attribute. Source: Pacemaker
 * Explained.
 */
function requirementOf(
  input: SchedulerPrimitiveInput,
  { requires }: ResolvedMetaAttributes,
  { options }: SchedulerInput,
): Primitive["requires"] {
  const device = input.agent.class === "stonith";
  const wanted = requires ?? defaultRequirement(device, options);
  if (wanted === "unfencing" && (device || !options.fencingEnabled)) return "quorum";
  return wanted;
}

function defaultRequirement(
  device: boolean,
  { fencingEnabled, noQuorumPolicy, unfencing }: SchedulerInput["options"],
): Primitive["requires"] {
  if (device) return "quorum";
  if (fencingEnabled) return unfencing ? "unfencing" : "fencing";
  return noQuorumPolicy === "ignore" ? "nothing" : "quorum";
}

function register<One extends Resource>(w: WorkingSet, resource: One): One {
  w.byId.set(resource.id, resource);
  return resource;
}

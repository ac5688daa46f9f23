/**
 * Where a resource is, is to be, or may be looked for, and in what role; also of groups, clones.
 */
import { type Discovery, type Location, rank, type Resource } from "./resource.ts";
import type { SchedulerNode } from "./node.ts";
import type { Role } from "../../../model/mod.ts";
import { needsFencing } from "./requirement.ts";

/** The node where the whole resource is (`now`) or is to be (`next`). null: none, or several. */
export function placeOf(resource: Resource, when: "now" | "next"): SchedulerNode | null {
  const found = onlyPlace(resource, when);
  return found === "several" ? null : found;
}

function onlyPlace(resource: Resource, when: "now" | "next"): SchedulerNode | "several" | null {
  if (resource.kind === "primitive") {
    if (when === "next") return resource.assignedTo;
    return resource.runningOn.length > 1 ? "several" : resource.runningOn[0] ?? null;
  }
  let only: SchedulerNode | null = null;
  for (const child of resource.children) {
    const place = onlyPlace(child, when);
    if (place === "several") return "several";
    if (place === null || place === only) continue;
    if (only !== null) return "several";
    only = place;
  }
  return only;
}

/** The highest role that any part of it has (`now`) or is to have (`next`). */
export function roleOf(resource: Resource, when: "now" | "next"): Role {
  if (resource.kind === "primitive") return when === "now" ? resource.role : resource.nextRole;
  let highest: Role = "unknown";
  for (const child of resource.children) {
    const role = roleOf(child, when);
    if (rank(role) > rank(highest)) highest = role;
  }
  return highest;
}

/** Whether any part of it is blocked. */
export const isBlocked = (resource: Resource): boolean =>
  resource.blocked || (resource.kind !== "primitive" && resource.children.some(isBlocked));

/**
 * Of several nodes where it is active, the one that counts: the source of a live migration; else,
 * if fencing is not waited for, the first that is online and clean; else the first. null: it is
 * active nowhere. Source: pe__find_active_on.
 */
export function activeNode(resource: Resource): SchedulerNode | null {
  const { runningOn } = resource;
  const [first = null] = runningOn;
  if (runningOn.length <= 1) return first;
  const source = resource.kind === "primitive" ? resource.partialMigration?.source : undefined;
  if (source !== undefined) return runningOn.includes(source) ? source : first;
  if (waitsForFencing(resource)) return first;
  return runningOn.find(({ online, unclean }) => online && !unclean) ?? first;
}

/** A group or clone goes by its own `requires`, or else by its first member. */
function waitsForFencing(resource: Resource): boolean {
  if (resource.kind === "primitive") return needsFencing(resource);
  const { requires } = resource.meta;
  if (requires !== undefined) return requires === "fencing" || requires === "unfencing";
  const [child] = resource.children;
  return child !== undefined && waitsForFencing(child);
}

type Mode = Location["discovery"];

/**
 * Where constraints let it be looked for (resource-discovery), those of its group and clone
 * included. null: none says anything. It is first asked for when locations are applied: those for a
 * role count by the role that is wanted then.
 */
export function discoveryOf(resource: Resource): Discovery | null {
  if (resource.discovery === undefined) resource.discovery = collect(resource);
  return resource.discovery;
}

const STRENGTH: Readonly<Record<Mode, number>> = { always: 0, never: 1, exclusive: 2 };

function collect(resource: Resource): Discovery | null {
  const modes = new Map<number, Mode>();
  let exclusive = false;
  for (let one: Resource | null = resource; one !== null; one = one.parent) {
    for (const { discovery, role, scores } of one.locations) {
      if (discovery === "always") continue;
      if (discovery === "exclusive") exclusive = true;
      if (role !== null && role !== resource.nextRole) continue;
      for (const node of scores.keys()) {
        const before = modes.get(node) ?? "always";
        if (STRENGTH[before] < STRENGTH[discovery]) modes.set(node, discovery);
      }
    }
  }
  return modes.size === 0 && !exclusive ? null : { exclusive, modes };
}

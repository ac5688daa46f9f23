/**
 * Resolves meta attributes. The precedence is: the resource, its parent, the resource defaults,
 * Pacemaker's defaults.
 */
import { INFINITY, type ResourceMeta } from "../../../model/mod.ts";

/** Attributes that have no fixed default, because it depends on the context. */
type Open = "targetRole" | "requires" | "stickiness" | "cloneMax" | "ordered";

export type Meta =
  & Readonly<Required<Omit<ResourceMeta, Open>>>
  & Readonly<Pick<ResourceMeta, Open>>;

const DEFAULTS: Meta = {
  priority: 0,
  critical: true,
  colocated: true,
  managed: true,
  maintenance: false,
  migrationThreshold: INFINITY,
  failureTimeout: 0,
  multipleActive: "stop_start",
  restartType: "ignore",
  allowMigrate: false,
  allowUnhealthyNodes: false,
  cloneNodeMax: 1,
  cloneMin: 0,
  globallyUnique: false,
  notify: false,
  interleave: false,
  promotable: false,
  promotedMax: 1,
  promotedNodeMax: 1,
};

/** `inherited` is the parent's resolved meta attributes, which already include its defaults. */
export const resolveMeta = (
  own: ResourceMeta,
  inherited: ResourceMeta | null,
  defaults: ResourceMeta,
): Meta => ({ ...DEFAULTS, ...defaults, ...inherited, ...own });

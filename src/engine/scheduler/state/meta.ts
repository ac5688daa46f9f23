/** Meta attributes with all defaults: own ones, the parent's, the cluster's, Pacemaker's. */
import { INFINITY, type ResourceMeta } from "../../../model/mod.ts";

/** Attributes whose default depends on more than the resource. */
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

/** `inherited`: the parent's, with the parent's defaults already filled in. */
export const resolveMeta = (
  own: ResourceMeta,
  inherited: ResourceMeta | null,
  defaults: ResourceMeta,
): Meta => ({ ...DEFAULTS, ...defaults, ...inherited, ...own });

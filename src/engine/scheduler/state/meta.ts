/**
 * Resolves meta attributes. The precedence is: the resource, its parent, the resource defaults,
 * Pacemaker's defaults.
 */
import { INFINITY, type ResourceMetaAttributes } from "../../../model/mod.ts";

/**
 * The meta attributes that have no fixed default. Their default depends on the kind of resource or
 * on the cluster.
 */
type ContextDependent =
  | "targetRole"
  | "requires"
  | "stickiness"
  | "cloneMax"
  | "ordered"
  | "promoteOutdated";

export type ResolvedMetaAttributes =
  & Readonly<Required<Omit<ResourceMetaAttributes, ContextDependent>>>
  & Readonly<Pick<ResourceMetaAttributes, ContextDependent>>;

const DEFAULTS: ResolvedMetaAttributes = {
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

/**
 * Merges a resource's meta attributes. From highest to lowest precedence, the sources are: the
 * resource, its parent, the configured defaults, and Pacemaker's defaults.
 */
export const resolveMetaAttributes = (
  own: ResourceMetaAttributes,
  inherited: ResourceMetaAttributes | null,
  defaults: ResourceMetaAttributes,
): ResolvedMetaAttributes => ({ ...DEFAULTS, ...defaults, ...inherited, ...own });

/** Administrators' runtime overrides of the configuration, which last until they are undone. */
import * as v from "valibot";
import type { ResourceMetaAttributes } from "../config/resource_options.ts";
import { type Infer, nameKeyedRecordSchema } from "../schema.ts";

export const TARGET_ROLE_SCHEMA = v.picklist(["started", "stopped"]);

/** The overrides, keyed by the name of a resource, group or clone. */
export const RUNTIME_RESOURCE_OVERRIDES_SCHEMA = v.object({
  targetRoles: nameKeyedRecordSchema(TARGET_ROLE_SCHEMA),
  managed: nameKeyedRecordSchema(v.boolean()),
  /**
   * The resources, groups and clones that must stop now, and start again as soon as they have
   * stopped.
   */
  restarting: v.array(v.string()),
  /** Cluster-wide maintenance mode, or null to use the configuration. */
  maintenance: v.nullable(v.boolean()),
});
export interface RuntimeResourceOverrides extends Infer<typeof RUNTIME_RESOURCE_OVERRIDES_SCHEMA> {}

export const NO_RUNTIME_RESOURCE_OVERRIDES: RuntimeResourceOverrides = {
  targetRoles: {},
  managed: {},
  restarting: [],
  maintenance: null,
};

/**
 * Returns a resource's meta attributes with the runtime settings applied, such as those from `hb
 * stop`. If its group or clone is stopped or unmanaged, so is the resource, regardless of its own
 * settings.
 *
 * @param names the name of the resource, followed by those of its group and clone, innermost first.
 */
export function applyRuntimeMetaOverrides(
  meta: ResourceMetaAttributes,
  names: readonly string[],
  { targetRoles, managed, restarting }: RuntimeResourceOverrides,
): ResourceMetaAttributes {
  const [own = ""] = names;
  const stopped = names.some((name) =>
    targetRoles[name] === "stopped" || restarting.includes(name)
  );
  const unmanaged = names.some((name) => managed[name] === false);
  const role = stopped ? "stopped" : targetRoles[own];
  const isManaged = unmanaged ? false : managed[own];
  return {
    ...meta,
    ...role === undefined ? {} : { targetRole: role },
    ...isManaged === undefined ? {} : { managed: isManaged },
  };
}

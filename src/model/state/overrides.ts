/** What operators want of resources until they take it back, over what the configuration says of them. */
import * as v from "valibot";
import type { ResourceMeta } from "../config/resource_options.ts";
import { byName, type Read } from "../schema.ts";

export const TARGET_ROLE = v.picklist(["started", "stopped"]);

/** By the names of resources, groups and clones. */
export const OPERATOR_WISHES = v.object({
  targetRoles: byName(TARGET_ROLE),
  managed: byName(v.boolean()),
  /** To be stopped now, and to run again as soon as they are. */
  restarting: v.array(v.string()),
  /** Of the whole cluster; null: as configured. */
  maintenance: v.nullable(v.boolean()),
});
export interface Overrides extends Read<typeof OPERATOR_WISHES> {}

export const NO_WISHES: Overrides = {
  targetRoles: {},
  managed: {},
  restarting: [],
  maintenance: null,
};

/**
 * `meta`, which the configuration says of `names[0]`, with operators' wishes over it; what it is in
 * follows, the innermost first. What stops or leaves alone a group or clone does so with all in it,
 * whatever that says itself.
 */
export function wishedMeta(
  meta: ResourceMeta,
  names: readonly string[],
  { targetRoles, managed, restarting }: Overrides,
): ResourceMeta {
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

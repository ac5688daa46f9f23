/** Relates this node's orphans, which are no longer configured, to its configured resources. */
import {
  findRenames,
  formatAgentRef,
  isVirtualIp,
  type Rename,
  type ResourceConfig,
  type ResourceId,
} from "../../model/mod.ts";
import {
  type ExecutorResourceState,
  haveSameAgentAndParams,
  pendingActionOf,
} from "./resource_record.ts";

type Records = readonly ExecutorResourceState[];

const orphansIn = (records: Records): readonly ResourceConfig[] =>
  records.flatMap(({ id, config, runningAs }) =>
    config === null && runningAs ? { ...runningAs, id } : []
  );

/**
 * Finds the orphans whose service a probe has just found running as `adopted`. An edited virtual IP
 * is not adopted, because the daemon tracks addresses by name and restores a missing one.
 */
export function findFormerNames(
  adopted: ResourceConfig,
  records: Records,
): Rename & { readonly orphans: Records } | null {
  const idle = records.filter((record) =>
    record.config === null && record.state !== "stopFailed" &&
    (pendingActionOf(record) ?? "probe") === "probe"
  );
  if (idle.length === 0) return null;
  const unprobed = records.flatMap(({ config, state, runningAs }) =>
    state === "unknown" && runningAs === null ? config ?? [] : []
  );
  // Pairing all resources is quadratic, so it runs only if the closest orphan is no exact match.
  const [closest] = findRenames(orphansIn(idle), [adopted]);
  const rename = closest?.isEdited
    ? findRenames(orphansIn(idle), [adopted, ...unprobed]).find(({ to }) => to === adopted)
    : closest;
  if (rename === undefined || (rename.isEdited && isVirtualIp(adopted.agent))) return null;
  const orphans = idle.filter(({ id, runningAs }) =>
    rename.isEdited
      ? id === rename.from.id
      : runningAs && haveSameAgentAndParams(runningAs, adopted)
  );
  return { ...rename, orphans };
}

/** The resources that are neither in `ids` nor the successor of an orphan in `ids`. */
export function unrelatedResources(
  ids: ReadonlySet<ResourceId>,
  records: Records,
): readonly ResourceId[] {
  const others = records.filter(({ id }) => !ids.has(id));
  const orphans = orphansIn(records.filter(({ id }) => ids.has(id)));
  const inactive = others.flatMap(({ config, runningAs }) =>
    runningAs === null ? config ?? [] : []
  );
  const renames = orphans.length === 0 ? [] : findRenames(orphans, inactive);
  return others.map(({ id }) => id).filter((id) => renames.every(({ to }) => to.id !== id));
}

/**
 * True if this resource uses the same agent as `removed`. Stopping `removed` may then have stopped
 * this resource's service too. Virtual IPs are excluded, because hb watches their addresses
 * directly.
 */
export const sharesAgentWithRemovedResource = (
  { runningAs }: ExecutorResourceState,
  removed: ResourceConfig,
): boolean =>
  runningAs !== null && !isVirtualIp(removed.agent) &&
  formatAgentRef(runningAs.agent) === formatAgentRef(removed.agent);

/**
 * Decides whether a node's changed report requires a new plan. No new plan is needed if the report
 * only shows that a planned action has begun, because the last plan accounts for that.
 */
import type {
  DispatchedActionName,
  NodeName,
  ResourceId,
  ResourceReport,
} from "../../model/mod.ts";
import { invalidatesPlan } from "../scheduler/mod.ts";
import type { NodeStateWithoutDcOrders } from "./cluster_state.ts";

interface Known extends Pick<NodeStateWithoutDcOrders, "version" | "resources"> {
  readonly revision: number;
}

export class ReplanNeedDetector {
  readonly #known = new Map<NodeName, Known>();

  /**
   * Returns a version number for the node's resource states. It increases only for changes that
   * affect planning.
   */
  revisionOf(
    { name, version, resources }: NodeStateWithoutDcOrders,
    ordered: ReadonlyMap<ResourceId, DispatchedActionName>,
  ): number {
    const known = this.#known.get(name);
    if (known?.version === version && (known.resources === null) === (resources === null)) {
      return known.revision;
    }
    const hasChanged = !known?.resources || resources === null ||
      hasRelevantChange(known.resources, resources, ordered);
    const revision = (known?.revision ?? 0) + (hasChanged ? 1 : 0);
    this.#known.set(name, { version, resources, revision });
    return revision;
  }
}

type Resources = Readonly<Record<ResourceId, ResourceReport>>;

function hasRelevantChange(
  before: Resources,
  now: Resources,
  ordered: ReadonlyMap<ResourceId, DispatchedActionName>,
): boolean {
  const ids = Object.keys(now) as ResourceId[];
  return ids.length !== Object.keys(before).length || ids.some((id) => {
    const [old, one] = [before[id], now[id]];
    if (old === undefined || one === undefined) return true;
    const begun = ordered.get(id);
    const hasBegun = begun !== undefined && one.busy === begun &&
      one.instruction?.finished === false;
    return old !== one && invalidatesPlan(old, one, hasBegun);
  });
}

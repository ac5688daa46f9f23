/**
 * Decides whether a changed report requires a new plan. The start of an ordered operation does not,
 * because the plan that ordered it already accounts for it.
 */
import type { NodeName, OrderAction, ResourceId, ResourceReport } from "../../model/mod.ts";
import type { SeenNode } from "./cluster_state.ts";

interface Known extends Pick<SeenNode, "version" | "resources"> {
  readonly revision: number;
}

export class SeenResources {
  readonly #known = new Map<NodeName, Known>();

  /**
   * A counter that increases whenever the node's resources change in a way that affects planning.
   */
  revisionOf(
    { name, version, resources }: SeenNode,
    ordered: ReadonlyMap<ResourceId, OrderAction>,
  ): number {
    const known = this.#known.get(name);
    if (known?.version === version && (known.resources === null) === (resources === null)) {
      return known.revision;
    }
    const isNews = !known?.resources || resources === null ||
      hasNews(known.resources, resources, ordered);
    const revision = (known?.revision ?? 0) + (isNews ? 1 : 0);
    this.#known.set(name, { version, resources, revision });
    return revision;
  }
}

type Resources = Readonly<Record<ResourceId, ResourceReport>>;

function hasNews(
  before: Resources,
  now: Resources,
  ordered: ReadonlyMap<ResourceId, OrderAction>,
): boolean {
  const ids = Object.keys(now) as ResourceId[];
  return ids.length !== Object.keys(before).length || ids.some((id) => {
    const [old, one] = [before[id], now[id]];
    if (old === undefined || one === undefined) return true;
    const begun = ordered.get(id);
    const hasBegun = begun !== undefined && one.busy === begun &&
      one.instruction?.finished === false;
    return old !== one && !isSame(old, one, hasBegun ? BEGINNING : NOT_PLANNED);
  });
}

/** Fields that no plan depends on. */
const TOLD = ["startedFor", "history", "remark"] as const;
const NOT_PLANNED: ReadonlySet<string> = new Set(TOLD);
/** The fields to ignore when an ordered operation has just begun. */
const BEGINNING: ReadonlySet<string> = new Set([
  ...TOLD,
  "busy",
  "instruction",
  "definition",
  "reloadsTo",
]);

const isSame = (one: ResourceReport, other: ResourceReport, but: ReadonlySet<string>): boolean =>
  (Object.keys(other) as (keyof ResourceReport)[]).every((key) =>
    but.has(key) || one[key] === other[key] ||
    JSON.stringify(one[key]) === JSON.stringify(other[key])
  );

/**
 * Propagates the flags `optional` and `runnable` along the action graph's edges until nothing
 * changes any more.
 */
import type {
  GraphAction,
  OutgoingEdge,
  Resource,
  SchedulerNode,
  WorkingSet,
} from "../state/mod.ts";
import { ACTION_FLAG_BITS, actionFlagsAsBitmask, effectiveActionFlags } from "../graph/mod.ts";

/**
 * Bit flags that show which action of an ordering has changed: the earlier action (`first`) or the
 * later action (`then`).
 */
export const ORDERING_SIDE_CHANGED_BITS = { nothing: 0, first: 1, then: 2 } as const;

/**
 * The maximum recursion depth of `update`. Deeper updates are queued until the outermost call ends.
 */
const MAX_UPDATE_DEPTH = 150;

/**
 * A cache entry with the flags of a group's or clone's action. `state` is the value that `stateOf`
 * returned for the action when the entry was stored. The entry is valid until that value changes.
 */
interface CachedFlags {
  readonly node: SchedulerNode | null;
  readonly state: number;
  readonly flags: number;
}

/**
 * Propagates the flags `optional` and `runnable` through the action graph. To save work, it
 * evaluates an ordering again only if one of the ordering's two actions has changed. It detects
 * this by counting each action's flag changes.
 */
export class ActionFlagPropagator {
  /** A logical clock: the total number of flag changes. */
  clock = 0;
  /** The number of flag changes of each action, by action id. */
  readonly #actions: Uint32Array;
  /** The number of flag changes within each group or clone, by resource index. */
  readonly #resources: Uint32Array;
  /**
   * Lets `update` skip an action if no flag has changed since the action was last evaluated. For
   * each action id, it stores the total number of flag changes (`clock`) at the last evaluation
   * that changed nothing.
   */
  readonly #settled: Float64Array;
  readonly #wholeFlags = new Map<GraphAction, CachedFlags>();
  readonly #nodeFlags = new Map<GraphAction, CachedFlags>();
  readonly #later: GraphAction[] = [];
  #depth = 0;
  readonly #scan: (settling: ActionFlagPropagator, action: GraphAction) => void;

  constructor(
    readonly working: WorkingSet,
    scan: (settling: ActionFlagPropagator, action: GraphAction) => void,
  ) {
    this.#scan = scan;
    this.#actions = new Uint32Array(working.actions.length);
    let resources = 0;
    for (const { index } of working.byId.values()) resources = Math.max(resources, index + 1);
    this.#resources = new Uint32Array(resources);
    this.#settled = new Float64Array(working.actions.length).fill(-1);
  }

  /**
   * Records that an action's flags have changed, which invalidates cached results. It must be
   * called after every such change.
   */
  readonly touch = (action: GraphAction): void => {
    this.clock += 1;
    this.#actions[action.id]! += 1;
    let container: Resource | null = action.resource;
    if (container?.kind === "primitive") container = container.parent;
    for (; container !== null; container = container.parent) this.#resources[container.index]! += 1;
  };

  /**
   * Returns a version number for the action's flags. It increases when the flags change. For a
   * group or clone, it also increases when the flags of a member's action change.
   */
  stateOf(action: GraphAction): number {
    const own = this.#actions[action.id] as number;
    const { resource } = action;
    if (resource === null || resource.kind === "primitive") return own;
    return own + (this.#resources[resource.index] as number);
  }

  /**
   * Returns the action's flags, such as `optional` and `runnable`. For groups and clones, the
   * result is cached.
   */
  flagsOf(action: GraphAction, node: SchedulerNode | null): number {
    if (action.resource === null || action.resource.kind === "primitive") {
      return actionFlagsAsBitmask(action);
    }
    const known = node === null ? this.#wholeFlags : this.#nodeFlags;
    const last = known.get(action);
    if (last !== undefined && last.node === node && last.state === this.stateOf(action)) {
      return last.flags;
    }
    const flags = effectiveActionFlags(action, node, this.touch);
    known.set(action, { node, flags, state: this.stateOf(action) });
    return flags;
  }

  /**
   * Returns the flags of `action` for evaluating an ordering whose other action runs on `node`. For
   * a clone, the flags are specific to that node, except that `runnable` is set if the action can
   * run on any node.
   */
  flagsForOrdering(action: GraphAction, node: SchedulerNode | null): number {
    const flags = this.flagsOf(action, null);
    if (node === null || action.resource?.kind !== "clone") return flags;
    return this.flagsOf(action, node) | (flags & ACTION_FLAG_BITS.runnable);
  }

  /** Evaluates all orderings that end at this action, and propagates the resulting changes. */
  update(action: GraphAction): void {
    if (this.#settled[action.id] === this.clock) return;
    if (this.#depth >= MAX_UPDATE_DEPTH) {
      this.#later.push(action);
      return;
    }
    this.#depth += 1;
    const before = this.clock;
    this.#scan(this, action);
    if (this.clock === before) this.#settled[action.id] = before;
    this.#depth -= 1;
    if (this.#depth > 0) return;
    for (let next = this.#later.pop(); next !== undefined; next = this.#later.pop()) {
      this.update(next);
    }
  }

  /** Updates every action that is ordered directly after this one. */
  updateAfter(action: GraphAction): void {
    for (let index = action.after.length - 1; index >= 0; index -= 1) {
      this.update((action.after[index] as OutgoingEdge).action);
    }
  }
}

/** Settling: flags follow from each other along the edges, until none changes any more. */
import type { Follower, GraphAction, Resource, SchedulerNode, WorkingSet } from "../state/mod.ts";
import { actionFlags, FLAG, ownFlags } from "../graph/mod.ts";

/** Which of an ordering's two actions has changed. */
export const CHANGED = { nothing: 0, first: 1, then: 2 } as const;

/** How deep one change may call for the next. Deeper ones wait until the outermost is done. */
const DEEPEST = 150;

/** The flags of a group's or clone's action, for a node, and the state in which they were found. */
interface KnownFlags {
  readonly node: SchedulerNode | null;
  readonly state: number;
  readonly flags: number;
}

/**
 * Counts every change of an action's flags. So an ordering between two actions that have not
 * changed is not looked at again.
 */
export class Settling {
  /** The count of all changes. */
  clock = 0;
  /** By action: how often it has changed. */
  readonly #actions: Uint32Array;
  /** By group or clone: how often an action of its members has changed. */
  readonly #resources: Uint32Array;
  /** By action: the clock when all its orderings agreed. */
  readonly #settled: Float64Array;
  readonly #wholeFlags = new Map<GraphAction, KnownFlags>();
  readonly #nodeFlags = new Map<GraphAction, KnownFlags>();
  readonly #later: GraphAction[] = [];
  #depth = 0;
  readonly #scan: (settling: Settling, action: GraphAction) => void;

  constructor(
    readonly working: WorkingSet,
    scan: (settling: Settling, action: GraphAction) => void,
  ) {
    this.#scan = scan;
    this.#actions = new Uint32Array(working.actions.length);
    let resources = 0;
    for (const { index } of working.byId.values()) resources = Math.max(resources, index + 1);
    this.#resources = new Uint32Array(resources);
    this.#settled = new Float64Array(working.actions.length).fill(-1);
  }

  /** To be called after every change of a flag. */
  readonly touch = (action: GraphAction): void => {
    this.clock += 1;
    this.#actions[action.id]! += 1;
    let container: Resource | null = action.resource;
    if (container?.kind === "primitive") container = container.parent;
    for (; container !== null; container = container.parent) this.#resources[container.index]! += 1;
  };

  /** A number that changes whenever something changes that the action's flags depend on. */
  stateOf(action: GraphAction): number {
    const own = this.#actions[action.id] as number;
    const { resource } = action;
    if (resource === null || resource.kind === "primitive") return own;
    return own + (this.#resources[resource.index] as number);
  }

  /** The flags of an action; see `actionFlags`. */
  flagsOf(action: GraphAction, node: SchedulerNode | null): number {
    if (action.resource === null || action.resource.kind === "primitive") return ownFlags(action);
    const known = node === null ? this.#wholeFlags : this.#nodeFlags;
    const last = known.get(action);
    if (last !== undefined && last.node === node && last.state === this.stateOf(action)) {
      return last.flags;
    }
    const flags = actionFlags(action, node, this.touch);
    known.set(action, { node, flags, state: this.stateOf(action) });
    return flags;
  }

  /**
   * The flags of an action for an ordering whose other action is on `node`. A clone that can do it
   * anywhere is not held up by one node.
   */
  flagsForOrdering(action: GraphAction, node: SchedulerNode | null): number {
    const flags = this.flagsOf(action, null);
    if (node === null || action.resource?.kind !== "clone") return flags;
    return this.flagsOf(action, node) | (flags & FLAG.runnable);
  }

  /** Looks at all orderings that end at this action, and follows up all changes. */
  update(action: GraphAction): void {
    if (this.#settled[action.id] === this.clock) return;
    if (this.#depth >= DEEPEST) {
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

  /** Does the same for all actions after this one. */
  updateAfter(action: GraphAction): void {
    for (let index = action.after.length - 1; index >= 0; index -= 1) {
      this.update((action.after[index] as Follower).action);
    }
  }
}

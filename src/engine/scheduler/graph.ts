/** The steps of a plan while it is built, and their order. */
import type { DispatchedActionName, NodeName } from "../../model/mod.ts";
import type { Reason } from "./problem.ts";
import type { Copy, Direction } from "./terms.ts";

export interface Draft {
  readonly task: DispatchedActionName;
  readonly copy: Copy;
  readonly reason: Reason;
  readonly isUnderWay: boolean;
  meta: Readonly<Record<string, string>>;
  /** The earlier steps. True marks those that it needs, and false those that only go first. */
  readonly after: Map<Draft, boolean>;
  /** Sets of steps of which `count` must be in the plan, in any order. */
  readonly needs: { readonly of: readonly Draft[]; readonly count: number }[];
  readonly fences: Set<NodeName>;
}

/** The first and the last step that take a copy down or up. They differ in a live migration. */
export interface Passage {
  readonly first: Draft;
  readonly last: Draft;
}

export interface Drafts extends Readonly<Record<Direction, ReadonlyMap<Copy, Passage>>> {
  readonly all: readonly Draft[];
}

export const draftOf = (
  task: DispatchedActionName,
  copy: Copy,
  reason: Reason,
  isUnderWay = false,
): Draft => (
  { task, copy, reason, isUnderWay, meta: {}, after: new Map(), needs: [], fences: new Set() }
);

export function link(first: Draft | undefined, then: Draft, isNeeded: boolean): void {
  // Nothing can precede a step that has begun.
  if (first === undefined || first === then || then.isUnderWay) return;
  then.after.set(first, isNeeded || then.after.get(first) === true);
}

export const isMigration = ({ task }: Draft): boolean =>
  task === "migrate_to" || task === "migrate_from";

/**
 * Sorts the steps so that each follows its predecessors. A link that is not needed gives way where
 * it would close a cycle. Returns the first cycle that has no such link.
 */
export function inRunOrder(
  drafts: readonly Draft[],
): { readonly order: readonly Draft[] } | { readonly cycle: readonly Draft[] } {
  const done = new Set<Draft>();
  for (const root of drafts) {
    // The path to the step that is being visited. Each waits for the next.
    const path = [{ step: root, rest: root.after.keys() }];
    const onPath = new Set([root]);
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const { value: first } = top.rest.next();
      if (first === undefined) {
        done.add(top.step);
        onPath.delete(top.step);
        path.pop();
      } else if (onPath.has(first)) {
        const from = path.findIndex(({ step }) => step === first);
        const cycle = path.slice(from).map(({ step }) => step);
        const weak = cycle.findLastIndex((step, at) => !step.after.get(cycle[at + 1] ?? first));
        if (weak < 0) return { cycle };
        cycle[weak]?.after.delete(cycle[weak + 1] ?? first);
        for (const { step } of path.splice(from + weak + 1)) onPath.delete(step);
      } else if (!done.has(first)) {
        path.push({ step: first, rest: first.after.keys() });
        onPath.add(first);
      }
    }
  }
  return { order: [...done] };
}

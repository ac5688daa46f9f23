/**
 * The rule for availability: a working copy goes down for a preference, a rank or a health check
 * only if the same plan replaces it, and replaces the dependents that go down with it.
 *
 * Omitting the stop would not suffice, because other services have followed the move. The copy is
 * spared instead, and placement runs again. Sparing loses against every ban, so a stop that has
 * another cause remains.
 */
import type { Change } from "./change.ts";
import type { Draft, Drafts } from "./graph.ts";
import type { Wait } from "./problem.ts";
import { type Copy, isWorking, peersOf } from "./terms.ts";
import type { Waits } from "./waits.ts";

export function copiesToSpare(
  change: Change,
  drafts: Drafts,
  order: readonly Draft[],
  waits: Waits,
): ReadonlyMap<Copy, Wait | null> {
  const successorsOf = (copy: Copy): readonly Copy[] =>
    change.up.has(copy) ? [copy] : (copy.service.roleOf ? copy.service.copies : peersOf(copy))
      .filter((one) => change.up.has(one) && !change.down.has(one));
  /** The wait that leaves the copy without a successor. */
  const gapAfter = (copy: Copy): Wait | undefined => {
    const all = successorsOf(copy).map((one) => waits.get(drafts.up.get(one)?.first as Draft));
    return all.every(Boolean) ? all[0] ?? undefined : undefined;
  };
  /** The wait of the support for whose start the copy would restart. */
  const delayOfCause = (copy: Copy): Wait | undefined => {
    const cause = change.causes.get(copy);
    const start = cause?.isUp === false ? drafts.up.get(cause)?.first : undefined;
    return start && (waits.get(start) ?? undefined);
  };
  const cannotRestart = (copy: Copy): boolean =>
    copy.service.roleOf === null && successorsOf(copy).every(({ seen }) => seen.isUnready);

  const spared = new Map<Copy, Wait | null>();
  const gaps = new Map<Draft, Wait>();
  const doomed = new Set<Draft>();
  for (const step of order) {
    const { copy } = step;
    if (drafts.down.get(copy)?.first !== step) continue;
    const before = [...step.after].filter(([, isNeeded]) => isNeeded).map(([first]) => first);
    const gap = (isWorking(copy) ? gapAfter(copy) ?? delayOfCause(copy) : undefined) ??
      before.map((first) => gaps.get(first)).find(Boolean);
    if (gap !== undefined) gaps.set(step, gap);
    if ((isWorking(copy) && cannotRestart(copy)) || before.some((one) => doomed.has(one))) {
      doomed.add(step);
    }
    if (!isWorking(copy) || copy.banned !== null) continue;
    if (gap !== undefined) spared.set(copy, gap);
    else if (copy.seen.ailment && change.up.has(copy)) {
      if (doomed.has(step) || isLastToServe(copy, change)) spared.set(copy, null);
    }
  }
  return spared;
}

/** Instances that all fail their checks restart in turn. Only the plan shows whose turn it is. */
function isLastToServe(copy: Copy, { up }: Change): boolean {
  const others = peersOf(copy).filter((one) => one !== copy);
  return !others.some(({ seen }) => seen.check === "passing") &&
    others.some((one) => !one.isUp && up.has(one));
}

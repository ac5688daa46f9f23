/**
 * A resource with `overlap = true` may run on two nodes while its group moves. A service that starts
 * slowly is then ready on the new node before the virtual IP arrives:
 *
 *     n1   vip, nginx ─────────────────── vip stops ──────────── nginx stops
 *     n2                nginx starts ─────────────── vip starts
 *
 * Its start is early, and its stop is late. If the early start fails, the old node still serves.
 */
import type { Change } from "./change.ts";
import { type Draft, type Drafts, link } from "./graph.ts";
import { type Copy, type Direction, isWorking } from "./terms.ts";

export interface Overlap {
  /** True if the step of `then` does not wait for that of `first`, despite their group's order. */
  readonly skips: (first: Copy, firstGoes: Direction, then: Copy, thenGoes: Direction) => boolean;
  /** Puts the early starts before the rest of the move, and the late stops after it. */
  readonly link: (drafts: Drafts) => void;
}

export function overlapsIn({ up, down }: Change): Overlap {
  const [early, late] = [new Set<Copy>(), new Set<Copy>()];
  const units = Map.groupBy(
    [...up, ...down].filter(({ service }) => service.unit.members.some((one) => one.overlaps)),
    ({ service }) => service.unit,
  );
  for (const [{ members }, copies] of units) {
    const leaving = copies.filter((copy) => down.has(copy) && !up.has(copy) && isWorking(copy));
    const isWhole = Map.groupBy(leaving, ({ host }) => host).values()
      .some(({ length }) => length === members.length);
    for (const copy of copies.filter(({ service }) => service.member.overlaps)) {
      if (isWhole && up.has(copy)) early.add(copy);
    }
    for (const copy of leaving.filter(({ service }) => service.member.overlaps)) {
      const isReplaced = copy.service.copies.some((one) =>
        early.has(one) || (one.isUp && !down.has(one))
      );
      // A group stops from the top, so a member cannot outlast the one below it.
      const below = leaving.findLast(({ host, service }) =>
        host === copy.host && service.member.overlaps && service.position < copy.service.position
      );
      if (isReplaced && (below === undefined || late.has(below))) late.add(copy);
    }
  }

  return {
    skips: (first, firstGoes, then, thenGoes) => {
      if (thenGoes === "up" && early.has(then)) {
        return firstGoes === "up"
          ? !early.has(first)
          : first.host !== then.host || !first.service.member.overlaps;
      }
      return firstGoes === "down" && late.has(first) && first.service.unit === then.service.unit &&
        !(thenGoes === "down" && then.service.member.overlaps && then.host === first.host);
    },
    link: (drafts) => {
      for (const copies of units.values()) {
        const stepsOf = (goes: Direction, selects: (copy: Copy) => boolean): Draft[] =>
          copies.filter(selects).flatMap((copy) => drafts[goes].get(copy)?.first ?? []);
        const starts = stepsOf("up", (copy) => early.has(copy));
        const stops = new Set(
          stepsOf("down", (copy) => !late.has(copy) && !early.has(copy) && isWorking(copy)),
        );
        for (const stop of starts.length === 0 ? [] : stops) {
          for (const first of stop.after.keys()) {
            if (!starts.includes(first) && !early.has(first.copy)) stops.add(first);
          }
          for (const start of starts) link(start, stop, true);
        }
        for (const stop of stepsOf("down", (copy) => late.has(copy))) {
          for (const start of stepsOf("up", () => true)) link(start, stop, true);
        }
      }
    },
  };
}

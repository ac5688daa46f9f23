/**
 * Checks the resources that really run on the hosts against hb's safety guarantees, and checks that
 * `hb status` reports them correctly.
 */
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import type { CommandOutcome, MutualExclusion } from "./guarantees.ts";
import { duplicatedResources, type ObservedPlacement } from "./kernel.ts";
import { WORKLOAD_RESOURCES, type WorkloadResource } from "./plan.ts";

/**
 * How long a resource may run on two nodes while one of them is still stopping it, in milliseconds.
 * A stop normally takes 0.3 s. An overlap beyond this limit therefore counts as a split brain, even
 * on a busy machine.
 */
export const SLOW_STOP_TOLERANCE_MS = 8000;

export class SafetyChecker {
  /**
   * The time at which each ongoing split brain or ordering violation was first observed, keyed by
   * its message.
   */
  #since: ReadonlyMap<string, number> = new Map();

  /**
   * Returns a description of a split brain or ordering violation, or null if there is none. The
   * hosts are not all sampled at the same instant, so a violation counts only if two consecutive
   * samples show it.
   */
  check(placement: ObservedPlacement, exclusion: MutualExclusion, now: number): string | null {
    const anomalies = [
      ...(exclusion === "none" ? [] : duplicatedResources(placement)).map((resource) => ({
        text: `Split brain: ${resource} runs on ${placement[resource].join(" and ")}`,
        tolerance: exclusion === "slowStop" && resource !== "vip" ? SLOW_STOP_TOLERANCE_MS : 0,
      })),
      ...placement.database.filter((node) => !placement.disk.includes(node)).map((node) => ({
        text: `Order violated: the database runs on ${node} without its mount`,
        tolerance: 0,
      })),
    ];
    const since = (text: string): number => this.#since.get(text) ?? now;
    this.#since = new Map(anomalies.map(({ text }) => [text, since(text)]));
    return anomalies.find(({ text, tolerance }) => now - since(text) > tolerance)?.text ?? null;
  }
}

/**
 * Compares the output of `hb status` with the resources that really run on `nodes`. Returns a
 * description of the first difference, or null.
 */
export function statusMismatch(
  { node: reporter, units }: Pick<ClusterStatusSnapshot, "node" | "units">,
  placement: ObservedPlacement,
  nodes: readonly string[],
  resources: readonly WorkloadResource[] = WORKLOAD_RESOURCES,
): string | null {
  for (const node of nodes) {
    for (const id of resources) {
      const unit = units.find(({ resources }) => resources.some((each) => each.id === id));
      const state = unit?.resources.find((each) => each.id === id)?.on
        .find((each) => each.node === node)?.state;
      const isReportedActive = unit?.holders.some((activeNode) => activeNode === node);
      const runs = placement[id].includes(node);
      if (state !== (runs ? "started" : "stopped") || isReportedActive !== runs) {
        return `hb status on ${reporter} reports ${id} on ${node} as ${state} ` +
          `(active nodes: [${unit?.holders}]), but it ${runs ? "runs" : "does not run"} there`;
      }
    }
  }
  return null;
}

/** Describes the acknowledged writes that the database's file lacks, or returns null. */
export function lostWrites(acknowledged: readonly string[], file: string): string | null {
  const stored = new Set(file.split("\n"));
  const lost = acknowledged.filter((write) => !stored.has(write));
  if (lost.length === 0) return null;
  return `Acknowledged writes lost: ${lost.length} of ${acknowledged.length}, first ${lost[0]}`;
}

/** The exit status of a round's command, and its effect on the service. */
export interface CommandEffect {
  readonly code: number | null;
  readonly hasMoved: boolean;
  readonly hasStopped: boolean;
}

/** Describes how a command has missed its required outcome, or returns null. */
export function wrongOutcome(outcome: CommandOutcome, effect: CommandEffect): string | null {
  const moves = effect.code === 0 && effect.hasMoved;
  const refuses = effect.code === 1 && !effect.hasStopped;
  const isMet = { moves, refuses, either: moves || refuses, any: true }[outcome];
  return isMet ? null : `Wrong result: expected "${outcome}", but got ${JSON.stringify(effect)}`;
}

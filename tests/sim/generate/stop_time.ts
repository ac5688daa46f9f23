/**
 * Limits how long simulated stops take. Without fencing, hb prevents split brain only if a node
 * stops its resources within a quarter of deadtime.
 */
import {
  type LocalStopOrDemoteStep,
  localStopOrder,
  resourceInstancesOf,
} from "../../../src/engine/executor/mod.ts";
import type { ClusterConfig, Millis } from "../../../src/model/mod.ts";

/**
 * Returns the maximum duration of one simulated resource stop. It is `usual`, or less if necessary:
 * the longest sequence of dependent stops must finish within a fifth of deadtime.
 */
export function slowestStopFor(config: ClusterConfig, usual: Millis): Millis {
  const promotable = resourceInstancesOf(config).flatMap(([{ id }, clone]) =>
    clone?.promoted ? [id] : []
  );
  const depths = new Map<LocalStopOrDemoteStep, number>();
  for (const step of localStopOrder(config)) {
    const own = Number(step.action === "stop" || promotable.includes(step.resource));
    depths.set(step, own + Math.max(0, ...step.after.map((each) => depths.get(each) ?? 0)));
  }
  return Math.floor(Math.min(usual, config.deadtime / 5 / Math.max(1, ...depths.values())));
}

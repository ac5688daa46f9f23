/**
 * Generates simulation runs in which a partly stopped group must start again. The runs use short
 * network partitions, and start failures followed by `hb cleanup`.
 */
import { Random } from "../../../src/base/mod.ts";
import { type ClusterConfig, type Millis, unitsOf } from "../../../src/model/mod.ts";
import type { ScheduledFault } from "../faults/fault.ts";
import { generateFocusedRun, isolationFault } from "./focused.ts";
import type { RunSpec } from "./run_spec.ts";

export function generateRecoveryRun(seed: number): RunSpec {
  const spec = generateFocusedRun(seed, "cuts");
  const random = new Random(seed).fork();
  const config: ClusterConfig = {
    ...spec.config,
    autoFailback: random.chance(0.3),
    // Disable `failure_timeout`, so that only a cleanup resets fail counts.
    resources: spec.config.resources.map((one) => ({ ...one, failureTimeout: 0 })),
  };
  const faults = Array.from(
    { length: 8 },
    (_, round) => config.deadtime * (4 + 6 * round + random.next()),
  )
    .flatMap((at) => (random.chance(0.5) ? shortPartition : failureAndCleanup)(random, config, at));
  return { ...spec, load: "recoveries", config, faults };
}

/**
 * Isolates a node briefly. The partition is meant to outlast the node's lease, but usually ends
 * before the node is declared dead.
 */
function shortPartition(
  random: Random,
  { nodes, deadtime }: ClusterConfig,
  at: Millis,
): readonly ScheduledFault[] {
  const names = nodes.map(({ name }) => name);
  const length = random.between(deadtime * 0.6, deadtime * 0.95);
  return [{ at, fault: isolationFault(random.pick(names), names, random.chance(0.3), length) }];
}

/**
 * Makes one member of a group fail to start on every node. An operator then cleans up one node and,
 * a moment later, all nodes.
 */
function failureAndCleanup(
  random: Random,
  config: ClusterConfig,
  at: Millis,
): readonly ScheduledFault[] {
  const names = config.nodes.map(({ name }) => name);
  const { name, members } = random.pick(unitsOf(config));
  const broken = config.deadtime * 2;
  const startFailure = {
    kind: "mishap",
    action: "start",
    resource: random.pick(members).id,
    how: "fails",
    for: broken,
  } as const;
  const ask = { kind: "ask", node: random.pick(names) } as const;
  const cleanup = { kind: "cleanup", resource: null, node: null } as const;
  const fixed = at + broken + 1;
  return [
    ...names.map((node) => ({ at, fault: { ...startFailure, node } })),
    { at, fault: { ...ask, request: { kind: "restart", name } } },
    { at: fixed, fault: { ...ask, request: { ...cleanup, node: random.pick(names) } } },
    { at: fixed + random.between(0, 60), fault: { ...ask, request: cleanup } },
  ];
}

/**
 * Generates runs with MTU black holes, which pass the small heartbeats but drop the larger reports.
 */
import { Random } from "../../../src/base/mod.ts";
import type { ScheduledFault } from "../faults/fault.ts";
import { generateFocusedRun } from "./focused.ts";
import type { RunSpec } from "./run_spec.ts";

/**
 * Generates a run in which network paths silently drop large packets (MTU black holes) during and
 * after partitions. This affects rejoining nodes, because they must exchange full reports, which
 * are the largest messages.
 */
export function generateMtuRun(seed: number): RunSpec {
  const random = new Random(seed).fork();
  const spec = generateFocusedRun(seed, random.pick(["cuts", "cuts", "late", "fencing"] as const));
  const names = spec.config.nodes.map(({ name }) => name);
  const holes = spec.faults.flatMap(({ at }): readonly ScheduledFault[] => {
    const node = random.pick(names);
    const inbound = names.filter((name) => name !== node).map((from) => ({ from, to: node }));
    const outbound = inbound.map(({ from }) => ({ from: node, to: from }));
    const limit = { mtu: random.between(800, 1279), for: random.between(2000, 20_000) };
    return random.pick([inbound, outbound, [...inbound, ...outbound]])
      .map((way) => ({ at, fault: { kind: "mtu", way, ...limit } }));
  });
  const faults = [...spec.faults, ...holes].toSorted((one, other) => one.at - other.at);
  return { ...spec, load: "mtu", faults };
}

/**
 * Makes a random node fail its preflight check shortly before each fault of a simulation run. The
 * preflight check tests whether the node could start a resource.
 */
import { Random } from "../../../src/base/mod.ts";
import type { ScheduledFault } from "../faults/fault.ts";
import type { RunSpec } from "./run_spec.ts";

export function withUnreadyNodes(spec: RunSpec): RunSpec {
  const random = new Random(spec.seed).fork();
  const { nodes, resources } = spec.config;
  const added = spec.faults.map(({ at }): ScheduledFault => ({
    at: Math.max(0, at - random.between(0, 500)),
    fault: {
      kind: "unready",
      node: random.pick(nodes).name,
      resource: random.pick(resources).id,
      for: random.between(500, 20_000),
    },
  }));
  const faults = [...spec.faults, ...added].toSorted((one, other) => one.at - other.at);
  return { ...spec, load: "unready", faults };
}

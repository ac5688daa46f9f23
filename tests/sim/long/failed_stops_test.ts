/**
 * Tests failing stop operations in the simulator. An injected stop fault seldom takes effect,
 * because few resources stop while it lasts. These tests therefore also fail the monitors, which
 * forces stops.
 */
import { assert, assertEquals } from "@std/assert";
import { executeRun } from "../run/execute.ts";
import { generateWorldRun, type RunSpec } from "../generate/run_spec.ts";

/** Seeds that generate small clusters whose faults include a failing stop. */
const SEEDS: readonly number[] = [119, 174, 248, 304, 421, 450, 506, 744];

/**
 * Keeps only those faults of a simulator run that make a stop fail. Each is extended to fail both
 * monitors and stops, for all resources on all nodes.
 */
function withBrokenAgents(spec: RunSpec): RunSpec {
  const { nodes, resources } = spec.config;
  const faults = spec.faults.flatMap(({ at, fault }) => {
    if (fault.kind !== "mishap" || fault.action !== "stop" || fault.how !== "fails") return [];
    return nodes.flatMap(({ name: node }) =>
      resources.flatMap(({ id: resource }) =>
        (["monitor", "stop"] as const).map((action) => ({
          at,
          fault: { ...fault, node, resource, action },
        }))
      )
    );
  });
  return { ...spec, faults };
}

Deno.test("simulator: failed stops violate no safety or liveness rule, regardless of their exit status", () => {
  const blocks = SEEDS.flatMap((seed) => {
    const { violation, summary, log } = executeRun(withBrokenAgents(generateWorldRun(seed)), {
      logging: true,
    });
    assertEquals(violation, null, summary);
    return log.flatMap((line, at) => {
      const [, node, id] = /(\S+) +stop (\S+) exits 5$/.exec(line) ?? [];
      const blocked = `${id} could not be stopped on ${node}`;
      return id === undefined ? [] : [log.slice(at, at + 5).some((next) => next.includes(blocked))];
    });
  });
  assert(blocks.includes(true), "no stop that exited 5 has blocked its resource");
});

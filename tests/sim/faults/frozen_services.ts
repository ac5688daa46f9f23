/**
 * Simulates frozen services. The agent's monitor action still succeeds for such a service, but its
 * health check fails.
 */
import {
  type ResourceAgentOperation,
  resourceIdWithoutInstanceNumber,
} from "../../../src/engine/executor/mod.ts";
import { Random } from "../../../src/base/mod.ts";
import type { HealthCheckResult, Instant, Millis, ResourceConfig } from "../../../src/model/mod.ts";
import type { ScheduledFault } from "./fault.ts";
import { generateWorldRun, type RunSpec } from "../generate/run_spec.ts";
import type { SimulatedHost } from "../cluster/host.ts";

/**
 * Generates a simulation in which every resource has a health check. Shortly before each of the
 * other faults, a random service freezes.
 */
export function generateFrozenServiceRun(seed: number): RunSpec {
  const random = new Random(seed).fork();
  const spec = generateWorldRun(seed);
  const resources = spec.config.resources.map((resource) => {
    const times = { interval: random.between(200, 1000), timeout: random.between(50, 1000) };
    const counts = { rise: random.pick([1, 2]), fall: random.pick([1, 2, 3]) };
    return { ...resource, check: { http: "http://127.0.0.1/", ...times, ...counts } };
  });
  const victims = resources.filter(isRestartedOnFailure);
  const freezes = victims.length === 0 ? [] : spec.faults.map(({ at }): ScheduledFault => ({
    at: Math.max(0, at - random.between(0, 2000)),
    fault: {
      kind: "freezeService",
      node: random.pick(spec.config.nodes).name,
      resource: random.pick(victims).id,
    },
  }));
  const faults = [...spec.faults, ...freezes].toSorted((one, other) => one.at - other.at);
  return { ...spec, load: "frozen", config: { ...spec.config, resources }, faults };
}

const isRestartedOnFailure = ({ onFail, monitors }: ResourceConfig): boolean =>
  [onFail.monitor, ...monitors.map((each) => each.onFail)].every((each = "restart") =>
    each === "restart"
  );

export function freezeService(host: SimulatedHost, resource: string): void {
  for (const id of host.running) {
    if (resourceIdWithoutInstanceNumber(id) === resource) host.frozenServices.add(id);
  }
}

/** Returns the result of a health check attempt, and its duration. */
export function simulateHealthCheck(
  host: SimulatedHost,
  { resource: { id, check }, timeout }: ResourceAgentOperation,
  now: Instant,
): readonly [HealthCheckResult, Millis] {
  const isRefused = !host.running.has(id) || host.isWarmingUp(id, now) ||
    host.faults.find("portClosed", id) !== undefined;
  const life = host.running.has(id) && { hasProcess: true } as const;
  const flaky = host.faults.find("backendFlaky", id);
  const lacksBackend = host.faults.find("backendDown", id) !== undefined ||
    (flaky !== undefined && host.random.chance(flaky.rate));
  if (check?.command !== undefined && (isRefused || lacksBackend)) {
    return [{ verdict: "failed", cause: "exit", detail: "exit status 1", ...life }, 20];
  }
  if (isRefused) return [{ verdict: "failed", cause: "refused", detail: "refused", ...life }, 1];
  if (lacksBackend) return [{ verdict: "failed", cause: "status", detail: "HTTP status 502" }, 2];
  const rush = host.faults.find("rush", id);
  if (rush !== undefined && host.running.has(rush.address)) {
    return [{ verdict: "failed", cause: "timeout", detail: "full", sign: "busy" }, timeout];
  }
  if (host.faults.find("backendSlow", id)) {
    return [{ verdict: "failed", cause: "timeout", detail: "slow page", sign: "slow" }, timeout];
  }
  return host.frozenServices.has(id) || host.faults.consume("checkGlitch", id)
    ? [{ verdict: "failed", cause: "timeout", detail: "no response" }, timeout]
    : [{ verdict: "passed", cause: null, detail: "HTTP status 200" }, 2];
}

/**
 * Checks that an old failure does not keep a resource stopped after all simulated faults have been
 * repaired.
 *
 * A constraint can also keep a resource stopped, and the check cannot rely on hb's own explanation.
 * It therefore runs `hb cleanup`, which must not start any stopped resource.
 */
import { resourceIdWithoutInstanceNumber } from "../../../src/engine/executor/mod.ts";
import type { InvariantChecker } from "./invariants.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { MAX_RETRY_WAIT } from "../generate/outages.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";
import { Violation } from "./violation.ts";

/**
 * Throws if `hb cleanup` starts a resource that was down. `settle` must wait until the cluster is
 * idle.
 */
export function checkStaleFailures(
  context: RunContext,
  checker: InvariantChecker,
  settle: () => void,
): void {
  const { cluster, config } = context;
  const promotable = config.clones.some(({ meta }) => meta.promotable === true);
  const isAnyDown = (): boolean => {
    const services = servicesOf(cluster);
    return promotable || config.resources.some(({ id }) => !services.has(id));
  };
  const mayBeHeld = (): boolean => isAnyDown() && hasFailures(cluster);
  for (let waited = 0; waited < MAX_RETRY_WAIT && mayBeHeld(); waited += config.deadtime) {
    cluster.run(config.deadtime);
  }
  settle();
  if (!hasFailures(cluster)) return;
  const [before, instances] = [servicesOf(cluster), instancesOf(cluster)];
  cluster.note("operators", "hb cleanup, which should start nothing");
  checker.operator.cleanUpAll();
  settle();
  const started = [...servicesOf(cluster).difference(before)];
  // The check passes if the cleanup also moved a resource that was running. hb deliberately waits
  // much longer before it clears such a failure automatically, because the move disrupts a service.
  if (started.length === 0 || !instances.isSubsetOf(instancesOf(cluster))) return;
  throw new Violation(`unavailable: ${started.join(", ")} needed a cleanup`);
}

/**
 * Returns true if any resource has a fail count above zero, so that `hb cleanup` could have an
 * effect.
 */
const hasFailures = ({ daemons }: SimulatedCluster): boolean =>
  daemons.values().some(({ node }) =>
    node.lastPlan?.input.nodes.some(({ resources }) =>
      Object.values(resources ?? {}).some(({ failcount }) => failcount > 0)
    )
  );

/**
 * Returns the IDs of the resources that run on any host, plus "ID as promoted" for each promoted
 * one.
 */
const servicesOf = ({ hosts }: SimulatedCluster): ReadonlySet<string> =>
  new Set(
    hosts.values().flatMap(({ running, promoted }) => [
      ...[...running].map(resourceIdWithoutInstanceNumber),
      ...[...promoted].map((id) => `${resourceIdWithoutInstanceNumber(id)} as promoted`),
    ]),
  );

const instancesOf = ({ hosts }: SimulatedCluster): ReadonlySet<string> =>
  new Set(
    [...hosts].flatMap(([name, { running, promoted }]) => [
      ...[...running].map((id) => `${name} ${id}`),
      ...[...promoted].map((id) => `${name} ${id} promoted`),
    ]),
  );

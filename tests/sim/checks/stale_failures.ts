/**
 * The availability rule after the faults: no resource stays down because of an earlier failure.
 *
 * Constraints may keep a resource down for good reasons, and the plan's own explanation cannot be
 * trusted. So the simulator runs an experiment: a cleanup must not start anything that was down.
 */
import { baseResourceId } from "../../../src/engine/executor/mod.ts";
import type { InvariantChecker } from "./invariants.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { MAX_RETRY_WAIT } from "../generate/outages.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";
import { Violation } from "./violation.ts";

/** @param settle waits until the cluster is idle. */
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
  // A retry that would move a running service has a much longer back-off.
  if (started.length === 0 || !instances.isSubsetOf(instancesOf(cluster))) return;
  throw new Violation(`unavailable: ${started.join(", ")} needed a cleanup`);
}

/** Returns true if any fail count is set. Without one, the experiment can be skipped. */
const hasFailures = ({ daemons }: SimulatedCluster): boolean =>
  daemons.values().some(({ node }) =>
    node.lastPlan?.input.nodes.some(({ resources }) =>
      Object.values(resources ?? {}).some(({ failcount }) => failcount > 0)
    )
  );

/** The resources that run on any host, and the promoted roles. */
const servicesOf = ({ hosts }: SimulatedCluster): ReadonlySet<string> =>
  new Set(
    hosts.values().flatMap(({ running, promoted }) => [
      ...[...running].map(baseResourceId),
      ...[...promoted].map((id) => `${baseResourceId(id)} as promoted`),
    ]),
  );

const instancesOf = ({ hosts }: SimulatedCluster): ReadonlySet<string> =>
  new Set(
    [...hosts].flatMap(([name, { running, promoted }]) => [
      ...[...running].map((id) => `${name} ${id}`),
      ...[...promoted].map((id) => `${name} ${id} promoted`),
    ]),
  );

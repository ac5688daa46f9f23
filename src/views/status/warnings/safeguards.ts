/** Warnings about fencing, the arbiter, watchdogs and ping nodes. */
import { describeWrongNodeFencingRisk } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import {
  describeLastFenceFailure,
  fenceDeviceMonitorFailuresOf,
  uncleanReasonOf,
} from "../fence_state.ts";
import { countReachablePingNodes, nodesWithUnarmedWatchdog } from "../text/screen_safeguards.ts";
import { isNodeUp } from "../queries.ts";
import {
  criticalWarning,
  lowSeverityWarning,
  mediumSeverityWarning,
  type StatusWarning,
} from "../document.ts";
import { joinWithAnd } from "../format.ts";

export function warnOfSplitBrainProtectionFaults(
  snapshot: ClusterStatusSnapshot,
): readonly StatusWarning[] {
  const up = snapshot.nodes.filter(isNodeUp);
  return [
    ...snapshot.nodes.flatMap((node) => warnOfUnclean(node, snapshot)),
    ...warnOfConflicts(snapshot),
    ...warnOfManualFencing(snapshot),
    ...warnOfUnfencing(snapshot, up),
    ...warnOfDevices(snapshot),
    ...warnOfArbiter(snapshot),
    ...warnOfWatchdogs(up),
    ...up.flatMap(warnOfLongTimeout),
    ...up.flatMap(warnOfSbd),
    ...warnOfPings(up),
  ];
}

/**
 * Warns of an unclean node. Its resources cannot start elsewhere until it is fenced, so the warning
 * includes the last fencing failure and the remedy.
 */
function warnOfUnclean(node: NodeView, snapshot: ClusterStatusSnapshot): readonly StatusWarning[] {
  const because = uncleanReasonOf(node, snapshot);
  if (because === null) return [];
  const { name } = node;
  const problem = describeLastFenceFailure(name, snapshot);
  const trouble = problem === null ? "" : `. Fencing has FAILED so far (${problem})`;
  const remedy = isNodeUp(node)
    ? ""
    : `. If you are sure that the node is powered off, run: hb fence confirm ${name}`;
  return [
    criticalWarning(`Node UNCLEAN: ${name} must be fenced because ${because}${trouble}${remedy}`),
  ];
}

const warnOfConflicts = ({ fencing }: ClusterStatusSnapshot): readonly StatusWarning[] =>
  fencing.devices.flatMap(({ conflicts = [] }) => conflicts.map(describeWrongNodeFencingRisk)).map(
    criticalWarning,
  );

/**
 * Warns of each node that has only manual fencing, if other nodes have a fence device. The
 * administrator probably forgot to configure a device for that node.
 */
function warnOfManualFencing(
  { fencing: { enabled, devices } }: ClusterStatusSnapshot,
): readonly StatusWarning[] {
  const automatic = devices.flatMap(({ agent, targets }) => agent.kind === "manual" ? [] : targets);
  const manual = devices.flatMap(({ targets }) => targets).filter((node) =>
    !automatic.includes(node)
  );
  return !enabled || automatic.length === 0 ? [] : manual.map((node) =>
    lowSeverityWarning(
      `Manual fencing only: a failover from ${node} waits for hb fence confirm (hb fence add)`,
    )
  );
}

const warnOfUnfencing = (
  { fencing }: ClusterStatusSnapshot,
  up: readonly NodeView[],
): readonly StatusWarning[] =>
  (fencing.notUnfenced ?? []).filter(({ node }) => up.some(({ name }) => name === node))
    .map(({ node, why }) =>
      mediumSeverityWarning(`Node not unfenced: ${node} cannot start resources because ${why}`)
    );

/** Returns one warning per device and failure reason, which names all affected nodes. */
const warnOfDevices = ({ fencing }: ClusterStatusSnapshot): readonly StatusWarning[] =>
  fencing.devices.flatMap((device) =>
    [...Map.groupBy(fenceDeviceMonitorFailuresOf(device), ({ why }) => why)].map(
      ([why, failures]) => {
        const nodes = joinWithAnd(failures.map(({ node }) => node));
        return mediumSeverityWarning(`Fence device failed: ${device.name} on ${nodes}: ${why}`);
      },
    )
  );

/**
 * Warns if the arbiter is unreachable. The severity is only medium, because the nodes may have
 * quorum without its vote. Loss of quorum has a separate warning.
 */
function warnOfArbiter({ arbiter }: ClusterStatusSnapshot): readonly StatusWarning[] {
  if (arbiter === null || arbiter.problem === null) return [];
  return [mediumSeverityWarning(`Arbiter unreachable: ${arbiter.problem}`)];
}

const warnOfWatchdogs = (up: readonly NodeView[]): readonly StatusWarning[] =>
  nodesWithUnarmedWatchdog(up).map(({ nodes, why }) =>
    mediumSeverityWarning(`Watchdog not armed on ${nodes}${why}`)
  );

const warnOfLongTimeout = ({ name, watchdog }: NodeView): readonly StatusWarning[] =>
  watchdog?.requested === undefined ? [] : [mediumSeverityWarning(
    `Watchdog timeout too long: the driver on ${name} set ${
      watchdog.timeout / 1000
    } s instead of ` +
      `${watchdog.requested / 1000} s. Set that timeout in [watchdog] and run hb check`,
  )];

const warnOfSbd = ({ name, sbdProblems = [] }: NodeView): readonly StatusWarning[] =>
  sbdProblems.map(({ device, problem }) =>
    mediumSeverityWarning(`SBD not ready: ${device} cannot fence ${name}: ${problem}`)
  );

/**
 * Warns of unreachable ping nodes, the external hosts that hb pings to test connectivity. A cluster
 * node that reaches none of them gets a "Connectivity lost" warning. For the other cluster nodes,
 * there is one warning per unreachable ping node.
 */
function warnOfPings(up: readonly NodeView[]): readonly StatusWarning[] {
  const lost = up.filter((node) =>
    countReachablePingNodes(node).of > 0 && countReachablePingNodes(node).reached === 0
  );
  const partly = up.filter((node) => !lost.includes(node))
    .flatMap((node) =>
      countReachablePingNodes(node).missed.map((ping) => ({ ping, node: node.name }))
    );
  return [
    ...lost.map((node) =>
      mediumSeverityWarning(
        `Connectivity lost: ${node.name} cannot reach any ping node ` +
          `(${joinWithAnd(countReachablePingNodes(node).missed)}). Check its network connection`,
      )
    ),
    ...[...Map.groupBy(partly, ({ ping }) => ping)].map(([ping, all]) =>
      mediumSeverityWarning(
        `Ping node unreachable: ${ping} from ${joinWithAnd(all.map(({ node }) => node))}`,
      )
    ),
  ];
}

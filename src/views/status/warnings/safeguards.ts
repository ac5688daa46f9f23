/** Warnings about fencing, the arbiter, watchdogs and ping nodes. */
import { type Condition, conditionOf, describeWrongNodeFencingRisk } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import {
  describeLastFenceFailure,
  fenceDeviceMonitorFailuresOf,
  mayBeOff,
  uncleanReasonOf,
} from "../fence_state.ts";
import { countReachablePingNodes, nodesWithUnarmedWatchdog } from "../text/screen_safeguards.ts";
import { isNodeUp, reachesNoPingNode } from "../queries.ts";
import { joinWithAnd } from "../format.ts";

export function warnOfSplitBrainProtectionFaults(
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] {
  const up = snapshot.nodes.filter(isNodeUp);
  return [
    ...snapshot.nodes.flatMap((node) => warnOfUnclean(node, snapshot)),
    ...warnOfConflicts(snapshot),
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
function warnOfUnclean(node: NodeView, snapshot: ClusterStatusSnapshot): readonly Condition[] {
  const because = uncleanReasonOf(node, snapshot);
  if (because === null) return [];
  const { name } = node;
  const problem = describeLastFenceFailure(name, snapshot);
  const trouble = problem === null ? "" : `. Fencing has FAILED so far (${problem})`;
  const remedy = mayBeOff(node)
    ? `. If you are sure that the node is powered off, run: hb fence confirm ${name}`
    : "";
  return [
    conditionOf(
      "node_unclean",
      `Node UNCLEAN: ${name} must be fenced because ${because}${trouble}${remedy}`,
      { node: name },
    ),
  ];
}

const warnOfConflicts = ({ fencing }: ClusterStatusSnapshot): readonly Condition[] =>
  fencing.devices.flatMap(({ conflicts = [] }) => conflicts).map((risk) =>
    conditionOf("wrong_fence_target", describeWrongNodeFencingRisk(risk), { node: risk.target })
  );

export function warnOfManualFencing({ fencing }: ClusterStatusSnapshot): readonly Condition[] {
  const { manualOnly: nodes = [] } = fencing;
  return nodes.length === 0 ? [] : [conditionOf(
    "manual_fencing_only",
    `Manual fencing only: a failover from ${nodes.join(" or ")} waits for an administrator. Add ` +
      "a fence device (hb help fence add) or, to accept that, run: " +
      "hb set fencing.allow_manual true",
    nodes.length === 1 ? { node: nodes[0] } : {},
  )];
}

const warnOfUnfencing = (
  { fencing }: ClusterStatusSnapshot,
  up: readonly NodeView[],
): readonly Condition[] =>
  (fencing.notUnfenced ?? []).filter(({ node }) => up.some(({ name }) => name === node))
    .map(({ node, why }) =>
      conditionOf(
        "node_not_unfenced",
        `Node not unfenced: ${node} cannot start resources because ${why}`,
        { node },
      )
    );

/** Returns one warning per device and failure reason, which names all affected nodes. */
const warnOfDevices = ({ fencing }: ClusterStatusSnapshot): readonly Condition[] =>
  fencing.devices.flatMap((device) =>
    [...Map.groupBy(fenceDeviceMonitorFailuresOf(device), ({ why }) => why)].map(
      ([why, failures]) => {
        const nodes = joinWithAnd(failures.map(({ node }) => node));
        return conditionOf(
          "fence_device_failed",
          `Fence device failed: ${device.name} on ${nodes}: ${why}`,
          { resource: device.name },
        );
      },
    )
  );

/**
 * Warns if the arbiter is unreachable. The severity is only medium, because the nodes may have
 * quorum without its vote. Loss of quorum has a separate warning.
 */
function warnOfArbiter({ arbiter, node }: ClusterStatusSnapshot): readonly Condition[] {
  if (arbiter === null || arbiter.problem === null) return [];
  return [conditionOf("arbiter_unreachable", `Arbiter unreachable: ${arbiter.problem}`, { node })];
}

const warnOfWatchdogs = (up: readonly NodeView[]): readonly Condition[] =>
  nodesWithUnarmedWatchdog(up).map(({ nodes, why }) =>
    conditionOf("watchdog_not_armed", `Watchdog not armed on ${nodes}${why}`)
  );

const warnOfLongTimeout = ({ name, watchdog }: NodeView): readonly Condition[] =>
  watchdog?.requested === undefined ? [] : [
    conditionOf(
      "watchdog_timeout_too_long",
      `Watchdog timeout too long: the driver on ${name} set ${
        watchdog.timeout / 1000
      } s instead of ` +
        `${watchdog.requested / 1000} s. Set that timeout in [watchdog] and run hb check`,
      { node: name },
    ),
  ];

const warnOfSbd = ({ name, sbdProblems = [] }: NodeView): readonly Condition[] =>
  sbdProblems.map(({ device, problem }) =>
    conditionOf("sbd_not_ready", `SBD not ready: ${device} cannot fence ${name}: ${problem}`, {
      node: name,
      resource: device,
    })
  );

/**
 * Warns of unreachable ping nodes, the external hosts that hb pings to test connectivity. A cluster
 * node that reaches none of them gets a "Connectivity lost" warning. For the other cluster nodes,
 * there is one warning per unreachable ping node.
 */
function warnOfPings(up: readonly NodeView[]): readonly Condition[] {
  const lost = up.filter(reachesNoPingNode);
  const partly = up.filter((node) => !lost.includes(node))
    .flatMap((node) =>
      countReachablePingNodes(node).missed.map((ping) => ({ ping, node: node.name }))
    );
  return [
    ...lost.map((node) =>
      conditionOf(
        "connectivity_lost",
        `Connectivity lost: ${node.name} cannot reach any ping node ` +
          `(${joinWithAnd(countReachablePingNodes(node).missed)}). Check its network connection`,
        { node: node.name },
      )
    ),
    ...[...Map.groupBy(partly, ({ ping }) => ping)].map(([ping, all]) =>
      conditionOf(
        "ping_node_unreachable",
        `Ping node unreachable: ${ping} from ${joinWithAnd(all.map(({ node }) => node))}`,
        { node: ping },
      )
    ),
  ];
}

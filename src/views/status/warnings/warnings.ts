/**
 * Computes all warnings of the cluster status, the most severe first. Warnings are derived from the
 * fields of the status snapshot, so a view cannot look healthy while a field shows a problem.
 * Conditions that have no field arrive as finished warnings in `ClusterStatusSnapshot.warnings`.
 */
import type { NodeName } from "../../../model/mod.ts";
import type {
  ClusterStatusSnapshot,
  NodeView,
  ResourceStatusOnNode,
  TimedStandbyOrMaintenanceView,
} from "../../../engine/node/mod.ts";
import { warnOfUnwritableArbiter } from "./arbiter_writes.ts";
import { warnOfBans } from "./bans.ts";
import { warnOfUnreachableVirtualIps } from "./connectivity.ts";
import { QUORUM_CONFIG_MISMATCH_TEXT } from "../events/describe.ts";
import { warnOfFailedExternalChecks } from "./external_checks.ts";
import { failoverReadinessWarnings } from "./failover.ts";
import { isNodeSilentAndNotFenced, uncleanReasonOf } from "../fence_state.ts";
import { warnOfLockedFormerPgsqlPrimaries } from "./former_primaries.ts";
import { warnOfExpiringCertificates } from "./certificates.ts";
import { warnOfFailingHealthChecks } from "./health_checks.ts";
import { warnOfCrashingPrograms } from "./programs.ts";
import {
  quorumOverrideCommand,
  quorumOverrideSuggestion,
  unreachableNodeNames,
  warnOfQuorumOverride,
} from "./quorum_override.ts";
import { standbyReadinessWarnings } from "./readiness.ts";
import { warnOfChangedHostName } from "./host_name.ts";
import { warnOfUnloadedConfigOrBinary } from "./rejected_files.ts";
import { recommendDeadtime } from "../text/screen_links.ts";
import { warnOfPastSplitBrains } from "./split_brains.ts";
import {
  allReportedResources,
  isNodeUp,
  localNodeOf,
  resourceGroupAndCloneNames,
  splitBrainUnits,
  upNodeNames,
} from "../queries.ts";
import { warnOfStrayResources } from "./strays.ts";
import { warnOfVersionMismatch } from "./versions.ts";
import { warnOfResourcesRunningWithoutQuorum } from "./lease_exemptions.ts";
import { configRevisionWarnings } from "./revisions.ts";
import { warnOfSplitBrainProtectionFaults } from "./safeguards.ts";
import {
  criticalWarning,
  lowSeverityWarning,
  mediumSeverityWarning,
  type StatusDocument,
  type StatusWarning,
} from "../document.ts";
import {
  formatElapsedTime,
  formatQuorumVotes,
  formatSettingExpirySuffix,
  joinWithAnd,
} from "../format.ts";

export function statusWarningsOf(document: StatusDocument): readonly StatusWarning[] {
  const { snapshot } = document;
  const all = [
    ...warnOfLoop(document),
    ...warnOfSplitBrain(snapshot),
    ...warnOfPastSplitBrains(snapshot),
    ...warnOfPartition(snapshot),
    ...warnOfQuorumOverride(snapshot),
    ...warnOfConfig(snapshot),
    ...configRevisionWarnings(snapshot),
    ...warnOfUnloadedConfigOrBinary(document),
    ...warnOfChangedHostName(document),
    ...warnOfSplitBrainProtectionFaults(snapshot),
    ...warnOfUnwritableArbiter(document),
    ...warnOfUnits(snapshot),
    ...warnOfUnreachableVirtualIps(snapshot),
    ...warnOfFailingHealthChecks(snapshot),
    ...warnOfExpiringCertificates(document),
    ...warnOfStrayResources(snapshot),
    ...warnOfFailedExternalChecks(snapshot),
    ...warnOfResourcesRunningWithoutQuorum(snapshot),
    ...snapshot.warnings.map(mediumSeverityWarning),
    ...snapshot.nodes.flatMap((node) => warnOfNode(node, document)),
    ...warnOfVersionMismatch(snapshot),
    ...warnOfLinks(snapshot),
    ...standbyReadinessWarnings(snapshot),
    ...warnOfLockedFormerPgsqlPrimaries(snapshot),
    ...failoverReadinessWarnings(document),
    ...warnOfCrashingPrograms(document),
    ...warnOfBans(snapshot),
    ...overrideNotices(snapshot),
  ];
  const seen = new Set<string>();
  return all.filter(({ text }) => !seen.has(text) && seen.add(text)).toSorted(bySeverity);
}

function warnOfLoop({ loopTurnedAgo, deadtime }: StatusDocument): readonly StatusWarning[] {
  if (loopTurnedAgo < deadtime) return [];
  return [criticalWarning(
    `Daemon stalled: the main loop on this node last ran ${formatElapsedTime(loopTurnedAgo)} ago`,
  )];
}

function warnOfSplitBrain(snapshot: ClusterStatusSnapshot): readonly StatusWarning[] {
  return splitBrainUnits(snapshot).map(({ unit, holders }) =>
    criticalWarning(
      `Split brain detected: ${unit.name} ` +
        `${unit.clone?.promotable ? "is promoted" : "runs"} on ${joinWithAnd(holders)} at the ` +
        "same time",
    )
  );
}

function warnOfPartition(snapshot: ClusterStatusSnapshot): readonly StatusWarning[] {
  const { phase, quorum, coordinator, apart, nodes } = snapshot;
  switch (phase) {
    case "starting":
      return [warnOfWait(snapshot)];
    case "releasing":
      return [criticalWarning("Stopping resources: this node is stopping all its resources")];
    case "leaving":
      return [mediumSeverityWarning("hb is stopping: moving resources off this node")];
    case "apart":
    case "joined": {
      const without = quorum.held ? [] : [
        criticalWarning(
          `No quorum: this partition has ${formatQuorumVotes(quorum)}${missedVote(snapshot)}` +
            quorumOverrideSuggestion(snapshot),
        ),
      ];
      const because = apart === null ? "" : ` (${apart})`;
      const leaderless = coordinator === null && nodes.length > 1
        ? [
          mediumSeverityWarning(
            `No DC${because}: resources cannot start or move until a DC is elected`,
          ),
        ]
        : [];
      return [...without, ...leaderless];
    }
  }
}

/**
 * Explains why this partition lacks the arbiter's vote, as a suffix for the no-quorum warning.
 * Returns an empty string if no reason is known.
 */
function missedVote({ arbiter }: ClusterStatusSnapshot): string {
  if (arbiter === null || arbiter.held) return "";
  if (arbiter.problem !== null) return "; the arbiter is unreachable";
  return arbiter.holder === null ? "" : `; ${arbiter.holder} has the arbiter's vote`;
}

/**
 * Returns the warning that this node is waiting for its peers after startup. The warning is
 * critical if `wait_for_all` is set and a node is missing. No resource then starts until an
 * administrator acts.
 */
function warnOfWait(snapshot: ClusterStatusSnapshot): StatusWarning {
  const { quorum: { waitsFor, of }, nodes } = snapshot;
  const missing = nodes.filter((node) => waitsFor.includes(node.name) && !isNodeUp(node))
    .filter(({ standing }) => standing !== "pending").map(({ name }) => name);
  if (missing.length === 0) {
    return mediumSeverityWarning("Waiting for peers: this node has just started");
  }
  const absentVotes = nodes.reduce((sum, node) => sum + (isNodeUp(node) ? 0 : node.votes), 0);
  const remedy = of > 2 && absentVotes * 2 >= of
    ? quorumOverrideCommand(unreachableNodeNames(snapshot))
    : `hb fence confirm ${missing.join(" ")}`;
  return criticalWarning(
    "Waiting for all nodes (wait_for_all): resources cannot start without " +
      `${joinWithAnd(missing)}. Start hb there. If you are sure that a missing node is powered ` +
      `off, run: ${remedy}`,
  );
}

/** Warnings about a configuration that differs between nodes or is not active yet. */
function warnOfConfig(snapshot: ClusterStatusSnapshot): readonly StatusWarning[] {
  const { config: { outdated, keyless }, nodes } = snapshot;
  return [
    ...outdated
      ? [criticalWarning(
        "Configuration outdated: other nodes use a newer configuration, so this node's vote " +
          "does not count. Copy their cluster.toml to this node, then run: systemctl reload hb",
      )]
      : [],
    ...warnOfPendingConfig(snapshot),
    ...keyless.map((node) =>
      mediumSeverityWarning(
        `Key rotation pending: ${node} does not accept the new key yet, so messages are ` +
          `still signed with the old key. Copy the keys file to ${node} and run there: ` +
          "systemctl reload hb",
      )
    ),
    ...nodes.filter(isNodeUp).flatMap(warnOfOtherConfig),
  ];
}

function warnOfPendingConfig(
  { node, coordinator, config: { next } }: ClusterStatusSnapshot,
): readonly StatusWarning[] {
  if (next === null) return [];
  const what = `Configuration change pending (${next.changes.join(", ")})`;
  if (next.awaited.length > 0) {
    return next.awaited.map((each) =>
      mediumSeverityWarning(`${what}: ${each.node === null ? "" : `${each.node}: `}${each.why}`)
    );
  }
  return [mediumSeverityWarning(
    coordinator === null || coordinator === node
      ? `${what}: it is about to take effect`
      : `${what}: this node has loaded it. To see which nodes have not, run hb status on the ` +
        `DC, ${coordinator}`,
  )];
}

function warnOfOtherConfig({ name, sameTerms, sameConfig }: NodeView): readonly StatusWarning[] {
  if (sameTerms === false) {
    return [
      mediumSeverityWarning(
        `Quorum configuration mismatch: ${name} ${QUORUM_CONFIG_MISMATCH_TEXT}`,
      ),
    ];
  }
  return sameConfig === false
    ? [
      mediumSeverityWarning(
        `Configuration mismatch: cluster.toml on ${name} differs from this node's. Make the ` +
          "files identical",
      ),
    ]
    : [];
}

function warnOfUnits(snapshot: ClusterStatusSnapshot): readonly StatusWarning[] {
  const up = upNodeNames(snapshot);
  const failedStops = allReportedResources(snapshot).filter(({ here }) =>
    here.state === "stopFailed"
  )
    .map(({ resource, here }) =>
      criticalWarning(failedStopWarningText(resource.id, here, up.has(here.node)))
    );
  const blocked = snapshot.units.flatMap(({ name, blocked, unsureOf }) =>
    blocked === null ? [] : [
      criticalWarning(
        `Resource blocked: ${name}: ${blocked}${remedyForUnknownState(unsureOf, snapshot)}`,
      ),
    ]
  );
  return [...failedStops, ...blocked];
}

/** Describes a failed stop and its remedy. */
export function failedStopWarningText(
  id: string,
  { node, lastFailure }: ResourceStatusOnNode,
  isUp = true,
): string {
  const reason = lastFailure?.reason || lastFailure?.meaning || "no reason given";
  const remedy = isUp
    ? `Stop it manually on that node, then run: hb cleanup ${id}`
    : `Start hb there or, if you are sure that the node is powered off, run: hb fence confirm ${node}`;
  return `Stop failed: ${id} could not be stopped on ${node} (${reason}). ${remedy}`;
}

/**
 * Returns advice to append to a "Resource blocked" warning, or an empty string if there is none.
 * @param unsureOf the node that blocks the resource because its state is unknown. Null if the
 * resource is blocked for another reason.
 */
function remedyForUnknownState(
  unsureOf: NodeName | null,
  { nodes }: ClusterStatusSnapshot,
): string {
  const node = nodes.find(({ name }) => name === unsureOf);
  if (node === undefined) return "";
  const { name } = node;
  return isNodeUp(node)
    ? `; ${name} sends heartbeats but has not joined. Check hb status on that node, or run ` +
      "there: systemctl restart hb"
    : `; restore the links to ${name} or start hb there. If you are sure that the node is ` +
      `powered off, run: hb fence confirm ${name}`;
}

function warnOfNode(
  node: NodeView,
  { snapshot, deadtime }: StatusDocument,
): readonly StatusWarning[] {
  const { name, heardAgo } = node;
  const isUnclean = uncleanReasonOf(node, snapshot) !== null;
  const silence = formatElapsedTime(heardAgo ?? 0);
  const texts: string[] = [];
  if (node.because === "silent" && !isNodeUp(node) && !isUnclean) {
    texts.push(
      `${isNodeSilentAndNotFenced(node) ? "Node unreachable" : "Node declared dead"}: ${name} ` +
        `(${heardAgo === null ? "no heartbeat received" : `no heartbeat for ${silence}`}). ` +
        "Check its power and network, and run there: systemctl status hb",
    );
  }
  if (node.because === "unseen" && !isNodeUp(node) && !isUnclean) {
    texts.push(
      `Node never seen: no heartbeat from ${name} yet. Check hb, the network and the ` +
        "firewall on that node",
    );
  }
  const advice = recommendDeadtime(node, deadtime);
  if (isNodeUp(node) && node.worstSilence >= deadtime && advice !== null) {
    texts.push(
      `Deadtime exceeded: ${name} was declared dead but was only unreachable for ` +
        `${formatElapsedTime(node.worstSilence)}. Reduce its load or ${advice}`,
    );
  }
  if (isNodeUp(node) && node.late) {
    texts.push(
      `Late heartbeat: no heartbeat from ${name} for ${silence} (deadtime ${
        formatElapsedTime(deadtime)
      })`,
    );
  }
  if (isNodeUp(node) && node.hearsUs === false) {
    texts.push(
      `One-way connectivity: ${name} is not receiving heartbeats from this node. Check the ` +
        `network and the firewall on ${name}`,
    );
  }
  return texts.map(mediumSeverityWarning);
}

/**
 * Warns of links that are down. This node's own interfaces are listed first. A failed link to a
 * peer is omitted if the peer or the local interface is down, because that already explains the
 * failure.
 */
function warnOfLinks(snapshot: ClusterStatusSnapshot): readonly StatusWarning[] {
  const own = snapshot.links.filter(({ up }) => !up);
  const ownDown = own.map(({ link, why }) =>
    mediumSeverityWarning(`Link down: ${link} on this node${why === "" ? "" : `: ${why}`}`)
  );
  const silent = snapshot.nodes.filter((node) => isNodeUp(node) && node !== localNodeOf(snapshot))
    .flatMap((node) =>
      node.links.filter(({ link, up }) => !up && !own.some((down) => down.link === link))
        .map(({ link }) => mediumSeverityWarning(`Link down: ${link} to ${node.name}`))
    );
  return [...ownDown, ...silent];
}

/**
 * Returns a notice for each runtime setting, such as maintenance or a stopped resource, with the
 * command that undoes it if there is one.
 */
function overrideNotices(snapshot: ClusterStatusSnapshot): readonly StatusWarning[] {
  const { nodes, units, maintenance, wishes } = snapshot;
  const { targetRoles, managed, restarting } = wishes;
  // An older daemon does not send the list of time-limited settings.
  const limited = snapshot.limited ?? [];
  const stillFor = (
    setting: TimedStandbyOrMaintenanceView["wish"],
    node: NodeName | null,
  ): string => {
    const one = limited.find((each) => each.wish === setting && each.node === node);
    return formatSettingExpirySuffix(one?.left ?? null);
  };
  const known = new Set(resourceGroupAndCloneNames({ units }));
  const mine = (names: readonly string[]) => names.filter((name) => known.has(name));
  const texts = [
    ...maintenance
      ? [
        `Cluster in maintenance${stillFor("maintenance", null)}: hb does not start, stop or ` +
        "monitor resources" +
        (wishes.maintenance === null ? " (maintenance_mode)" : " (hb maintenance off)"),
      ]
      : [],
    ...nodes.filter((node) => node.maintenance).map(({ name }) =>
      `Node in maintenance: ${name}${stillFor("maintenance", name)} (hb maintenance off ${name})`
    ),
    ...limited.flatMap(({ wish: setting, node }) =>
      setting === "standby"
        ? `Node in standby: ${node}${stillFor(setting, node)} (hb online ${node})`
        : []
    ),
    ...mine(namesOf(targetRoles, "stopped")).map((name) => {
      const along = units.filter(({ lacks }) => lacks === name).map((unit) => unit.name);
      const too = along.length === 0 ? "" : `, which also stops ${joinWithAnd(along)}`;
      return `Resource disabled: an administrator stopped ${name}${too} (hb start ${name})`;
    }),
    ...mine(namesOf(managed, false)).map((name) =>
      `Resource unmanaged: an administrator disabled management of ${name} (hb manage ${name})`
    ),
    ...mine(restarting).map((name) =>
      `Resource restarting: an administrator requested a restart of ${name}`
    ),
  ];
  return texts.map(lowSeverityWarning);
}

const namesOf = <Value>(all: Readonly<Record<string, Value>>, wanted: Value): readonly string[] =>
  Object.entries(all).flatMap(([name, value]) => value === wanted ? name : []);

const bySeverity = (one: StatusWarning, other: StatusWarning): number =>
  SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity);

const SEVERITIES: readonly StatusWarning["severity"][] = ["critical", "warning", "notice"];

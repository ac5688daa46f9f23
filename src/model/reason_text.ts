/** Formats a reason as a clause that can follow "because" or a colon. */
import { quoteShellArgument } from "../base/mod.ts";
import { describeFlaw } from "./flaw.ts";
import { describeBan, describeEndOfBan } from "./state/ban.ts";
import type { ClusterDecisionReason } from "./reason.ts";
import { formatMillis, formatUtcTime, type WallTime } from "./time.ts";
import { describeOutdatedReplica, outdatedReplicaRemedy } from "./state/outdated_replica.ts";

export const formatReasonClause = (reason: ClusterDecisionReason): string =>
  (FORMATTERS[reason.kind] as (reason: ClusterDecisionReason) => string)(reason);

const FORMATTERS: {
  readonly [Kind in ClusterDecisionReason["kind"]]: (
    reason: Extract<ClusterDecisionReason, { kind: Kind }>,
  ) => string;
} = {
  silent: () => "it stopped sending heartbeats",
  unheard: () => "no heartbeat has arrived from it since this node started",
  leftRunning: ({ resource }) => `it left the cluster after failing to stop ${resource}`,
  notFencedYet: () => "it is unreachable and has not been fenced yet",
  quorumLost: () => 'this partition has lost quorum (no_quorum = "fence")',
  notStoppedThere: ({ resource }) => `${resource} could not be stopped there`,
  failedThere: ({ resource }) => `${resource} failed there (on_fail = "fence")`,
  told: ({ text }) => text,
  operation: ({ resource, node }) => `an operation of ${resource} is still in progress on ${node}`,
  unknown: ({ resource, node, isLost }) =>
    isLost
      ? `${node} is unreachable and may still run ${resource}`
      : `the state of ${resource} on ${node} is not known yet`,
  notConfigured: ({ resource, node }) =>
    `${node} has not probed ${resource} because its cluster.toml does not define it. ` +
    `Copy the file to ${node} and run there: systemctl reload hb`,
  unclean: ({ node, because, problem }) => {
    const failed = problem === null ? "" : `, but fencing has failed so far: ${problem}`;
    const why = because === null ? "it is unclean" : formatReasonClause(because);
    return `${node} must be fenced first (${why})${failed}`;
  },

  outOfReach: ({ resource, node }) =>
    `${resource} runs on ${node}, which cannot receive a stop request now`,
  leftFailed: ({ resource, node }) =>
    `${resource} failed on ${node} and automatic recovery is disabled (on_fail = ` +
    `"block")${cleanup(resource)}`,
  held: ({ resource, node, policy }) =>
    `${resource} failed on ${node}, and on_fail keeps ` +
    `${policy === "stop" ? "it stopped" : "that node in standby"}${cleanup(resource)}`,
  notStopped: ({ resource, node }) =>
    `${resource} could not be stopped on ${node}${cleanup(resource)}`,
  leftNotStopped: ({ resource, node }) =>
    `${node} left the cluster after failing to stop ${resource}. Start hb there or, if you are ` +
    `sure that the node is powered off, run: hb fence confirm ${node}`,

  outdatedReplica: ({ replica, source }) =>
    `no current replica is available: ${describeOutdatedReplica(replica)}` +
    `${source ? `; ${describeOutdatedReplica(source)}` : ""}. ` +
    outdatedReplicaRemedy(replica, source),
  stopAll: () => "all resources are disabled (stop_all_resources)",
  nowhere: ({ what, objections }) =>
    `${what} cannot run anywhere: ${objections.map(formatReasonClause).join("; ")}`,
  unrunnable: ({ resource, role, node, because }) =>
    `${resource} cannot be ${role} on ${node}: ${formatReasonClause(because)}`,
  waitsUntil: ({ resource, role }) => `it waits until ${resource} is ${role}`,
  alone: ({ resource, without, node }) => `${resource} waits until ${without} runs on ${node}`,
  needed: ({ by, node, resource }) => `${by} still runs on ${node} and depends on ${resource}`,

  cycle: ({ unit, retryAfter }) =>
    `scheduling cycle: the actions for ${unit} undo each other, so hb pauses them for ${
      formatMillis(retryAfter)
    }. Check its constraints and scores with: hb explain ${unit}. To retry now, run: hb cleanup ${unit}`,
  unsafePlan: ({ action, node }) =>
    `unsafe action withheld: ${action} conflicts with a possible instance on ${node}. ` +
    "This is a bug in hb; collect the details with: hb report",
  standing: ({ node, standing }) => `${node} ${NODE_STATE_TEXTS[standing]}`,
  notUnfenced: ({ node }) => `${node} is not unfenced yet`,
  otherConfig: ({ node }) => `${node} has a different configuration`,
  diskInUse: ({ resource, path, holder, command }) =>
    command === null
      ? `${holder} may still have ${path} mounted, which ${resource} needs. Start hb there or, if ` +
        `you are sure that the node is powered off, run: hb fence confirm ${holder}`
      : `the disk of ${path} does not move with ${resource}. To repair the configuration, ` +
        `run: ${command}`,
  diskBusy: ({ resource, path, holder, users }) =>
    `the disk of ${path} stayed in use on ${holder} after ${resource} stopped` +
    `${users === null ? "" : `, by ${users}`}. Remove its users there (see fuser -vm ` +
    `${quoteShellArgument(path)}, losetup, swapon and exportfs), then run: hb cleanup ${resource}`,
  otherData: ({ node, difference }) => `${node} would serve other data: ${difference}`,
  diskMountedTwice: ({ path, nodes }) => `${nodes.join(" and ")} have both mounted ${path}`,
  failures: ({ resource, node, count, threshold, retryAt }) =>
    `${resource} reached its migration threshold on ${node} (fail count ${count}, ` +
    `threshold ${threshold})${nextAttempt(retryAt)}`,
  cannotRun: ({ resource, node, last, said, retryAt }) => {
    const how = last === null ? "failed" : `${last.action} returned "${last.meaning}"`;
    return `${resource} cannot run on ${node}: ${how}${said === "" ? "" : ` (${said})`}${
      nextAttempt(retryAt)
    }`;
  },
  constraint: ({ resource, node, name, shortage }) =>
    shortage
      ? `${node} has insufficient capacity for ${resource} (${shortage.attribute}: ${shortage.needed} needed, ${shortage.free} free)`
      : `${resource} is banned from ${node} (${name})`,
  outdatedDc: ({ node }) =>
    `the DC ${node} cannot install the latest cluster.toml, and no node that has it can take ` +
    `over. Run hb status on ${node} for the cause`,
  noQuorum: ({ policy }) => `this partition has no quorum (no_quorum = ${policy})`,
  bestToPromote: ({ of }) => `it is the best promotion candidate of ${of}`,
  runtimeBan: ({ ban }) => `${describeBan(ban.resource, ban)} (${describeEndOfBan(ban)})`,
  otherPromoted: ({ of }) => `another instance of ${of} will be promoted`,
  notice: ({ when, operation, of }) => `${when}-${operation} of ${of}`,
  reload: ({ resource }) => `reloadable parameters of ${resource} have changed`,
  migration: ({ to }) => `it live-migrates to ${to}`,
  removed: () => "it is no longer in the configuration",
  tooMany: ({ of }) => `${of} has more instances than allowed`,
  kept: ({ by }) => `${by} also runs it and keeps it`,
  wasDoubled: () => "neighbors may have cached another node's MAC address",
  failed: ({ resource, node, meaning }) => `${resource} failed on ${node} (${meaning})`,
  flaw: ({ flaw }) => describeFlaw(flaw).reason,
  retry: ({ resource, node }) => `the back-off of ${resource} on ${node} has ended`,
  notRunning: ({ resource, node }) => `${resource} is not running on ${node}`,
  redefined: ({ resource }) => `the definition of ${resource} has changed`,
  dependencyRestarts: () => "a resource that it depends on is restarting",
  instance: ({ unit, node }) => `an instance of ${unit} is assigned to ${node}`,
  runsNowhere: ({ prefers }) =>
    `it is not running anywhere${prefers === null ? "" : ` and prefers ${prefers}`}`,
  operator: ({ does, what }) =>
    `an administrator ${does === "restarts" ? "is restarting" : "stopped"} ${what}`,
  needs: ({ what }) => `it depends on ${what}, which is disabled`,
  targetRole: () => "it is disabled (target_role)",
  noPlace: () => "no node is allowed to run it",
  placed: ({ node }) => `it is assigned to ${node}`,
  plan: () => "the transition requires it",
  started: () => "this node has just started",
  starting: () => "this node is waiting for its peers",
  releasing: () => "this node must stop its resources first",
  standingDown: () => "this node has stepped down as DC",
  twin: () => "another host uses this node's name",
  oldClaim: ({ node }) => `this node is waiting for ${node} to start a new epoch`,
  awaitsClaim: ({ node }) => `this node is waiting for ${node} to become DC`,
  stranger: ({ follower, coordinator }) =>
    `${follower} uses ${coordinator} as its DC, which this node cannot reach`,
  apart: ({ because }) => `this partition has no DC: ${formatReasonClause(because)}`,
};

const cleanup = (resource: string): string =>
  `; fix the resource on that node, then run: hb cleanup ${resource}`;

const nextAttempt = (at: WallTime | undefined): string =>
  at === undefined ? "" : `, next attempt at ${formatUtcTime(at)}`;

const NODE_STATE_TEXTS = {
  standby: "is in standby",
  leaving: "is shutting down",
  maintenance: "is in maintenance",
  witness: "is a witness",
  joining: "has not joined",
  silent: "is unreachable",
  left: "has left the cluster",
  unclean: "is unclean",
  offline: "is offline",
} as const;

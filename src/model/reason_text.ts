/** The words for every reason: a clause that can stand after "because" or a colon. */
import type { Reason } from "./reason.ts";
import { formatMillis } from "./time.ts";

export const reasonText = (reason: Reason): string =>
  (WORDS[reason.kind] as (reason: Reason) => string)(reason);

const WORDS: {
  readonly [Kind in Reason["kind"]]: (reason: Extract<Reason, { kind: Kind }>) => string;
} = {
  silent: () => "it has fallen silent",
  unheard: () => "it has not been heard since this node started",
  leftRunning: ({ resource }) => `it has left and could not stop ${resource}`,
  notFencedYet: () => "it is silent, and has not been fenced yet",
  quorumLost: () => 'this partition has lost quorum (no_quorum = "fence")',
  notStoppedThere: ({ resource }) => `${resource} could not be stopped there`,
  failedThere: ({ resource }) => `${resource} failed there (on_fail = "fence")`,
  told: ({ text }) => text,
  operation: ({ resource, node }) => `waits for an operation of ${resource} on ${node}`,
  unknown: ({ resource, node }) => `it is not known yet whether ${resource} runs on ${node}`,
  notConfigured: ({ resource, node }) =>
    `${node} has not probed ${resource} because its cluster.toml does not define it. ` +
    `Copy the file to ${node} and run there: systemctl reload hb`,
  unclean: ({ node, because, problem }) => {
    const failed = problem === null ? "" : `, which has failed so far: ${problem}`;
    const why = because === null ? "it is unclean" : reasonText(because);
    return `${node} is to be fenced first (${why})${failed}`;
  },
  undoneNext: ({ resource, done }) => `${resource} would have to be ${done} again`,
  outOfReach: ({ resource, node }) =>
    `${resource} runs on ${node}, which cannot be told to stop it now`,
  leftFailed: ({ resource, node }) =>
    `${resource} has failed on ${node} and is left as it is (on_fail = "block")${
      cleanup(resource)
    }`,
  notStopped: ({ resource, node }) =>
    `${resource} could not be stopped on ${node}${cleanup(resource)}`,
  before: ({ action }) => `waits for an operation before ${action}`,
  stopAll: () => "everything is to be stopped (stop_all_resources)",
  nowhere: ({ what, objections }) =>
    `${what} cannot run anywhere: ${objections.map(reasonText).join("; ")}`,
  unrunnable: ({ resource, role, node, because }) =>
    `${resource} cannot be ${role} on ${node}: ${reasonText(because)}`,
  waitsUntil: ({ resource, role }) => `it waits until ${resource} is ${role}`,
  alone: ({ resource, without, node }) => `${resource} waits until ${without} runs on ${node}`,
  together: ({ resource, with: other, node }) =>
    `${resource} waits until ${other} has left ${node}`,
  needed: ({ by, node, resource }) => `${by} still runs on ${node}, and needs ${resource}`,
  active: ({ resource, node }) => `${resource} is still active on ${node}`,
  cycle: ({ unit, retryAfter }) =>
    `scheduling cycle: the actions for ${unit} undo each other, so hb pauses them for ${
      formatMillis(retryAfter)
    }. Check its constraints and scores with: hb explain ${unit}. To retry now, run: hb cleanup ${unit}`,
  unsafePlan: ({ action, node }) =>
    `unsafe action withheld: ${action} conflicts with a possible instance on ${node}. ` +
    "This is a bug in hb; collect the details with: hb report",
  standing: ({ node, standing }) => `${node} ${STANDINGS[standing]}`,
  otherConfig: ({ node }) => `${node} has another configuration`,
  failures: ({ resource, node, count, threshold }) =>
    `${resource} failed ${count} of ${threshold} times on ${node}`,
  cannotRun: ({ resource, node, last, said }) => {
    const how = last === null ? "failed" : `${last.action} ended with "${last.meaning}"`;
    return `${resource} cannot run on ${node}: ${how}${said === "" ? "" : ` (${said})`}`;
  },
  constraint: ({ resource, node, name }) => `${resource} may not run on ${node} (${name})`,
  noQuorum: ({ policy }) => `this partition has no quorum (no_quorum = ${policy})`,
  bestToPromote: ({ of }) => `it is the best of ${of} to be promoted`,
  otherPromoted: ({ of }) => `another of ${of} is to be promoted`,
  notice: ({ when, operation, of }) => `${when}-${operation} of ${of}`,
  reload: ({ resource }) => `parameters of ${resource} have changed that it can load anew`,
  migration: ({ to }) => `it moves to ${to} without a stop`,
  removed: () => "it is no longer in the configuration",
  tooMany: ({ of }) => `there are more of ${of} than there may be`,
  kept: ({ by }) => `${by} keeps it after both had it`,
  wasDoubled: () => "another node held the address too",
  failed: ({ resource, node, meaning }) => `${resource} failed on ${node} (${meaning})`,
  notRunning: ({ resource, node }) => `${resource} does not run on ${node}`,
  redefined: ({ resource }) => `the definition of ${resource} has changed`,
  dependencyRestarts: () => "what it depends on restarts",
  instance: ({ unit, node }) => `an instance of ${unit} is to run on ${node}`,
  runsNowhere: ({ prefers }) =>
    `it runs nowhere${prefers === null ? "" : ` and prefers ${prefers}`}`,
  operator: ({ does, what }) => `an operator ${does} ${what}`,
  needs: ({ what }) => `it needs ${what}, which is to be stopped`,
  targetRole: () => "it is to be stopped (target_role)",
  noPlace: () => "it must not run anywhere",
  moreReach: ({ node, than }) => `${node} reaches more ping nodes than ${than}`,
  placed: ({ node }) => `it is to run on ${node}`,
  plan: () => "the plan needs it",
  started: () => "this node has just started",
  starting: () => "this node waits for the others",
  releasing: () => "this node releases its resources first",
  standingDown: () => "this node has stood down",
  twin: () => "another host has the name of this node",
  oldClaim: ({ node }) => `this node waits for ${node} to renew its epoch`,
  awaitsClaim: ({ node }) => `this node waits for ${node} to coordinate`,
  stranger: ({ follower, coordinator }) =>
    `${follower} follows ${coordinator}, who is not heard here`,
  apart: ({ because }) => `nobody coordinates here: ${reasonText(because)}`,
};

const cleanup = (resource: string): string =>
  `; look at it there, then run: hb cleanup ${resource}`;

const STANDINGS = {
  standby: "is in standby",
  leaving: "is leaving",
  maintenance: "is in maintenance",
  witness: "is a witness",
  joining: "has not joined",
  silent: "is not heard",
  left: "has left",
  unclean: "is unclean",
  offline: "is offline",
} as const;

/** A planted bug for each rule of docs/internals/safety.md, with the small test that catches it. */
import type { Regression } from "./regression.ts";

export interface RuleBug extends Regression {
  /** The rule's heading. */
  readonly rule: string;
}

const planted = (
  rule: string,
  bug: string,
  file: string,
  guard: readonly [string, string],
  [test, name]: Regression["test"],
): RuleBug => ({
  rule,
  bug,
  file: `src/engine/${file}.ts`,
  guards: [guard],
  test: [`tests/unit/engine/${test}_test.ts`, name],
});

export const RULE_BUGS: readonly RuleBug[] = [
  planted("Verified sender", "a new generation needs no proof", "membership/identity_check", [
    "if (!isCurrent) return NOT_YET;",
    "",
  ], ["membership/identity_check", "accepts a restarted peer only if"]),
  planted("Unique identity", "a node ignores a snapshot rollback", "membership/identity_check", [
    "return this.#isRolledBack;",
    "return false;",
  ], ["node/same_name", "copied with its memory"]),
  planted("Freshness", "every message counts as new", "membership/message_age", [
    "return { age, offset:",
    "return { age: 0, offset:",
  ], ["membership/message_age", "estimated age matches its delay"]),
  planted("Lease", "a node keeps its resources without a lease", "node/lifecycle", [
    "if (this.#localStop !== null || this.mayRun(config, now)) return [];",
    "if (now > 0) return [];",
  ], ["node/acknowledgement", "still stops its resources"]),
  planted(
    "Lease",
    "the watchdog is fed although a stop is late",
    "node/safeguards/watchdog_feeding",
    ["!overdue && !lost", "!lost"],
    ["node/fencing", "the watchdog resets a host"],
  ),
  planted(
    "Lease inheritance",
    "a daemon skips wait_for_all without an inherited lease",
    "membership/wait_for_all",
    ["this.#isOver = isSatisfied;", "this.#isOver = true;"],
    ["node/inherited_lease", "restarts after a clean shutdown"],
  ),
  planted("Absence", "a confirmation from half a deadtime ago counts", "membership/absences", [
    "(lease - deadtime) / 2",
    "-deadtime / 2",
  ], ["membership/absences", "younger than an eighth"]),
  planted(
    "DC quorum",
    "a node that no majority could follow claims an epoch",
    "coordinator/election",
    ["leads && !view.able", "false"],
    ["coordinator/election", "claims no epoch unless"],
  ),
  planted(
    "Obedience",
    "orders from before a gap in the lease are executed",
    "node/messaging/action_dispatch",
    [" || seq < this.#orderSource.seq", ""],
    ["node/late_order", "before a gap in its lease"],
  ),
  planted(
    "Obedience",
    "an agent starts before its node has the settings",
    "node/messaging/action_dispatch",
    ["if (this.#hasSettingsOf(from))", "if (true)"],
    ["node/replicas", "no agent starts before"],
  ),
  planted("Current reports", "a delayed report replaces a newer one", "coordinator/reports", [
    "if (sameGeneration && known.version > report.version) return true;",
    "",
  ], ["coordinator/reports", "older than the stored one"]),
  planted(
    "Stop evidence",
    "an unreachable node counts as off before it is fenced",
    "node/stop_evidence",
    ["if (policy.fences) return", "if (false) return"],
    ["node/fencing", "fenced before its resources"],
  ),
  planted(
    "Stop evidence",
    "a timeout proves the stop of a database",
    "node/stop_evidence",
    ['facts.isReset ? "exempt" : "unproven"', '"exempt"'],
    ["node/stop_proof", "waits with its address for a confirmation"],
  ),
  planted(
    "Stop evidence",
    "a returning node does not void the last active node",
    "coordinator/active_nodes",
    ["return this.#ranAllAlong.has(id);", "return true;"],
    ["node/address_hold", "boots deaf"],
  ),
  planted("Acknowledgement", "a minority acknowledges a change", "coordinator/acknowledgement", [
    "membership.shareOf(nodes) > 1 / 2",
    "nodes.length > 0",
  ], ["node/acknowledgement", "fails until a quorum"]),
  planted(
    "Acknowledgement",
    "the DC acts on an absence without the record",
    "coordinator/absent_nodes",
    ["hasRead ? absent :", "true ? absent :"],
    ["membership/absences", "read the reports of a quorum"],
  ),
  planted("Election restriction", "an outdated node wins an election", "coordinator/election", [
    "Number(one.lacksRevision) - Number(other.lacksRevision) ||",
    "",
  ], ["node/outdated_dc", "loses the DC election"]),
  planted("Node entries", "the testimony of one node is enough", "node/node_entries", [
    "2 * votes >= totalVotesOf(config)",
    "votes > 0",
  ], ["node/node_entries", "rejoins and then hangs, hb fences it"]),
  planted(
    "Outstanding orders",
    "the DC sends a second order before the first has finished",
    "transition/orders",
    ["if (!interrupts(kind, running)) return false;", ""],
    ["transition/orders", "no second action for a resource"],
  ),
  planted(
    "Replica records",
    "a primary without a lease writes the record",
    "node/replicas/recorder",
    ["this.parts.membership.hasQuorumLease(now) ||", "true ||"],
    ["node/replicas", "without a lease marks no"],
  ),
  planted("Replica records", "the term ignores the clock", "node/replicas/next_record", [
    "Math.floor(own.writtenAt / 1000)",
    "0",
  ], ["node/replicas", "the higher term"]),
  planted("Replica records", "a failed primary stays current", "node/replicas/survivors", [
    "runs === undefined ||",
    "true ||",
  ], ["node/replicas", "fails or reboots beside"]),
  planted("Replica records", "a new replica is current immediately", "node/replicas/recorder", [
    'trustedFrom.delete(node);\n      return "away";',
    'trustedFrom.set(node, now);\n      return "away";',
  ], ["node/replicas", "for 10 s with a score"]),
  planted("Virtual IP repair", "a repair needs no lease", "node/safeguards/address_claim", [
    'lifecycle.phase === "ready" && lifecycle.mayRun(config, now) &&',
    "",
  ], ["node/address_claim", "only the active node may re-add"]),
  planted("Lease exemptions", "the DC ignores an exemption", "settings/exemptions", [
    '"all" : names as ResourceId[]',
    "[] : []",
  ], ["node/stop_evidence", "mode ends while the active node is unreachable"]),
  planted(
    "Lease exemptions",
    "a manual promotion on a stopped node is ruled out",
    "coordinator/active_nodes",
    ["(!hasRole || report.promoted)", "true"],
    ["node/replicas", "left in maintenance"],
  ),
  planted("Two nodes", "a node overestimates its peer's grace period", "membership/lease", [
    "PEER_CLOCK_FRACTION = 0.88",
    "PEER_CLOCK_FRACTION = 1.12",
  ], ["membership/absences", "grace period is safe"]),
  planted("Two nodes", "an unplugged node wins the fence race", "scheduler/planner/schedule", [
    " + noCarrierDelay(node, input)",
    "",
  ], ["node/fencing", "has no carrier loses"]),
  planted(
    "Quorum override",
    "an override needs no time to listen",
    "node/requests/accept_override",
    ["if (delay > 0) {", "if (false) {"],
    [
      "node/quorum_override",
      "may still be running",
    ],
  ),
  planted(
    "Unfencing",
    "a node registers although its resources still run",
    "node/safeguards/storage_access",
    ["if (active.length > 0)", "if (false)"],
    ["node/unfencing", "cannot stop its resources, it does not regain"],
  ),
  planted(
    "Free disks",
    "a mount resource's busy disk bans no node",
    "scheduler/planner/rules/disks",
    [
      'one.atStop !== "unmounted" || ',
      "",
    ],
    ["scheduler/disks", "its stop has left it busy"],
  ),
];

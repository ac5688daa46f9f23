/**
 * Mutation tests for the simulator, which must detect each bug listed here.
 *
 * These checks have no mutation, because other checks mask their removal or random runs rarely
 * reach them:
 * - the epoch and target generation of a dispatched action, which the executor checks again;
 * - the final check of a plan, which never fires on a correct plan;
 * - the replay check of a peer's generation, the epoch of a report, a member's listening time and
 *   the arbiter vote inherited from the previous daemon, which tests/unit/engine/node and
 *   tests/unit/engine/membership test individually;
 * - in a change of the quorum configuration: votes under another quorum configuration, the wait for
 *   unreachable nodes, saving the joint state before announcing it, a new node's unconfirmed
 *   cluster.toml, and the removal of a running node;
 * - in a configuration transaction: the wait until a quorum has saved the accepted change.
 */
import type { ScheduledLoad } from "./generate/config.ts";
import { runMutated, type SourceMutation } from "./mutation.ts";

export interface PlantedBug extends SourceMutation {
  /**
   * The kind of simulated faults that exposes the bug. `seed` is a random seed with which the
   * simulator is known to detect it.
   */
  readonly focus: ScheduledLoad;
  readonly seed: number;
}

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    bug: "a node takes over after half of deadtime",
    file: "src/engine/membership/peer.ts",
    guards: [[
      "if (now >= instantAfter(lastHeartbeatAt, deadtime)) {",
      "if (now >= instantAfter(lastHeartbeatAt, deadtime / 2)) {",
    ]],
    focus: "cuts",
    seed: 1,
  },
  {
    bug: "a node's lease lasts longer than deadtime",
    file: "src/engine/membership/majority.ts",
    guards: [[
      "until: endOf(name, peer),",
      "until: instantAfter(endOf(name, peer), this.#config.deadtime * 0.55),",
    ]],
    focus: "cuts",
    seed: 1,
  },
  {
    bug: "a node keeps its resources after losing quorum",
    file: "src/engine/node/lifecycle.ts",
    guards: [[
      "if (this.#localStop !== null || this.mayRun(config, now)) return [];",
      "if (now > 0) return [];",
    ]],
    focus: "cuts",
    seed: 1,
  },
  {
    bug: "an unreachable node counts as off before it is fenced",
    file: "src/engine/node/stop_evidence.ts",
    guards: [["if (policy.fences) return", "if (false) return"]],
    focus: "fencing",
    seed: 1,
  },
  {
    bug: "a fence confirmation also applies to later generations",
    file: "src/engine/node/node_entries.ts",
    guards: [
      [
        "if (isNew) this.#set(node, { generation });",
        "if (entry === undefined) this.#set(node, { generation });",
      ],
      ["if (this.parts.leadership.generationOf(node) > entry.generation) return null;", ""],
      ["return this.#checkFencing(node, config);", "return [];"],
    ],
    focus: "fencing",
    seed: 1,
  },
  {
    bug: "a node counts the arbiter's vote after its lease has expired",
    file: "src/engine/arbiter/arbiter_lease.ts",
    guards: [[
      "this.#until = instantAfter(sentAt, ttl * VALID_FRACTION);",
      "this.#until = instantAfter(now, ttl * 3);",
    ]],
    focus: "arbiter",
    seed: 1,
  },
  {
    bug: "a node without a report is assumed to run nothing",
    file: "src/model/state/stop_evidence.ts",
    guards: [[
      'if (standing === "unclean") return null;',
      'if (standing === "unclean" || resources === null) return "assumed";',
    ]],
    focus: "late",
    seed: 2,
  },
  {
    bug: "stops after a loss of quorum ignore order constraints",
    file: "src/engine/executor/stop_order.ts",
    guards: [["if (!predecessors.has(first)) first.after.push(last);", ""]],
    focus: "orders",
    seed: 1,
  },
  {
    bug: "a lease is nearly as long as deadtime",
    file: "src/model/time.ts",
    guards: [["export const LEASE_FRACTION = 0.75;", "export const LEASE_FRACTION = 0.95;"]],
    focus: "cuts",
    seed: 22,
  },
  {
    bug: "a node activates a new configuration without waiting for its peers",
    file: "src/engine/reconfiguration/config_change.ts",
    guards: [[
      "if (this.#number === 0 || this.#isActive",
      "if (this.#number >= 0 || this.#isActive",
    ]],
    focus: "changes",
    seed: 1090,
  },
  {
    bug: "a new configuration becomes active without joint consensus",
    file: "src/engine/reconfiguration/config_change.ts",
    guards: [[
      'if (isDue || joint.some(({ next }) => this.#isNext(next))) this.#enter("keeping");',
      "if (this.#next !== null) return this.#commit();",
    ]],
    focus: "changes",
    seed: 1090,
  },
  {
    bug:
      "joint consensus uses the longer deadtime for leases and the shorter for failure detection",
    file: "src/engine/reconfiguration/active_config.ts",
    guards: [
      [
        "digest: digestOfQuorumConfig(of),",
        "deadtime: Math.max(config.deadtime, next?.deadtime ?? 0), digest: digestOfQuorumConfig(of),",
      ],
      [
        "deadtime: Math.max(config.deadtime, next.deadtime),",
        "deadtime: Math.min(config.deadtime, next.deadtime),",
      ],
    ],
    focus: "changes",
    seed: 803,
  },
  {
    bug: "a node becomes a witness while it runs resources",
    file: "src/engine/reconfiguration/config_agreement.ts",
    guards: [[
      "(node === self ? null : obstacleOf(node, agreement)) ??\n      obstacleToWitness(node, agreement);",
      "node === self ? null : obstacleOf(node, agreement);",
    ]],
    focus: "changes",
    seed: 15,
  },
  {
    bug: "a change based on an outdated cluster.toml is accepted",
    file: "src/engine/reconfiguration/change_requests.ts",
    guards: [
      ["base !== this.loaded.saved.hash || ", ""],
      [": [base, hash];", ": [this.loaded.saved.hash, hash];"],
    ],
    focus: "transactions",
    seed: 3,
  },
  {
    bug: "every configuration change overwrites manual edits",
    file: "src/engine/reconfiguration/change_requests.ts",
    guards: [["expects: force ? null : expects,", "expects: null,"]],
    focus: "transactions",
    seed: 1,
  },
  {
    bug: "a committed configuration replaces any local cluster.toml, unchecked",
    file: "src/engine/reconfiguration/installer.ts",
    guards: [['"install", text, replaces, backup', '"install", text, replaces: null, backup']],
    focus: "transactions",
    seed: 11,
  },
  {
    bug: "an accepted configuration change is reported as refused",
    file: "src/engine/reconfiguration/proposer.ts",
    guards: [['round.accepted === null ? state : "unknown"', "state"]],
    focus: "transactions",
    seed: 73,
  },
  {
    bug: "a node keeps no backup of a cluster.toml that lost a conflict",
    file: "src/engine/reconfiguration/installer.ts",
    guards: [["const isUnique = isFork || ", "const isUnique = "]],
    focus: "transactions",
    seed: 4,
  },
  {
    bug: "a node logs no warning if its cluster.toml loses a conflict",
    file: "src/engine/reconfiguration/installer.ts",
    guards: [["const isLost = isFork && passed.hash !== known[0];", "const isLost = false;"]],
    focus: "transactions",
    seed: 4,
  },
  {
    bug: "a restart of the last of two nodes stops its resources",
    file: "src/engine/membership/majority.ts",
    guards: [["return this.#inherited?.peers[name] === NEVER &&", "return false &&"]],
    focus: "restarts",
    seed: 1,
  },
  {
    bug: "a node is fenced after a clean shutdown",
    file: "src/engine/node/peer_facts.ts",
    guards: [["if (hasFinalReport(name, peer, sources)) return", "if (false) return"]],
    focus: "restarts",
    seed: 15,
  },
  {
    bug: "a start fails if its health check never passes",
    file: "src/engine/executor/monitoring/check_failures.ts",
    guards: [['policyOf(record, { action, interval: 0, role: null }) !== "restart" ||', "true ||"]],
    focus: "outages",
    seed: 7,
  },
  {
    bug: "a failed start is never retried",
    file: "src/engine/scheduler/planner/rules/retries.ts",
    guards: [["if (!input.config.retryFailed) return false;", "return false;"]],
    focus: "outages",
    seed: 2,
  },
  {
    bug: "a probe bans a standby although its agent was installed later",
    file: "src/engine/executor/failure/failure_clearing.ts",
    guards: [
      ["isExplained && mayRetryStoppedResource(record)", "false"],
      ['!isHardFailure(meaning) && meaning.verdict !== "failed"', "false"],
    ],
    focus: "outages",
    seed: 13,
  },
  {
    bug: "a living process restarts as soon as it refuses a connection",
    file: "src/engine/executor/monitoring/check_reaction.ts",
    guards: [["if (!facts.mayReopen) return", "return"]],
    focus: "disturbances",
    seed: 4,
  },
];

const HUNTER = "tests/sim/hunt.ts";

/**
 * Returns the first random seed with which the simulator detects the bug, or null if none does.
 * @param from the first seed to try.
 * @param seeds the number of seeds to try.
 */
export async function findDetectingSeed(
  planted: PlantedBug,
  from: number,
  seeds: number,
): Promise<number | null> {
  const output = await runMutated(planted, [HUNTER, planted.focus, String(from), String(seeds)]);
  return output === "" ? null : Number(output);
}

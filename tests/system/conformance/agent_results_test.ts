/**
 * Checks that hb and Pacemaker make the same plan for every agent action, exit status and prior
 * state, except for the cases in `DIFFERENCES`.
 */
import { assertEquals } from "@std/assert";
import type { AgentAction } from "../../../src/model/mod.ts";
import {
  type AgentResultCase,
  type AgentResultStep,
  hbPlan,
  pacemakerPlan,
} from "../../contracts/conformance/agent_results.ts";
import { HAS_CRM_SIMULATE } from "./installed.ts";

/** All exit statuses of OCF 1.1, and one status (99) that it does not define. */
const STATUSES: readonly number[] = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 99, 190, 191];

const UNKNOWN: readonly AgentResultStep[] = [["n2", "probe", 7]];
const STOPPED: readonly AgentResultStep[] = [...UNKNOWN, ["n1", "probe", 7]];
const STARTED: readonly AgentResultStep[] = [...STOPPED, ["n1", "start", 0]];
const UNPROMOTED: readonly AgentResultStep[] = [...STARTED, ["n2", "start", 0]];
const PROMOTED: readonly AgentResultStep[] = [...UNPROMOTED, ["n1", "promote", 0]];

/**
 * The resource states in which agent actions are tested. Each entry gives the kind of resource, the
 * operation history that leads to the state, and the actions to test.
 */
const STATES: Readonly<
  Record<
    string,
    readonly [AgentResultCase["kind"], readonly AgentResultStep[], readonly AgentAction[]]
  >
> = {
  "unknown": ["primitive", UNKNOWN, ["probe", "stop"]],
  "active elsewhere": ["primitive", [...UNKNOWN, ["n2", "start", 0]], ["probe"]],
  "stopped": ["primitive", STOPPED, ["start"]],
  "started": ["primitive", STARTED, ["monitor", "stop", "reload"]],
  "found running": ["primitive", [...UNKNOWN, ["n1", "probe", 0]], ["monitor", "stop"]],
  "probe failed": ["primitive", [...UNKNOWN, ["n1", "probe", 1]], ["stop"]],
  "start failed": ["primitive", [...STOPPED, ["n1", "start", 1]], ["stop"]],
  "monitor failed": ["primitive", [...STARTED, ["n1", "monitor", 1]], ["stop"]],
  "unknown instance": ["promotable", [...UNKNOWN, ["n2", "start", 0]], ["probe"]],
  "stopped instance": ["promotable", [...STOPPED, ["n2", "start", 0]], ["start"]],
  "unpromoted": ["promotable", UNPROMOTED, ["monitor", "promote", "stop", "notify"]],
  "promoted": ["promotable", PROMOTED, ["monitor", "demote"]],
  "migratable": ["migrating", STARTED, ["migrate_to"]],
  "migrating": ["migrating", [...STARTED, ["n1", "migrate_to", 0]], ["migrate_from"]],
};

interface Difference {
  readonly reason: string;
  readonly applies: (action: AgentAction, status: number, test: AgentResultCase) => boolean;
  /**
   * hb handles the agent's result as if it had this exit status. The test compares hb's plan with
   * Pacemaker's plan for this status.
   */
  readonly treatedAs: number;
}

const isCheck = (action: AgentAction): boolean => action === "probe" || action === "monitor";

/**
 * The cases in which hb deliberately treats an agent's exit status differently from Pacemaker. The
 * first matching entry applies.
 */
const DIFFERENCES: readonly Difference[] = [
  {
    reason: "'not configured' bans one node, not all: agents also return it for local problems",
    applies: (_, status) => status === 6,
    treatedAs: 4,
  },
  {
    reason: "a stop that exits 'not running' succeeds: the agent has checked the service",
    applies: (action, status) => action === "stop" && status === 7,
    treatedAs: 0,
  },
  {
    reason: "only hb stops a resource before its probe; 2 and 5 then mean the same as in a probe",
    applies: (action, status, { history }) =>
      action === "stop" && history === UNKNOWN && [2, 5].includes(status),
    treatedAs: 0,
  },
  {
    reason: "an unimplemented monitor bans the node: restarts in place would never end",
    applies: (action, status) => action === "monitor" && status === 3,
    treatedAs: 4,
  },
  {
    reason: "a resource without roles that reports 'promoted' is running, and is not restarted",
    applies: (action, status, { kind }) =>
      kind !== "promotable" && isCheck(action) && [8, 191].includes(status),
    treatedAs: 0,
  },
  {
    reason: "a resource without roles is recovered without a demotion",
    applies: (_, status, { kind }) => kind !== "promotable" && [8, 9, 191].includes(status),
    treatedAs: 1,
  },
];

/**
 * Removes a needless swap of clone instances from Pacemaker's plan. To get an instance on n1,
 * Pacemaker 2.1.5 moves the instance from n2 to n1, and starts a new one on n2. hb starts the new
 * instance directly on n1.
 */
const withoutSwap = (plan: string): string =>
  plan === "promote n1, start n1, start n2, stop n2" ? "promote n1, start n1" : plan;

/**
 * Asserts that hb and Pacemaker make the same plan for every exit status of one agent action.
 * Returns the known exceptions (entries of `DIFFERENCES`) that occurred.
 */
async function compare(
  prior: Omit<AgentResultCase, "result">,
  action: AgentAction,
): Promise<readonly Difference[]> {
  const node = action === "migrate_from" ? "n2" : "n1";
  const caseOf = (status: number): AgentResultCase => ({
    ...prior,
    result: [node, action, status],
  });
  const plans = new Map<number, string>();
  for (const status of STATUSES) {
    plans.set(status, withoutSwap(await pacemakerPlan(caseOf(status))));
  }
  return STATUSES.flatMap((status) => {
    const difference = DIFFERENCES.find(({ applies }) => applies(action, status, caseOf(status)));
    const expected = plans.get(difference?.treatedAs ?? status);
    assertEquals(hbPlan(caseOf(status)), expected, `status ${status}, fencing ${prior.fencing}`);
    return expected === plans.get(status) ? [] : difference ?? [];
  });
}

Deno.test(
  "hb plans the same actions as crm_simulate 2.1.5 for each agent exit status, apart from the listed differences",
  { ignore: !HAS_CRM_SIMULATE },
  async (t) => {
    const unused = new Set(DIFFERENCES);
    for (const [state, [kind, history, actions]] of Object.entries(STATES)) {
      for (const action of actions) {
        await t.step(
          `hb plans like Pacemaker after ${action} of a resource in state '${state}'`,
          async () => {
            const used = await Promise.all(
              [false, true].map((fencing) => compare({ kind, history, fencing }, action)),
            );
            for (const difference of used.flat()) unused.delete(difference);
          },
        );
      }
    }
    assertEquals([...unused].map(({ reason }) => reason), [], "no longer a difference");
  },
);

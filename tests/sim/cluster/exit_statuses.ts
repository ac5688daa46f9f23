/** The exit statuses with which simulated agents fail. */
import type { Random } from "../../../src/base/mod.ts";
import type { AgentAction } from "../../../src/model/mod.ts";

/** All failure exit statuses of OCF 1.1, and one status (99) that it does not define. */
const STATUSES: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 99, 190, 191];

/**
 * Picks a random exit status for a failing agent. It never picks a status that misreports the
 * resource's state, such as "not running" for a running resource. A separate `AgentFault`, "lies",
 * simulates that case.
 */
export function randomFailureStatus(
  random: Random,
  action: AgentAction,
  isRunning: boolean,
): number {
  const misleading = misleadingStatuses(action, isRunning);
  return random.pick(STATUSES.filter((status) => !misleading.includes(status)));
}

function misleadingStatuses(action: AgentAction, isRunning: boolean): readonly number[] {
  if (action === "stop") return isRunning ? [7] : [];
  if (action === "probe") return isRunning ? [2, 5, 7, 8, 190, 191] : [8, 190, 191];
  return action === "monitor" && !isRunning ? [8, 190, 191] : [];
}

/** Waits until the cluster has no running or planned actions, for `pcs --wait`. */
import { formatMillis, type Millis } from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { fetchDaemonStatus, fetchPlannerClusterState } from "../daemon_client.ts";
import { describeFirstPendingOperation } from "./pending_work.ts";
import { nodesRunningResourceOperand, resolveResourceOperand } from "../target.ts";
import type { CliIo } from "../io.ts";

const POLL: Millis = 200;

/**
 * Waits until the cluster is idle. Returns an error message, or null on success. If `started` names
 * a resource, that resource must then be running, unless its target role is stopped.
 */
export async function waitUntilClusterIsIdle(
  timeout: Millis,
  started: string | undefined,
  given: ParsedArgs,
  io: CliIo,
): Promise<string | null> {
  for (const end = io.now() + timeout;; await io.pause(POLL)) {
    const state = await fetchPlannerClusterState(given, io);
    if (!state.ok) return state.problem.text;
    const status = await fetchDaemonStatus(given, io);
    if (!status.ok) return status.problem.text;
    const document = status.value;
    const pending = describeFirstPendingOperation({ document, state: state.value });
    if (pending === null) {
      const target = started === undefined ? null : resolveResourceOperand(started, document);
      const isDown = target !== null &&
        nodesRunningResourceOperand(target, document).length === 0 &&
        [target.unit, ...target.resources].every(({ targetRole }) => targetRole !== "stopped");
      return isDown ? `${started} is not running on any node; see hb explain ${started}` : null;
    }
    if (io.now() >= end) {
      return `the cluster is still waiting for ${pending} after ${formatMillis(timeout)}`;
    }
  }
}

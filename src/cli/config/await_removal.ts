/** Waits until the resources that a configuration change has removed are stopped. */
import { type ClusterState, type Millis, stripInstanceSuffix } from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import {
  fetchDaemonStatus,
  fetchPlannerClusterState,
  printCommandFailure,
} from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { ResourceActionsIdleDetector } from "../control/pending_work.ts";
import type { CliIo } from "../io.ts";

const POLL: Millis = 100;

/**
 * Waits until the resources that were removed from the configuration have stopped. Fails if a stop
 * fails or times out. If hb leaves a resource running on purpose, as in maintenance mode, the
 * function only prints a warning.
 */
export async function awaitRemovedResourcesStopped(
  removed: readonly string[],
  deadline: Millis,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  const watch = new ResourceActionsIdleDetector(removed, io.now());
  for (;; await io.pause(POLL)) {
    const [status, state] = [
      await fetchDaemonStatus(given, io),
      await fetchPlannerClusterState(given, io),
    ];
    if (!status.ok) return printCommandFailure(status.problem, io);
    if (!state.ok) return printCommandFailure(state.problem, io);
    const active = activeIn(state.value, removed);
    if (active.length === 0) return ExitCode.done;
    const places = active.map(({ id, node }) => `${id} on ${node}`).join(", ");
    const isIdle = active.every(({ busy }) => busy === null) && watch.isDue(io.now()) &&
      watch.isIdle({ document: status.value, state: state.value }, io.now());
    if (isIdle && active.every(({ state }) => state !== "stopFailed")) {
      io.printError(
        `Warning: removed resources keep running: ${places}. hb does not stop them during ` +
          "maintenance, or on a node where hb is not running",
      );
      return ExitCode.done;
    }
    if (isIdle || io.now() >= deadline) {
      const text = isIdle
        ? `Cannot stop removed resources: ${places}. Stop them manually, then run: hb cleanup`
        : `Removed resources have not stopped yet: ${places}. Check their progress with hb status`;
      return printCommandFailure({ code: ExitCode.couldNot, text }, io);
    }
  }
}

const activeIn = (state: ClusterState | null, names: readonly string[]) =>
  (state?.nodes ?? []).flatMap(({ name: node, resources }) =>
    Object.entries(resources ?? {}).flatMap(([id, { state, busy }]) =>
      state !== "stopped" && names.includes(stripInstanceSuffix(id))
        ? [{ id, node, state, busy }]
        : []
    )
  );

/**
 * Handles host events that occur between two monitor operations: a process exits, or the interface
 * of a virtual IP changes state. An interface that comes up clears the resource's failure. The
 * other events trigger an immediate monitor.
 */
import type { Executor } from "../../executor/mod.ts";
import type { Instant } from "../../../model/mod.ts";
import type { EngineInput } from "../input.ts";

export type ProcessExitOrInterfaceEvent = EngineInput & {
  readonly kind: "processEnded" | "addressInterface";
};

export function handleHostEvent(
  event: ProcessExitOrInterfaceEvent,
  executor: Executor,
  now: Instant,
): void {
  const isGood = event.kind === "addressInterface" && event.state === "up";
  if (isGood) executor.cleanUp(event.resource, "interfaceUp");
  else executor.noteProcessExit(event.resource, now);
}

/**
 * Changes that hb detects on its host between two monitors. They trigger an immediate monitor or
 * clear a failure.
 */
import type { Executor } from "../../executor/mod.ts";
import type { Instant } from "../../../model/mod.ts";
import type { EngineInput } from "../input.ts";

export type ProcessExitOrInterfaceEvent = EngineInput & {
  readonly kind: "processEnded" | "addressInterface";
};

export function handleProcessExitOrInterfaceEvent(
  event: ProcessExitOrInterfaceEvent,
  executor: Executor,
  now: Instant,
): void {
  const isGood = event.kind === "addressInterface" && event.state === "up";
  if (isGood) executor.cleanUp(event.resource, "interfaceUp");
  else executor.noteProcessExit(event.resource, now);
}

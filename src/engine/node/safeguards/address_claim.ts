/** Decides if this node may restore a virtual IP or send periodic gratuitous ARP for it. */
import type { Instant, ResourceId } from "../../../model/mod.ts";
import { type PeerKnowledge, wasPausedPastTakeoverLimit } from "./own_pause.ts";
import type { ConfigActivationStateMachine } from "../../reconfiguration/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { RuntimeSettings } from "../settings/runtime_settings.ts";

interface Parts extends PeerKnowledge {
  readonly change: ConfigActivationStateMachine;
  readonly executor: Executor;
  readonly runtimeSettings: RuntimeSettings;
  readonly outbox: { readonly lastKeepaliveAt: Instant };
}

/**
 * Returns true if this node may restore the virtual IP or send gratuitous ARP for it. The function
 * changes no state, so it is safe to call between engine steps.
 * @param expected the time at which the engine was due to run next. It is used to detect that the
 * process was paused.
 */
export function mayClaimAddress(
  parts: Parts,
  id: ResourceId,
  expected: Instant,
  now: Instant,
): boolean {
  const { change, executor, lifecycle, outbox: { lastKeepaliveAt }, runtimeSettings } = parts;
  const { config } = change.active;
  return lifecycle.phase === "ready" && lifecycle.mayRun(config, now) &&
    !wasPausedPastTakeoverLimit({ ...parts, config, expected, lastKeepaliveAt }, now) &&
    !runtimeSettings.unmanaged.here(id) && executor.isMeantToRun(id);
}

/** Reports which resources may run on this node, so that the daemon can keep the others stopped. */
import type { ResourceId } from "../../../model/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { RuntimeSettings } from "../settings/runtime_settings.ts";

export interface LocalControl {
  /** The resources and clone instances that run, may run, or are being started or stopped. */
  readonly active: readonly ResourceId[];
  /** Also those whose probe has not finished. */
  readonly notStopped: readonly ResourceId[];
  /** True if the resource is left to the administrator on this node, as in maintenance. */
  readonly isUnmanaged: (id: ResourceId) => boolean;
}

export const localControlOf = (
  executor: Executor,
  { unmanaged }: RuntimeSettings,
): LocalControl => ({
  active: executor.active(),
  notStopped: executor.notStopped(),
  isUnmanaged: unmanaged.here,
});

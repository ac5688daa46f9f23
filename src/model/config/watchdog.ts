/** The watchdog device, which resets a host whose hb does not feed it. */
import * as v from "valibot";
import { type Read, SENTENCE } from "../schema.ts";
import type { Millis } from "../time.ts";

export interface WatchdogConfig {
  /** `/dev/watchdog`. */
  readonly device: string;
  /** The device resets the host when it was not fed for so long; whole seconds. */
  readonly timeout: Millis;
  /** True: the device is not fed while this node has lost a quorum that it had. */
  readonly requireQuorum: boolean;
}

/**
 * The longest time from the last feeding to the reset. If a hung daemon is killed just before the
 * timeout, the kernel feeds the device once more (watchdog_release in watchdog_dev.c).
 */
export const latestReset = (timeout: Millis): Millis => 2 * timeout;

export const WATCHDOG_REPORT = v.object({
  armed: v.boolean(),
  /** As the device has it. */
  timeout: v.number(),
  /** The configured timeout, if the driver has set a longer one. */
  requested: v.optional(v.number()),
  /** Why it is not armed; null: it is. */
  problem: v.nullable(SENTENCE),
});
export interface WatchdogReport extends Read<typeof WATCHDOG_REPORT> {}

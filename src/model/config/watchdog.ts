/** The watchdog device, which resets the host if hb stops feeding it. */
import * as v from "valibot";
import { type Infer, LENGTH_LIMITED_TEXT_SCHEMA } from "../schema.ts";
import type { Millis } from "../time.ts";

export interface WatchdogConfig {
  /** The device path, such as `/dev/watchdog`. */
  readonly device: string;
  /** The device resets the host if it is not fed for this long. A whole number of seconds. */
  readonly timeout: Millis;
  /** If true, hb stops feeding the watchdog when this node loses quorum after having had it. */
  readonly requireQuorum: boolean;
}

/**
 * Returns the longest time from hb's last write to the watchdog until the host resets.
 *
 * This is twice the timeout. If a hung daemon is killed just before the timeout, the kernel feeds
 * the watchdog once more, which restarts the countdown. Source: watchdog_release in watchdog_dev.c.
 */
export const maxWatchdogResetDelay = (timeout: Millis): Millis => 2 * timeout;

/** A safety factor for clock drift, and for watchdog devices that count whole seconds. */
export const WATCHDOG_MARGIN = 1.25;

export const WATCHDOG_DEVICE_STATUS_SCHEMA = v.object({
  armed: v.boolean(),
  /** The timeout that the kernel's watchdog driver actually uses. */
  timeout: v.number(),
  /** The configured timeout. Present only if the kernel's watchdog driver uses a longer one. */
  requested: v.optional(v.number()),
  /** Why the watchdog is not armed, or null if it is. */
  problem: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** True in a virtual machine, whose watchdog pauses with it. */
  isVirtual: v.optional(v.boolean()),
});
export interface WatchdogDeviceStatus extends Infer<typeof WATCHDOG_DEVICE_STATUS_SCHEMA> {}

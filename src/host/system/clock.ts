/** The system clocks. The engine never reads them; it receives the time with each input. */
import { asInstant, type Instant, type Millis, type WallTime } from "../../model/mod.ts";
import { libc } from "./libc.ts";

/**
 * Unlike CLOCK_MONOTONIC, this clock keeps counting while the host is suspended. Source:
 * linux/time.h.
 */
const CLOCK_BOOTTIME = 7;
const CLOCK_MONOTONIC = 1;

/** The low halves of both 64-bit fields are enough for 136 years, and need no BigInt. */
const timespec = new Uint32Array(new ArrayBuffer(16));

/** Milliseconds since this host booted, with a fraction. */
export const bootNow = (): Instant => asInstant(readClock(CLOCK_BOOTTIME));

/** Reads CLOCK_MONOTONIC, the clock that systemd uses for its timestamps. */
export const monotonicNow = (): Millis => readClock(CLOCK_MONOTONIC);

function readClock(clock: number): Millis {
  libc().clock_gettime(clock, timespec);
  return (timespec[0] ?? 0) * 1000 + (timespec[2] ?? 0) / 1e6;
}

export function wallNow(): WallTime {
  return Date.now();
}

/** Returns the kernel's boot ID, or an empty string if it is unavailable. */
export function bootId(): string {
  try {
    return Deno.readTextFileSync("/proc/sys/kernel/random/boot_id").trim();
  } catch {
    return "";
  }
}

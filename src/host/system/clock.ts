/** The clocks. The engine never reads them: each input brings the time. */
import { type Instant, instant, type Millis, type WallTime } from "../../model/mod.ts";
import { libc } from "./libc.ts";

/** Source: linux/time.h. Unlike CLOCK_MONOTONIC it goes on while the host is suspended. */
const CLOCK_BOOTTIME = 7;
const CLOCK_MONOTONIC = 1;

const timespec = new BigInt64Array(2);

/** Milliseconds since this host booted, with a fraction. */
export const bootNow = (): Instant => instant(readClock(CLOCK_BOOTTIME));

/** The clock of systemd's timestamps. */
export const monotonicNow = (): Millis => readClock(CLOCK_MONOTONIC);

function readClock(clock: number): Millis {
  libc().clock_gettime(clock, timespec);
  const [seconds = 0n, nanoseconds = 0n] = timespec;
  return Number(seconds) * 1000 + Number(nanoseconds) / 1e6;
}

export function wallNow(): WallTime {
  return Date.now();
}

/** The kernel's boot id; empty: the kernel does not tell it. */
export function bootId(): string {
  try {
    return Deno.readTextFileSync("/proc/sys/kernel/random/boot_id").trim();
  } catch {
    return "";
  }
}

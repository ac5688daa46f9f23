/** Detects that a watchdog caused the last boot. Source: the kernel's sysfs-class-watchdog ABI. */
import type { Event } from "../../model/mod.ts";

const WDIOF_CARDRESET = 0x20;

/**
 * Returns a `watchdogReset` event if a watchdog caused the last boot, but only once per boot.
 * `runtime` is a directory that a reboot empties.
 */
export function detectWatchdogResetOncePerBoot(
  runtime: string,
  sysfs = "/sys/class/watchdog",
): Event | null {
  const device = resettingDevice(sysfs);
  if (device === null) return null;
  try {
    Deno.writeTextFileSync(`${runtime}/watchdog-reset`, "", { createNew: true });
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return null;
  }
  return { kind: "watchdogReset", device: `/dev/${device}` };
}

function resettingDevice(sysfs: string): string | null {
  try {
    return [...Deno.readDirSync(sysfs)].find(({ name }) =>
      (Number(Deno.readTextFileSync(`${sysfs}/${name}/bootstatus`)) & WDIOF_CARDRESET) !== 0
    )?.name ?? null;
  } catch {
    // No driver is loaded, or the kernel does not publish the boot status.
    return null;
  }
}

/** Reads the hosts' processes from the kernel, so that the result does not depend on hb or systemd. */
import type { BootedHost } from "../../support/lab/booted_host.ts";

export interface HostProcess {
  /** The ID in the host's PID namespace. */
  readonly pid: number;
  readonly isFrozen: boolean;
}

/** Returns the living processes named `name`, including those in the host's containers. */
export function processesOn({ init }: BootedHost, name: string): readonly HostProcess[] {
  const proc = `/proc/${init}/root/proc`;
  const entries = unlessGone(() => [...Deno.readDirSync(proc)]) ?? [];
  return entries.map((entry) => Number(entry.name)).filter(Number.isInteger).flatMap((pid) => {
    const stat = unlessGone(() => Deno.readTextFileSync(`${proc}/${pid}/stat`)) ?? "";
    const [, command, state] = /\((.*)\) (\S)/.exec(stat) ?? [];
    return command === name && state !== "Z" ? { pid, isFrozen: state === "T" } : [];
  });
}

/** Polls both hosts during `event`. Returns true if they ran the process at the same time. */
export async function runsTwiceDuring(
  [one, other]: readonly [BootedHost, BootedHost],
  name: string,
  event: () => Promise<void>,
): Promise<boolean> {
  let ranTwice = false;
  const timer = setInterval(() => {
    // Reading the first host again excludes a move between the two readings.
    ranTwice ||= [one, other, one].every((host) => processesOn(host, name).length > 0);
  }, 100);
  await event().finally(() => clearInterval(timer));
  return ranTwice;
}

function unlessGone<Value>(read: () => Value): Value | null {
  try {
    return read();
  } catch {
    return null;
  }
}

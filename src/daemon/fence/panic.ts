/**
 * Ends this host at once, without a shutdown (Pacemaker: panic). For a node that must run nothing
 * any more, and has no other way to make sure.
 *
 * First by /proc/sysrq-trigger, which waits for no disk and no process. Root may write there even
 * if kernel.sysrq forbids the keys. Then by reboot(2), for kernels and containers without it. Disks
 * are not synchronised, for one that hangs would delay all. Sources: the kernel's
 * admin-guide/sysrq.rst, reboot(2), Pacemaker's pcmk__panic.
 */
import type { Millis, PanicAction } from "../../model/mod.ts";
import { lastRefusal, libc } from "../../host/system/libc.ts";
import { runProgram } from "../../host/process/program.ts";
import { commonEnv, type FenceHost, lineOf, programsOf } from "./call.ts";

/** The calls that end a host. Each returns null, or why it has failed. */
export interface HostPower {
  sysrq(key: SysrqKey): string | null;
  reboot(how: number): string | null;
  command(command: readonly string[]): Promise<string | null>;
}

/** b: reset. o: power off. */
export type SysrqKey = "b" | "o";

/** Returns only if the host is still alive. @param complain gets a sentence for each failure. */
export function panic(
  action: PanicAction,
  power: HostPower,
  complain: (problem: string) => void,
): void {
  const tell = (problem: string | null) => problem === null || complain(problem);
  if (action !== "reboot" && action !== "off") return void power.command(action).then(tell);
  // If the host is still alive the next way follows, whatever the result.
  const { key, how } = WAYS[action];
  tell(power.sysrq(key));
  tell(power.reboot(how));
}

/** `how`: RB_AUTOBOOT and RB_POWER_OFF of linux/reboot.h. */
const WAYS = {
  reboot: { key: "b", how: 0x01234567 },
  off: { key: "o", how: 0x4321fedc },
} as const;

const TRIGGER = "/proc/sysrq-trigger";

/** Time for the command. A longer one would not help the nodes that wait for this host's end. */
const COMMAND_WITHIN: Millis = 300_000;

/** The calls that really end this host. Only the daemon may use them; tests have their own. */
export const hostPower = (host: FenceHost): HostPower => ({
  sysrq: (key) => {
    try {
      Deno.writeTextFileSync(TRIGGER, key, { create: false });
      return null;
    } catch (error) {
      return `Cannot self-fence with ${TRIGGER}: ${(error as Error).message}`;
    }
  },
  reboot: (how) =>
    libc().reboot(how) === 0
      ? null
      : `Cannot self-fence with reboot(2): ${lastRefusal().text}; power off this host manually`,
  command: (command) => runPanicCommand(command, host),
});

/** Null: success. */
export async function runPanicCommand(
  [program = "", ...args]: readonly string[],
  host: FenceHost,
): Promise<string | null> {
  const programs = programsOf(program, host);
  const outcome = await runProgram(
    { programs, args, env: commonEnv(host) },
    { timeout: COMMAND_WITHIN },
  );
  const cannot = `Cannot self-fence with ${program}: `;
  switch (outcome.kind) {
    case "exited": {
      if (outcome.status === 0) return null;
      return `${cannot}exit status ${outcome.status} (${lineOf(outcome.output)})`;
    }
    case "timedOut":
      return `${cannot}timed out after ${COMMAND_WITHIN / 60_000} min`;
    case "notSpawned":
      return `${cannot}${outcome.why}`;
  }
}

/**
 * Self-fencing: resets or powers off this host immediately, without a shutdown (Pacemaker: panic).
 * It is the last resort of a node that must ensure that its resources have stopped.
 *
 * hb first writes to /proc/sysrq-trigger, which waits for no disk or process. Root may write to it
 * even if kernel.sysrq disables the keys. The fallback is reboot(2), for kernels and containers
 * without that file. Disks are not synced, because a hung disk would block the reset.
 *
 * Sources: the kernel's admin-guide/sysrq.rst, reboot(2), Pacemaker's pcmk__panic.
 */
import type { Millis, PanicAction } from "../../model/mod.ts";
import { lastSystemError, libc } from "../../host/system/libc.ts";
import { runProgram } from "../../host/process/program.ts";
import {
  extractFenceFailureReason,
  fenceAgentEnv,
  type FenceAgentPathsAndNames,
  fenceProgramPaths,
} from "./call.ts";

/** The calls that reset or power off a host. Each returns null, or the reason for its failure. */
export interface HostPowerControl {
  sysrq(key: SysrqKey): string | null;
  reboot(how: number): string | null;
  command(command: readonly string[]): Promise<string | null>;
}

/** `b` resets the host, and `o` powers it off. */
export type SysrqKey = "b" | "o";

/**
 * Self-fences this host, and returns only if the host is still running. `logError` receives each
 * failure.
 */
export function selfFenceHost(
  action: PanicAction,
  power: HostPowerControl,
  logError: (problem: string) => void,
): void {
  const report = (problem: string | null) => problem === null || logError(problem);
  if (action !== "reboot" && action !== "off") return void power.command(action).then(report);
  // Try SysRq first, then reboot(2). If the host is still running after SysRq, then SysRq has
  // failed, even if it reported success.
  const { key, how } = METHODS[action];
  report(power.sysrq(key));
  report(power.reboot(how));
}

/**
 * The SysRq key and the reboot(2) command for each self-fencing action. `how` is RB_AUTOBOOT or
 * RB_POWER_OFF from linux/reboot.h.
 */
const METHODS = {
  reboot: { key: "b", how: 0x01234567 },
  off: { key: "o", how: 0x4321fedc },
} as const;

const TRIGGER = "/proc/sysrq-trigger";

/**
 * The timeout of a custom self-fencing command. Waiting longer would not help, because the other
 * nodes need this host to go down.
 */
const COMMAND_WITHIN: Millis = 300_000;

/**
 * The implementation of `HostPowerControl` that really resets or powers off this host. Only the
 * daemon may use it; tests use fakes.
 */
export const createHostPowerControl = (host: FenceAgentPathsAndNames): HostPowerControl => ({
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
      : `Cannot self-fence with reboot(2): ${lastSystemError().text}; power off this host manually`,
  command: (command) => runPanicCommand(command, host),
});

/** Runs the configured self-fencing command. Returns null on success, or the error. */
export async function runPanicCommand(
  [program = "", ...args]: readonly string[],
  host: FenceAgentPathsAndNames,
): Promise<string | null> {
  const programs = fenceProgramPaths(program, host);
  const outcome = await runProgram(
    { programs, args, env: fenceAgentEnv(host) },
    { timeout: COMMAND_WITHIN },
  );
  const cannot = `Cannot self-fence with ${program}: `;
  switch (outcome.kind) {
    case "exited": {
      if (outcome.status === 0) return null;
      return `${cannot}exit status ${outcome.status} (${
        extractFenceFailureReason(outcome.output)
      })`;
    }
    case "timedOut":
      return `${cannot}timed out after ${COMMAND_WITHIN / 60_000} min`;
    case "notSpawned":
      return `${cannot}${outcome.why}`;
  }
}

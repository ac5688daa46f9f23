/**
 * A *handover* disables a service's unit, so that only hb starts it. If the command then fails,
 * nothing may start the service at the next boot, so the command undoes the handover.
 *
 * Undoing every handover is unsafe: a daemon on any host may start the service, now or after a
 * reboot. A single-instance service is therefore restored only if no daemon can manage it.
 */
import { ProcedureAbortedError } from "../ssh/failure.ts";
import { type RootShellHost, sh, type SystemdUnitState } from "../ssh/host.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";

/** Unlike the unit's state, this also reads the runlevel links of an init script. */
export const isEnabledAtBoot = async (host: RootShellHost, unit: string): Promise<boolean> =>
  (await host.run(sh`systemctl is-enabled -- ${unit} || true`)).trim() === "enabled";

export class Handover implements ProcedureStep {
  readonly where: string;
  readonly what: string;
  /** The shell commands that undo the step. Empty until it has begun. */
  undo: string = "";

  constructor(
    readonly host: RootShellHost,
    readonly unit: SystemdUnitState,
    readonly isStateless: boolean,
    /** hb adopts the running service. */
    readonly keepsRunning: boolean = isStateless,
  ) {
    this.where = host.name;
    this.what = unit.isActive && !keepsRunning
      ? `stop and disable ${unit.name} (interrupts its clients); hb will manage it`
      : `disable ${unit.name} at boot; hb will manage it`;
  }

  readonly run = async (): Promise<void> => {
    const { host, unit: { name, isActive }, keepsRunning } = this;
    this.undo = [
      ...await isEnabledAtBoot(host, name) ? [sh`systemctl enable -- ${name}`] : [],
      ...isActive && !keepsRunning ? [sh`systemctl start -- ${name}`] : [],
    ].join("; ");
    await host.run(
      sh`systemctl disable -- ${name}` + (keepsRunning ? "" : sh`; systemctl stop -- ${name}`),
    );
  };
}

/** From this exit status on, a signal or a lost connection ended the command. */
const ABORTED = 128;

export class DaemonStart implements ProcedureStep {
  readonly where: string;
  readonly what: string = "enable and start hb";
  /** The result of an `issued` start is unknown. */
  state: "planned" | "issued" | "started" | "failed" = "planned";

  constructor(readonly host: RootShellHost) {
    this.where = host.name;
  }

  readonly run = async (): Promise<void> => {
    this.state = "issued";
    const { status, stderr } = await this.host.shell.run("systemctl enable --now hb");
    if (status < ABORTED) this.state = status === 0 ? "started" : "failed";
    if (status !== 0) this.host.fail(stderr.trim() || `cannot start hb: exit status ${status}`);
  };
}

/**
 * Returns the lines that report the result.
 * @param withdraw returns true once no daemon can start the services.
 * @param remedy the administrator's way to take the services from hb.
 */
export async function undoHandovers(
  handovers: readonly Handover[],
  withdraw: () => boolean | Promise<boolean>,
  remedy: string,
): Promise<readonly string[]> {
  const begun = handovers.filter(({ undo }) => undo !== "");
  const lines: string[] = [];
  let kept = begun.filter(({ isStateless }) => !isStateless);
  try {
    if (kept.length > 0 && await withdraw()) kept = [];
  } catch (error) {
    if (!(error instanceof ProcedureAbortedError)) throw error;
    lines.push(`Cannot disable hb: ${error.message}`);
  }
  for (const { host, undo } of begun.filter((one) => !kept.includes(one))) {
    const { status, stderr } = await host.shell.run(undo);
    lines.push(
      status === 0
        ? `Service restored: ${host.name}: ${undo}`
        : `Service not restored: ${host.name}: ${stderr.trim()}. Run there: ${undo}`,
    );
  }
  if (kept.length === 0) return lines;
  return [
    ...lines,
    "Service left disabled: hb may start it, and it must not run twice. To run it without hb, " +
    `${remedy}. Then run:`,
    ...kept.map(({ where, undo }) => `  on ${where}: ${undo}`),
  ];
}

/**
 * Tells systemd which units are hb's, by drop-ins on /run as Pacemaker writes them: when the host goes down
 * such a unit stops after hb, which hands over first, and systemd never starts it again by itself.
 * The unit has no start limit, which would refuse hb's recovery. hb's fail counts limit the restarts.
 *
 * The unit is ordered by a target that does nothing else (`config/hb.service`), and not by hb.service itself:
 * a daemon that was killed would not be started again before a start or stop that is under way has ended.
 */
import { type ResourceConfig, wholeUnit } from "../../model/mod.ts";
import { makeDirectory, statOf } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { runTool } from "../../host/process/run_tool.ts";

const UNITS = "/run/systemd/system";
/** Of several drop-ins the last by name counts; `systemctl edit` makes override.conf. */
const NAME = "zz-hb.conf";

export class UnitOverrides {
  #units: readonly string[] = [];

  constructor(private readonly complain: (problem: string) => void) {}

  /** From now on the units of these are hb's, and none that were before. */
  async configure(resources: readonly ResourceConfig[]): Promise<void> {
    // Without systemd there is no such directory (sd_booted(3)).
    if (statOf(UNITS) === null) return;
    const units = new Set(
      resources.flatMap(({ agent }) => agent.class === "systemd" ? [wholeUnit(agent.type)] : []),
    );
    const gone = this.#units.filter((unit) => !units.has(unit));
    this.#units = [...units];
    const changes = [...gone.map(takeBack), ...this.#units.map((unit) => this.#emit(unit))];
    if (!changes.includes(true)) return;
    const { status, output } = await runTool(["systemctl", "daemon-reload"]);
    if (status !== 0) this.complain(`Cannot reload the systemd configuration: ${output}`);
  }

  /** hb leaves: what an operator starts now is systemd's again, which reads a unit when it starts. */
  close(): void {
    this.#units.forEach(takeBack);
    this.#units = [];
  }

  /** Whether anything has changed. */
  #emit(unit: string): boolean {
    const [path, text] = [pathOf(unit), textFor(unit)];
    const there = readTextSync(path);
    if (there.ok && there.value === text) return false;
    try {
      makeDirectory(`${UNITS}/${unit}.d`, 0o755);
      Deno.writeTextFileSync(path, text);
      Deno.chmodSync(path, 0o644);
      return true;
    } catch (error) {
      this.complain(`Cannot update the systemd override for ${unit}: ${(error as Error).message}`);
      return false;
    }
  }
}

const pathOf = (unit: string): string => `${UNITS}/${unit}.d/${NAME}`;

/** Source: lib/services/systemd.c of Pacemaker 2.1. */
const textFor = (unit: string): string =>
  `# Written by hb, which starts, stops and watches this unit.
[Unit]
Description=Cluster Controlled ${unit.replace(/\.\w+$/, "")}
Before=hb-resources.target
StartLimitIntervalSec=0
${unit.endsWith(".service") ? "\n[Service]\nRestart=no\n" : ""}`;

function takeBack(unit: string): boolean {
  try {
    Deno.removeSync(pathOf(unit));
    return true;
  } catch {
    return false;
  }
}

/**
 * Writes a drop-in file under /run for each systemd unit that hb manages, as Pacemaker does. The
 * drop-in has three effects:
 *
 * - At host shutdown, systemd stops hb before the unit, so hb can first move its resources away.
 *   A unit that must stop before hb keeps its own order (`unit_order.ts`).
 * - systemd never restarts the unit.
 * - systemd's start limit is removed, because it would block hb's recovery. hb's fail counts limit
 *   restarts instead.
 *
 * The shutdown order refers to a dedicated target, not to hb.service (see `config/hb.service`).
 * With a direct reference, systemd would not restart a killed hb daemon until the unit had finished
 * starting or stopping.
 *
 * A replicated MariaDB is not managed, and gets only the order: its successor needs its last writes.
 *
 * If a virtual IP may drain, this file also starts the unit of `drain_unit.ts`.
 */
import {
  type ClusterConfig,
  fullSystemdUnitName,
  mariadbGroupsOf,
  mayDrain,
} from "../../model/mod.ts";
import { makeDirectory, statOrNull } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { RESOURCES_TARGET } from "../../engine/executor/mod.ts";
import { DRAIN_UNIT, DRAIN_UNIT_TEXT } from "./drain_unit.ts";
import { showUnitsWith } from "./show_units.ts";
import { unitsAfterHb } from "./unit_order.ts";

const UNITS = "/run/systemd/system";
/**
 * The file name of hb's systemd drop-in. systemd applies drop-ins in alphabetical order, so this
 * file takes precedence over the override.conf of `systemctl edit`.
 */
const NAME = "zz-hb.conf";

export class SystemdDropInWriter {
  /** The files that this daemon has written. Another instance of hb may have its own. */
  #paths: readonly string[] = [];
  /** The units that the last search found to be ordered after hb. */
  #late: ReadonlySet<string> = new Set();
  /** The MariaDB units that must stop after hb. */
  #servers: ReadonlySet<string> = new Set();
  /** The units behind the resources that name an alias. */
  #realNames: ReadonlySet<string> = new Set();
  /** Counts the calls, so that a later one or `close` cancels one that waits for systemd. */
  #calls = 0;

  constructor(private readonly logError: (problem: string) => void) {}

  /**
   * Writes a drop-in file for each systemd resource. Removes the drop-ins of systemd units that are
   * no longer configured.
   */
  async configure(config: ClusterConfig): Promise<void> {
    // The directory exists only if the host runs systemd (sd_booted(3)).
    if (statOrNull(UNITS) === null) return;
    const { resources } = config;
    const named = new Set(
      resources.flatMap(({ agent }) =>
        agent.class === "systemd" ? [fullSystemdUnitName(agent.type)] : []
      ),
    );
    const call = ++this.#calls;
    // The search can take a second, and a resource may start meanwhile.
    const drains = resources.some(mayDrain);
    await this.#apply(named.union(this.#realNames), drains);
    if (drains) await this.#systemctl("start", "--no-block", DRAIN_UNIT);
    const servers = mariadbGroupsOf(config).length > 0
      ? await this.#mariadbUnits()
      : new Set<string>();
    const realNames = await realNamesOf([...named]);
    const units = named.union(realNames);
    const late = await this.#unitsAfterHb([...units.union(servers)]);
    if (call !== this.#calls) return;
    this.#realNames = realNames;
    this.#servers = servers.difference(late);
    this.#late = late;
    await this.#apply(units, drains);
  }

  async #apply(units: ReadonlySet<string>, drains: boolean): Promise<void> {
    const files = new Map(
      [...units].map((unit) => [pathOf(unit), textFor(unit, !this.#late.has(unit))]),
    );
    for (const unit of this.#servers.difference(units)) files.set(pathOf(unit), ORDER_ONLY);
    if (drains) files.set(`${UNITS}/${DRAIN_UNIT}`, DRAIN_UNIT_TEXT);
    const gone = this.#paths.filter((path) => !files.has(path));
    this.#paths = [...files.keys()];
    const changes = [...gone.map(remove), ...[...files].map((file) => this.#write(...file))];
    if (changes.includes(true)) await this.#systemctl("daemon-reload");
  }

  /** The configuration does not name the server's unit. */
  async #mariadbUnits(): Promise<ReadonlySet<string>> {
    const list = ["list-units", "--all", "--full", "--plain", "--no-legend", "mariadb*", "mysql*"];
    const { status, output } = await runHostUtility(["systemctl", ...list]);
    if (status !== 0) this.logError(`Cannot list the systemd units of MariaDB: ${output}`);
    return mariadbUnitsIn(output);
  }

  async #systemctl(...args: readonly string[]): Promise<void> {
    const { status, output } = await runHostUtility(["systemctl", ...args]);
    if (status !== 0) this.logError(`Cannot run systemctl ${args.join(" ")}: ${output}`);
  }

  /**
   * Removes all of hb's systemd drop-ins when the daemon shuts down. It skips `systemctl
   * daemon-reload`, because systemd reads the files of a service when an administrator starts that
   * service.
   */
  close(): void {
    this.#calls += 1;
    this.#paths.forEach(remove);
    this.#paths = [];
  }

  async #unitsAfterHb(units: readonly string[]): Promise<ReadonlySet<string>> {
    const late = await unitsAfterHb(units);
    if (!late.ok) {
      this.logError(`Cannot check the order of the managed systemd units: ${late.problem}`);
      return new Set();
    }
    for (const unit of late.value) {
      this.logError(
        `Unit ordered after hb: at shutdown, systemd stops ${unit} before hb can move it. ` +
          `Remove that After= dependency, then run: systemctl reload hb`,
      );
    }
    return late.value;
  }

  /** Returns true if the file changed. */
  #write(path: string, text: string): boolean {
    const there = readTextSync(path);
    if (there.ok && there.value === text) return false;
    try {
      makeDirectory(path.slice(0, path.lastIndexOf("/")), 0o755);
      Deno.writeTextFileSync(path, text);
      Deno.chmodSync(path, 0o644);
      return true;
    } catch (error) {
      this.logError(`Cannot write ${path}: ${(error as Error).message}`);
      return false;
    }
  }
}

/** systemd 239 forgets the drop-in of an alias at a reload. */
async function realNamesOf(units: readonly string[]): Promise<ReadonlySet<string>> {
  const shown = await showUnitsWith((argv, kept) => runHostUtility(argv, undefined, kept))(units, [
    "Id",
  ]);
  const ids = shown.ok ? [...shown.value.values()].flatMap((one) => one.get("Id") ?? []) : [];
  return new Set(ids).difference(new Set(units));
}

export const mariadbUnitsIn = (list: string): ReadonlySet<string> =>
  new Set(list.match(/\b(mariadb|mysqld?)(@\S+)?\.service(?= +loaded )/g));

const ORDER_ONLY = `# Written by hb, which must move the virtual IP before this unit stops.
[Unit]
Before=${RESOURCES_TARGET}
`;

const pathOf = (unit: string): string => `${UNITS}/${unit}.d/${NAME}`;

/**
 * The description tells the reader of `systemctl status` not to start the unit manually. The choice
 * of directives follows the drop-in of Pacemaker 2.1 (lib/services/systemd.c).
 */
const textFor = (
  unit: string,
  stopsAfterHb: boolean,
): string => `# Written by hb, which starts, stops and watches this unit.
[Unit]
Description=${unit.replace(/\.\w+$/, "")} (managed by hb)
${stopsAfterHb ? `Before=${RESOURCES_TARGET}\n` : ""}StartLimitIntervalSec=0
${unit.endsWith(".service") ? "\n[Service]\nRestart=no\n" : ""}`;

function remove(path: string): boolean {
  try {
    Deno.removeSync(path);
    return true;
  } catch {
    return false;
  }
}

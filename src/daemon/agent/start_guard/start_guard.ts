/**
 * A *start guard* makes systemd skip the start of a unit that must run once, unless this host has
 * the resource's permit (`permit.ts`).
 *
 * A restart by configuration management, a package's script, a socket or a boot would otherwise
 * start a second copy on the standby. To stop that copy afterwards is too late for its data. The
 * guard stays in /etc while hb is stopped, because another node then runs the resource.
 *
 * Invariant: a resource has its permit while it may be active here or is unmanaged. A guard is
 * written only after its permits are decided, so that a new guard cannot catch a running unit.
 */
import { ok, type Result } from "../../../base/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../../../engine/executor/mod.ts";
import type { LocalControl } from "../../../engine/node/mod.ts";
import type { ClusterConfig, Millis, NodeName, UnmanagedMount } from "../../../model/mod.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { showUnitsWith } from "../show_units.ts";
import { GuardFiles } from "./guard_files.ts";
import { guardFilesOf } from "./guard_text.ts";
import { type GuardedResource, guardedResourcesOf } from "./guarded_resources.ts";
import { findGuardedUnits } from "./guarded_units.ts";
import { hasGuard } from "./paths.ts";
import { PERMIT_PREFIX, permitOf, setPermit, unitOfResource } from "./permit.ts";

/** A unit can gain parts, and an administrator's override should not last. */
const INTERVAL: Millis = 60_000;
const RETRY: Millis = 10_000;
const UPDATE_WITHIN: Millis = 5000;

/** A stop revokes the permit, so its end in maintenance must count as a change. */
type PermitState = "stopped" | "unknown" | "unmanaged" | "active";
/** If resources share a unit, the later state wins. */
const PRECEDENCE: readonly PermitState[] = ["stopped", "unknown", "unmanaged", "active"];

const show = showUnitsWith((argv, keptBytes) => runHostUtility(argv, undefined, keptBytes));

export class StartGuards {
  readonly #files: GuardFiles;
  readonly #task = new PeriodicTask((isCancelled) => this.#queue(isCancelled), "the start guards");
  #resources: readonly GuardedResource[] = [];
  #otherUnits: readonly string[] = [];
  #states: ReadonlyMap<string, PermitState> = new Map();
  /** True if a guard is not written yet, because a probe has not finished. */
  #awaitsProbe: boolean = false;
  #guardsMount: boolean = false;
  #updated: Promise<unknown> = Promise.resolve();
  #problems: ReadonlySet<string> = new Set();

  /** @param control returns undefined in Heartbeat 3 mode. */
  constructor(
    private readonly self: NodeName,
    private readonly stateDirectory: string,
    private readonly control: () => LocalControl | undefined,
    private readonly mounts: () => Promise<Result<readonly UnmanagedMount[], string>>,
    private readonly warn: (problem: string) => void,
  ) {
    this.#files = new GuardFiles(stateDirectory);
  }

  configure(config: ClusterConfig): void {
    if (!hasSystemd()) return;
    this.#resources = guardedResourcesOf(config, this.self);
    const units = new Set(this.#resources.map(({ unit }) => unit));
    this.#otherUnits = config.resources.filter(({ agent }) => agent.class === "systemd")
      .flatMap((resource) => unitOfResource(resource) ?? [])
      .filter((unit) => !units.has(unit) && !unit.includes("@."));
    // A guard that is no longer wanted takes a moment to remove.
    for (const unit of this.#states.keys()) if (!units.has(unit)) this.#setPermit(unit, true);
    this.#states = new Map([...this.#states].filter(([unit]) => units.has(unit)));
    this.#task.runNow();
  }

  /** Makes the permits follow the engine. Call it after each of the engine's turns. */
  review(): void {
    const before = this.#states;
    this.#setPermits(before);
    const hasProbed = this.#awaitsProbe &&
      [...before].some(([unit, was]) => was === "unknown" && this.#states.get(unit) !== was);
    if (hasProbed) this.#task.runNow();
  }

  /** A start must not meet the stale guard of its disk, because systemd would skip only the mount. */
  async awaitUpdate(): Promise<void> {
    if (this.#guardsMount) await awaitWithTimeout(UPDATE_WITHIN, this.#updated);
  }

  /** Removes the guards until the next `configure`, if the program would grant no permits. */
  async handOverTo(program: string): Promise<void> {
    if (this.#resources.length === 0) return;
    const { status } = await runHostUtility(["grep", "-qaF", "--", PERMIT_PREFIX, program]);
    if (status !== 1) return;
    this.#resources = [];
    this.#task.runAfter(Infinity);
    await awaitWithTimeout(UPDATE_WITHIN, this.#queue(() => false));
  }

  close(): void {
    this.#task.close();
  }

  #setPermits(before: ReadonlyMap<string, PermitState>): void {
    const control = this.#resources.length === 0 ? undefined : this.control();
    if (control === undefined) return;
    const active = new Set(control.active.map(resourceIdWithoutInstanceNumber));
    const notStopped = new Set(control.notStopped.map(resourceIdWithoutInstanceNumber));
    const states = new Map<string, PermitState>();
    for (const { id, unit } of this.#resources) {
      const idle = notStopped.has(id) ? "unknown" : "stopped";
      const state = active.has(id) ? "active" : control.isUnmanaged(id) ? "unmanaged" : idle;
      const other = states.get(unit) ?? "stopped";
      states.set(unit, PRECEDENCE.indexOf(state) > PRECEDENCE.indexOf(other) ? state : other);
    }
    this.#states = states;
    for (const [unit, state] of states) {
      if (state === "unknown" || state === before.get(unit)) continue;
      this.#setPermit(unit, state !== "stopped");
    }
  }

  #setPermit(unit: string, isGranted: boolean): void {
    const problem = setPermit(permitOf(unit), isGranted);
    if (problem !== null) this.warn(problem);
  }

  /** A cancelled update may still be writing. */
  #queue(isCancelled: () => boolean): Promise<Millis> {
    const update = this.#updated.then(() => isCancelled() ? Infinity : this.#update(isCancelled));
    this.#updated = update.catch(() => {});
    return update;
  }

  async #update(isCancelled: () => boolean): Promise<Millis> {
    const resources = this.#resources;
    const mounts = resources.length === 0 ? ok([]) : await this.mounts();
    const units = mounts.ok
      ? await findGuardedUnits(resources, this.#otherUnits, show, mounts.value)
      : mounts;
    if (isCancelled()) return Infinity;
    if (!units.ok) {
      this.#report([`Cannot update the start guards: ${units.problem}`]);
      return RETRY;
    }
    this.#setPermits(new Map());
    this.#awaitsProbe = false;
    this.#guardsMount ||= mounts.ok && mounts.value.length > 0;
    const files = new Map<string, string | null>();
    for (const guarded of units.value) {
      const isDecided = guarded.starters.every(({ unit }) => this.#states.get(unit) !== "unknown");
      this.#awaitsProbe ||= !isDecided;
      for (const [path, text] of guardFilesOf(guarded, resources, this.stateDirectory)) {
        files.set(path, isDecided && (!guarded.isInDoubt || hasGuard(guarded.name)) ? text : null);
      }
    }
    const problems = await this.#files.update(files);
    this.#report(problems);
    if (units.value.some(({ isInDoubt }) => isInDoubt)) return RETRY;
    return resources.length > 0 || problems.length > 0 ? INTERVAL : Infinity;
  }

  #report(problems: readonly string[]): void {
    for (const problem of problems) if (!this.#problems.has(problem)) this.warn(problem);
    this.#problems = new Set(problems);
  }
}

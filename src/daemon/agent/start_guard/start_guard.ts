/**
 * A *start guard* keeps systemd from starting a unit that must run once, unless this host has the
 * resource's permit (`permit.ts`).
 *
 * A restart by configuration management, a package's script, a socket or a boot would otherwise
 * start a second copy on the standby. To stop that copy afterwards is too late for its data. The
 * guard lasts while hb runs or is enabled, because another node runs the resource if hb is stopped.
 *
 * Invariant: only `permitFor` decides the permit of a guarded resource. A guard is added only after
 * its permits are decided, so that it cannot catch a running unit.
 */
import { ok, type Result } from "../../../base/mod.ts";
import {
  type ResourceAgentOperation,
  resourceIdWithoutInstanceNumber,
} from "../../../engine/executor/mod.ts";
import type { LocalControl } from "../../../engine/node/mod.ts";
import type {
  ClusterConfig,
  LiveState,
  Millis,
  NodeName,
  ResourceId,
  UnmanagedMount,
} from "../../../model/mod.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { statOrNull } from "../../../host/file/stat.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { setTimeout } from "../../../host/system/timers.ts";
import { showUnitsWith } from "../show_units.ts";
import { GuardFiles } from "./guard_files.ts";
import { bootFilesOf, guardFilesOf, memberFileOf, noticeDirectoryOf } from "./guard_text.ts";
import { type GuardedResource, guardedResourcesOf } from "./guarded_resources.ts";
import { findGuardedUnits, type GuardedUnit } from "./guarded_units.ts";
import { readLiveStates } from "./live_states.ts";
import { hasGuard, isRequiredBy } from "./paths.ts";
import { permitOf, setPermit, setPermitFor, unitOfResource } from "./permit.ts";
import { type Permit, permitFor } from "./permit_rule.ts";
import { findTargetMembers } from "./target_members.ts";

/** A unit can gain parts, and an administrator's override should not last. */
const INTERVAL: Millis = 60_000;
const RETRY: Millis = 10_000;
/** Until its guard is written, a job on the standby can mount a shared disk. */
const DOUBT_INTERVAL: Millis = 500;
const LIVE_INTERVAL: Millis = 500;
const UPDATE_WITHIN: Millis = 5000;

const show = showUnitsWith((argv, keptBytes) => runHostUtility(argv, undefined, keptBytes));

export interface StartGuardHost {
  /** Returns undefined in Heartbeat 3 mode. */
  control(which: (id: ResourceId) => boolean): readonly LocalControl[] | undefined;
  mounts(): Promise<Result<readonly UnmanagedMount[], string>>;
  /** Returns the unit whose main process this daemon is, or null. */
  ownUnit(): Promise<string | null>;
  probe(id: ResourceId): Promise<LiveState>;
  /** True if a shared disk of the resource is not free, whatever systemd shows. */
  holdsDisk(id: ResourceId): Promise<boolean>;
  report(resource: ResourceId, live: LiveState): void;
  warn(problem: string): void;
}

export class StartGuards {
  readonly #files: GuardFiles;
  readonly #task = new PeriodicTask((isCancelled) => this.#queue(isCancelled), "the start guards");
  readonly #watch = new PeriodicTask(
    (isCancelled) => this.#reportLiveStates(isCancelled),
    "the state of unmanaged units",
  );
  #resources: readonly GuardedResource[] = [];
  #ids: ReadonlySet<ResourceId> = new Set();
  #otherUnits: readonly string[] = [];
  #units: readonly GuardedUnit[] = [];
  #permits: ReadonlyMap<string, Permit> = new Map();
  /** The guarded resources and instances that an administrator controls. */
  #manual: readonly LocalControl[] = [];
  /** True if a guard is not written yet, because its permit is not decided. */
  #awaitsPermit: boolean = false;
  #guardsMount: boolean = false;
  /** While a disk may be the node's own, only a change of the mounts needs an early update. */
  #doubt: { readonly mounts: string; readonly until: number } | null = null;
  #updated: Promise<unknown> = Promise.resolve();
  #problems: ReadonlySet<string> = new Set();

  constructor(
    private readonly self: NodeName,
    private readonly stateDirectory: string,
    private readonly host: StartGuardHost,
  ) {
    this.#files = new GuardFiles(stateDirectory, host.ownUnit);
  }

  configure(config: ClusterConfig): void {
    if (!hasSystemd()) return;
    this.#resources = guardedResourcesOf(config, this.self);
    this.#ids = new Set(this.#resources.map(({ id }) => id));
    const units = new Set(this.#resources.map(({ unit }) => unit));
    this.#otherUnits = config.resources.filter(({ agent }) => agent.class === "systemd")
      .flatMap((resource) => unitOfResource(resource) ?? [])
      .filter((unit) => !units.has(unit) && !unit.includes("@."));
    // A guard that is no longer wanted takes a moment to remove.
    for (const unit of this.#permits.keys()) if (!units.has(unit)) this.#setPermit(unit, true);
    this.#permits = new Map([...this.#permits].filter(([unit]) => units.has(unit)));
    this.#updateNow();
  }

  /** Makes the permits follow the engine. Call it after each of the engine's turns. */
  review(): void {
    const before = this.#permits;
    this.#setPermits(before);
    const isDecided = this.#awaitsPermit &&
      [...before].some(([unit, was]) => was === "unchanged" && this.#permits.get(unit) !== was);
    if (isDecided) this.#updateNow();
  }

  /** Brings the permits up to date, because an agent may begin before the engine's turn has ended. */
  async prepare({ resource, action }: ResourceAgentOperation): Promise<void> {
    const unit = unitOfResource(resource);
    // A probe finds a member that runs without its target only after the first update.
    if (action === "probe" && unit?.endsWith(".target")) {
      await awaitWithTimeout(UPDATE_WITHIN, this.#updated);
    }
    if (unit === null || (action !== "start" && action !== "stop")) return;
    if (this.#permits.get(unit) !== (action === "start" ? "granted" : "stopping")) this.review();
    // An earlier configuration may have left a guard.
    if (!this.#permits.has(unit)) setPermitFor(resource, action);
    if (action === "stop") return;
    // The stale guard of its disk would fail the start.
    if (this.#guardsMount) await awaitWithTimeout(UPDATE_WITHIN, this.#updated);
    // A notice that began without the permit would skip this start too.
    const notices = this.#units
      .filter(({ mounts, starters }) =>
        mounts.length > 0 && starters.some((one) => one.unit === unit)
      )
      .map(({ name }) => noticeDirectoryOf(name));
    const until = bootNow() + UPDATE_WITHIN;
    while (notices.some((path) => statOrNull(path) !== null) && bootNow() < until) {
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }

  /** @param isFinal false if the daemon starts again immediately. */
  async close(isFinal: boolean): Promise<void> {
    this.#task.close();
    this.#watch.close();
    if (!isFinal || !hasSystemd()) return;
    // Nothing would revoke the permit for a manual start once a peer runs the resource.
    this.#setPermits(
      this.#permits,
      (one) => one.elsewhere === "stopped" ? { ...one, elsewhere: "running" } : one,
    );
    this.#resources = [];
    await awaitWithTimeout(
      UPDATE_WITHIN,
      this.#updated.then(async () => this.#report(await this.#files.release())),
    );
  }

  #setPermits(
    before: ReadonlyMap<string, Permit>,
    assume: (control: LocalControl) => LocalControl = (control) => control,
  ): void {
    const isGuarded = (id: ResourceId): boolean =>
      this.#ids.has(resourceIdWithoutInstanceNumber(id));
    const control = this.#resources.length === 0 ? [] : this.host.control(isGuarded) ?? [];
    const byId = Map.groupBy(control.map(assume), ({ id }) => resourceIdWithoutInstanceNumber(id));
    const controlOf = ({ id }: GuardedResource): readonly LocalControl[] => byId.get(id) ?? [];
    const byUnit = Map.groupBy(this.#resources, ({ unit }) => unit);
    const mounts = this.#resources.filter(({ unit }) => unit.endsWith(".mount"));
    const disksOf = (resources: readonly GuardedResource[]): readonly LocalControl[] =>
      mounts.filter(({ id }) => resources.some((one) => one.id !== id && one.colocated.has(id)))
        .flatMap(controlOf);
    this.#permits = new Map(
      [...byUnit].map(([unit, all]) => [unit, permitFor(all.flatMap(controlOf), disksOf(all))]),
    );
    for (const [unit, permit] of this.#permits) {
      if (permit === "unchanged" || permit === before.get(unit)) continue;
      this.#setPermit(unit, permit === "granted");
    }
    const wasWatching = this.#manual.length > 0;
    this.#manual = this.#resources.flatMap(controlOf).filter(({ isManual }) => isManual);
    if (!wasWatching && this.#manual.length > 0) this.#watch.runNow();
  }

  #setPermit(unit: string, isGranted: boolean): void {
    const problem = setPermit(permitOf(unit), isGranted);
    if (problem !== null) this.host.warn(problem);
  }

  async #reportLiveStates(isCancelled: () => boolean): Promise<Millis> {
    // The first update finds the disks that belong to a resource.
    if (this.#units.length === 0) await this.#updated;
    const ids = new Set(this.#manual.map(({ id }) => resourceIdWithoutInstanceNumber(id)));
    const resources = this.#resources.filter(({ id }) => ids.has(id));
    const states = new Map(await readLiveStates(resources, this.#units, show, this.host.probe));
    for (const [id, state] of states) {
      if (state === "stopped" && await this.host.holdsDisk(id)) states.set(id, "running");
    }
    if (isCancelled()) return Infinity;
    for (const { id, live } of this.#manual) {
      const state = states.get(resourceIdWithoutInstanceNumber(id));
      if (state !== undefined && state !== live) this.host.report(id, state);
    }
    return this.#manual.length > 0 ? LIVE_INTERVAL : Infinity;
  }

  #updateNow(): void {
    this.#doubt = null;
    this.#task.runNow();
  }

  /** A cancelled update may still be writing. */
  #queue(isCancelled: () => boolean): Promise<Millis> {
    const update = this.#updated.then(() => isCancelled() ? Infinity : this.#update(isCancelled));
    this.#updated = update.catch(() => {});
    return update;
  }

  async #update(isCancelled: () => boolean): Promise<Millis> {
    const { stateDirectory } = this;
    const resources = this.#resources;
    const mounts = resources.length === 0 ? ok([]) : await this.host.mounts();
    const { mounts: last, until = 0 } = this.#doubt ?? {};
    if (last === JSON.stringify(mounts) && bootNow() < until) return DOUBT_INTERVAL;
    this.#doubt = null;
    const retry = (problem: string): Millis => {
      if (!isCancelled()) this.#report([`Cannot update the start guards: ${problem}`]);
      return RETRY;
    };
    if (!mounts.ok) return retry(mounts.problem);
    const others = this.#otherUnits;
    const members = await findTargetMembers(resources.map(({ unit }) => unit), others, show);
    if (!members.ok) return retry(members.problem);
    const units = await findGuardedUnits(resources, others, show, mounts.value, members.value);
    if (!units.ok) return retry(units.problem);
    if (isCancelled()) return Infinity;
    this.#units = units.value;
    this.#setPermits(new Map());
    this.#guardsMount ||= mounts.value.length > 0;
    const isDecided = ({ starters }: GuardedUnit): boolean =>
      starters.every(({ unit }) => this.#permits.get(unit) !== "unchanged");
    const written = units.value
      .filter((one) => hasGuard(one.name) || (isDecided(one) && !one.isInDoubt));
    this.#awaitsPermit = units.value.some((one) => !isDecided(one) && !written.includes(one));
    const files = written.flatMap((guarded) => [
      // The masks come first, because any reload may load a file.
      ...guarded.failedMounts.flatMap((mount) =>
        bootFilesOf(mount, stateDirectory, (target) => isRequiredBy(target, mount))
      ),
      ...guardFilesOf(guarded, resources, stateDirectory),
    ]);
    const memberFiles = [...members.value].map((one) => memberFileOf(...one, stateDirectory));
    const problems = await this.#files.update({
      files: new Map([...files, ...memberFiles]),
      placeholders: written.flatMap(({ name, starters: [owner] }) =>
        owner.hasPlaceholder && owner.unit === name ? name : []
      ),
    });
    this.#report(problems);
    if (units.value.some(({ isInDoubt }) => isInDoubt)) {
      this.#doubt = { mounts: JSON.stringify(mounts), until: bootNow() + RETRY };
      return DOUBT_INTERVAL;
    }
    return resources.length > 0 || problems.length > 0 ? INTERVAL : Infinity;
  }

  #report(problems: readonly string[]): void {
    for (const problem of problems) if (!this.#problems.has(problem)) this.host.warn(problem);
    this.#problems = new Set(problems);
  }
}

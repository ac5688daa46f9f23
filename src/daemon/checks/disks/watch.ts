/**
 * Reports the disks that resources mount (`model/state/disk.ts`), and those that this host lacks.
 *
 * The planner decides from these reports whether a start would mount a disk twice, so a report must
 * not be older than an operation's result:
 * - A probe ends only after the first scan of its configuration.
 * - A start reports its unmanaged disks as mounted before it begins.
 * - A stop unmounts its unmanaged disks if it can, and reports the result before it ends. So does a
 *   probe that finds the resource stopped after a failed unmount.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import {
  interpretAgentOutcome,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import type { ResourceReadinessProblem } from "../../../engine/node/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { guard } from "../../../host/system/guard.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import {
  type ClusterConfig,
  type Disk,
  isMountedTwice,
  isWitness,
  managerOfDisk,
  type Millis,
  type NodeName,
  type ResourceId,
  sharingOf,
  unitsOf,
  type UnmanagedMount,
} from "../../../model/mod.ts";
import {
  describeAbsentDevice,
  devicePathOf,
  findDevice,
  isMountedInAnyNamespace,
  readKernelMounts,
} from "./devices.ts";
import { type Identity, readIdentity, UNKNOWN_IDENTITY } from "./identity.ts";
import { findMounts, mayMount, type Mount } from "./mounts.ts";
import { findShell } from "./shells.ts";
import { isNeeded, unmount } from "./unmount.ts";

const PART = "the disk scan";
/** While a disk is unmanaged and not mounted at boot. Each readiness verification scans too. */
const INTERVAL: Millis = 10_000;
const TOOL_TIMEOUT: Millis = 5000;
const MAX_DISKS = 64;
/** Several nodes may mount these at once. */
const CLUSTER_FILE_SYSTEM = /^(gfs2|ocfs2|gpfs|lustre|vxfs|cvfs|acfs)$/;

type Findings = readonly ResourceReadinessProblem[];

interface Scan {
  readonly disks: readonly Disk[];
  readonly absent: Findings;
}

export class DiskWatch {
  /** The configuration for which `#mounts` was found. */
  #scanned: ClusterConfig | null = null;
  #mounts: readonly Mount[] = [];
  #disks: readonly Disk[] | null = null;
  /** By device. A disk is read again when it is mounted or unmounted. */
  #identities = new Map<string, Identity & { readonly isMounted: boolean }>();
  readonly #starting = new Set<ResourceId>();
  /**
   * The mount points that a stop has failed to unmount, with the resource's last action. Another
   * move would fail too.
   */
  readonly #busy = new Map<string, "start" | "stop">();
  /** Counts the starts and stops. Each outdates a scan in progress. */
  #changes = 0;
  #queue: Promise<unknown> = Promise.resolve();
  readonly #task = new PeriodicTask(async () => {
    await this.#enqueue(() => this.#scan(false));
    return this.#interval();
  }, PART);

  constructor(
    private readonly self: NodeName,
    private readonly config: () => ClusterConfig,
    private readonly report: (disks: readonly Disk[]) => void,
    private readonly peers: () => readonly Disk[] = () => [],
    private readonly run: RunUtility = (argv, kept) => runHostUtility(argv, TOOL_TIMEOUT, kept),
  ) {}

  /** Scans everything again, and returns the resources whose device is absent. */
  async verify(): Promise<Findings> {
    const resources = this.config().resources.filter(mayMount);
    const found = await this.#enqueue(() => this.#scan(true));
    if (found.ok) return found.value;
    const reason = `its disks are unknown: ${found.problem}`;
    return resources.map(({ id }) => ({ resource: id, kind: "inconclusive", reason }));
  }

  async unmanaged(): Promise<Result<readonly UnmanagedMount[], string>> {
    const scan = await this.#scanIfDue();
    if (!scan.ok) return scan;
    return ok((this.#disks ?? []).flatMap((disk) => {
      const { resource, unit } = disk;
      return unit === null ? [] : { resource, unit, sharing: sharingOf(disk, this.peers()) };
    }));
  }

  async around(
    { action, resource }: ResourceAgentOperation,
    run: () => Promise<RawAgentRunResult>,
  ): Promise<RawAgentRunResult> {
    const { id } = resource;
    if (action === "probe" && resource.agent.class === "systemd") {
      const outcome = await run();
      await this.#scanIfDue();
      const { verdict } = interpretAgentOutcome(resource.agent, action, outcome);
      if (verdict === "stopped" && this.#busyOf(id).length > 0) await this.#release(id);
      return outcome;
    }
    const hasDisk = this.#disks?.some((disk) => disk.resource === id);
    if (!hasDisk || (action !== "start" && action !== "stop")) return await run();
    if (action === "start") this.#starting.add(id);
    for (const path of this.#busyOf(id)) this.#busy.set(path, action);
    // The engine is still executing the step that has ordered this operation.
    await Promise.resolve();
    this.#publish(this.#disks ?? []);
    const outcome = await run();
    this.#starting.delete(id);
    this.#changes += 1;
    if (action === "stop") {
      await this.#release(id);
      this.#publish(
        (this.#disks ?? []).map((disk) =>
          disk.resource === id && disk.unit === null ? { ...disk, isMounted: false } : disk
        ),
      );
    }
    this.#task.runNow();
    return outcome;
  }

  /** A running resource may move again. The engine probes a stopped one, which repeats the unmount. */
  cleanUp(id: ResourceId | null): void {
    for (const path of this.#busyOf(id).filter((path) => this.#busy.get(path) === "start")) {
      this.#busy.delete(path);
      this.#task.runNow();
    }
  }

  close(): void {
    this.#task.close();
  }

  async #scanIfDue(): Promise<Result<Findings, string>> {
    const isDue = (): boolean => this.#scanned !== this.config();
    if (!isDue()) return ok([]);
    return await this.#enqueue(async () => isDue() ? await this.#scan(true) : ok([]));
  }

  #busyOf(id: ResourceId | null): readonly string[] {
    return (this.#disks ?? []).filter(({ resource }) => resource === (id ?? resource))
      .map(({ path }) => path).filter((path) => this.#busy.has(path));
  }

  async #release(id: ResourceId): Promise<void> {
    const all = this.#disks ?? [];
    const mine = (): readonly Disk[] =>
      (this.#disks ?? []).filter(({ resource, unit }) => resource === id && unit !== null);
    const disks = mine().filter(({ atStop }) => atStop !== "kept");
    if (disks.length === 0) return;
    const tried = new Set<string>();
    // A nested mount needs its parent.
    for (const disk of disks.toSorted((a, b) => b.path.length - a.path.length)) {
      const { path, unit } = disk;
      if (sharingOf(disk, this.peers()) === "own") continue;
      // Otherwise the peer's stale mount would be the only one, and the service would move there.
      if (this.peers().some((one) => isMountedTwice(disk, one))) continue;
      if (disk.atStop === "unmounted") tried.add(path);
      if (unit === null || managerOfDisk(disk, all) !== null) continue;
      if (await isNeeded(unit, [], this.run)) continue;
      await unmount(path, unit);
    }
    this.#changes += 1;
    await this.#enqueue(() => this.#scan(false));
    for (const { path, isMounted } of mine()) {
      if (isMounted && tried.has(path)) this.#busy.set(path, "stop");
    }
    this.#publish(this.#disks ?? []);
  }

  async #predictStop(mount: Mount, places: number): Promise<Disk["atStop"]> {
    const { path, unit, stopped, startsAtBoot } = mount;
    if (unit === null) return "unmounted";
    if (startsAtBoot) return "kept";
    if (this.#mounts.some((one) => one.path === path && one.unit === null)) return "held";
    if (places === 0) return "unmounted";
    return places > 1 || await isNeeded(unit, stopped, this.run) ? "held" : "unmounted";
  }

  #interval(): Millis {
    return this.#mounts.some(({ unit, startsAtBoot }) => unit !== null && !startsAtBoot)
      ? INTERVAL
      : Infinity;
  }

  /** Scans run one after another, so that an older result never replaces a newer one. */
  #enqueue(scan: () => Promise<Result<Findings, string>>): Promise<Result<Findings, string>> {
    const result = this.#queue.then(async () =>
      await guard.runAsync(PART, scan) ?? refuse("an internal error occurred")
    );
    this.#queue = result;
    return result;
  }

  async #scan(isThorough: boolean): Promise<Result<Findings, string>> {
    const config = this.config();
    const resources = isWitness(config, this.self) ? [] : config.resources;
    if (this.#disks === null && !resources.some(mayMount)) return ok([]);
    if (isThorough) {
      const mounts = await findMounts(resources, config, this.run);
      if (!mounts.ok) return mounts;
      this.#mounts = mounts.value.filter(({ source }) => devicePathOf(source) !== null);
    }
    let scan: Result<Scan, string>;
    let changes: number;
    do {
      changes = this.#changes;
      scan = await this.#inspect(isThorough);
    } while (changes !== this.#changes);
    if (!scan.ok) return scan;
    this.#publish(scan.value.disks);
    if (isThorough) {
      this.#scanned = config;
      this.#task.runAfter(this.#interval());
    }
    return ok(scan.value.absent);
  }

  async #inspect(isThorough: boolean): Promise<Result<Scan, string>> {
    if (this.#mounts.length === 0) return ok({ disks: [], absent: [] });
    const kernel = await readKernelMounts(this.run);
    if (!kernel.ok) return kernel;
    const disks: Disk[] = [];
    const absent: ResourceReadinessProblem[] = [];
    // Each instance of a clone has its own disk, or a cluster file system.
    const cloned = new Set(
      unitsOf(this.config()).flatMap(({ clone, members }) => clone ? members : []).map(({ id }) =>
        id
      ),
    );
    const known = this.#identities;
    this.#identities = new Map();
    for (const mount of this.#mounts) {
      const { resource, path, unit } = mount;
      const device = await findDevice(mount.source, this.run);
      if (device === null && mount.isRequired) {
        absent.push({ resource, ...describeAbsentDevice(mount) });
      }
      if (cloned.has(resource)) continue;
      const places = kernel.value.get(device?.number ?? -1) ?? [];
      const isOwn = places.some((one) => one.path === "/" || (one.path === path && one.isBind));
      if (isOwn || mount.isReadOnly || CLUSTER_FILE_SYSTEM.test(mount.type)) continue;
      const wasMounted = this.#disks?.some((one) => one.path === path && one.isMounted) ?? true;
      const isHidden = unit !== null && places.length === 0 && wasMounted && device !== null &&
        await isMountedInAnyNamespace(device, this.run);
      const isMounted = isHidden || places.some(({ isWritable }) => isWritable);
      // The stop of a resource releases its own disk, so nothing needs to read that on a standby.
      const isRead = device !== null && device.number !== null && (isMounted || unit !== null);
      // The second mount leaves its trace on the node that mounted first.
      const isSuspect = isMounted && !mount.startsAtBoot &&
        this.peers().some((one) => one.path === path && one.isMounted);
      const identity = isRead
        ? await this.#identify(
          device.path,
          isMounted,
          known,
          (isThorough || isSuspect) && unit !== null,
        )
        : UNKNOWN_IDENTITY;
      if (CLUSTER_FILE_SYSTEM.test(identity.type ?? "")) continue;
      const { uuid, wwn } = identity;
      const seemsShared = isMounted && showsSharing(mount, identity);
      if (!isMounted) this.#busy.delete(path);
      const atStop = isHidden ? "held" : await this.#predictStop(mount, places.length);
      const disk: Disk = { resource, path, unit, isMounted, atStop, uuid, wwn, seemsShared };
      // Filesystem, which has no units, kills the users of its disk.
      const mayFail = isMounted && atStop === "unmounted" && mount.stopped.length > 0 &&
        (unit === null || sharingOf(disk, this.peers()) !== "own");
      const shellPid = mayFail ? await findShell(path, this.run) : undefined;
      disks.push(shellPid === undefined ? disk : { ...disk, shellPid });
    }
    const unmanagedFirst = disks.toSorted((a, b) => Number(!a.unit) - Number(!b.unit));
    return ok({ disks: unmanagedFirst.slice(0, MAX_DISKS), absent });
  }

  async #identify(
    device: string,
    isMounted: boolean,
    known: ReadonlyMap<string, Identity & { readonly isMounted: boolean }>,
    readsAgain: boolean,
  ): Promise<Identity> {
    const last = known.get(device)?.isMounted === isMounted ? known.get(device) : undefined;
    // This node's next write can erase the trace of a foreign mount, so that result stands.
    const stands = !readsAgain || (isMounted && last?.hasForeignMount);
    const identity = this.#identities.get(device) ?? (stands ? last : undefined) ??
      await readIdentity(device, this.run);
    this.#identities.set(device, { ...identity, isMounted });
    return identity;
  }

  #publish(found: readonly Disk[]): void {
    const disks = found.map((disk): Disk =>
      disk.unit === null ? disk : {
        ...disk,
        isMounted: disk.isMounted || this.#starting.has(disk.resource),
        atStop: this.#busy.has(disk.path) ? "busy" : disk.atStop,
      }
    );
    if (JSON.stringify(disks) === JSON.stringify(this.#disks)) return;
    this.#disks = disks;
    this.report(disks);
  }
}

/** A cloned machine mounts its own disks at boot, and they are not on a SAN. */
const showsSharing = ({ unit, startsAtBoot }: Mount, identity: Identity): boolean =>
  unit === null || (identity.hasForeignMount ?? (identity.isOnSan || !startsAtBoot));

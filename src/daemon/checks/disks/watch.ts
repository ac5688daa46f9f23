/**
 * Reports the disks that resources mount (`model/state/disk.ts`), and those that this host lacks.
 *
 * The planner decides from these reports whether a start would mount a disk twice, so a report must
 * not be older than an operation's result:
 * - A probe ends only after the first scan of its configuration.
 * - A start reports its unmanaged disks as mounted before it begins.
 * - A stop that unmounts a disk withdraws it before it ends.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { RawAgentRunResult, ResourceAgentOperation } from "../../../engine/executor/mod.ts";
import type { ResourceReadinessProblem } from "../../../engine/node/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { guard } from "../../../host/system/guard.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import {
  type ClusterConfig,
  type Disk,
  isWitness,
  type Millis,
  type NodeName,
  type ResourceId,
  unitsOf,
} from "../../../model/mod.ts";
import { describeAbsentDevice, devicePathOf, findDevice, readKernelMounts } from "./devices.ts";
import { type Identity, readIdentity, UNKNOWN_IDENTITY } from "./identity.ts";
import { findMounts, mayMount, type Mount } from "./mounts.ts";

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

  async around(
    { action, resource }: ResourceAgentOperation,
    run: () => Promise<RawAgentRunResult>,
  ): Promise<RawAgentRunResult> {
    const { id } = resource;
    if (action === "probe" && resource.agent.class === "systemd") {
      const outcome = await run();
      const isDue = (): boolean => this.#scanned !== this.config();
      if (isDue()) await this.#enqueue(async () => isDue() ? await this.#scan(true) : ok([]));
      return outcome;
    }
    const hasDisk = this.#disks?.some((disk) => disk.resource === id);
    if (!hasDisk || (action !== "start" && action !== "stop")) return await run();
    if (action === "start") this.#starting.add(id);
    // The engine is still executing the step that has ordered this operation.
    await Promise.resolve();
    this.#publish(this.#disks ?? []);
    const outcome = await run();
    this.#starting.delete(id);
    this.#changes += 1;
    if (action === "stop") {
      this.#publish(
        (this.#disks ?? []).map((disk) =>
          disk.resource === id && disk.unit === null ? { ...disk, isMounted: false } : disk
        ),
      );
    }
    this.#task.runNow();
    return outcome;
  }

  close(): void {
    this.#task.close();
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
      const mounts = await findMounts(resources, this.run);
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
      const isMounted = places.some(({ isWritable }) => isWritable);
      // The stop of a resource releases its own disk, so nothing needs to read that on a standby.
      const isNeeded = device !== null && device.number !== null && (isMounted || unit !== null);
      const identity = isNeeded
        ? await this.#identify(device.path, isMounted, known, isThorough && unit !== null)
        : UNKNOWN_IDENTITY;
      if (CLUSTER_FILE_SYSTEM.test(identity.type ?? "")) continue;
      const { uuid, wwn } = identity;
      const seemsShared = isMounted && showsSharing(mount, identity);
      disks.push({ resource, path, unit, isMounted, uuid, wwn, seemsShared });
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
    const disks = found.map((disk) =>
      disk.unit !== null && this.#starting.has(disk.resource) ? { ...disk, isMounted: true } : disk
    );
    if (JSON.stringify(disks) === JSON.stringify(this.#disks)) return;
    this.#disks = disks;
    this.report(disks);
  }
}

/** A cloned machine mounts its own disks at boot, and they are not on a SAN. */
const showsSharing = ({ unit, startsAtBoot }: Mount, identity: Identity): boolean =>
  unit === null || (identity.hasForeignMount ?? (identity.isOnSan || !startsAtBoot));

/** Combines the last scan with what the agents have done since, and derives the report from both. */
import type { Result } from "../../../base/mod.ts";
import {
  type Disk,
  isMountedTwice,
  mayBeSameDisk,
  type ResourceId,
  sharingOf,
} from "../../../model/mod.ts";
import { isDrbdDevice } from "./devices.ts";
import type { Mount } from "./mounts.ts";
import { isMounted, type LocalDisk } from "./scan.ts";
import {
  describeHolders,
  describeUser,
  type Finding,
  listOf,
  type Target,
  type User,
} from "./users/format.ts";

const MAX_DISKS = 64;

export type Phase = "starting" | "active" | "stopping" | "stoppingInDoubt" | "stopped";

/** A search for the strangers of a mount that has found some, or has failed. */
export interface Search {
  readonly resource: ResourceId;
  readonly path: string;
  readonly users: Result<readonly User[], string>;
}

export class DiskLedger {
  disks: readonly LocalDisk[] = [];
  strangers: readonly Search[] = [];
  /** Increases with each change that outdates a scan in progress. */
  version: number = 0;
  readonly #phases = new Map<ResourceId, Phase>();
  /** The following have mount points as keys. Each ends when the disk is free. */
  readonly #owed = new Set<string>();
  readonly #busy = new Map<string, Finding | null>();
  readonly #stale = new Set<string>();
  /** These were free after hb last used them, so a present mount is an administrator's. */
  readonly #released = new Set<string>();
  /** Another unit needs these, and they may be the node's own. */
  #needed: ReadonlySet<string> = new Set();

  constructor(private readonly peers: () => readonly Disk[]) {}

  update(disks: readonly LocalDisk[], needed: ReadonlySet<string>): void {
    const last = this.disks;
    [this.disks, this.#needed] = [disks, needed];
    for (const disk of disks) {
      const { mount: { resource, path }, device, places, hidden } = disk;
      const before = last.find(({ mount }) => mount.path === path)?.device;
      const isGone = (hidden === null && places.length === 0) ||
        (before && before.number !== device?.number);
      if (isGone && this.phaseOf(resource) !== "starting") this.#forget(path);
      if (places.some((one) => one.path === path)) this.#owed.add(path);
      if (!this.isActive(resource) && this.isMountedTwice(disk)) {
        this.#stale.add(path);
      }
    }
  }

  disksOf = (id: ResourceId): readonly LocalDisk[] =>
    this.disks.filter(({ mount }) => mount.resource === id);

  /** A resource that is not probed yet counts as active. */
  phaseOf = (id: ResourceId): Phase => this.#phases.get(id) ?? "active";

  isProbed = (id: ResourceId): boolean => this.#phases.has(id);

  isActive = (id: ResourceId): boolean => ["starting", "active"].includes(this.phaseOf(id));

  /** hb has mounted or adopted the disk, and has not seen it free since. */
  isOwed = (path: string): boolean => this.#owed.has(path);

  /** Another node has used the disk while a mount kept this node's cache of it. */
  isStale = (path: string): boolean => this.#stale.has(path);

  /** True if the disk keeps other nodes from starting its resource. */
  isTaken = (disk: LocalDisk): boolean => this.#factsOf(disk).isMounted && !this.isOwn(disk);

  isUnsettled = (): boolean =>
    this.disks.some((disk) => !this.isActive(disk.mount.resource) && this.isTaken(disk));

  /** True if a stop could free the disk of a stopped resource, and none has failed to. */
  mayFree = (disk: LocalDisk): boolean => {
    const { isMounted, unit, atStop, resource, path } = this.#reportOf(disk);
    return isMounted && atStop === (unit === null ? "held" : "unmounted") &&
      this.phaseOf(resource) === "stopped" && !this.#released.has(path) && !this.isStale(path) &&
      !this.isMountedTwice(disk) &&
      !this.isOwn(disk);
  };

  adopt({ mount }: LocalDisk): void {
    this.#owed.add(mount.path);
  }

  enter(id: ResourceId, phase: Phase): void {
    if (phase !== this.phaseOf(id) && this.disksOf(id).length > 0) this.version += 1;
    this.#phases.set(id, phase);
    for (const { mount: { path } } of phase === "stopped" ? [] : this.disksOf(id)) {
      this.#released.delete(path);
      if (phase === "starting") this.#owed.add(path);
    }
  }

  /** Records that the kernel has confirmed the device as free. */
  noteFree({ device }: LocalDisk): void {
    this.version += 1;
    this.disks = this.disks.map((disk) => {
      if (disk.device?.number !== device?.number) return disk;
      this.#forget(disk.mount.path);
      return { ...disk, places: [], hidden: null };
    });
  }

  /** It stays busy after the resource has returned, because a failback would otherwise repeat. */
  noteBusy({ mount }: LocalDisk, finding: Finding | null): void {
    this.#busy.set(mount.path, finding);
  }

  cleanUp(id: ResourceId | null): void {
    for (const { mount } of id === null ? this.disks : this.disksOf(id)) {
      this.#busy.delete(mount.path);
    }
  }

  /** True if another node may use this disk. An unmanaged one needs evidence for that. */
  isShared(disk: LocalDisk): boolean {
    const own = this.#factsOf(disk);
    if (own.unit !== null) {
      return !disk.mount.startsAtBoot &&
        (sharingOf(own, this.peers()) === "shared" ||
          Boolean(disk.device && isDrbdDevice(disk.device)));
    }
    const others = this.peers().filter(({ path }) => path === own.path);
    return others.length === 0 || others.some((other) => mayBeSameDisk(own, other));
  }

  isOwn = (disk: LocalDisk): boolean => sharingOf(this.#factsOf(disk), this.peers()) === "own";

  isMountedTwice = (disk: LocalDisk): boolean =>
    this.peers().some((one) => isMountedTwice(this.#factsOf(disk), one));

  /** The other resources' mounts of the same device. */
  siblingsOf = ({ mount, device }: LocalDisk): readonly LocalDisk[] =>
    this.disks.filter((one) =>
      one.mount.resource !== mount.resource && device !== null &&
      one.device?.number === device.number
    );

  /** True if an unmanaged disk must stay mounted when its resource stops. */
  isHeld = (disk: LocalDisk): boolean =>
    this.#needed.has(disk.mount.path) ||
    this.siblingsOf(disk).some(({ mount: { resource, path, unit } }) =>
      path === disk.mount.path && (unit === null || this.isActive(resource))
    );

  /** What the resource's stop would clear of users, or null if it ends no process. */
  targetOf(mount: Mount): Target | null {
    const { path, unit, resource } = mount;
    const disk = this.disksOf(resource).find((one) => one.mount.path === path);
    const { number = null, path: name = "" } = disk?.device ?? {};
    if (disk === undefined || number === null || !this.isShared(disk) || !this.isOwed(path)) {
      return unit === null ? { path, device: null } : null;
    }
    return unit !== null && this.isHeld(disk) ? null : { path, device: { path: name, number } };
  }

  reports(): readonly Disk[] {
    const strangersOf = (resource: ResourceId, path: string): Search["users"] | undefined =>
      this.strangers.find((one) => one.resource === resource && one.path === path)?.users;
    const disks = this.disks.map((disk) => this.#reportOf(disk));
    // A share is no such disk, but its stop ends processes too.
    const shares = this.strangers
      .filter(({ resource, path }) =>
        !this.disksOf(resource).some((one) => one.mount.path === path)
      )
      .map(({ resource, path }): Disk => ({
        ...{ resource, path, unit: null, isMounted: false, atStop: "unmounted" },
        ...{ uuid: null, wwn: null, seemsShared: false },
      }));
    return [...disks.toSorted((a, b) => Number(!a.unit) - Number(!b.unit)), ...shares]
      .slice(0, MAX_DISKS).map((disk) => {
        const users = strangersOf(disk.resource, disk.path);
        if (users === undefined) return disk;
        if (!users.ok) return { ...disk, searchProblem: listOf([users.problem]) };
        const strangers = listOf(users.value.map(describeUser));
        return { ...disk, shellPid: users.value[0]?.pid, strangers };
      });
  }

  #forget(path: string): void {
    for (const one of [this.#owed, this.#busy, this.#stale]) one.delete(path);
    this.#released.add(path);
  }

  #factsOf(disk: LocalDisk): Disk {
    const { mount: { resource, path, unit, startsAtBoot }, identity, places } = disk;
    // A disk that has become read-only is still this node's.
    const isInUse = isMounted(disk) || (places.length > 0 && this.#owed.has(path));
    // A cloned machine mounts its own disks at boot, and they are not on a SAN.
    const seemsShared = isInUse &&
      (unit === null || (identity.hasForeignMount ?? (identity.isOnSan || !startsAtBoot)));
    return {
      ...{ resource, path, unit, isMounted: isInUse, seemsShared },
      ...{ uuid: identity.uuid, wwn: identity.wwn },
      atStop: unit !== null && startsAtBoot ? "kept" : "unmounted",
    };
  }

  #reportOf(disk: LocalDisk): Disk {
    const facts = this.#factsOf(disk);
    const { resource, path, unit } = facts;
    const phase = this.phaseOf(resource);
    const hasStopped = (id: ResourceId): boolean => this.phaseOf(id) === "stopped";
    const finding = disk.hidden ?? this.#busy.get(path);
    const holders = finding && describeHolders(finding);
    const report = { ...facts, ...holders && { holders } };
    if (this.#busy.has(path)) return { ...report, isMounted: true, atStop: "busy" };
    // The device's last resource answers for it.
    const isCovered = hasStopped(resource) &&
      this.siblingsOf(disk).some(({ mount }) => mount.path !== path && !hasStopped(mount.resource));
    if (isCovered) return { ...facts, isMounted: false, seemsShared: false };
    if (unit !== null) {
      const isHeld = facts.atStop !== "kept" && this.isHeld(disk);
      const isMounted = facts.isMounted || phase === "starting";
      return { ...report, isMounted, ...isHeld && { atStop: "held" } };
    }
    if (phase === "stoppingInDoubt") return { ...report, isInDoubt: true };
    return hasStopped(resource) && facts.isMounted ? { ...report, atStop: "held" } : report;
  }
}

/**
 * The block devices that resources mount, as each node reports them.
 *
 * A disk is *free* if no file system has its device open, in any mount namespace. A stop frees it.
 *
 * A disk is *unmanaged* if a systemd unit mounts it as a dependency, and no resource that runs with
 * the unit is that mount. It is then an implicit member, which starts and stops with the unit.
 *
 * No identifier proves that two nodes have the same disk, because clones of a virtual machine have
 * equal UUIDs. A start is therefore refused unless the disks are known to differ, but a double mount
 * is reported only with further evidence.
 */
import * as v from "valibot";
import type { ResourceId } from "../names.ts";
import {
  brandedNameSchema,
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
} from "../schema.ts";

/** Makes hb the child process that finds and ends the users of a disk. */
export const DISK_USERS_OPTION = "--internal-disk-users";

export const DISK_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** The mount point. */
  path: LENGTH_LIMITED_TEXT_SCHEMA,
  /** The mount unit of an unmanaged disk, or null if the resource itself is the mount. */
  unit: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The disk is not free, or a start may be mounting it. Always false for a share. */
  isMounted: v.boolean(),
  /**
   * The expected effect of the resource's stop. The disk is `held` if no stop will free it, and
   * `kept` if the node mounts it at boot. If a stop has failed to free it, it is `busy` until it is
   * free or a cleanup runs.
   */
  atStop: v.optional(v.picklist(["unmounted", "held", "kept", "busy"]), "held"),
  /** A stop is running that may succeed although the disk stays busy. */
  isInDoubt: v.optional(v.literal(true)),
  /** The first process that a stop would have to end. It can exit at any time, so no plan reads it. */
  shellPid: v.optional(WHOLE_NUMBER_SCHEMA),
  /** The names of those processes. */
  strangers: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
  /** Why the search for those processes has failed. */
  searchProblem: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The processes and mounts that keep the disk from being free after a stop, if hb found any. */
  holders: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
  /** Of the file system. Null if unknown. */
  uuid: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The World Wide Names of the underlying drives, sorted and joined. Null if unknown. */
  wwn: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The disk is mounted, and the node has evidence that it is not a clone's own disk. */
  seemsShared: v.boolean(),
});
export interface Disk extends Infer<typeof DISK_SCHEMA> {}

const differ = (one: string | null, other: string | null): boolean =>
  one !== null && other !== null && one !== other;

/** The arguments are from different nodes. */
export const mayBeSameDisk = (one: Disk, other: Disk): boolean =>
  one.path === other.path && !differ(one.uuid, other.uuid) && !differ(one.wwn, other.wwn);

export const isMountedTwice = (one: Disk, other: Disk): boolean =>
  one.isMounted && other.isMounted && mayBeSameDisk(one, other) && one.uuid !== null &&
  other.uuid !== null && (one.seemsShared || other.seemsShared);

export type Sharing = "shared" | "own" | "unknown";

export interface UnmanagedMount {
  readonly resource: ResourceId;
  readonly unit: string;
  readonly sharing: Sharing;
}

/** Compares a node's disk with the disks of its peers. Those of clones are mounted on both nodes. */
export function sharingOf(disk: Disk, peers: readonly Disk[]): Sharing {
  if (disk.atStop === "kept") return "own";
  const others = peers.filter(({ path }) => path === disk.path);
  const same = others.filter((other) =>
    disk.isMounted && other.isMounted ? isMountedTwice(disk, other) : mayBeSameDisk(disk, other)
  );
  if (others.length > 0 && same.length === 0) return "own";
  return disk.uuid !== null && same.some(({ uuid }) => uuid !== null) ? "shared" : "unknown";
}

/**
 * Why a resource stops. After a `restart` or a `planned` stop it may start again on its node. Those
 * succeed even if the disk stays busy, and the node's report then keeps the resource there. A `final`
 * stop fails, so that the node is fenced.
 */
export const STOP_PURPOSES = ["restart", "planned", "final"] as const;
export type StopPurpose = typeof STOP_PURPOSES[number];

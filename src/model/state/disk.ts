/**
 * The block devices that resources mount, as each node reports them.
 *
 * A disk is *unmanaged* if a systemd unit mounts it as a dependency, and no resource that runs with
 * the unit is that mount. systemd leaves it mounted when the unit stops, so hb tries to unmount it.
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

export const DISK_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** The mount point. */
  path: LENGTH_LIMITED_TEXT_SCHEMA,
  /** The mount unit of an unmanaged disk, or null if the resource itself is the mount. */
  unit: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** Also true while a start may be mounting it. */
  isMounted: v.boolean(),
  /**
   * The expected effect of the resource's stop. The disk is `held` if something else uses it, and
   * `kept` if the node mounts it at boot. After a failed unmount, it is `busy` until a cleanup.
   */
  atStop: v.optional(v.picklist(["unmounted", "held", "kept", "busy"]), "held"),
  /** A login's process that would fail the unmount. It can end at any time, so no plan reads it. */
  shellPid: v.optional(WHOLE_NUMBER_SCHEMA),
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

/**
 * The block devices that resources mount, as each node reports them.
 *
 * A disk is *unmanaged* if a systemd unit mounts it as a dependency, and the mount is no resource.
 * systemd leaves it mounted when the unit stops, so the unit's stop does not release it.
 *
 * No identifier proves that two nodes have the same disk, because clones of a virtual machine have
 * equal UUIDs. A start is therefore refused unless the disks are known to differ, but a double mount
 * is reported only with further evidence.
 */
import * as v from "valibot";
import { shellCommand } from "../../base/mod.ts";
import type { ClusterConfig } from "../config/cluster.ts";
import type { ResourceId } from "../names.ts";
import { brandedNameSchema, type Infer, LENGTH_LIMITED_TEXT_SCHEMA } from "../schema.ts";

export const DISK_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /** The mount point. */
  path: LENGTH_LIMITED_TEXT_SCHEMA,
  /** The mount unit of an unmanaged disk, or null if the resource itself is the mount. */
  unit: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** Also true while a start may be mounting it. */
  isMounted: v.boolean(),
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

/** The command that puts an unmanaged disk before its resource, in one group. It stops nothing. */
export function commandToManageDisk(
  { resource, unit }: { readonly resource: ResourceId; readonly unit: string },
  { resources, groups, clones }: Pick<ClusterConfig, "resources" | "groups" | "clones">,
): string {
  const taken = new Set<string>([
    ...resources.map(({ id }) => id),
    ...[...groups, ...clones].map(({ name }) => name),
  ]);
  const unused = (stem: string, count = 1): string => {
    const name = count === 1 ? stem : `${stem}-${count}`;
    return taken.has(name) ? unused(stem, count + 1) : name;
  };
  const existing = groups.find(({ members }) => members.includes(resource))?.name;
  const group = existing ?? unused(`${resource.slice(0, 48)}-group`);
  const mount = [unused(`${resource.slice(0, 48)}-disk`), `systemd:${unit}`];
  return [
    ...existing === undefined ? [["hb", "group", "add", group, resource]] : [],
    ["hb", "resource", "add", ...mount, "--group", group, "--before", resource],
  ].map((argv) => shellCommand(argv)).join(" && ");
}

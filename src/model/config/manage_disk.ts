/** The repair of a configuration in which a unit's disk is no resource. */
import { shellCommand } from "../../base/mod.ts";
import type { ResourceId } from "../names.ts";
import type { Disk } from "../state/disk.ts";
import type { ClusterConfig } from "./cluster.ts";

/** The resource that mounts an unmanaged disk for another service, among the disks of one node. */
export const managerOfDisk = ({ path }: Disk, all: readonly Disk[]): ResourceId | null =>
  all.find((one) => one.unit === null && one.path === path)?.resource ?? null;

/** The command that puts an unmanaged disk before its resource, on one node. It stops nothing. */
export function commandToManageDisk(
  { resource, unit }: { readonly resource: ResourceId; readonly unit: string },
  { resources, groups, clones }: Pick<ClusterConfig, "resources" | "groups" | "clones">,
  manager: ResourceId | null = null,
): string {
  if (manager !== null) {
    return [["colocation", resource, manager], ["order", manager, resource]]
      .map((operands) => shellCommand(["hb", "constraint", "add", ...operands])).join(" && ");
  }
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

/** The repair of a configuration in which a unit's disk is no resource. */
import { shellCommand } from "../../base/mod.ts";
import type { ResourceId } from "../names.ts";
import type { ClusterConfig } from "./cluster.ts";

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

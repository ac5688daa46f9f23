/**
 * A shared disk has one *owner*, the resource that mounts it. systemd also mounts the disk for each
 * unit that requires it, so such a unit must run on the owner's node.
 */
import { shellCommand } from "../../base/mod.ts";
import { ipAddressesAddedByResource } from "../../config/mod.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  INFINITY,
  mountPointsOf,
  type ResourceConfig,
  resourcesThatMustRunOnce,
} from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { abortProcedure } from "../ssh/failure.ts";
import type { DiscoveredService } from "./choose_config.ts";
import { resourceNameOf } from "./first_config.ts";
import { retype } from "./protection.ts";
import type { SharedDisk } from "./shared_storage.ts";

/**
 * Returns the disks that have no owner yet. Aborts if an owner can run on another node.
 * @param name the service's resource or group.
 */
export function unownedDisks(
  service: string,
  name: string,
  disks: readonly SharedDisk[],
  config: ClusterConfig,
  remedy: (owner: ResourceConfig) => string,
): readonly SharedDisk[] {
  const together = (["primaries", "dependents"] as const)
    .flatMap((side) => colocatedUnits(config, [name], side, ({ score }) => score >= INFINITY))
    .flatMap(({ members }) => members.map(({ id }) => id));
  return disks.filter(({ mountPoint }) => {
    const owners = config.resources.filter((one) => mountPointsOf([one]).includes(mountPoint));
    const apart = owners.find(({ id }) =>
      resourcesThatMustRunOnce(config).has(id) && !together.includes(id)
    );
    if (apart === undefined) return owners.length === 0;
    return abortProcedure(
      `${service} requires the shared disk ${mountPoint}, which ${apart.id} manages. If they ran ` +
        `on different nodes, both nodes would mount it. ${remedy(apart)}`,
    );
  });
}

/** For `hb service add`: omits the disks that the service's group already mounts. */
export function withoutOwnedDisks(
  found: DiscoveredService,
  config: ClusterConfig,
  given: ParsedArgs,
): DiscoveredService {
  const { options } = found;
  const remedy = (owner: ResourceConfig): string => joinAdvice(found, owner, config, given);
  const disks = unownedDisks(`${options.service}`, options.name, found.disks, config, remedy);
  return { ...found, disks, options: { ...options, mounts: disks.map(({ unit }) => unit) } };
}

function joinAdvice(
  { options, doubts }: DiscoveredService,
  owner: ResourceConfig,
  { groups, resources }: ClusterConfig,
  given: ParsedArgs,
): string {
  const id = resourceNameOf(options);
  const group = groups.find(({ members }) => members.includes(owner.id));
  if (group === undefined) {
    return `Use hb config edit to put ${owner.id} and then ${id} into one group`;
  }
  const [vip] = resources.filter(({ id }) => group.members.includes(id))
    .flatMap(ipAddressesAddedByResource).map(({ address }) => address);
  const add = ["hb", "resource", "add", id, `systemd:${options.service}`, "--group", group.name];
  const isKept = ([name]: readonly [string, unknown]): boolean => !["vip", "name"].includes(name);
  const kept = { ...given, values: new Map([...given.values].filter(isKept)) };
  const data = doubts.length > 0 ? ["--shared-data"] : [];
  const command = vip === undefined
    ? shellCommand(add)
    : retype(["hb", "service", "add", "--vip", vip], kept, data);
  return `Add it to the group ${group.name}:\n    ${command}`;
}

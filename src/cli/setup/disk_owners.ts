/**
 * A shared disk has one *owner*, the resource that mounts it. systemd also mounts the disk for each
 * unit that requires it, so such a unit must run on the owner's node.
 */
import { isWithin, shellCommand } from "../../base/mod.ts";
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
import type { RootShellHost } from "../ssh/host.ts";
import type { DiscoveredService } from "./discovery.ts";
import { resourceNameOf } from "./first_config.ts";
import { retype } from "./protection.ts";
import type { SetupCommandOptions } from "./request.ts";
import { type SharedDisk, surveyStorage } from "./shared_storage.ts";
import { unitsOfStack } from "./stack/request.ts";

/**
 * Returns the disks that have no owner yet. Aborts if an owner can run on another node.
 * @param name the service's resource or group.
 */
export function unownedDisks<Disk extends Pick<SharedDisk, "mountPoint">>(
  service: string,
  name: string,
  disks: readonly Disk[],
  config: ClusterConfig,
  remedy: (owner: ResourceConfig) => string,
): readonly Disk[] {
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
      `${service} requires the shared disk ${mountPoint}, which ${apart.id} manages, so they must ` +
        `run on the same node. ${remedy(apart)}`,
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
  const remedy = (owner: ResourceConfig): string =>
    joinAdvice(options, found.doubts.length > 0, owner, config, given);
  const disks = unownedDisks(`${options.service}`, options.name, found.disks, config, remedy);
  return { ...found, disks, options: { ...options, mounts: disks.map(({ unit }) => unit) } };
}

/** For `hb service add`: aborts if the request leads to a disk that another group mounts. */
export async function requireNoForeignDisk(
  request: SetupCommandOptions,
  config: ClusterConfig,
  hosts: readonly RootShellHost[],
  given: ParsedArgs,
): Promise<void> {
  const { service, name, stack, stateless, replicated } = request;
  const managed = mountPointsOf(config.resources);
  if (managed.length === 0 || stateless || replicated) return;
  requireUnusedDisks(request, config, given);
  for (const unit of unitsOfStack(service, stack)) {
    const { reached = [] } = await surveyStorage(unit, hosts, managed);
    const disks = reached.map((mountPoint) => ({ mountPoint }));
    unownedDisks(
      unit,
      name,
      disks,
      config,
      (owner) => joinAdvice(request, false, owner, config, given),
    );
  }
}

function joinAdvice(
  options: SetupCommandOptions,
  hasDoubts: boolean,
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
  const isKept = ([name]: readonly [string, unknown]): boolean =>
    !["vip", "name", "disk"].includes(name);
  const kept = { ...given, values: new Map([...given.values].filter(isKept)) };
  const data = hasDoubts ? ["--shared-data"] : [];
  const command = vip === undefined
    ? shellCommand(add)
    : retype(["hb", "service", "add", "--vip", vip], kept, data);
  return `Add it to the group ${group.name}:\n    ${command}`;
}

/** Call it again after the survey, which gives a device the name that the file has. */
export function requireUnusedDisks(
  request: SetupCommandOptions,
  config: ClusterConfig,
  given: ParsedArgs,
): void {
  const { service, name, stack } = request;
  const { members = [] } = config.groups.find((group) => group.name === name) ?? {};
  for (const { device, directory } of stack?.disks ?? []) {
    for (const owner of config.resources) {
      const [point] = mountPointsOf([owner]);
      if (point === undefined) continue;
      const isOwn = members.includes(owner.id);
      if (point === directory || owner.params["device"] === device) {
        abortProcedure(
          `The resource ${owner.id} already mounts ${
            owner.params["device"] ?? "a disk"
          } on ${point}. ` +
            (service === null || isOwn
              ? "Omit --disk, or change that resource with hb config edit"
              : joinAdvice(request, false, owner, config, given)),
        );
      }
      // The outer mount would cover the inner one, or take it along.
      if (isWithin(point, directory) || (isWithin(directory, point) && !isOwn)) {
        abortProcedure(
          `${directory} overlaps ${point}, which ${owner.id} mounts; choose another directory`,
        );
      }
    }
  }
}

/**
 * A *stranger* is a user of a disk that belongs to no resource, so that only a signal would end it.
 *
 * The kernel does not record on whose behalf a process runs. A service that works through `su` or a
 * container engine has its processes in a session or another scope. If hb cannot find a service's
 * processes, such users may be that service, and calling them strangers would refuse every move.
 */
import { resourceIdWithoutInstanceNumber } from "../../../../engine/executor/mod.ts";
import {
  asResourceId,
  type ResourceConfig,
  type ResourceId,
  serviceOfAgent,
} from "../../../../model/mod.ts";
import { unitOf, type User } from "./format.ts";

/**
 * @param services the resources that run on the disk's node and may keep data on it.
 * @param units the systemd units that stop with each resource.
 */
export function strangersAmong(
  users: readonly User[],
  services: readonly ResourceConfig[],
  units: ReadonlyMap<ResourceId, readonly string[]>,
): readonly User[] {
  const belongsTo = ({ cgroup, resource }: User, id: ResourceId): boolean =>
    (resource !== null && resourceIdWithoutInstanceNumber(asResourceId(resource)) === id) ||
    cgroup.split("/").some((name) => units.get(id)?.includes(name));
  const areAllFound = services.every(({ id, agent }) =>
    (agent.class === "systemd" && serviceOfAgent(agent) !== undefined) ||
    users.some((user) => belongsTo(user, id))
  );
  const ids = [...units.keys(), ...services.map(({ id }) => id)];
  const isLogin = ({ cgroup, hasTerminal }: User): boolean =>
    hasTerminal && cgroup.startsWith("/user.slice/");
  return users.filter((user) =>
    !user.isFromHb && !ids.some((id) => belongsTo(user, id)) &&
    (areAllFound || unitOf(user)?.endsWith(".service") || isLogin(user))
  );
}

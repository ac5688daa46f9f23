/**
 * A *stranger* is a user of a disk that does not stop with it, so that only a signal would end it.
 *
 * The kernel does not record on whose behalf a process runs. A service that works through `su`, a
 * container engine or another unit has its processes elsewhere, and to call those strangers would
 * refuse every move. So a user counts only if its place rules out each service.
 */
import { resourceIdWithoutInstanceNumber } from "../../../../engine/executor/mod.ts";
import {
  asResourceId,
  isServiceAgent,
  type ResourceConfig,
  type ResourceId,
  serviceOfAgent,
} from "../../../../model/mod.ts";
import { unitOfResource } from "../../../agent/start_guard/permit.ts";
import { unitOf, type User } from "./format.ts";

/**
 * @param resources those that stop with the disk.
 * @param units the systemd units that stop with each resource.
 */
export function strangersAmong(
  users: readonly User[],
  resources: readonly ResourceConfig[],
  units: ReadonlyMap<ResourceId, readonly string[]>,
): readonly User[] {
  const belongsTo = ({ cgroup, resource }: User, one: ResourceConfig): boolean =>
    (resource !== null && resourceIdWithoutInstanceNumber(asResourceId(resource)) === one.id) ||
    cgroup.split("/").some((name) => (units.get(one.id) ?? [unitOfResource(one)]).includes(name));
  const unknown = resources.filter(({ agent }) =>
    isServiceAgent(agent) && (agent.class !== "systemd" || serviceOfAgent(agent) === undefined)
  );
  const unseen = unknown.filter((one) => !users.some((user) => belongsTo(user, one)));
  const isRuledOut = (user: User): boolean => {
    const unit = unitOf(user) ?? "";
    if (user.hasTerminal && user.cgroup.startsWith("/user.slice/")) return true;
    if (unit.endsWith(".service")) return unseen.every(({ agent }) => agent.class === "systemd");
    // A container's client can be on the disk too.
    return (unit.startsWith("session-") ? unseen : unknown).length === 0;
  };
  return users.filter((user) =>
    !(user.isFromHb && user.resource === null) && !resources.some((one) => belongsTo(user, one)) &&
    isRuledOut(user)
  );
}

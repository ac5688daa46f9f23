/**
 * A *follower* is a further virtual IP of a group's stateless services. It is outside the group, so
 * that it can run on another node, and constraints tie it to each service.
 *
 * The constraints do not have the names of a group's own (`model/config/stateless.ts`), because
 * `hb stop` of the follower would then stop the services for all addresses.
 */
import { addConfigObject, composeTomlEdits, listConfigObjects } from "../../config/mod.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  isBinding,
  isIpAddressAgent,
  type ResourceConfig,
  statelessClonesOf,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";
import { abortProcedure } from "../ssh/failure.ts";

export const unitOf = (config: ClusterConfig, id: string): Unit =>
  unitsOf(config).find(({ members }) => members.some((one) => one.id === id))!;

/** True if the unit has only addresses, and no stateless members of its own. */
export const mayFollow = ({ name, clone, members }: Unit, config: ClusterConfig): boolean =>
  clone === null && members.every(({ agent }) => isIpAddressAgent(agent)) &&
  statelessClonesOf(config, name).length === 0;

/** The group whose member the stateless service is. */
export const groupOfService = (
  config: ClusterConfig,
  { id }: ResourceConfig,
): Unit | undefined =>
  unitsOf(config).find(({ name }) => statelessClonesOf(config, name).some(({ of }) => of === id));

const primariesOf = (config: ClusterConfig, unit: string): readonly string[] =>
  colocatedUnits(config, [unit], "primaries", isBinding).map(({ name }) => name);

export function followersOf(config: ClusterConfig, group: string): readonly Unit[] {
  const clones: readonly string[] = statelessClonesOf(config, group).map(({ name }) => name);
  return unitsOf(config).filter((unit) =>
    mayFollow(unit, config) && primariesOf(config, unit.name).some((one) => clones.includes(one))
  );
}

/**
 * The units that a follower of the group must run beside. They include the group if it has a single
 * instance, because the stateless services may need it on their own node.
 */
export function unitsToFollow(config: ClusterConfig, group: string): readonly Unit[] {
  const units = unitsOf(config);
  const hasSingleInstance = ({ name, members }: Unit): boolean =>
    name === group && members.some(({ agent }) => !isIpAddressAgent(agent));
  return [
    ...statelessClonesOf(config, group).flatMap(({ name }) =>
      units.filter((unit) => unit.name === name)
    ),
    ...units.filter(hasSingleInstance),
  ];
}

/**
 * Adds the constraints that a group has for a stateless member, unless the follower has them.
 * @param config has the constraints of `text`, which may be invalid until the follower is tied.
 */
export function tieFollower(
  text: string,
  config: ClusterConfig,
  follower: string,
  units: readonly Unit[],
): string {
  const tied = primariesOf(config, follower);
  const written = listConfigObjects(text).map(({ name }) => name);
  const edits = units.filter(({ name }) => !tied.includes(name)).flatMap(({ name, clone }) => {
    // The file does not name a clone that `stateless = true` generates.
    const primary = written.includes(name) ? name : clone?.of ?? name;
    return [
      addConfigObject("colocation", { resource: follower, with: primary, influence: false }),
      addConfigObject("order", { first: primary, then: follower, kind: "optional" }),
    ];
  });
  const edited = composeTomlEdits(edits)(text);
  return edited.ok ? edited.value : abortProcedure(edited.problem);
}

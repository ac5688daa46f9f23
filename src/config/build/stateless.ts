/**
 * Expands `stateless = true`. The resource leaves its group and becomes an anonymous clone, and the
 * rest of the group follows a running instance. A resource that is already cloned stays as it is,
 * so the printed configuration reads back unchanged.
 */
import {
  asUnitName,
  type ClusterConfig,
  type ConstraintResourceSet,
  type GroupConfig,
  INFINITY,
  isIpAddressAgent,
  type OrderConstraint,
  type ResourceId,
  statelessClonesOf,
  statelessColocationId,
  statelessOrderId,
  statelessResourcesOf,
  type UnitName,
  unitsOf,
} from "../../model/mod.ts";

export const statelessCloneName = (id: string): UnitName => asUnitName(`${id}-clone`);

export function expandStateless(config: ClusterConfig): ClusterConfig {
  const stateless = statelessResourcesOf(config);
  return unitsOf(config).filter(({ clone }) => clone === null)
    .flatMap(({ members }) => members.map(({ id }) => id))
    .filter((id) => stateless.has(id)).reduce(expand, config);
}

function expand(config: ClusterConfig, id: ResourceId): ClusterConfig {
  const group = config.groups.find(({ members }) => members.includes(id));
  const name = statelessCloneName(id);
  // With interleave, an instance waits only for other clones' instances on its own node.
  const clone = { name, of: id, prefer: [], meta: { ...group?.meta, interleave: true } };
  const cloned = { ...redirect(config, id, name), clones: [...config.clones, clone] };
  return group === undefined ? cloned : leaveGroup(cloned, group, id);
}

function leaveGroup(config: ClusterConfig, group: GroupConfig, id: ResourceId): ClusterConfig {
  const name = statelessCloneName(id);
  const rest = { ...group, members: group.members.filter((member) => member !== id) };
  const earlier = group.members.slice(0, group.members.indexOf(id)).filter((member) =>
    config.resources.some((one) => one.id === member && !isIpAddressAgent(one.agent))
  );
  const previous = statelessClonesOf(config, group.name).slice(-1);
  return {
    ...config,
    groups: config.groups.map((each) => each === group ? rest : each),
    colocations: [...config.colocations, {
      id: statelessColocationId(group.name, id),
      resource: group.name,
      resourceRole: null,
      with: name,
      withRole: null,
      score: INFINITY,
      nodeAttribute: "#uname",
      influence: false,
      ...earlier.length > 0 && { earlierMembers: earlier },
    }],
    orders: [
      ...config.orders,
      ...previous.map((first) => order(first.name, name)),
      order(name, group.name),
    ],
  };
}

/** The order is optional, so that the restart of an instance restarts nothing else. */
const order = (first: string, then: string): OrderConstraint => ({
  id: statelessOrderId(first, then),
  first,
  firstAction: "start",
  then,
  thenAction: "start",
  kind: "optional",
  symmetrical: true,
  requireAll: true,
});

/** A constraint on a cloned resource applies to its clone. */
function redirect(config: ClusterConfig, id: string, clone: string): ClusterConfig {
  const to = (name: string): string => name === id ? clone : name;
  const inSets = <Each extends { sets: readonly ConstraintResourceSet[] }>(each: Each): Each => ({
    ...each,
    sets: each.sets.map((set) => ({ ...set, resources: set.resources.map(to) })),
  });
  const { locations, colocations, orders } = config;
  return {
    ...config,
    locations: locations.map((each) => ({ ...each, resource: to(each.resource) })),
    colocations: colocations.map((each) => ({
      ...each,
      resource: to(each.resource),
      with: to(each.with),
    })),
    orders: orders.map((each) => ({ ...each, first: to(each.first), then: to(each.then) })),
    colocationSets: config.colocationSets.map(inSets),
    orderSets: config.orderSets.map(inSets),
  };
}

/**
 * Expands `stateless = true`. The resource leaves its group and becomes an anonymous clone, and the
 * rest of the group follows a running instance. A resource that is already cloned stays as it is, so
 * the printed configuration reads back unchanged.
 */
import {
  asUnitName,
  type ClusterConfig,
  INFINITY,
  type ResourceId,
  statelessResourcesOf,
} from "../../model/mod.ts";

export const expandStateless = (config: ClusterConfig): ClusterConfig =>
  [...statelessResourcesOf(config)].reduce(expand, config);

function expand(config: ClusterConfig, id: ResourceId): ClusterConfig {
  const group = config.groups.find(({ members }) => members.includes(id));
  if (config.clones.some(({ of }) => of === id || of as string === group?.name)) return config;
  const name = asUnitName(`${id}-clone`);
  const clones = [...config.clones, { name, of: id, prefer: [], meta: {} }];
  if (group === undefined) return { ...config, clones };
  const rest = { ...group, members: group.members.filter((member) => member !== id) };
  return {
    ...config,
    clones,
    groups: config.groups.map((each) => each === group ? rest : each),
    colocations: [...config.colocations, {
      id: `${group.name}-with-${name}`,
      resource: group.name,
      resourceRole: null,
      with: name,
      withRole: null,
      score: INFINITY,
      nodeAttribute: "#uname",
      influence: null,
    }],
    orders: [...config.orders, {
      id: `${name}-then-${group.name}`,
      first: name,
      firstAction: "start",
      then: group.name,
      thenAction: "start",
      kind: "optional",
      symmetrical: true,
      requireAll: true,
    }],
  };
}

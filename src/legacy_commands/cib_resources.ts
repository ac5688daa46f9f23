/** The resources of cluster.toml as the CIB has them. */
import type { ClusterConfig, ResourceConfig } from "../model/mod.ts";
import {
  agentPairs,
  amounts,
  metaOfResource,
  metaPairs,
  operationsOf,
  type Pairs,
  shownParams,
  type Tree,
  treesOf,
} from "./pacemaker_terms.ts";
import { element, listUnlessEmpty, nvpairs, type XmlElement } from "./xml.ts";

export const resourceElements = (config: ClusterConfig): readonly XmlElement[] =>
  treesOf(config).map(elementOf);

/** Null: there is nothing of that name. */
export const resourceElement = (name: string, config: ClusterConfig): XmlElement | null =>
  findElement(name, resourceElements(config));

function findElement(id: string, elements: readonly XmlElement[]): XmlElement | null {
  for (const one of elements) {
    const found = one.attributes["id"] === id ? one : findElement(id, one.children ?? []);
    if (found !== null) return found;
  }
  return null;
}

function elementOf(tree: Tree): XmlElement {
  switch (tree.kind) {
    case "resource":
      return primitive(tree.resource);
    case "group": {
      const { name: id, meta } = tree.group;
      const members = tree.members.map(primitive);
      return element("group", { id }, [...set("meta_attributes", id, metaPairs(meta)), ...members]);
    }
    case "clone": {
      const { name: id, meta } = tree.clone;
      const inside = tree.of === null ? [] : [elementOf(tree.of)];
      return element("clone", { id }, [...set("meta_attributes", id, metaPairs(meta)), ...inside]);
    }
  }
}

function primitive(resource: ResourceConfig): XmlElement {
  const { id, agent, params, utilization } = resource;
  const operations = operationsOf(resource).map(({ name, interval, options, params }) => {
    const own = `${id}-${name}-${interval}`;
    const attributes = { id: own, name, interval, ...Object.fromEntries(options) };
    return element("op", attributes, set("instance_attributes", own, params));
  });
  return element("primitive", { id, ...agentPairs(agent) }, [
    ...set("instance_attributes", id, shownParams(params)),
    ...set("meta_attributes", id, metaOfResource(resource)),
    ...set("utilization", id, amounts(utilization)),
    ...listUnlessEmpty("operations", {}, operations),
  ]);
}

const set = (kind: string, of: string, values: Pairs): readonly XmlElement[] =>
  listUnlessEmpty(kind, { id: `${of}-${kind}` }, nvpairs(`${of}-${kind}`, values));

/** Converts resources, groups and clones to CIB elements. */
import type { XmlElement } from "../../../base/xml/mod.ts";
import {
  applyRuntimeMetaOverrides,
  type ClusterConfig,
  INFINITY,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type ResourceConfig,
  type ResourceMetaAttributes,
  type RuntimeResourceOverrides,
} from "../../../model/mod.ts";
import {
  formatPacemakerTime,
  pacemakerAgentXmlAttributes,
  pacemakerMetaAttributePairs,
  pacemakerOperationsOf,
  resourceTreesOf,
  type TopLevelResourceTree,
  utilizationAttributePairs,
} from "../pacemaker_format.ts";
import { buildXmlElement, elementIfHasChildren } from "../xml.ts";
import { buildNvpairSetElement, nullIfDefault } from "./elements.ts";
import { replaceVipsWithIpaddr2 } from "./virtual_ips.ts";

/**
 * The settings that determine how a resource is written as a CIB element. They include its
 * enclosing groups and clones (innermost first) and its inherited meta attributes.
 */
interface Context {
  readonly autoFailback: boolean;
  /**
   * hb's default for `clone-max`: the number of nodes that are not witnesses. Null if the cluster
   * has no witness, because Pacemaker's default is then the same.
   */
  readonly cloneMax: number | null;
  readonly overrides: RuntimeResourceOverrides;
  readonly ancestors: readonly string[];
  readonly inherited: ResourceMetaAttributes;
}

/**
 * Returns the meta attributes for the CIB's `rsc_defaults`. To match hb's scheduler, the default
 * stickiness is never 0 with `auto_failback`, and INFINITY without it.
 */
export const cibResourceDefaultsOf = (
  { defaults, autoFailback }: ClusterConfig,
): ResourceMetaAttributes => ({
  ...defaults,
  stickiness: autoFailback ? defaults.stickiness || 1 : INFINITY,
});

/**
 * Returns the CIB elements of all resources, in the order in which hb's scheduler places them.
 * Pacemaker places resources in CIB order, so it will then use the same order.
 */
export function resourceElements(
  config: ClusterConfig,
  overrides: RuntimeResourceOverrides = NO_RUNTIME_RESOURCE_OVERRIDES,
): readonly XmlElement[] {
  const context: Context = {
    autoFailback: config.autoFailback,
    cloneMax: nullIfDefault(
      config.nodes.length,
      config.nodes.filter(({ witness }) => !witness).length,
    ),
    overrides: { ...overrides, restarting: [] },
    ancestors: [],
    inherited: {
      migrationThreshold: INFINITY,
      failureTimeout: 0,
      ...cibResourceDefaultsOf(config),
    },
  };
  const trees = resourceTreesOf(config);
  return ["group", "resource", "clone"].flatMap((kind) => trees.filter((one) => one.kind === kind))
    .map((tree) => elementOf(tree, context));
}

/** Returns the CIB element of the named resource, group or clone, or null if there is none. */
export const findResourceElement = (name: string, config: ClusterConfig): XmlElement | null =>
  findElement(name, resourceElements(replaceVipsWithIpaddr2(config)));

function findElement(id: string, elements: readonly XmlElement[]): XmlElement | null {
  for (const one of elements) {
    const found = one.attributes["id"] === id ? one : findElement(id, one.children);
    if (found !== null) return found;
  }
  return null;
}

function elementOf(tree: TopLevelResourceTree, context: Context): XmlElement {
  if (tree.kind === "resource") return primitive(tree.resource, context);
  const { name: id, meta: configured } = tree.kind === "group" ? tree.group : tree.clone;
  const { stickiness, cloneMin, ...rest } = configured;
  const meta = {
    // Set `ordered` explicitly on a cloned group. Otherwise the group would inherit the clone's
    // `ordered=false`, which is meant for the clone's instances.
    ...tree.kind === "group" && context.inherited.ordered === false ? { ordered: true } : {},
    ...configured.globallyUnique && context.cloneMax !== null ? { cloneMax: context.cloneMax } : {},
    ...rest,
    ...context.autoFailback && stickiness ? { stickiness } : {},
    // Omit `clone-min` if it is 0. In Pacemaker, even `clone-min=0` would override
    // `require-all=false` in an order constraint.
    ...cloneMin ? { cloneMin } : {},
  };
  const inner: Context = {
    ...context,
    ancestors: [id, ...context.ancestors],
    inherited: { ...context.inherited, ...meta },
  };
  const children = tree.kind === "group"
    ? tree.members.map((member) => primitive(member, inner))
    : tree.of === null
    ? []
    : [elementOf(tree.of, inner)];
  return buildXmlElement(tree.kind, { id }, [...metaSet(id, meta, context), ...children]);
}

const metaSet = (
  id: string,
  meta: ResourceMetaAttributes,
  context: Context,
): readonly XmlElement[] =>
  buildNvpairSetElement(
    "meta_attributes",
    id,
    pacemakerMetaAttributePairs(
      applyRuntimeMetaOverrides(meta, [id, ...context.ancestors], context.overrides),
    ),
  );

function primitive(resource: ResourceConfig, context: Context): XmlElement {
  const { id, agent, params, utilization, migrationThreshold, failureTimeout } = resource;
  const { inherited, autoFailback } = context;
  const stickiness = autoFailback ? resource.stickiness || 1 : INFINITY;
  const meta = {
    ...resource.meta,
    ...migrationThreshold === inherited.migrationThreshold ? {} : { migrationThreshold },
    ...failureTimeout === inherited.failureTimeout ? {} : { failureTimeout },
    ...stickiness === inherited.stickiness ? {} : { stickiness },
  };
  const args = agent.class === "heartbeat" ? agent.args : [];
  return buildXmlElement("primitive", { id, ...pacemakerAgentXmlAttributes(agent) }, [
    ...buildNvpairSetElement("instance_attributes", id, [
      ...args.map((value, index) => [String(index + 1), value] as const),
      ...Object.entries(params),
    ]),
    ...metaSet(id, meta, context),
    ...buildNvpairSetElement("utilization", id, utilizationAttributePairs(utilization)),
    ...elementIfHasChildren("operations", {}, operations(resource)),
  ]);
}

function operations(resource: ResourceConfig): readonly XmlElement[] {
  const { id: owner, monitors, timeouts: { monitor: timeout } } = resource;
  const probes = timeout === undefined || monitors.some(({ depth, role }) => !depth && !role)
    ? []
    : [{
      name: "monitor",
      interval: "0s",
      options: [["timeout", formatPacemakerTime(timeout)]],
      params: [],
    }];
  return [...pacemakerOperationsOf(resource), ...probes].map(
    ({ name, interval, options, params }) => {
      const id = `${owner}-${name}-interval-${interval}`;
      const attributes = { id, name, interval, ...Object.fromEntries(options) };
      return buildXmlElement(
        "op",
        attributes,
        buildNvpairSetElement("instance_attributes", id, params),
      );
    },
  );
}

/** Prints the configuration in the layout of pcs 0.10. */
import { printRule, readTomlValue } from "../../../config/mod.ts";
import {
  pacemakerPropertiesInToml,
  type PcsListingSubcommandName,
  throwPcsError,
} from "../../convert/mod.ts";
import {
  applyRuntimeMetaOverrides,
  type ClusterConfig,
  type ConstraintResourceSet,
  fenceDeviceBans,
  formatScore,
  type LocationConstraint,
  type ResourceConfig,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { bansByNode } from "../../../views/status/mod.ts";
import {
  capitalizeFirst,
  effectiveMetaAttributePairs,
  listedProperties,
  pacemakerAgentXmlAttributes,
  pacemakerMetaAttributeName,
  pacemakerMetaAttributePairs,
  type PacemakerNameValuePairs,
  pacemakerOperationsOf,
  resourceTreesOf,
  type TopLevelResourceTree,
  utilizationAttributePairs,
} from "../pacemaker_format.ts";

interface Source {
  readonly config: ClusterConfig;
  readonly text: string;
  /** The cluster status. Null if the listing shows a batch file (`pcs -f FILE`). */
  readonly snapshot: ClusterStatusSnapshot | null;
}

type Lines = readonly string[];
type Listing = (source: Source, names: readonly string[]) => Lines;

const indent = (lines: Lines): Lines => lines.map((line) => `  ${line}`);
const section = (title: string, lines: Lines): Lines => [`${title}:`, ...indent(lines)];

const inLine = (pairs: PacemakerNameValuePairs): string =>
  pairs.map(([name, value]) => `${name}=${/[\s"]/.test(value) ? JSON.stringify(value) : value}`)
    .join(" ");

const labeled = (label: string, pairs: PacemakerNameValuePairs): Lines =>
  pairs.length === 0 ? [] : [`${label}: ${inLine(pairs)}`];

/** Formats `(name:value)` for each value that is set. */
const tags = (values: Readonly<Record<string, string | false | null>>): string =>
  Object.entries(values).flatMap(([name, value]) => value ? `(${name}:${value})` : []).join(" ");

function select<Item>(
  items: readonly Item[],
  names: readonly string[],
  nameOf: (item: Item) => string,
): readonly Item[] {
  if (names.length === 0) return items;
  return names.map((name) =>
    items.find((item) => nameOf(item) === name) ?? throwPcsError(`'${name}' is not configured`)
  );
}

const idOf = (tree: TopLevelResourceTree): string =>
  tree.kind === "resource"
    ? tree.resource.id
    : tree.kind === "group"
    ? tree.group.name
    : tree.clone.name;

function childrenOf(tree: TopLevelResourceTree): readonly TopLevelResourceTree[] {
  if (tree.kind === "group") {
    return tree.members.map((resource) => ({ kind: "resource", resource }));
  }
  return tree.kind === "clone" && tree.of !== null ? [tree.of] : [];
}

const withDescendants = (
  tree: TopLevelResourceTree,
): readonly TopLevelResourceTree[] => [tree, ...childrenOf(tree).flatMap(withDescendants)];

function treeLines(tree: TopLevelResourceTree, snapshot: ClusterStatusSnapshot | null): Lines {
  const { meta: configured } = tree.kind === "resource"
    ? tree.resource
    : tree.kind === "group"
    ? tree.group
    : tree.clone;
  const meta = snapshot === null
    ? configured
    : applyRuntimeMetaOverrides(configured, [idOf(tree)], snapshot.wishes);
  if (tree.kind === "resource") return resourceLines({ ...tree.resource, meta });
  const members = childrenOf(tree).flatMap((child) => treeLines(child, snapshot));
  return [
    `${capitalizeFirst(tree.kind)}: ${idOf(tree)}`,
    ...indent([...labeled("Meta Attrs", pacemakerMetaAttributePairs(meta)), ...members]),
  ];
}

function resourceLines(resource: ResourceConfig): Lines {
  const { id, agent, params, utilization } = resource;
  const operations = pacemakerOperationsOf(resource).map(({ name, interval, options, params }) =>
    `${name} ${
      inLine([["interval", interval], ...options, ...params])
    } (${id}-${name}-interval-${interval})`
  );
  return [
    `Resource: ${id} (${inLine(Object.entries(pacemakerAgentXmlAttributes(agent)))})`,
    ...indent([
      ...labeled("Attributes", Object.entries(params)),
      ...labeled("Meta Attrs", effectiveMetaAttributePairs(resource)),
      ...labeled("Utilization", utilizationAttributePairs(utilization)),
      ...section("Operations", operations),
    ]),
  ];
}

const resources: Listing = ({ config, snapshot }, names) =>
  (names.length === 0
    ? resourceTreesOf(config)
    : select(resourceTreesOf(config).flatMap(withDescendants), names, idOf))
    .flatMap((tree) => treeLines(tree, snapshot));

const devices: Listing = ({ config }, names) =>
  select(config.fencing.devices, names, ({ name }) => name).flatMap(
    ({ name, agent, params, targets }) => {
      const map = Object.entries(targets).map((pair) => pair.join(":")).join(";");
      return [
        `Resource: ${name} (class=stonith type=${"name" in agent ? agent.name : agent.kind})`,
        ...indent(labeled("Attributes", [...Object.entries(params), ["pcmk_host_map", map]])),
      ];
    },
  );

const levels: Listing = ({ config }, names) =>
  select(config.nodes, names, ({ name }) => name).flatMap(({ name: node }) => {
    const usable = config.fencing.devices.filter(({ targets }) => Object.hasOwn(targets, node));
    const lines = [...Map.groupBy(usable, ({ level }) => level)]
      .map(([level, devices]) => `Level ${level} - ${devices.map(({ name }) => name).join(",")}`);
    return lines.length === 0 ? [] : [`Target: ${node}`, ...indent(lines.toSorted())];
  });

function locationLine({ id, where, role }: Omit<LocationConstraint, "discovery">): string {
  const score = typeof where.score === "number" ? formatScore(where.score) : where.score.attribute;
  const place = where.kind === "rule"
    ? `Rule: ${printRule(where.rule)}`
    : `${where.score < 0 ? "Disabled" : "Enabled"} on: ${where.node}`;
  return `${place} ${tags({ score, role: role && capitalizeFirst(role), id })}`;
}

const locations: Listing = ({ config, snapshot }, names) => {
  const entries = [
    ...[...config.locations, ...fenceDeviceBans(config)].map((location) =>
      [location.resource, locationLine(location)] as const
    ),
    ...(snapshot === null ? [] : bansByNode(snapshot)).map(({ id, resource, node, promoted }) =>
      [
        resource,
        `Disabled on: ${node} ${tags({ score: "-INFINITY", role: promoted && "Promoted", id })}`,
      ] as const
    ),
  ];
  const [keyword = "resources", ...wanted] = names;
  if (keyword !== "resources") {
    throwPcsError("hb lists locations only by resource; use: resources [RESOURCE…]");
  }
  const lines = [...Map.groupBy(entries, ([resource]) => resource)]
    .filter(([resource]) => wanted.length === 0 || wanted.includes(resource))
    .flatMap((
      [resource, its],
    ) => [`Resource: ${resource}`, ...indent(its.map(([, line]) => line))]);
  return section("Location Constraints", lines);
};

const setsLine = (sets: readonly ConstraintResourceSet[]): string =>
  sets.flatMap(({ resources, sequential, requireAll, action, role }) => [
    "set",
    ...resources,
    ...sequential ? [] : ["sequential=false"],
    ...requireAll ? [] : ["require-all=false"],
    ...action === null ? [] : [`action=${action}`],
    ...role === null ? [] : [`role=${capitalizeFirst(role)}`],
  ]).join(" ");

const orders: Listing = ({ config }, names) =>
  section(
    "Ordering Constraints",
    select([...config.orders, ...config.orderSets], names, ({ id }) => id).map((order) => {
      const { id, kind, symmetrical } = order;
      const subject = "sets" in order
        ? setsLine(order.sets)
        : `${order.firstAction} ${order.first} then ${order.thenAction} ${order.then}`;
      return `${subject} ${
        tags({ kind: capitalizeFirst(kind), symmetrical: !symmetrical && "false", id })
      }`;
    }),
  );

const colocations: Listing = ({ config }, names) =>
  section(
    "Colocation Constraints",
    select([...config.colocations, ...config.colocationSets], names, ({ id }) => id).map(
      (colocation) => {
        const score = formatScore(colocation.score);
        if ("sets" in colocation) {
          return `${setsLine(colocation.sets)} ${tags({ score, id: colocation.id })}`;
        }
        const { id, resource, resourceRole, withRole } = colocation;
        const roles = {
          "rsc-role": resourceRole && capitalizeFirst(resourceRole),
          "with-rsc-role": withRole && capitalizeFirst(withRole),
        };
        return `${resource} with ${colocation.with} ${tags({ score, ...roles, id })}`;
      },
    ),
  );

const constraints: Listing = (source, names) =>
  names.length > 0
    ? throwPcsError("usage: pcs constraint config")
    : [locations, orders, colocations].flatMap((list) => list(source, []));

const defaults = (...path: readonly string[]): Listing => ({ text }, names) => {
  const pairs = Object.entries(readTomlValue(text, path) ?? {})
    .filter(([, value]) => typeof value !== "object")
    .map(([key, value]) =>
      [pacemakerMetaAttributeName(key.replaceAll("_", "-")), String(value)] as const
    );
  return pairs.length === 0
    ? ["No defaults set"]
    : select(pairs, names, ([name]) => name).map((pair) => inLine([pair]));
};

const resourceDefaults = defaults("defaults");
const operationDefaults = defaults("defaults", "operation");

const properties: Listing = ({ config, text, snapshot }, names) =>
  section(
    "Cluster Properties",
    select(
      Object.entries({
        ...pacemakerPropertiesInToml(text),
        ...snapshot && listedProperties(config, snapshot),
      }),
      names,
      ([name]) => name,
    )
      .map((pair) => pair.join(": ")).toSorted(),
  );

export const PCS_LISTING_FORMATTERS: Readonly<Record<PcsListingSubcommandName, Listing>> = {
  "config": (source, names) =>
    names.length > 0 ? resources(source, names) : [
      `Cluster Name: ${source.config.name}`,
      ...section("Pacemaker Nodes", [source.config.nodes.map(({ name }) => name).join(" ")]),
      ...section("Resources", resources(source, [])),
      ...section("Stonith Devices", devices(source, [])),
      ...section("Fencing Levels", levels(source, [])),
      ...constraints(source, []),
      ...section("Resources Defaults", resourceDefaults(source, [])),
      ...section("Operations Defaults", operationDefaults(source, [])),
      ...properties(source, []),
    ],
  "resource config": resources,
  "stonith config": devices,
  "resource defaults": resourceDefaults,
  "resource op defaults": operationDefaults,
  "resource group": ({ config }, names) =>
    select(config.groups, names, ({ name }) => name).map(({ name, members }) =>
      `${name}: ${members.join(" ")}`
    ),
  "stonith level": levels,
  "property": properties,
  "constraint": constraints,
  "constraint location": locations,
  "constraint colocation": colocations,
  "constraint order": orders,
};

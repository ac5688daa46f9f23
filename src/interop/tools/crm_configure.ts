/** Formats the active configuration in crm's syntax, as `crm configure show` prints it. */
import {
  type ClusterConfig,
  fenceDeviceBans,
  type FenceDeviceConfig,
  formatAgentRef,
  formatScore,
  type LocationConstraint,
  REDACTED,
  type ResourceConfig,
  type ResourceMetaAttributes,
} from "../../model/mod.ts";
import { printRule } from "../../config/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { fencerParams, hostMap, wholeDevices } from "./cib_writer/fencing.ts";
import {
  capitalizeFirst,
  effectiveMetaAttributePairs,
  listedProperties,
  pacemakerMetaAttributePairs,
  type PacemakerNameValuePairs,
  pacemakerOperationsOf,
  resourceTreesOf,
  type TopLevelResourceTree,
  utilizationAttributePairs,
} from "./pacemaker_format.ts";

/** One configuration object. If crm has no syntax for it, it is printed as a comment. */
interface CrmObject {
  readonly name: string;
  readonly lines: readonly string[];
}

export function formatCrmConfigObjects(
  config: ClusterConfig,
  snapshot: ClusterStatusSnapshot,
): readonly CrmObject[] {
  const { defaults, fencing, locations, colocations, orders } = config;
  const others = [...config.colocationSets, ...config.orderSets];
  return [
    ...formatCrmNodeObjects(config),
    ...resourceTreesOf(config).flatMap((tree) => treeObjects(tree, defaults)),
    ...wholeDevices(fencing.devices).map(deviceObject),
    ...[...locations, ...fenceDeviceBans(config)].map(location),
    ...colocations.map(
      ({ id, resource, resourceRole, with: other, withRole, score, nodeAttribute }) => {
        const both = `${withRoleSuffix(resource, resourceRole)} ${withRoleSuffix(other, withRole)}`;
        const by = nodeAttribute === "#uname" ? "" : ` ${pair(["node-attribute", nodeAttribute])}`;
        return object(id, `colocation ${id} ${formatScore(score)}: ${both}${by}`);
      },
    ),
    ...orders.map(({ id, kind, first, firstAction, then, thenAction, symmetrical }) => {
      const both = `${withAction(first, firstAction)} ${withAction(then, thenAction)}`;
      const oneWay = symmetrical ? "" : " symmetrical=false";
      return object(id, `order ${id} ${capitalizeFirst(kind)}: ${both}${oneWay}`);
    }),
    ...others.map(({ id }) =>
      object(id, `# ${id}: constraint with resource sets; see cluster.toml`)
    ),
    object("cib-bootstrap-options", "property cib-bootstrap-options:", [
      ["", Object.entries(listedProperties(config, snapshot))],
    ]),
    ...Object.keys(defaults).length === 0 ? [] : [
      object("rsc-options", "rsc_defaults rsc-options:", [[
        "",
        pacemakerMetaAttributePairs(defaults),
      ]]),
    ],
  ];
}

const formatCrmNodeObjects = ({ nodes }: ClusterConfig): readonly CrmObject[] =>
  nodes.map(({ name, attributes, utilization }, index) =>
    object(name, `node ${index + 1}: ${name}`, [
      ["attributes", Object.entries(attributes)],
      ["utilization", utilizationAttributePairs(utilization)],
    ])
  );

type Part = readonly [word: string, values: PacemakerNameValuePairs];

/**
 * Formats a crm configuration object as a first line, plus one continuation line for each non-empty
 * section such as `params` or `meta`.
 */
function object(name: string, head: string, parts: readonly Part[] = []): CrmObject {
  const more = parts.flatMap(([word, values]) =>
    values.length === 0 ? [] : [`        ${[word, ...values.map(pair)].join(" ").trim()}`]
  );
  const lines = [head, ...more];
  return { name, lines: lines.map((line, at) => at === lines.length - 1 ? line : `${line} \\`) };
}

const pair = ([name, value]: PacemakerNameValuePairs[number]): string =>
  `${name}=${/^[^\s"'\\;#]+$/.test(value) ? value : JSON.stringify(value)}`;

/** Returns the parameters as pairs, with redacted values shown as six asterisks, as in crmsh. */
const paramPairs = (params: ResourceConfig["params"]): PacemakerNameValuePairs =>
  Object.entries(params).map(([name, value]) => [name, value === REDACTED ? "******" : value]);

function treeObjects(
  tree: TopLevelResourceTree,
  inherited: ResourceMetaAttributes,
): readonly CrmObject[] {
  switch (tree.kind) {
    case "resource":
      return [
        primitive(tree.resource, inherited),
        ...preference(tree.resource.id, tree.resource.prefer),
      ];
    case "group": {
      const { name, members, meta, prefer } = tree.group;
      const whole = object(name, `group ${name} ${members.join(" ")}`, [[
        "meta",
        pacemakerMetaAttributePairs(meta),
      ]]);
      return [
        ...tree.members.map((one) => primitive(one, { ...inherited, ...meta })),
        whole,
        ...preference(name, prefer),
      ];
    }
    case "clone": {
      const { name, of, meta, prefer } = tree.clone;
      const whole = object(name, `clone ${name} ${of}`, [[
        "meta",
        pacemakerMetaAttributePairs(meta),
      ]]);
      const inside = tree.of === null ? [] : treeObjects(tree.of, { ...inherited, ...meta });
      return [...inside, whole, ...preference(name, prefer)];
    }
  }
}

const preference = (name: string, nodes: readonly string[]): readonly CrmObject[] =>
  nodes.length === 0 ? [] : [object(name, `# ${name} prefers ${nodes.join(", then ")}`)];

function primitive(resource: ResourceConfig, inherited: ResourceMetaAttributes): CrmObject {
  const { id, agent, params, utilization } = resource;
  const operations = pacemakerOperationsOf(resource).map((
    { name, interval, options, params },
  ): Part => [
    `op ${name}`,
    [["interval", interval], ...options, ...params],
  ]);
  return object(id, `primitive ${id} ${formatAgentRef(agent)}`, [
    ["params", paramPairs(params)],
    ["meta", effectiveMetaAttributePairs(resource, inherited)],
    ["utilization", utilizationAttributePairs(utilization)],
    ...operations,
  ]);
}

function deviceObject(device: FenceDeviceConfig): CrmObject {
  const { name, agent, params } = device;
  if (agent.kind !== "fence" && agent.kind !== "stonith") {
    return object(name, `# fence device ${name}: ${agent.kind}`);
  }
  return object(name, `primitive ${name} stonith:${agent.name}`, [
    ["params", [
      ...paramPairs(params),
      ["pcmk_host_map", hostMap(device)],
      ...fencerParams(device),
    ]],
  ]);
}

function location({ id, resource, where, role, discovery }: LocationConstraint): CrmObject {
  const probing = discovery === "always" ? "" : ` resource-discovery=${discovery}`;
  const head = `location ${id} ${resource}${probing}`;
  const as = role === null ? "" : ` role=${capitalizeFirst(role)}`;
  if (where.kind === "node") {
    return object(id, `${head}${as} ${formatScore(where.score)}: ${where.node}`);
  }
  const { score, rule } = where;
  const weight = typeof score === "number" ? formatScore(score) : score.attribute;
  return object(id, `${head}${as} rule ${weight}: ${printRule(rule)}`);
}

const withRoleSuffix = (name: string, role: string | null): string =>
  role === null ? name : `${name}:${capitalizeFirst(role)}`;

const withAction = (name: string, action: string): string =>
  action === "start" ? name : `${name}:${action}`;

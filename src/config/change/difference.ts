/**
 * Compares two configurations and sorts the changes into two classes, by the same rules as the
 * daemon. All nodes must apply changes to the quorum settings together. Each node applies the other
 * changes as soon as it loads its file.
 */
import {
  type ClusterConfig,
  formatAgentRef,
  formatMillis,
  isStatelessConstraint,
  linksWithChangedEndpoints,
  type NodeName,
  QUORUM_CONFIG_KEYS,
  quorumDigestInput,
  type ResourceConfig,
  type ResourceId,
} from "../../model/mod.ts";
import { type Guarantee, guaranteesOf } from "../guarantees/guarantees.ts";
import { tomlKeyOfField } from "../schema/model_names.ts";

export interface ConfigDifference {
  /** The reason why a running cluster cannot apply the new configuration, or null if it can. */
  readonly problem: string | null;
  readonly added: readonly NodeName[];
  readonly removed: readonly NodeName[];
  /**
   * Describes the changes to the quorum configuration, one per line. All nodes must apply these
   * changes together. Added and removed nodes are not included.
   */
  readonly together: readonly string[];
  /**
   * Describes the changes that each node applies as soon as it loads the file, without waiting for
   * its peers. There is one line per change.
   */
  readonly atOnce: readonly string[];
  /** The existing resources whose agent or parameters change. */
  readonly redefined: ReadonlySet<ResourceId>;
  /**
   * The guarantees that the change weakens. A guarantee states whether the cluster stays available
   * and prevents split brain under one kind of fault. There is at most one entry per kind of fault.
   */
  readonly weaker: readonly { readonly before: Guarantee; readonly after: Guarantee }[];
}

export function diffConfigs(before: ClusterConfig, after: ClusterConfig): ConfigDifference {
  return {
    problem: reasonToRefuseLiveConfigChange(before, after),
    added: namesOf(after).filter((name) => !namesOf(before).includes(name)),
    removed: namesOf(before).filter((name) => !namesOf(after).includes(name)),
    together: together(before, after),
    atOnce: atOnce(before, after),
    redefined: new Set(
      commonResources(before, after).flatMap(([was, now]) =>
        changedResourceDefinitionKeys(was, now).length > 0 ? was.id : []
      ),
    ),
    weaker: weaker(before, after),
  };
}

/** Returns the reason why a running cluster cannot change to `after`, or null if it can. */
export function reasonToRefuseLiveConfigChange(
  before: ClusterConfig,
  after: ClusterConfig,
): string | null {
  if (before.name !== after.name) {
    return `the cluster cannot be renamed from ${before.name} to ${after.name} while it is ` +
      "running: stop hb on all nodes first";
  }
  if (before.heartbeat === null && after.heartbeat !== null) {
    return "enabling heartbeat3 in [compat] requires a restart: systemctl restart hb";
  }
  const [moved] = linksWithChangedEndpoints(before.links, after.links);
  if (moved === undefined) return null;
  return `the port and the addresses of link ${moved} cannot be changed while it is in use: add ` +
    "another link first, or stop hb on all nodes";
}

/** Returns the keys of the quorum configuration that change, by their names in cluster.toml. */
export function changedQuorumTomlKeys(
  before: ClusterConfig,
  after: ClusterConfig,
): readonly string[] {
  const [one, other] = [quorumDigestInput(before), quorumDigestInput(after)];
  return QUORUM_CONFIG_KEYS.filter((key) => !same(one[key], other[key])).map(tomlKeyOfField);
}

const namesOf = ({ nodes }: ClusterConfig): readonly NodeName[] => nodes.map(({ name }) => name);

function together(before: ClusterConfig, after: ClusterConfig): readonly string[] {
  const [one, other] = [quorumDigestInput(before), quorumDigestInput(after)];
  return QUORUM_CONFIG_KEYS.flatMap((key): readonly string[] => {
    switch (key) {
      case "nodes":
        return nodeLines(before, after);
      case "links":
        return namedLines("link", before.links, after.links);
      // `reasonToRefuseLiveConfigChange` already reports the old and the new cluster name.
      case "name":
        return [];
      default:
        return valueLines(key, one[key], other[key]);
    }
  });
}

/**
 * Describes changes to the votes, witness flags and order of the nodes that are in both
 * configurations. Added and removed nodes are reported separately.
 */
function nodeLines(before: ClusterConfig, after: ClusterConfig): readonly string[] {
  const lines = after.nodes.flatMap((node) => {
    const was = before.nodes.find(({ name }) => name === node.name);
    if (was === undefined) return [];
    const { name, votes, witness } = node;
    return [
      ...was.votes === votes ? [] : [`votes of ${name} ${was.votes} -> ${votes}`],
      ...was.witness === witness
        ? []
        : [`${name} ${witness ? "becomes" : "is no longer"} a witness`],
    ];
  });
  return [...lines, ...orderLines("node", before.nodes, after.nodes)];
}

/**
 * Describes the changes that do not affect quorum. Each node applies such changes without waiting
 * for its peers.
 */
function atOnce(before: ClusterConfig, after: ClusterConfig): readonly string[] {
  const others = (Object.keys(after) as (keyof ClusterConfig)[]).filter((key) =>
    !QUORUM_CONFIG_KEYS.some((shared) => shared === key) && !(key in NAMED) && !(key in CONSTRAINTS)
  );
  return [
    ...others.flatMap((key) => valueLines(key, before[key], after[key])),
    ...Object.entries(NAMED).flatMap(([key, label]) =>
      namedLines(label, before[key as keyof typeof NAMED], after[key as keyof typeof NAMED])
    ),
    ...Object.entries(CONSTRAINTS).flatMap(([key, label]) => {
      const named = (config: ClusterConfig) =>
        config[key as keyof typeof CONSTRAINTS].map(constraintKeys)
          .filter(({ name }) => !isStatelessConstraint(name, config));
      return namedLines(label, named(before), named(after));
    }),
    ...namedLines("fence device", before.fencing.devices, after.fencing.devices),
    ...arbiterLines(before, after),
    ...after.nodes.flatMap((node) => {
      const was = before.nodes.find(({ name }) => name === node.name);
      const keys = was === undefined ? [] : differingTomlKeys(was, node, NODE_QUORUM_KEYS);
      return keys.length === 0 ? [] : [`node ${node.name}: ${keys.join(", ")}`];
    }),
    ...namedLines("resource", resourceNames(before), resourceNames(after)),
    ...commonResources(before, after).flatMap(([was, resource]) => {
      const keys = [
        ...changedResourceDefinitionKeys(was, resource),
        ...differingTomlKeys(was, resource, ["agent", "params"]),
      ];
      return keys.length === 0 ? [] : [`resource ${resource.id}: ${keys.join(", ")}`];
    }),
  ];
}

const resourceNames = ({ resources }: ClusterConfig): readonly Named[] =>
  resources.map(({ id }) => ({ name: id }));

const NAMED = {
  groups: "group",
  clones: "clone",
  pings: "ping node",
  alerts: "alert",
  runs: "program",
} as const;

const CONSTRAINTS = {
  locations: "location",
  colocations: "colocation",
  colocationSets: "colocation",
  orders: "order constraint",
  orderSets: "order constraint",
} as const;

/**
 * Flattens a constraint so that it can be compared key by key. For a location constraint, the
 * fields of `where` become top-level keys, as in the [[location]] table.
 */
const constraintKeys = (
  { id, where, ...rest }: { readonly id: string; readonly where?: object },
): Named => ({ ...rest, ...where, name: id });

/** The keys of a node that identify it or belong to the quorum configuration. */
const NODE_QUORUM_KEYS = ["name", "votes", "witness"];

/**
 * Describes changes to the [arbiter] keys that do not affect quorum: its endpoints and connection
 * settings.
 */
function arbiterLines(before: ClusterConfig, after: ClusterConfig): readonly string[] {
  if (before.arbiter === null || after.arbiter === null) return [];
  const keys = differingTomlKeys(before.arbiter, after.arbiter, ["kind", "key", "ttl"]);
  return keys.length === 0 ? [] : [`[arbiter]: ${keys.join(", ")}`];
}

const TIMES: readonly string[] = ["keepalive", "warntime", "deadtime", "initdead", "failbackDelay"];

/**
 * Maps a `ClusterConfig` field to its label in the list of configuration changes. Other fields are
 * labelled with their own key in cluster.toml. An empty label means that the changed keys are
 * listed without a prefix.
 */
const TABLES: Readonly<Record<string, string>> = {
  heartbeat: "[compat]",
  options: "",
  resources: "",
  notifyScripts: "[[notify]]",
};

function valueLines(key: string, one: unknown, other: unknown): readonly string[] {
  if (same(one, other) || key === "resources") return [];
  const label = TABLES[key] ??
    (isObject(one ?? other) ? `[${tomlKeyOfField(key)}]` : tomlKeyOfField(key));
  if (Array.isArray(other)) return [label];
  if (isObject(one) && isObject(other)) {
    const keys = differingTomlKeys(one, other, ["devices"]);
    return keys.length === 0
      ? []
      : [label === "" ? keys.join(", ") : `${label}: ${keys.join(", ")}`];
  }
  if (isObject(one ?? other)) return [`${label} ${one === null ? "is added" : "is removed"}`];
  const formatValue = (value: unknown) =>
    value === null
      ? "unset"
      : TIMES.includes(key)
      ? formatMillis(Number(value))
      : JSON.stringify(value);
  return [`${label} ${formatValue(one)} -> ${formatValue(other)}`];
}

interface Named {
  readonly name: string;
}

function namedLines(
  label: string,
  before: readonly Named[],
  after: readonly Named[],
): readonly string[] {
  const changed = after.flatMap((one) => {
    const was = before.find(({ name }) => name === one.name);
    if (was === undefined) return [`${label} ${one.name} is added`];
    const keys = differingTomlKeys(was, one, []);
    return keys.length === 0 ? [] : [`${label} ${one.name}: ${keys.join(", ")}`];
  });
  const gone = before.filter((one) => !after.some(({ name }) => name === one.name));
  return [
    ...changed,
    ...gone.map(({ name }) => `${label} ${name} is removed`),
    ...orderLines(label, before, after),
  ];
}

/**
 * Returns a line for the list of changes if the cluster.toml tables of one kind were reordered.
 * Their order matters: it breaks ties in placement, and the fence devices of a level run in that
 * order.
 */
function orderLines(
  label: string,
  before: readonly Named[],
  after: readonly Named[],
): readonly string[] {
  const kept = (one: readonly Named[], other: readonly Named[]) => {
    const names = new Set(other.map(({ name }) => name));
    return one.map(({ name }) => name).filter((name) => names.has(name));
  };
  return same(kept(before, after), kept(after, before)) ? [] : [`${label} order`];
}

/**
 * Returns the keys whose values differ, by their names in cluster.toml. It omits the values, which
 * may be secret.
 */
export function differingTomlKeys(
  one: object,
  other: object,
  but: readonly string[],
): readonly string[] {
  const [before, after] = [one, other].map((each) =>
    new Map<string, unknown>(Object.entries(each))
  );
  return [...new Set([...before!.keys(), ...after!.keys()])]
    .filter((key) => !but.includes(key) && !same(before!.get(key), after!.get(key)))
    .map(tomlKeyOfField);
}

const same = (one: unknown, other: unknown): boolean =>
  JSON.stringify(one) === JSON.stringify(other);

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

const commonResources = (
  before: ClusterConfig,
  after: ClusterConfig,
): readonly (readonly [ResourceConfig, ResourceConfig])[] =>
  after.resources.flatMap((resource) => {
    const was = before.resources.find(({ id }) => id === resource.id);
    return was === undefined ? [] : [[was, resource] as const];
  });

/**
 * Compares the `agent` and `params` keys of two resource definitions, and returns the names of the
 * keys that differ. The order of parameters is ignored. `ConfigDigests.ofResource` hashes the same
 * two keys.
 */
export const changedResourceDefinitionKeys = (
  one: ResourceConfig,
  other: ResourceConfig,
): readonly string[] => [
  ...formatAgentRef(one.agent) === formatAgentRef(other.agent) ? [] : ["agent"],
  ...differingTomlKeys(one.params, other.params, []).length === 0 ? [] : ["params"],
];

function weaker(before: ClusterConfig, after: ClusterConfig): ConfigDifference["weaker"] {
  const promised = guaranteesOf(before);
  return guaranteesOf(after).flatMap((promise) => {
    const was = promised.find(({ fault }) => fault === promise.fault);
    return was !== undefined && isWeaker(was, promise) ? [{ before: was, after: promise }] : [];
  });
}

/**
 * Returns true if the guarantee `after` is weaker than `before`. The criteria are, in order:
 * - whether split brain is prevented;
 * - whether the service stays available;
 * - whether preventing split brain newly depends on a precondition (`provided`).
 */
function isWeaker(before: Guarantee, after: Guarantee): boolean {
  if (before.atMostOne !== after.atMostOne) return before.atMostOne;
  if (before.harmless && !after.harmless) return true;
  if (before.atLeastOne !== after.atLeastOne) return before.atLeastOne;
  return after.atMostOne && before.provided === null && after.provided !== null;
}

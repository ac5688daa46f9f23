/** Represents the resource groups of cluster.toml as lines of Heartbeat's haresources file. */
import {
  type ClusterConfig,
  formatAgentRef,
  type Heartbeat3CompatConfig,
  type NodeName,
  type ResourceConfig,
  type Unit,
  type UnitName,
  unitsOf,
} from "../../../model/mod.ts";
import {
  OWNS_GROUPS_PREFERRING_PEER,
  OWNS_GROUPS_PREFERRING_SELF,
  type ResourceGroupOwnershipMask,
} from "./group_ownership.ts";

/** One line of haresources, such as `node1 IPaddr::10.0.0.1/24/eth0 nginx`. */
export interface HaresourcesLine {
  readonly unit: Unit;
  /**
   * Heartbeat calls a group "local" if it prefers this node, and "foreign" if it prefers the other
   * node. This field records which applies.
   */
  readonly side: ResourceGroupOwnershipMask;
  /** The first resource of the line, which identifies the group in Heartbeat's requests. */
  readonly key: string;
}

/**
 * Returns a haresources line for each group. A group's preferred node is the first node in its
 * `prefer` list, or else the first configured node.
 */
export const haresourcesLinesOf = (
  config: ClusterConfig,
  { lines }: Heartbeat3CompatConfig,
  self: NodeName,
): readonly HaresourcesLine[] =>
  unitsOf(config).map((unit) => ({
    unit,
    side: (unit.prefer[0] ?? config.nodes[0]?.name) === self
      ? OWNS_GROUPS_PREFERRING_SELF
      : OWNS_GROUPS_PREFERRING_PEER,
    key: lines[unit.name] ?? keyOf(unit.members[0]),
  }));

function keyOf(first: ResourceConfig | undefined): string {
  if (first === undefined) return "";
  const { agent, params } = first;
  switch (agent.class) {
    case "hb": {
      const [first = ""] = (params["address"] ?? "").split(" ");
      const [address = "", prefix] = first.split("/");
      const rest = [prefix, params["interface"]].filter((part) => part !== undefined);
      return `IPaddr::${[address, ...rest].join("/")}`;
    }
    case "heartbeat":
      return formatAgentRef(agent).replace("heartbeat:", "");
    default:
      return agent.type;
  }
}

/**
 * Finds the group whose first resource matches `key`, either exactly or by IP address. Returns null
 * if no group matches.
 */
export function findGroupByFirstResource(
  lines: readonly HaresourcesLine[],
  key: string,
): UnitName | null {
  const found = lines.find((line) => line.key === key) ??
    lines.find((line) => addressIn(line.key) !== null && addressIn(line.key) === addressIn(key));
  return found?.unit.name ?? null;
}

/** Extracts the IP address from a bare address or `IPaddr2::ADDRESS/PREFIX/INTERFACE/BROADCAST`. */
const addressIn = (key: string): string | null =>
  /(?:^|::)([0-9]+(?:\.[0-9]+){3}|[0-9a-f:]*:[0-9a-f:]+)(?:\/|$)/i.exec(key)?.[1] ?? null;

/** The groups of cluster.toml as lines of haresources. */
import {
  type ClusterConfig,
  formatAgentRef,
  type HeartbeatConfig,
  type NodeName,
  type ResourceConfig,
  type Unit,
  type UnitName,
  unitsOf,
} from "../../../model/mod.ts";
import { FOREIGN, type Holdings, LOCAL } from "./holdings.ts";

/** One line: `node1 IPaddr::10.0.0.1/24/eth0 nginx`. */
export interface Line {
  readonly unit: Unit;
  /** The node that the group prefers: `LOCAL` or `FOREIGN`. */
  readonly side: Holdings;
  /** The first resource. Heartbeat asks for the group by it. */
  readonly key: string;
}

/** A group prefers the first node of `prefer`, else the first node of the file. */
export const linesOf = (
  config: ClusterConfig,
  { lines }: HeartbeatConfig,
  self: NodeName,
): readonly Line[] =>
  unitsOf(config).map((unit) => ({
    unit,
    side: (unit.prefer[0] ?? config.nodes[0]?.name) === self ? LOCAL : FOREIGN,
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

/** The group with this first resource, or with the same address in another spelling; null: none. */
export function lineNamed(lines: readonly Line[], key: string): UnitName | null {
  const found = lines.find((line) => line.key === key) ??
    lines.find((line) => addressIn(line.key) !== null && addressIn(line.key) === addressIn(key));
  return found?.unit.name ?? null;
}

/** haresources allows a bare address, and `IPaddr2::ADDRESS/PREFIX/CARD/BROADCAST`. */
const addressIn = (key: string): string | null =>
  /(?:^|::)([0-9]+(?:\.[0-9]+){3}|[0-9a-f:]*:[0-9a-f:]+)(?:\/|$)/i.exec(key)?.[1] ?? null;

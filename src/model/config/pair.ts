/** Properties of a two-node cluster, in which no majority survives the loss of a node. */
import type { NodeName, ResourceId } from "../names.ts";
import type { QuorumConfig } from "./quorum_config.ts";
import type { Millis } from "../time.ts";

/** True for two nodes with one vote each and no arbiter. */
export const isTwoNodeCluster = (
  { nodes, arbiter }: Pick<QuorumConfig, "nodes" | "arbiter">,
): boolean => arbiter === null && nodes.length === 2 && nodes.every(({ votes }) => votes === 1);

/**
 * A two-node cluster uses ping nodes to detect isolation only if `deadtime` is at least this long.
 * A shorter `deadtime` could leave a healthy ping node less than 100 ms to reply.
 */
export const MIN_DEADTIME_FOR_PING_ISOLATION: Millis = 500;

/**
 * Formats the warning that this node does not take over because a virtual IP still answers.
 * Both `hb status` and the log use this text.
 */
export const formatBlockedTakeoverWarning = (
  { node, address, service }: { node: NodeName; address: string; service?: ResourceId },
): string =>
  service !== undefined
    ? `Takeover held back: ${service} still answers on virtual IP ${address}, although no ` +
      `heartbeats arrive from ${node}. Check hb on ${node}, and the firewall and the keys on both nodes`
    : `Takeover held back: virtual IP ${address} answered a ping, so ${node} may be running resources ` +
      `although no heartbeat has arrived from it. Start hb on ${node}, or check the firewall and the ` +
      `keys on both nodes. If ${node} is powered off, run: hb fence confirm ${node}`;

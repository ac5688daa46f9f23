/**
 * Draining: after a move of a virtual IP, its open TCP connections finish on the old node.
 *
 * The nodes coordinate through two transient attributes. The old node sets `drain-VIP` while it has
 * connections. The new node lists in `forward-VIP` the nodes to which it hands their segments, and
 * the addresses to which it has sent some. A stand-in (`stand_in.ts`) sets `drain-VIP` too, so that
 * whichever node has the address next forwards to it.
 */
import type { ResourceConfig } from "./config/resource_config.ts";
import { isVirtualIp } from "./config/agent_ref.ts";
import type { NodeName, ResourceId } from "./names.ts";

/** The DC puts this key into the `meta` of a stop that may drain. */
export const DRAIN_MARK = "drain";
/** The mark's value if a failing health check causes the move. */
export const UNPLANNED_DRAIN = "unplanned";

/** A node counts this many connections at most, because counting blocks its main loop. */
export const MAX_COUNTED_CONNECTIONS = 30_000;

/** `drain = false` reaches the parameters as text. */
export const isDrainOff = (drain: string = "off"): boolean => drain === "off" || drain === "false";

export const mayDrain = ({ agent, params }: Pick<ResourceConfig, "agent" | "params">): boolean =>
  !isDrainOff(params["drain"]) && isVirtualIp(agent);

export const drainAttributeName = (vip: ResourceId): string => `drain-${vip}`;
export const forwardAttributeName = (vip: ResourceId): string => `forward-${vip}`;

export interface Drain {
  readonly connections: number;
  /** True until the new node forwards. The old node still accepts connections meanwhile. */
  readonly isOpen: boolean;
  /** The node still has the address on its interface. */
  readonly isStandIn?: boolean;
  /** True while the drain time does not run. */
  readonly isUnlimited: boolean;
  /** The old node's own addresses on the virtual IP's network. */
  readonly hops: readonly string[];
}

const UNLIMITED = "unlimited";
const STAND_IN = "stand-in";

export const formatStandIn = (hops: readonly string[]): string => [0, STAND_IN, ...hops].join(" ");

export const formatDrain = ({ connections, isOpen, isUnlimited, hops }: Drain): string =>
  [connections, isOpen ? "open" : "closed", ...hops, ...isUnlimited ? [UNLIMITED] : []].join(" ");

/** Returns the drain that a node's attributes announce, or null. */
export function drainOf(
  vip: ResourceId,
  attributes: Readonly<Record<string, string>>,
): Drain | null {
  const [count = "", state, ...words] = attributes[drainAttributeName(vip)]?.split(" ") ?? [];
  return /^\d+$/.test(count)
    ? {
      connections: Number(count),
      isOpen: state !== "closed",
      ...state === STAND_IN && { isStandIn: true },
      isUnlimited: words.includes(UNLIMITED),
      hops: words.filter((word) => word !== UNLIMITED),
    }
    : null;
}

export interface Forwarding {
  readonly nodes: readonly NodeName[];
  /** The hops to which the new node has sent segments. */
  readonly sentTo: readonly string[];
}

const SENT = "sent:";

export const formatForwarding = ({ nodes, sentTo }: Forwarding): string =>
  [...nodes, ...sentTo.map((hop) => SENT + hop)].join(" ");

export function forwardingOf(
  vip: ResourceId,
  attributes: Readonly<Record<string, string>>,
): Forwarding {
  const words = attributes[forwardAttributeName(vip)]?.split(" ") ?? [];
  return {
    nodes: words.filter((word) => !word.startsWith(SENT)) as NodeName[],
    sentTo: words.filter((word) => word.startsWith(SENT)).map((word) => word.slice(SENT.length)),
  };
}

export const isDraining = (
  resources: readonly ResourceConfig[],
  attributes: Readonly<Record<string, string>>,
): boolean => resources.some((one) => mayDrain(one) && drainOf(one.id, attributes) !== null);

/** Why a drain ended. `expired` and `failed` cut the remaining connections. */
export type DrainEnd =
  | { readonly kind: "finished" | "returned" | "expired" }
  | { readonly kind: "failed"; readonly why: string };

/** The locations of `nft`, which installs the rules of a drain. */
export const NFT_PATHS: readonly [string, ...string[]] = ["/usr/sbin/nft", "/sbin/nft"];

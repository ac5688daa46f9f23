/** A link: a way between the nodes. */
import * as v from "valibot";
import type { LinkName, NodeName } from "../names.ts";
import { own } from "../../base/mod.ts";
import { byName, NAME, named, type Read, upTo, WHOLE } from "../schema.ts";
import type { Millis } from "../time.ts";

const NETWORK_LINK = {
  name: named<LinkName>(),
  /** The default for nodes that `interfaces` does not list; see `linkInterface`. */
  interface: NAME,
  interfaces: v.optional(byName(NAME, named<NodeName>())),
  port: upTo(65535),
};

export const LINK_CONFIG = v.variant("kind", [
  v.object({ kind: v.literal("bcast"), ...NETWORK_LINK }),
  v.object({
    kind: v.literal("mcast"),
    ...NETWORK_LINK,
    /** An IPv4 or IPv6 address. */
    group: v.string(),
    /** So many networks a datagram may cross; 1: only its own. */
    ttl: upTo(255),
  }),
  v.object({
    kind: v.literal("ucast"),
    ...NETWORK_LINK,
    /** Each node's address on this link, all IPv4 or all IPv6. */
    addresses: byName(v.string(), named<NodeName>()),
  }),
  v.object({
    kind: v.literal("serial"),
    name: named<LinkName>(),
    /** At each of its two ends: the node, and its device, as `/dev/ttyS0`. */
    devices: byName(v.string(), named<NodeName>()),
    baud: WHOLE,
  }),
]);
export type LinkConfig = Read<typeof LINK_CONFIG>;
type LinkOf<Kind extends LinkConfig["kind"]> = Extract<LinkConfig, { readonly kind: Kind }>;
/** Whether the node has an end of the link: a serial line has two. */
export const isAtLink = (link: LinkConfig, node: NodeName): boolean =>
  link.kind !== "serial" || Object.hasOwn(link.devices, node);

export type UcastLinkConfig = LinkOf<"ucast">;
export type SerialLinkConfig = LinkOf<"serial">;
export type NetworkLinkConfig = Exclude<LinkConfig, SerialLinkConfig>;

/** A `ucast` link on this interface follows the routing table. */
export const LOOPBACK = "lo";

export const linkInterface = (link: NetworkLinkConfig, node: NodeName): string =>
  own(link.interfaces ?? {}, node) ?? link.interface;

/** Start bit, eight bits, stop bit. */
const BITS_OF_BYTE = 10;

/** How long a serial line takes for so many bytes. */
export const timeOnLine = (bytes: number, { baud }: Pick<SerialLinkConfig, "baud">): Millis =>
  bytes * BITS_OF_BYTE * 1000 / baud;

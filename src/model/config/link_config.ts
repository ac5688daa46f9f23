/** Links: the communication paths between the nodes. */
import * as v from "valibot";
import type { LinkName, NodeName } from "../names.ts";
import { getOwnProperty } from "../../base/mod.ts";
import {
  brandedNameSchema,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  nameKeyedRecordSchema,
  WHOLE_NUMBER_SCHEMA,
  wholeNumberSchemaUpTo,
} from "../schema.ts";
import type { Millis } from "../time.ts";

const NETWORK_LINK = {
  name: brandedNameSchema<LinkName>(),
  /** The network interface for nodes that `interfaces` does not list; see `linkInterfaceOnNode`. */
  interface: LENGTH_LIMITED_NAME_SCHEMA,
  interfaces: v.optional(
    nameKeyedRecordSchema(LENGTH_LIMITED_NAME_SCHEMA, brandedNameSchema<NodeName>()),
  ),
  port: wholeNumberSchemaUpTo(65535),
};

const SHARED_MEDIUM_LINK = {
  ...NETWORK_LINK,
  /** The nodes on the link. Absent if it connects all nodes. */
  nodes: v.optional(v.array(brandedNameSchema<NodeName>())),
};

export const LINK_CONFIG_SCHEMA = v.variant("kind", [
  v.object({ kind: v.literal("bcast"), ...SHARED_MEDIUM_LINK }),
  v.object({
    kind: v.literal("mcast"),
    ...SHARED_MEDIUM_LINK,
    /** The multicast group, as an IPv4 or IPv6 address. */
    group: v.string(),
    /** The multicast TTL. With 1, datagrams stay on the local network. */
    ttl: wholeNumberSchemaUpTo(255),
  }),
  v.object({
    kind: v.literal("ucast"),
    ...NETWORK_LINK,
    /** The nodes on the link, each with its address: all IPv4 or all IPv6. */
    addresses: nameKeyedRecordSchema(v.string(), brandedNameSchema<NodeName>()),
  }),
  v.object({
    kind: v.literal("serial"),
    name: brandedNameSchema<LinkName>(),
    /** The nodes at the two ends, each with its device, such as `/dev/ttyS0`. */
    devices: nameKeyedRecordSchema(v.string(), brandedNameSchema<NodeName>()),
    baud: WHOLE_NUMBER_SCHEMA,
  }),
]);
export type LinkConfig = Infer<typeof LINK_CONFIG_SCHEMA>;
type LinkOf<Kind extends LinkConfig["kind"]> = Extract<LinkConfig, { readonly kind: Kind }>;

export function isAttachedToLink(link: LinkConfig, node: NodeName): boolean {
  if (link.kind === "serial") return Object.hasOwn(link.devices, node);
  if (link.kind === "ucast") return Object.hasOwn(link.addresses, node);
  return link.nodes?.includes(node) ?? true;
}

/** The links over UDP to which the node is attached. */
export const networkLinksOfNode = (
  links: readonly LinkConfig[],
  node: NodeName,
): readonly NetworkLinkConfig[] =>
  links.filter((link) => link.kind !== "serial").filter((link) => isAttachedToLink(link, node));

export type UcastLinkConfig = LinkOf<"ucast">;
export type SerialLinkConfig = LinkOf<"serial">;
export type NetworkLinkConfig = Exclude<LinkConfig, SerialLinkConfig>;

/**
 * The name of the loopback interface. A `ucast` link that is configured with it follows the routing
 * table instead of using one interface.
 */
export const LOOPBACK_INTERFACE = "lo";

export const linkInterfaceOnNode = (link: NetworkLinkConfig, node: NodeName): string =>
  getOwnProperty(link.interfaces ?? {}, node) ?? link.interface;

/** A serial line sends ten bits per byte: one start bit, eight data bits and one stop bit. */
const BITS_PER_BYTE = 10;

/** The time to transmit this many bytes over a serial link. */
export const serialTransmitDurationMs = (
  bytes: number,
  { baud }: Pick<SerialLinkConfig, "baud">,
): Millis => bytes * BITS_PER_BYTE * 1000 / baud;

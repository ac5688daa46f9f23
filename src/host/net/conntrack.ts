/**
 * Deletes connection tracking entries, as `conntrack --delete` does. Source:
 * linux/netfilter/nfnetlink_conntrack.h.
 */
import type { IpAddress } from "../../base/mod.ts";
import { readTextSync } from "../file/text_file.ts";
import { AF_INET, AF_INET6, type FfiByteBuffer } from "../system/libc.ts";
import { ipAddressBytes } from "./ip.ts";
import {
  buildNetlinkBody,
  dumpNetlinkObjectsUpTo,
  NETLINK_NETFILTER,
  readNetlinkAttributes,
  sendNetlinkChangesWithoutAck,
} from "./netlink.ts";

const CT_GET = 0x101;
const CT_DELETE = 0x102;
const SIZE_OF_NFGENMSG = 4;

const NESTED = 0x8000;
const CTA_TUPLE_ORIG = NESTED | 1;
const CTA_STATUS = 3;
const CTA_ID = 12;
const CTA_ZONE = 18;
const CTA_FILTER = NESTED | 25;
const CTA_STATUS_MASK = 26;
const CTA_TUPLE_IP = NESTED | 1;
const CTA_TUPLE_PROTO = NESTED | 2;
const CTA_IP_V4_DST = 2;
const CTA_IP_V6_DST = 4;
const CTA_PROTO_NUM = 1;
const CTA_FILTER_ORIG_FLAGS = 1;
const FILTER_BY_PROTO_NUM = 1 << 3;

const IPPROTO_UDP = 17;
/** IPS_SEEN_REPLY and IPS_DST_NAT, which are in the last byte of the status. */
const ANSWERED_OR_TRANSLATED = 1 << 1 | 1 << 5;

/** The number of entries that one call reads for each family, because it blocks the main thread. */
const MAX_ENTRIES = 5000;
/** The number of deletions that fit into one netlink datagram with a wide margin. */
const DELETIONS_PER_CALL = 200;

/**
 * Deletes the entries of UDP flows to these addresses that have had neither a reply nor destination
 * NAT. Returns null on success, or the reason why some may remain.
 */
export function deleteUnansweredUdpFlows(addresses: readonly IpAddress[]): string | null {
  // A request would load the kernel's modules on a host that tracks nothing.
  const count = readTextSync("/proc/sys/net/netfilter/nf_conntrack_count");
  if (!count.ok || Number(count.value) === 0) return null;
  const wanted = new Set(addresses.map((address) => String(ipAddressBytes(address))));
  const families = new Set(addresses.map((one) => typeof one === "number" ? AF_INET : AF_INET6));
  let problem: string | null = null;
  for (const family of families) {
    const header = Uint8Array.of(family, 0, 0, 0);
    const found = dumpNetlinkObjectsUpTo(MAX_ENTRIES, CT_GET, query(header), NETLINK_NETFILTER);
    if (!found.ok) return `cannot list them: ${found.problem.text}`;
    const deletions = found.value.flatMap(({ body }) => {
      const entry = readNetlinkAttributes(body, SIZE_OF_NFGENMSG);
      if (!isUnansweredUdp(entry, wanted)) return [];
      const identity = [...entry].filter(([type]) =>
        [CTA_TUPLE_ORIG, CTA_ID, CTA_ZONE].includes(type)
      );
      return [buildNetlinkBody(header, identity)];
    });
    while (deletions.length > 0) {
      const next = deletions.splice(0, DELETIONS_PER_CALL);
      sendNetlinkChangesWithoutAck(CT_DELETE, 0, next, NETLINK_NETFILTER);
    }
    if (found.value.length >= MAX_ENTRIES) problem = `hb reads only ${MAX_ENTRIES} entries`;
  }
  return problem;
}

/** Builds a dump request with a filter. Older kernels ignore it, so it only saves time. */
function query(header: FfiByteBuffer): FfiByteBuffer {
  const nest = (type: number, value: FfiByteBuffer): FfiByteBuffer =>
    buildNetlinkBody(new Uint8Array(), [[type, value]]);
  return buildNetlinkBody(header, [
    [CTA_TUPLE_ORIG, nest(CTA_TUPLE_PROTO, nest(CTA_PROTO_NUM, Uint8Array.of(IPPROTO_UDP)))],
    [CTA_FILTER, nest(CTA_FILTER_ORIG_FLAGS, Uint8Array.of(FILTER_BY_PROTO_NUM, 0, 0, 0))],
    [CTA_STATUS, new Uint8Array(4)],
    [CTA_STATUS_MASK, Uint8Array.of(0, 0, 0, ANSWERED_OR_TRANSLATED)],
  ]);
}

type Attributes = ReadonlyMap<number, FfiByteBuffer>;

function isUnansweredUdp(entry: Attributes, destinations: ReadonlySet<string>): boolean {
  const tuple = nested(entry, CTA_TUPLE_ORIG);
  const ip = nested(tuple, CTA_TUPLE_IP);
  const status = entry.get(CTA_STATUS)?.[3];
  return status !== undefined && (status & ANSWERED_OR_TRANSLATED) === 0 &&
    nested(tuple, CTA_TUPLE_PROTO).get(CTA_PROTO_NUM)?.[0] === IPPROTO_UDP &&
    destinations.has(String(ip.get(CTA_IP_V4_DST) ?? ip.get(CTA_IP_V6_DST)));
}

function nested(attributes: Attributes, type: number): Attributes {
  const { buffer, byteOffset, length } = attributes.get(type) ?? new Uint8Array();
  return readNetlinkAttributes(new DataView(buffer, byteOffset, length), 0);
}

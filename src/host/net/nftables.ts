/** Reads the packet filter's generation and counters. Source: linux/netfilter/nf_tables.h. */
import { AF_INET, AF_INET6 } from "../system/libc.ts";
import {
  buildNetlinkBody,
  nestedNetlinkAttributes,
  NETLINK_NETFILTER,
  readNetlinkAttributes,
  requestNetlinkObject,
} from "./netlink.ts";

const NFT_MSG_GETGEN = 10 << 8 | 16;
const NFTA_GEN_ID = 1;
const NFT_MSG_GETOBJ_RESET = 10 << 8 | 21;
const [NFTA_OBJ_TABLE, NFTA_OBJ_NAME, NFTA_OBJ_TYPE, NFTA_OBJ_DATA] = [1, 2, 3, 4];
const NFT_OBJECT_COUNTER = 1;
const NFTA_COUNTER_PACKETS = 2;
const SIZE_OF_NFGENMSG = 4;

/** Returns a number that each change of the nftables rules increments, or null on failure. */
export function readRuleSetGeneration(): number | null {
  const header = new Uint8Array(SIZE_OF_NFGENMSG);
  const answer = requestNetlinkObject(NFT_MSG_GETGEN, header, NETLINK_NETFILTER);
  const body = answer.ok ? answer.value[0]?.body : undefined;
  const id = body && readNetlinkAttributes(body, SIZE_OF_NFGENMSG).get(NFTA_GEN_ID);
  return id?.length === 4 ? new DataView(id.buffer, id.byteOffset).getUint32(0) : null;
}

/** Returns the packets of a named counter and resets it, or returns null on failure. */
export function takeCounter(version: 4 | 6, table: string, name: string): number | null {
  const text = (value: string) => Uint8Array.from(new TextEncoder().encode(`${value}\0`));
  const body = buildNetlinkBody(Uint8Array.of(version === 4 ? AF_INET : AF_INET6, 0, 0, 0), [
    [NFTA_OBJ_TABLE, text(table)],
    [NFTA_OBJ_NAME, text(name)],
    [NFTA_OBJ_TYPE, Uint8Array.of(0, 0, 0, NFT_OBJECT_COUNTER)],
  ]);
  const answer = requestNetlinkObject(NFT_MSG_GETOBJ_RESET, body, NETLINK_NETFILTER);
  const object = answer.ok ? answer.value[0]?.body : undefined;
  const packets = object &&
    nestedNetlinkAttributes(readNetlinkAttributes(object, SIZE_OF_NFGENMSG), NFTA_OBJ_DATA)
      .get(NFTA_COUNTER_PACKETS);
  return packets ? Number(new DataView(packets.buffer, packets.byteOffset).getBigUint64(0)) : null;
}

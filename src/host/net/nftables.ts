/** Detects changes of the packet filter. Source: linux/netfilter/nf_tables.h. */
import { NETLINK_NETFILTER, readNetlinkAttributes, requestNetlinkObject } from "./netlink.ts";

const NFT_MSG_GETGEN = 10 << 8 | 16;
const NFTA_GEN_ID = 1;
const SIZE_OF_NFGENMSG = 4;

/** Returns a number that each change of the nftables rules increments, or null on failure. */
export function readRuleSetGeneration(): number | null {
  const header = new Uint8Array(SIZE_OF_NFGENMSG);
  const answer = requestNetlinkObject(NFT_MSG_GETGEN, header, NETLINK_NETFILTER);
  const body = answer.ok ? answer.value[0]?.body : undefined;
  const id = body && readNetlinkAttributes(body, SIZE_OF_NFGENMSG).get(NFTA_GEN_ID);
  return id?.length === 4 ? new DataView(id.buffer, id.byteOffset).getUint32(0) : null;
}

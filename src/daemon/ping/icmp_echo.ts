/** Encodes ICMP echo requests and decodes the replies (RFC 792, RFC 4443). */
import { internetChecksum } from "../../host/net/ip.ts";
import type { FfiByteBuffer } from "../../host/system/libc.ts";

export type IpVersion = 4 | 6;

/**
 * The contents of an ICMP echo request or reply. `token` is random, and tells two pings apart even
 * if they have the same ICMP identifier.
 */
export interface IcmpEcho {
  readonly sequence: number;
  readonly token: FfiByteBuffer;
}

export const ICMP_ECHO_REPLY_TYPES: Readonly<Record<IpVersion, number>> = { 4: 0, 6: 129 };
const ECHO_REQUEST: Readonly<Record<IpVersion, number>> = { 4: 8, 6: 128 };
const HEADER = 8;

/**
 * Builds an ICMP echo request. For ICMPv6 the kernel adds the checksum, because it covers the IP
 * addresses.
 */
export function buildEchoRequest(
  version: IpVersion,
  identifier: number,
  echo: IcmpEcho,
): FfiByteBuffer {
  const bytes = new Uint8Array(HEADER + echo.token.length);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, ECHO_REQUEST[version]);
  view.setUint16(4, identifier);
  view.setUint16(6, echo.sequence);
  bytes.set(echo.token, HEADER);
  if (version === 4) view.setUint16(2, internetChecksum(bytes));
  return bytes;
}

/** Parses bytes that begin with an ICMP header. Returns null unless they are an echo reply. */
export function readEchoReply(version: IpVersion, bytes: FfiByteBuffer): IcmpEcho | null {
  if (bytes.length < HEADER || bytes[0] !== ICMP_ECHO_REPLY_TYPES[version] || bytes[1] !== 0) {
    return null;
  }
  const sequence = new DataView(bytes.buffer, bytes.byteOffset).getUint16(6);
  return { sequence, token: bytes.slice(HEADER) };
}

/**
 * Lists and resets the TCP connections of local addresses, as `ss --kill` does (sock_diag(7)).
 *
 * A client that waits on an idle connection sends nothing, so it never learns that the address has
 * moved. The kernel can send the reset only while the host still has the address.
 */
import { type Millis, millisBetween } from "../../model/mod.ts";
import { bootNow } from "../system/clock.ts";
import { AF_INET, AF_INET6, type FfiByteBuffer } from "../system/libc.ts";
import { formatIp, ipAddressBytes } from "./ip.ts";
import {
  buildNetlinkBody,
  dumpNetlinkObjectsUpTo,
  NETLINK_SOCK_DIAG,
  type NetlinkMessage,
  sendNetlinkChangesWithoutAck,
  sendNetlinkChangeWithAck,
} from "./netlink.ts";
import { type IpAddress, ipv4FromBytes, ok, refuse, type Result } from "../../base/mod.ts";

const SOCK_DIAG_BY_FAMILY = 20;
const SOCK_DESTROY = 21;
const INET_DIAG_REQ_BYTECODE = 1;
const IPPROTO_TCP = 6;
const SIZE_OF_SOCKET_ID = 48;

/**
 * The TCP states to reset: ESTABLISHED, SYN_RECV, FIN_WAIT1 and CLOSE_WAIT. In later states the
 * client has already seen the close.
 */
const STATES = 1 << 1 | 1 << 3 | 1 << 4 | 1 << 8;

/** In LAST_ACK and CLOSING, a socket may still have data to send. */
const UNFINISHED_STATES = STATES | 1 << 9 | 1 << 11;
/** The most connections that one list has for each address family. */
const MAX_LISTED = 5000;

/**
 * The number of connections that are listed and reset in one batch. It is small, so that few
 * clients have time to reconnect before the virtual IP is removed.
 */
const CONNECTIONS_PER_PASS = 500;
/**
 * The time limit for resetting connections, which blocks the main thread and so delays heartbeats.
 */
const TIME_LIMIT: Millis = 100;

export interface TcpPeer {
  readonly address: string;
  readonly port: number;
  readonly localPort: number;
}

/** Lists the remote ends of the unfinished TCP connections of a local address. */
export function listTcpPeers(local: IpAddress): Result<readonly TcpPeer[], string> {
  const peers: TcpPeer[] = [];
  for (const family of typeof local === "number" ? [AF_INET, AF_INET6] : [AF_INET6]) {
    const query = buildNetlinkBody(request(family, [], UNFINISHED_STATES), [
      [INET_DIAG_REQ_BYTECODE, sourceFilter([local])],
    ]);
    const found = dumpNetlinkObjectsUpTo(MAX_LISTED, SOCK_DIAG_BY_FAMILY, query, NETLINK_SOCK_DIAG);
    if (!found.ok) return refuse(`the kernel cannot list them: ${found.problem.text}`);
    // Source: struct inet_diag_msg. An IPv6 socket has an IPv4 peer in its last four bytes.
    for (const { body } of found.value) {
      const bytes = Uint8Array.from({ length: 16 }, (_, at) => body.getUint8(24 + at));
      const ipv4 = ipv4FromBytes(bytes.subarray(family === AF_INET ? 0 : 12));
      const address = formatIp(typeof local === "number" ? ipv4 : bytes);
      peers.push({ address, port: body.getUint16(6), localPort: body.getUint16(4) });
    }
  }
  return ok(peers);
}

/**
 * Resets the TCP connections of these local addresses. Returns null on success, or the reason why
 * some remain.
 */
export function resetTcpConnections(addresses: readonly IpAddress[]): string | null {
  const began = bootNow();
  const filter = sourceFilter(addresses);
  // An IPv6 socket also accepts IPv4 connections.
  const hasIpv4 = addresses.some((address) => typeof address === "number");
  for (const family of hasIpv4 ? [AF_INET, AF_INET6] : [AF_INET6]) {
    const query = buildNetlinkBody(request(family), [[INET_DIAG_REQ_BYTECODE, filter]]);
    for (let isComplete = false; !isComplete;) {
      const found = dumpNetlinkObjectsUpTo(
        CONNECTIONS_PER_PASS,
        SOCK_DIAG_BY_FAMILY,
        query,
        NETLINK_SOCK_DIAG,
      );
      if (!found.ok) return `cannot list them: ${found.problem.text}`;
      const problem = destroy(family, found.value);
      if (problem !== null) return problem;
      isComplete = found.value.length < CONNECTIONS_PER_PASS;
      if (!isComplete && millisBetween(began, bootNow()) > TIME_LIMIT) {
        return `there are too many to reset within ${TIME_LIMIT} ms`;
      }
    }
  }
  return null;
}

/**
 * Resets the connections of these sockets. Returns an error message, or null on success. Only the
 * first reset is checked for errors. ENOENT is ignored, because it means that the connection has
 * already ended.
 */
function destroy(family: number, sockets: readonly NetlinkMessage[]): string | null {
  const [first, ...others] = sockets.map(({ body }) =>
    request(family, new Uint8Array(body.buffer, body.byteOffset + 4, SIZE_OF_SOCKET_ID))
  );
  if (first === undefined) return null;
  const result = sendNetlinkChangeWithAck(SOCK_DESTROY, 0, first, NETLINK_SOCK_DIAG);
  if (!result.ok && result.problem.name !== "ENOENT") {
    const { name, text } = result.problem;
    return name === "EOPNOTSUPP" ? "the kernel lacks CONFIG_INET_DIAG_DESTROY" : text;
  }
  sendNetlinkChangesWithoutAck(SOCK_DESTROY, 0, others, NETLINK_SOCK_DIAG);
  return null;
}

/** Builds a struct inet_diag_req_v2. */
function request(family: number, socketId: ArrayLike<number> = [], states = STATES): FfiByteBuffer {
  const bytes = new Uint8Array(8 + SIZE_OF_SOCKET_ID);
  bytes.set([family, IPPROTO_TCP, 0, 0, states, states >> 8]);
  bytes.set(socketId, 8);
  return bytes;
}

const INET_DIAG_BC_JMP = 1;
const INET_DIAG_BC_S_COND = 7;
const ANY_PORT: readonly number[] = [0xff, 0xff, 0xff, 0xff];

/**
 * Encodes a struct inet_diag_bc_op. `yes` and `no` are the number of bytes to jump if the test
 * passes or fails.
 */
const instruction = (code: number, yes: number, no: number): readonly number[] => [
  code,
  yes,
  no,
  no >> 8,
];

/**
 * Builds inet_diag bytecode that matches sockets with one of these local addresses. In this
 * bytecode, a jump to exactly the end of the program means a match. A jump past the end means no
 * match. Source: net/ipv4/inet_diag.c.
 */
function sourceFilter(addresses: readonly IpAddress[]): FfiByteBuffer {
  const jump = (distance: number) => instruction(INET_DIAG_BC_JMP, 4, distance);
  const parts = [jump(8)];
  let remaining = 4;
  for (const address of addresses) {
    const bytes = ipAddressBytes(address);
    const family = typeof address === "number" ? AF_INET : AF_INET6;
    const condition = [family, 8 * bytes.length, 0, 0, ...ANY_PORT, ...bytes];
    const test = instruction(INET_DIAG_BC_S_COND, 4 + condition.length, 8 + condition.length);
    parts.unshift([...test, ...condition, ...jump(4 + remaining)]);
    remaining += 8 + condition.length;
  }
  return Uint8Array.from(parts.flat());
}

/**
 * Lists and resets the TCP connections of local addresses, as `ss --kill` does (sock_diag(7)).
 *
 * A client that waits on an idle connection sends nothing, so it never learns that the address has
 * moved. The kernel can send the reset only while the host still has the address.
 *
 * Only a planned stop resets connections. A stop after a loss of quorum has a deadline.
 */
import { type Millis, millisBetween } from "../../model/mod.ts";
import { bootNow } from "../system/clock.ts";
import { AF_INET, AF_INET6, type FfiByteBuffer } from "../system/libc.ts";
import { flatMapInSlices } from "../system/slices.ts";
import { formatIp, ipAddressBytes } from "./ip.ts";
import {
  buildNetlinkBody,
  dumpNetlinkObjectsUpTo,
  NETLINK_SOCK_DIAG,
  type NetlinkMessage,
  readNetlinkAttributes,
  sendNetlinkChangesWithoutAck,
  sendNetlinkChangeWithAck,
} from "./netlink.ts";
import { type IpAddress, ipv4FromBytes, ok, refuse, type Result } from "../../base/mod.ts";

const SOCK_DIAG_BY_FAMILY = 20;
const SOCK_DESTROY = 21;
const INET_DIAG_REQ_BYTECODE = 1;
const INET_DIAG_INFO = 2;
const INET_DIAG_SKV6ONLY = 11;
const SIZE_OF_MESSAGE = 72;
const IPPROTO_TCP = 6;
const SIZE_OF_SOCKET_ID = 48;

/**
 * The TCP states to reset: ESTABLISHED, SYN_RECV, FIN_WAIT1 and CLOSE_WAIT. In later states the
 * client has already seen the close.
 */
const STATES = 1 << 1 | 1 << 3 | 1 << 4 | 1 << 8;

/** In LAST_ACK and CLOSING, a socket may still have data to send. */
const UNFINISHED_STATES = STATES | 1 << 9 | 1 << 11;
const [ESTABLISHED, CLOSE_WAIT, LISTEN] = [1, 8, 10];

/**
 * The number of connections that are listed and reset in one batch. It is small, so that few
 * clients have time to reconnect before the virtual IP is removed.
 */
const CONNECTIONS_PER_PASS = 500;
/**
 * The time limit for resetting connections, which blocks the main thread and so delays heartbeats.
 */
const TIME_LIMIT: Millis = 100;

export const TOO_MANY_TO_RESET: string = `there are too many to reset within ${TIME_LIMIT} ms`;

type Body = NetlinkMessage["body"];

/** Lists about `limit` sockets at most. An IPv6 socket also accepts IPv4 connections. */
function list(
  filter: FfiByteBuffer,
  states: number,
  limit: number,
  extensions = 0,
): Result<readonly Body[], string> {
  let bodies: readonly Body[] = [];
  for (const family of [AF_INET, AF_INET6]) {
    const query = buildNetlinkBody(request(family, [], states, extensions), [
      [INET_DIAG_REQ_BYTECODE, filter],
    ]);
    const left = limit - bodies.length;
    const found = dumpNetlinkObjectsUpTo(left, SOCK_DIAG_BY_FAMILY, query, NETLINK_SOCK_DIAG);
    if (!found.ok) return refuse(`the kernel cannot list them: ${found.problem.text}`);
    bodies = bodies.concat(found.value.map(({ body }) => body));
  }
  return ok(bodies);
}

/** True if both ends have the same address. Source: struct inet_diag_msg. */
const isFromHost = (body: Body): boolean =>
  [8, 12, 16, 20].every((at) => body.getUint32(at) === body.getUint32(at + 16));

/** Counts the unfinished connections from other hosts to local addresses, up to `limit`. */
export function countTcpClients(
  addresses: readonly IpAddress[],
  limit: number,
): Result<number, string> {
  const found = list(filterFor(addresses.map(withAddress)), UNFINISHED_STATES, limit);
  if (!found.ok) return found;
  const { value: all } = found;
  return ok(all.length >= limit ? limit : all.filter((body) => !isFromHost(body)).length);
}

/** True unless it is known that this host has no open connection to these addresses. */
export function mayBeClientOf(addresses: readonly IpAddress[]): boolean {
  const found = list(filterFor(addresses.map(withAddress), "remote"), 1 << ESTABLISHED, 1);
  return !found.ok || found.value.length > 0;
}

/** The server's end of a connection. */
export interface TcpSocket {
  readonly id: number;
  readonly address: () => string;
  readonly port: number;
  /** False while it waits in the listener's queue. */
  readonly isAccepted: boolean;
  readonly isHalfClosed: boolean;
  readonly hasInput: boolean;
  /** The bytes that the process has moved. The kernel may go on sending for a frozen one. */
  readonly read: number;
  readonly written: number;
  /** The times since the last data. */
  readonly sentAgo: Millis;
  readonly receivedAgo: Millis;
}

/** Listing blocks the main loop, so a health check reads a sample of this many connections. */
export const SOCKET_SAMPLE = 3000;

/** Lists the open connections with these ports at that end. Source: struct inet_diag_msg and tcp_info. */
export function listTcpSockets(
  ports: readonly number[],
  limit: number,
  end: End = "local",
): Result<readonly TcpSocket[], string> {
  const states = 1 << ESTABLISHED | 1 << CLOSE_WAIT;
  const found = list(filterFor(ports.map(withPort), end), states, limit, 1 << INET_DIAG_INFO - 1);
  if (!found.ok) return found;
  return ok(found.value.flatMap((body) => {
    const info = readNetlinkAttributes(body, SIZE_OF_MESSAGE).get(INET_DIAG_INFO);
    if (info === undefined) return [];
    const at = info.byteOffset - body.byteOffset;
    const word = (offset: number): number => body.getUint32(offset, true);
    const long = (offset: number): number => word(offset) + 2 ** 32 * word(offset + 4);
    const isHalfClosed = body.getUint8(1) === CLOSE_WAIT;
    // The client's FIN counts as a byte.
    const unread = Math.max(word(56), Number(isHalfClosed));
    return {
      id: long(44),
      address: () => localAddressOf(body),
      port: body.getUint16(4),
      isAccepted: word(68) !== 0,
      isHalfClosed,
      hasInput: long(at + 128) > 0,
      read: long(at + 128) - unread,
      written: long(at + 120) + word(60),
      sentAgo: word(at + 44),
      receivedAgo: word(at + 52),
    };
  }));
}

/** Lists the listeners of a port, with the number of connections that wait to be accepted. */
export function listAcceptQueues(
  port: number,
): Result<readonly { readonly address: string; readonly length: number }[], string> {
  const found = list(filterFor([withPort(port)]), 1 << LISTEN, Infinity);
  if (!found.ok) return found;
  return ok(
    found.value.map((body) => ({
      address: localAddressOf(body),
      length: body.getUint32(56, true),
    })),
  );
}

/** Lists the inodes of the IPv6 TCP listeners that also accept IPv4, which /proc does not show. */
export async function listDualStackListeners(): Promise<Result<ReadonlySet<string>, string>> {
  const query = request(AF_INET6, [], 1 << LISTEN);
  const found = dumpNetlinkObjectsUpTo(Infinity, SOCK_DIAG_BY_FAMILY, query, NETLINK_SOCK_DIAG);
  if (!found.ok) return refuse(found.problem.text);
  const inodeIfDualStack = ({ body }: NetlinkMessage): readonly string[] =>
    readNetlinkAttributes(body, SIZE_OF_MESSAGE).get(INET_DIAG_SKV6ONLY)?.[0] === 0
      ? [String(body.getUint32(68, true))]
      : [];
  return ok(new Set(await flatMapInSlices(found.value, inodeIfDualStack)));
}

function localAddressOf(body: Body): string {
  const bytes = new Uint8Array(body.buffer, body.byteOffset + 8, 16);
  if (body.getUint8(0) === AF_INET) return formatIp(ipv4FromBytes(bytes));
  const isMapped = body.getBigUint64(8) === 0n && body.getUint32(16) === 0xffff;
  return formatIp(isMapped ? ipv4FromBytes(bytes.subarray(12)) : bytes.slice());
}

/**
 * Resets the TCP connections that have one of these addresses at that end. Returns null on success,
 * or the reason why some remain.
 */
export function resetTcpConnections(
  addresses: readonly IpAddress[],
  end: End = "local",
): string | null {
  const began = bootNow();
  const filter = filterFor(addresses.map(withAddress), end);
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
        return TOO_MANY_TO_RESET;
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
function request(
  family: number,
  socketId: ArrayLike<number> = [],
  states = STATES,
  extensions = 0,
): FfiByteBuffer {
  const bytes = new Uint8Array(8 + SIZE_OF_SOCKET_ID);
  bytes.set([family, IPPROTO_TCP, extensions, 0, states, states >> 8]);
  bytes.set(socketId, 8);
  return bytes;
}

const INET_DIAG_BC_JMP = 1;
/** INET_DIAG_BC_S_COND and INET_DIAG_BC_D_COND. */
const TESTS = { local: 7, remote: 8 } as const;
type End = keyof typeof TESTS;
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

/** A struct inet_diag_hostcond. */
type Condition = readonly number[];

const withPort = (port: number): Condition => [0, 0, 0, 0, port, port >> 8, 0, 0];

function withAddress(address: IpAddress): Condition {
  const bytes = ipAddressBytes(address);
  const family = typeof address === "number" ? AF_INET : AF_INET6;
  return [family, 8 * bytes.length, 0, 0, ...ANY_PORT, ...bytes];
}

/**
 * Builds inet_diag bytecode that matches the sockets that meet any of the conditions. In this
 * bytecode, a jump to exactly the end of the program means a match. A jump past the end means no
 * match. Source: net/ipv4/inet_diag.c.
 */
function filterFor(conditions: readonly Condition[], end: End = "local"): FfiByteBuffer {
  const jump = (distance: number) => instruction(INET_DIAG_BC_JMP, 4, distance);
  const parts = [jump(8)];
  let remaining = 4;
  for (const condition of conditions) {
    const test = instruction(TESTS[end], 4 + condition.length, 8 + condition.length);
    parts.unshift([...test, ...condition, ...jump(4 + remaining)]);
    remaining += 8 + condition.length;
  }
  return Uint8Array.from(parts.flat());
}

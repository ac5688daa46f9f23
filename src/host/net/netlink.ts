/**
 * Sends netlink requests for interfaces, addresses and routes (rtnetlink(7)), and for other
 * processes' sockets (sock_diag(7)).
 *
 * The requests run synchronously on the thread that runs the cluster logic. A response takes 0.05
 * ms, so passing a request to another thread and back would be slower.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  AF_NETLINK,
  cInt,
  type FfiByteBuffer,
  lastSystemError,
  libc,
  MSG_DONTWAIT,
  SO_RCVTIMEO,
  SOCK_RAW,
  SOL_SOCKET,
  type SystemError,
  systemErrorFromErrno,
} from "../system/libc.ts";
import { openSocket, sendSocketDatagram } from "./socket.ts";

export interface NetlinkMessage {
  /** The message type, such as RTM_NEWLINK or RTM_NEWADDR. */
  readonly type: number;
  /** The payload after the header. */
  readonly body: DataView<ArrayBuffer>;
}

const NETLINK_ROUTE = 0;
export const NETLINK_SOCK_DIAG = 4;
export const NETLINK_NETFILTER = 12;

export const NLM_F_REPLACE = 0x100;
export const NLM_F_EXCL = 0x200;
export const NLM_F_CREATE = 0x400;
export const NLA_F_NESTED = 0x8000;
const NLM_F_REQUEST = 1;
const NLM_F_ACK = 4;
const NLM_F_DUMP = 0x300;
const NLM_F_DUMP_INTR = 0x10;
const NLMSG_ERROR = 2;
const NLMSG_DONE = 3;
const HEADER = 16;
const SOL_NETLINK = 270;
const NETLINK_GET_STRICT_CHK = 12;

/**
 * The maximum number of attempts to list kernel objects. An attempt is repeated if the objects
 * change while they are being listed.
 */
const DUMP_TRIES = 5;

const openNetlink = (protocol: number = NETLINK_ROUTE): Result<number, SystemError> =>
  openSocket(AF_NETLINK, SOCK_RAW, protocol);

/** Requests a change and waits for the kernel's acknowledgement. */
export function sendNetlinkChangeWithAck(
  type: number,
  flags: number,
  body: FfiByteBuffer,
  protocol?: number,
): Result<null, SystemError> {
  const answer = exchange(type, NLM_F_REQUEST | NLM_F_ACK | flags, body, protocol);
  return answer.ok ? ok(null) : answer;
}

/**
 * Requests many changes in one system call. The kernel attempts each of them before this returns.
 * Errors are not reported, so the caller must verify the resulting state.
 */
export function sendNetlinkChangesWithoutAck(
  type: number,
  flags: number,
  bodies: readonly FfiByteBuffer[],
  protocol?: number,
): void {
  if (bodies.length === 0) return;
  const opened = openNetlink(protocol);
  if (!opened.ok) return;
  sendSocketDatagram(opened.value, withHeaders(type, NLM_F_REQUEST | flags, bodies), null);
  libc().close(opened.value);
}

/** Requests a single object, e.g. the route to an address. */
export function requestNetlinkObject(
  type: number,
  body: FfiByteBuffer,
  protocol?: number,
): Result<readonly NetlinkMessage[], SystemError> {
  const answer = exchange(type, NLM_F_REQUEST | NLM_F_ACK, body, protocol);
  return answer.ok ? ok(answer.value.messages) : answer;
}

/** Requests all objects of a kind, such as all links for RTM_GETLINK. */
export function dumpNetlinkObjects(
  type: number,
  body: FfiByteBuffer,
): Result<readonly NetlinkMessage[], SystemError> {
  for (let left = DUMP_TRIES;; left--) {
    const answer = exchange(type, NLM_F_REQUEST | NLM_F_DUMP, body);
    if (!answer.ok) return answer;
    if (!answer.value.isTorn || left === 1) return ok(answer.value.messages);
  }
}

/**
 * Requests all objects of a kind, but stops reading once at least `limit` messages have arrived.
 * The last datagram is read completely, so the result may be longer.
 */
export function dumpNetlinkObjectsUpTo(
  limit: number,
  type: number,
  body: FfiByteBuffer,
  protocol: number,
): Result<readonly NetlinkMessage[], SystemError> {
  const answer = exchange(type, NLM_F_REQUEST | NLM_F_DUMP, body, protocol, limit);
  return answer.ok ? ok(answer.value.messages) : answer;
}

/**
 * Like `dumpNetlinkObjectsUpTo` for rtnetlink, where the fields of `body` select the objects.
 * Kernels before 4.20 ignore the selection.
 */
export function dumpSelectedNetlinkObjects(
  limit: number,
  type: number,
  body: FfiByteBuffer,
): Result<readonly NetlinkMessage[], SystemError> {
  const answer = exchange(type, NLM_F_REQUEST | NLM_F_DUMP, body, NETLINK_ROUTE, limit, "strict");
  return answer.ok ? ok(answer.value.messages) : answer;
}

/**
 * Opens a netlink socket that receives kernel notifications for the multicast groups in the bit
 * mask `groups`. Returns null on failure.
 */
export function subscribeToNetlinkGroups(groups: number): number | null {
  const opened = openNetlink();
  if (!opened.ok) return null;
  // Build a `struct sockaddr_nl` (netlink(7)).
  const address = new Uint8Array(12);
  const view = new DataView(address.buffer);
  view.setUint16(0, AF_NETLINK, true);
  view.setUint32(8, groups, true);
  if (libc().bind(opened.value, address, address.length) === 0) return opened.value;
  libc().close(opened.value);
  return null;
}

/**
 * Reads all queued notifications from a netlink socket. Returns null if any were lost, for example
 * because the socket's buffer overflowed.
 */
export function readNetlinkNotifications(socket: number): readonly NetlinkMessage[] | null {
  let messages: NetlinkMessage[] | null = [];
  for (;;) {
    const length = Number(
      libc().recv(socket, RECEIVE_BUFFER, BigInt(RECEIVE_BUFFER.length), MSG_DONTWAIT),
    );
    if (length >= 0) {
      messages?.push(...messagesIn(RECEIVE_BUFFER.slice(0, length)));
      continue;
    }
    const { name } = lastSystemError();
    if (name !== "ENOBUFS") return name === "EAGAIN" ? messages : null;
    messages = null;
  }
}

/** Parses the attributes that follow a message's fixed part, and returns them by type. */
export function readNetlinkAttributes(
  body: DataView<ArrayBuffer>,
  offset: number,
): Map<number, FfiByteBuffer> {
  const attributes = new Map<number, FfiByteBuffer>();
  while (offset + 4 <= body.byteLength) {
    const length = body.getUint16(offset, true);
    if (length < 4 || offset + length > body.byteLength) break;
    const value = new Uint8Array(body.buffer, body.byteOffset + offset + 4, length - 4);
    attributes.set(body.getUint16(offset + 2, true), value);
    offset += align(length);
  }
  return attributes;
}

/** Reads the attributes inside another. The kernel does not always flag that one as nested. */
export function nestedNetlinkAttributes(
  attributes: ReadonlyMap<number, FfiByteBuffer>,
  type: number,
): Map<number, FfiByteBuffer> {
  const { buffer, byteOffset, length } = attributes.get(type | NLA_F_NESTED) ??
    attributes.get(type) ?? new Uint8Array();
  return readNetlinkAttributes(new DataView(buffer, byteOffset, length), 0);
}

/** Builds a message body from its fixed part and its attributes. */
export function buildNetlinkBody(
  fixed: FfiByteBuffer,
  attributes: readonly [number, FfiByteBuffer][],
): FfiByteBuffer {
  const size = attributes.reduce((sum, [, value]) => sum + align(4 + value.length), fixed.length);
  const body = new Uint8Array(size);
  body.set(fixed);
  let offset = fixed.length;
  for (const [type, value] of attributes) {
    const length = 4 + value.length;
    // Write the header bytes without a DataView, for speed. Creating one would make V8 move this
    // small array out of its heap, which takes longer than building the whole message.
    body.set([length, length >> 8, type, type >> 8], offset);
    body.set(value, offset + 4);
    offset += align(length);
  }
  return body;
}

const align = (length: number): number => (length + 3) & ~3;

interface Answer {
  readonly messages: readonly NetlinkMessage[];
  /** True if a concurrent change made the dump inconsistent. */
  readonly isTorn: boolean;
}

function exchange(
  type: number,
  flags: number,
  body: FfiByteBuffer,
  protocol?: number,
  maxMessages: number = Infinity,
  checking?: "strict",
): Result<Answer, SystemError> {
  const opened = openNetlink(protocol);
  if (!opened.ok) return opened;
  const socket = opened.value;
  try {
    // Set a receive timeout of 1 s as a precaution. The kernel normally responds before sendto
    // returns.
    const limit = new Uint8Array(new BigInt64Array([1n, 0n]).buffer);
    libc().setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, limit, limit.length);
    if (checking) libc().setsockopt(socket, SOL_NETLINK, NETLINK_GET_STRICT_CHK, cInt(1), 4);
    const refusal = sendSocketDatagram(socket, withHeaders(type, flags, [body]), null);
    return refusal === null ? receiveAnswer(socket, maxMessages) : refuse(refusal);
  } finally {
    libc().close(socket);
  }
}

/**
 * Builds one netlink datagram from the message bodies. Each body gets a `struct nlmsghdr` header
 * (netlink(7)).
 */
function withHeaders(type: number, flags: number, bodies: readonly FfiByteBuffer[]): FfiByteBuffer {
  const size = bodies.reduce((sum, { length }) => sum + HEADER + align(length), 0);
  const datagram = new Uint8Array(size);
  const view = new DataView(datagram.buffer);
  let offset = 0;
  for (const body of bodies) {
    view.setUint32(offset, HEADER + body.length, true);
    view.setUint16(offset + 4, type, true);
    view.setUint16(offset + 6, flags, true);
    view.setUint32(offset + 8, 1, true);
    datagram.set(body, offset + HEADER);
    offset += HEADER + align(body.length);
  }
  return datagram;
}

/** The receive buffer. It can be shared, because reads are synchronous. */
const RECEIVE_BUFFER: FfiByteBuffer = new Uint8Array(65536);

function receiveAnswer(socket: number, maxMessages: number): Result<Answer, SystemError> {
  const messages: NetlinkMessage[] = [];
  let isTorn = false;
  while (messages.length < maxMessages) {
    const length = Number(libc().recv(socket, RECEIVE_BUFFER, BigInt(RECEIVE_BUFFER.length), 0));
    if (length < 0) {
      const refusal = lastSystemError();
      if (refusal.name === "EINTR") continue;
      return refuse(refusal);
    }
    for (const { type, flags, body } of messagesIn(RECEIVE_BUFFER.slice(0, length))) {
      if ((flags & NLM_F_DUMP_INTR) !== 0) isTorn = true;
      if (type === NLMSG_DONE) return ok({ messages, isTorn });
      if (type === NLMSG_ERROR) {
        const errno = -body.getInt32(0, true);
        return errno === 0 ? ok({ messages, isTorn }) : refuse(systemErrorFromErrno(errno));
      }
      messages.push({ type, body });
    }
  }
  return ok({ messages, isTorn });
}

/** The messages in one datagram. */
function* messagesIn(bytes: FfiByteBuffer): Generator<NetlinkMessage & { readonly flags: number }> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let offset = 0;
  while (offset + HEADER <= view.byteLength) {
    const length = view.getUint32(offset, true);
    if (length < HEADER || offset + length > view.byteLength) return;
    const body = new DataView(bytes.buffer, bytes.byteOffset + offset + HEADER, length - HEADER);
    yield { type: view.getUint16(offset + 4, true), flags: view.getUint16(offset + 6, true), body };
    offset += align(length);
  }
}

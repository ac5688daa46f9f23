/** Non-blocking socket calls that Deno does not provide. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  AF_UNIX,
  cInt,
  type FfiByteBuffer,
  lastSystemError,
  libc,
  MSG_CONFIRM,
  MSG_DONTWAIT,
  MSG_NOSIGNAL,
  SOCK_CLOEXEC,
  SOCK_DGRAM,
  SOL_SOCKET,
  type SystemError,
} from "../system/libc.ts";

/** Opens a socket with close-on-exec, because agents that inherited it would keep it open. */
export function openSocket(
  family: number,
  type: number,
  protocol = 0,
): Result<number, SystemError> {
  const fd = libc().socket(family, type | SOCK_CLOEXEC, protocol);
  return fd < 0 ? refuse(lastSystemError()) : ok(fd);
}

/**
 * Sends one datagram without blocking, and returns null on success. A null `to` uses the socket's
 * default destination. `isConfirmed` renews the neighbor entry of the next hop (arp(7)).
 */
export function sendSocketDatagram(
  fd: number,
  bytes: Uint8Array,
  to: FfiByteBuffer | null,
  isConfirmed = false,
): SystemError | null {
  const [lent, length] = [bytes as FfiByteBuffer, BigInt(bytes.length)];
  const flags = MSG_DONTWAIT | MSG_NOSIGNAL | (isConfirmed ? MSG_CONFIRM : 0);
  const sent = libc().sendto(fd, lent, length, flags, to, to?.length ?? 0);
  return sent < 0n ? lastSystemError() : null;
}

/** Reads up to `maxCount` queued datagrams, each truncated to `maxBytes`. */
export function readQueuedDatagrams(
  fd: number,
  maxBytes: number,
  maxCount = Infinity,
): readonly FfiByteBuffer[] {
  const buffer = new Uint8Array(maxBytes);
  const found: FfiByteBuffer[] = [];
  while (found.length < maxCount) {
    const length = libc().recv(fd, buffer, BigInt(maxBytes), MSG_DONTWAIT);
    if (length < 0n) break;
    found.push(buffer.slice(0, Number(length)));
  }
  return found;
}

/** Reads a SOL_SOCKET option with getsockopt(2). Returns null on failure. */
export function readSocketOption(fd: number, name: number, length: number): DataView | null {
  const value = new Uint8Array(length);
  return libc().getsockopt(fd, SOL_SOCKET, name, value, cInt(length)) === 0
    ? new DataView(value.buffer)
    : null;
}

/**
 * Lists this process's sockets with their local addresses (struct sockaddr), because Deno does not
 * expose descriptors.
 */
export function listSocketsOfThisProcess(): readonly {
  readonly fd: number;
  readonly address: FfiByteBuffer;
}[] {
  try {
    return [...Deno.readDirSync("/proc/self/fd")].flatMap(({ name }) => {
      const [fd, address] = [Number(name), new Uint8Array(128)];
      const isSocket = libc().getsockname(fd, address, cInt(address.length)) === 0;
      return isSocket ? [{ fd, address }] : [];
    });
  } catch {
    return [];
  }
}

/**
 * Sends `text` to a Unix datagram socket, such as systemd's notify socket or /dev/log. A leading
 * `@` denotes an abstract name. It never blocks, so a slow reader loses the message. Returns null
 * on success.
 */
export function sendToUnixSocket(path: string, text: string): SystemError | null {
  const opened = openSocket(AF_UNIX, SOCK_DGRAM);
  if (!opened.ok) return opened.problem;
  const refusal = sendSocketDatagram(
    opened.value,
    new TextEncoder().encode(text),
    unixAddress(path),
  );
  libc().close(opened.value);
  return refusal;
}

/**
 * Builds a struct sockaddr_un (unix(7)). An abstract name begins with a zero byte and has no
 * terminator.
 */
function unixAddress(path: string): FfiByteBuffer {
  const isAbstract = path.startsWith("@");
  const name = new TextEncoder().encode(isAbstract ? `\0${path.slice(1)}` : `${path}\0`);
  const address = new Uint8Array(2 + name.length);
  address[0] = AF_UNIX;
  address.set(name, 2);
  return address;
}

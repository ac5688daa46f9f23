/** Sends and receives Ethernet frames on one interface (packet(7)); needs root or CAP_NET_RAW. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import {
  AF_PACKET,
  cInt,
  type FfiByteBuffer,
  lastSystemError,
  libc,
  SO_RCVBUFFORCE,
  SOCK_RAW,
  SOL_SOCKET,
  type SystemError,
} from "../../host/system/libc.ts";
import {
  openSocket,
  readQueuedDatagrams,
  readSocketOption,
  sendSocketDatagram,
} from "../../host/net/socket.ts";
import { attachSocketFilter, type BpfInstruction } from "../../host/net/socket_filter.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

/** The number of duplicate address probes, and how long to wait for a reply to each. */
export interface DuplicateAddressProbeTiming {
  readonly probes: number;
  readonly wait: Millis;
}

/**
 * The number of bytes that are read from each frame. Truncating longer frames is harmless, because
 * the addresses come first.
 */
const MAX_FRAME = 128;
const SO_ERROR = 4;
const SO_SNDBUFFORCE = 32;
/**
 * The socket buffer size, which is enough for the frames of a thousand virtual IPs. If the process
 * lacks the privilege to set it, the socket keeps the default size.
 */
const BUFFER_BYTES = 2 << 20;
/**
 * How long an unused receiving socket stays open. During a failover, the duplicate address probe of
 * the next virtual IP can then reuse it.
 */
const LINGER: Millis = 1000;

export interface DuplicateAddressProbe {
  /** The index of the interface. */
  readonly index: number;
  /** ETH_P_ARP or ETH_P_IPV6. */
  readonly protocol: number;
  /** The socket filter for replies. */
  readonly filter: readonly BpfInstruction[];
  readonly probe: FfiByteBuffer;
  /**
   * The IP address that is checked for duplicates. `offset` is the position of that address in a
   * reply frame.
   */
  readonly address: FfiByteBuffer;
  readonly offset: number;
  /**
   * Returns the MAC of the host that claims the address in this frame, or null if the frame makes
   * no such claim.
   */
  claimantIn(frame: FfiByteBuffer): string | null;
}

/**
 * Probes for a duplicate address. Returns the MAC of another host that has it, or null if none
 * replies.
 * @param counts selects the hosts whose replies count.
 */
export async function probeForDuplicateAddress(
  probe: DuplicateAddressProbe,
  counts: (mac: string) => boolean,
  { probes, wait }: DuplicateAddressProbeTiming,
  signal: AbortSignal,
): Promise<Result<string | null, SystemError>> {
  const receiver = Receiver.for(probe);
  if (!receiver.ok) return receiver;
  let otherMac: string | null = null;
  const unsubscribe = receiver.value.subscribe(probe.address, (frame) => {
    const mac = probe.claimantIn(frame);
    if (mac !== null && counts(mac)) otherMac ??= mac;
  });
  try {
    for (let sent = 0; sent < probes && otherMac === null && !signal.aborted; sent++) {
      const refusal = sendEthernetFrames(probe.index, probe.protocol, [probe.probe]);
      if (refusal !== null) return refuse(refusal);
      await new Promise((resolve) => setTimeout(resolve, wait));
      receiver.value.deliver();
    }
    return ok(otherMac);
  } finally {
    unsubscribe();
  }
}

export interface ClaimWatch {
  /** True if another host has claimed the address since the last call. */
  take(): boolean;
  close(): void;
}

/** Listens for the probe's replies without sending it. Returns null if that is impossible. */
export function watchClaims(probe: DuplicateAddressProbe): ClaimWatch | null {
  const receiver = Receiver.for(probe);
  if (!receiver.ok) return null;
  let isClaimed = false;
  return {
    close: receiver.value.subscribe(probe.address, (frame) => {
      isClaimed ||= probe.claimantIn(frame) !== null;
    }),
    take: () => {
      receiver.value.deliver();
      const wasClaimed = isClaimed;
      isClaimed = false;
      return wasClaimed;
    },
  };
}

type Listener = (frame: FfiByteBuffer) => void;

/**
 * A socket that receives the replies to duplicate address probes. All probes on one interface and
 * protocol share it, because the kernel would copy every frame to each separate socket.
 */
class Receiver {
  static readonly #open = new Map<string, Receiver>();
  /** The listeners for each probed address. */
  readonly #listeners = new Map<string, Set<Listener>>();
  #closing: ReturnType<typeof setTimeout> | undefined;

  private constructor(
    private readonly key: string,
    private readonly socket: number,
    private readonly layout: Pick<DuplicateAddressProbe, "address" | "offset">,
  ) {}

  static for(probe: DuplicateAddressProbe): Result<Receiver, SystemError> {
    const { index, protocol, filter } = probe;
    const key = `${index} ${protocol}`;
    const known = Receiver.#open.get(key);
    if (known !== undefined) return ok(known);
    const socket = open(index, protocol, filter);
    if (!socket.ok) return socket;
    const receiver = new Receiver(key, socket.value, probe);
    Receiver.#open.set(key, receiver);
    return ok(receiver);
  }

  /**
   * Registers a listener for the frames that concern this IP address. Returns a function that
   * removes the listener.
   */
  subscribe(address: FfiByteBuffer, listener: Listener): () => void {
    clearTimeout(this.#closing);
    // Drain the socket before adding the listener, because an old frame may come from a host that
    // no longer has the address. A pending ENETDOWN error would abort the draining, so clear it
    // first by reading SO_ERROR.
    readSocketOption(this.socket, SO_ERROR, 4);
    this.deliver();
    const key = String(address);
    const listeners = this.#listeners.get(key) ?? new Set<Listener>();
    this.#listeners.set(key, listeners.add(listener));
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0) this.#listeners.delete(key);
      if (this.#listeners.size > 0) return;
      this.#closing = setTimeout(() => {
        Receiver.#open.delete(this.key);
        close(this.socket);
      }, LINGER);
      Deno.unrefTimer(this.#closing);
    };
  }

  deliver(): void {
    const { offset, address: { length } } = this.layout;
    for (const frame of readQueuedDatagrams(this.socket, MAX_FRAME)) {
      const key = String(frame.subarray(offset, offset + length));
      for (const listener of this.#listeners.get(key) ?? []) listener(frame);
    }
  }
}

/**
 * The one socket that sends frames on all interfaces. It is never closed. It is opened without a
 * protocol number, so it receives no frames.
 */
let sender: number | null = null;

/** Sends the frames. Returns null on success. */
export function sendEthernetFrames(
  index: number,
  protocol: number,
  frames: readonly FfiByteBuffer[],
): SystemError | null {
  if (sender === null) {
    const opened = openSocket(AF_PACKET, SOCK_RAW);
    if (!opened.ok) return opened.problem;
    sender = opened.value;
    libc().setsockopt(sender, SOL_SOCKET, SO_SNDBUFFORCE, cInt(BUFFER_BYTES), 4);
  }
  const to = linkAddress(index, protocol);
  let refusal: SystemError | null = null;
  for (const frame of frames) refusal ??= sendSocketDatagram(sender, frame, to);
  return refusal;
}

/** Formats a MAC address as `02:fc:00:00:00:01`. */
export const formatMac = (mac: FfiByteBuffer): string =>
  [...mac].map((byte) => byte.toString(16).padStart(2, "0")).join(":");

function open(
  index: number,
  protocol: number,
  filter: readonly BpfInstruction[],
): Result<number, SystemError> {
  const opened = openSocket(AF_PACKET, SOCK_RAW);
  if (!opened.ok) return opened;
  const socket = opened.value;
  libc().setsockopt(socket, SOL_SOCKET, SO_RCVBUFFORCE, cInt(BUFFER_BYTES), 4);
  const address = linkAddress(index, protocol);
  const unfiltered = filter.length === 0 ? null : attachSocketFilter(socket, filter);
  if (unfiltered === null && libc().bind(socket, address, address.length) === 0) return opened;
  const refusal = unfiltered ?? lastSystemError();
  close(socket);
  return refuse(refusal);
}

/**
 * Closes the socket on another thread, because closing it blocks for about 10 ms while the kernel
 * waits for all processors.
 */
function close(socket: number): void {
  libc().closeBeside(socket);
}

/** Builds a struct sockaddr_ll (packet(7)). */
function linkAddress(index: number, protocol: number): FfiByteBuffer {
  const address = new Uint8Array(20);
  const view = new DataView(address.buffer);
  view.setUint16(0, AF_PACKET, true);
  view.setUint16(2, protocol);
  view.setInt32(4, index, true);
  return address;
}

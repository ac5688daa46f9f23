/**
 * Pings every address of each ping node once per interval, and reports which ping nodes reply.
 *
 * The socket is read shortly after the pings are sent, and again before the next pings. This timing
 * is precise enough, and wakes an idle host only twice per interval.
 */
import {
  type Instant,
  type Millis,
  millisBetween,
  type PingConfig,
  type PingNodeName,
} from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import type { IpVersion } from "./icmp_echo.ts";
import { IcmpSocket, parsePingAddress } from "./icmp_socket.ts";
import type { FfiByteBuffer, SystemError } from "../../host/system/libc.ts";
import { clearInterval, clearTimeout, setInterval, setTimeout } from "../../host/system/timers.ts";

export interface PingMonitorCallbacks {
  /** Called when one of the ping node's addresses has replied. */
  onAnswer(ping: PingNodeName): void;
  /**
   * Called when an address cannot be pinged. The same error for the same address is not reported
   * twice in a row.
   */
  onProblem(problem: string): void;
}

/**
 * The delay between sending pings and reading the replies. On a local network, replies arrive
 * within this time.
 */
const REPLY_DELAY: Millis = 50;

type Target = Omit<PingConfig, "deadping">;

/** An echo request that awaits its reply. */
interface PendingEcho {
  readonly config: Target;
  readonly at: Instant;
}

const SEQUENCES = 0x10000;

export class PingNodeMonitor {
  readonly #token: FfiByteBuffer = crypto.getRandomValues(new Uint8Array(16));
  readonly #identifier = crypto.getRandomValues(new Uint16Array(1))[0] ?? 0;
  readonly #sockets = new Map<IpVersion, IcmpSocket>();
  /** Pending requests, by sequence number. */
  readonly #pending = new Map<number, PendingEcho>();
  #timers: ReturnType<typeof setInterval>[] = [];
  #replyTimer: ReturnType<typeof setTimeout> | undefined;
  #configs: readonly PingConfig[] = [];
  #sequence = 0;
  /**
   * The last ping error that was reported for each address, so that the same error is not reported
   * again.
   */
  readonly #problems = new Map<string, string>();

  constructor(private readonly events: PingMonitorCallbacks) {}

  /** Replaces the set of ping nodes. */
  configure(configs: readonly PingConfig[]): void {
    if (JSON.stringify(configs) === JSON.stringify(this.#configs)) return;
    this.close();
    this.#configs = configs;
    this.#timers = configs.map((config) =>
      setInterval(() => {
        // In Deno 2.4, a timer that is already due fires once more after it was cleared.
        if (this.#configs.includes(config)) this.ask(config);
      }, config.interval)
    );
    this.askAll();
  }

  /** Pings all ping nodes now. */
  askAll(): void {
    for (const config of this.#configs) this.ask(config);
  }

  close(): void {
    for (const timer of this.#timers) clearInterval(timer);
    clearTimeout(this.#replyTimer);
    for (const socket of this.#sockets.values()) socket.close();
    this.#timers = [];
    this.#configs = [];
    this.#replyTimer = undefined;
    this.#sockets.clear();
    this.#pending.clear();
    this.#problems.clear();
  }

  /** Sends one request to each address. */
  ask(config: Target): void {
    this.#readReplies();
    this.#forget();
    for (const address of config.addresses) this.#note(address, this.#send(config, address));
    this.#replyTimer ??= setTimeout(() => {
      this.#replyTimer = undefined;
      this.#readReplies();
    }, Math.min(REPLY_DELAY, config.interval / 2));
  }

  /** Sends one echo request. Returns null on success, or the error. */
  #send(config: Target, text: string): string | null {
    const address = parsePingAddress(text);
    if (address === null) return "invalid IP address or unknown interface";
    const socket = this.#open(address.version);
    if (!(socket instanceof IcmpSocket)) {
      return `cannot open an ICMP socket: ${socket.text}; run as root, or with CAP_NET_RAW`;
    }
    const sequence = this.#sequence++ % SEQUENCES;
    const refusal = socket.send({ sequence, token: this.#token }, address.to);
    if (refusal !== null) return refusal.text;
    this.#pending.set(sequence, { config, at: bootNow() });
    return null;
  }

  #open(version: IpVersion): IcmpSocket | SystemError {
    const known = this.#sockets.get(version);
    if (known !== undefined) return known;
    const opened = IcmpSocket.open(version, this.#identifier);
    if (!opened.ok) return opened.problem;
    this.#sockets.set(version, opened.value);
    return opened.value;
  }

  #readReplies(): void {
    const answered = new Set<PingNodeName>();
    const replies = [...this.#sockets.values()].flatMap((socket) => socket.receive());
    for (const { sequence, token } of replies) {
      const asked = this.#pending.get(sequence);
      if (asked === undefined || String(token) !== String(this.#token)) continue;
      this.#pending.delete(sequence);
      if (isFresh(asked)) answered.add(asked.config.name);
    }
    for (const ping of answered) this.events.onAnswer(ping);
  }

  #forget(): void {
    for (const [sequence, asked] of this.#pending) {
      if (!isFresh(asked)) this.#pending.delete(sequence);
    }
  }

  #note(address: string, problem: string | null): void {
    if (problem === null) {
      this.#problems.delete(address);
      return;
    }
    if (this.#problems.get(address) === problem) return;
    this.#problems.set(address, problem);
    this.events.onProblem(`Cannot ping ${address}: ${problem}`);
  }
}

/**
 * Returns true if the ping request is at most two intervals old. A later reply is ignored, because
 * it does not prove that the ping node is reachable now. Such a reply means that this process was
 * paused or the network is very slow.
 */
const isFresh = ({ config, at }: PendingEcho): boolean =>
  millisBetween(at, bootNow()) <= 2 * config.interval;

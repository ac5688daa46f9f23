/**
 * The last step of a rolling upgrade from Heartbeat. Both nodes already run hb, and now switch from
 * Heartbeat's protocol to hb's native protocol without stopping resources:
 *
 * - A node is ready once cluster.toml no longer sets `heartbeat3` and no group is moving. It then
 *   sends `hb=leaves` in its status messages.
 * - Once both nodes send `hb=leaves`, each waits two keepalive intervals and restarts its daemon
 *   with the native protocol.
 *
 * A node never switches alone, because its peer might return with Heartbeat's protocol and not
 * understand it. If the peer has already switched, this node follows immediately.
 *
 * A restarted daemon takes over no resources until it receives a heartbeat from its peer or
 * initdead has passed. Each node can therefore keep its resources during the switch, under a lease
 * that it passes to its restarted daemon.
 */
import {
  type ClusterConfig,
  type ClusterKeys,
  type InheritedLease,
  type Instant,
  instantAfter,
  NEVER,
} from "../../../model/mod.ts";
import type { Effect } from "../../../engine/node/mod.ts";
import { verifyAndParseDatagram } from "../../../engine/wire/mod.ts";
import type { Heartbeat3PeerLivenessTracker, NativeProtocolSwitchIntent } from "./partner.ts";

/**
 * The length of the lease that a node gets when it switches to hb's native protocol, as a fraction
 * of initdead. The lease must expire before the peer can take over, which is initdead after the
 * peer's own switch. The fraction is below 1 because the peer may have switched first.
 */
const LEASE_FRACTION = 0.75;

/**
 * Once both nodes are ready to switch protocols, a node waits this many keepalive intervals. The
 * peer thus learns that the node is ready even if one heartbeat is lost.
 */
const REPEATS = 2;

export class SwitchToNativeProtocol {
  #next: ClusterConfig | null = null;
  /**
   * When both nodes became ready to switch to hb's native protocol, or null if they are not ready.
   */
  #agreedAt: Instant | null = null;
  /** True once the peer has sent a datagram in hb's native protocol. */
  #hasPartnerSwitched = false;

  constructor(
    private readonly partner: Heartbeat3PeerLivenessTracker,
    private config: ClusterConfig,
    private keys: ClusterKeys,
  ) {}

  /**
   * Records a newly loaded, valid configuration. If it no longer sets `heartbeat3`, this node
   * prepares to switch to hb's native protocol.
   */
  read(config: ClusterConfig, keys: ClusterKeys): void {
    this.config = config;
    this.keys = keys;
    this.#next = config.heartbeat === null ? config : null;
  }

  /**
   * Examines a datagram that is not in Heartbeat's format.
   * @returns true if the peer sent it in hb's native protocol.
   */
  detectNativeDatagram(bytes: Uint8Array): boolean {
    const opened = verifyAndParseDatagram(bytes, this.config.name, this.keys);
    if (!opened.ok || opened.value.from !== this.partner.name) return false;
    return this.#hasPartnerSwitched = true;
  }

  /**
   * Returns the value of the `hb` field in this node's Heartbeat `status` messages. It shows the
   * peer whether this node is ready to switch to hb's native protocol.
   * @param isIdle true if no group is moving.
   */
  flag(isIdle: boolean): NativeProtocolSwitchIntent {
    return this.#next !== null && isIdle ? "leaves" : "member";
  }

  /**
   * Whether the peer may have stopped sending Heartbeat messages only because it switched to hb's
   * native protocol. In that case, hb waits for initdead instead of deadtime before declaring the
   * peer dead.
   */
  mayHaveSwitched(now: Instant): boolean {
    return this.#next !== null && this.partner.hb === "leaves" &&
      this.partner.silentFor(now) < this.#next.initdead;
  }

  isDue(isIdle: boolean, now: Instant): boolean {
    if (this.#next === null || !isIdle) {
      this.#agreedAt = null;
      return false;
    }
    if (this.partner.hb === "leaves" && this.partner.state === "alive") this.#agreedAt ??= now;
    return this.#hasPartnerSwitched || this.deadline() <= now;
  }

  deadline(): Instant {
    return this.#agreedAt === null
      ? NEVER
      : instantAfter(this.#agreedAt, REPEATS * this.config.keepalive);
  }

  /**
   * A warning that names what is still needed to switch to hb's native protocol. Null if no switch
   * is pending.
   */
  get awaited(): string | null {
    const { name, state, hb } = this.partner;
    if (this.#next === null) {
      return this.#hasPartnerSwitched
        ? `Protocol mismatch: ${name} has switched to hb's native protocol and this node has ` +
          "not. Remove heartbeat3 from cluster.toml on this node, then run: systemctl reload hb"
        : null;
    }
    const what =
      "Protocol switch pending: heartbeat3 was removed from cluster.toml. This node will " +
      "switch to hb's native protocol";
    if (state !== "alive") return `${what} once ${name} is online and has loaded the same file`;
    if (hb === null) return `${what} once ${name} also runs hb`;
    return `${what} once ${name} has loaded the same file and no resource is moving. Run there: ` +
      "systemctl reload hb";
  }

  handOver(generation: number, now: Instant): readonly Effect[] {
    const next = this.#next;
    if (next === null) return [];
    const until = instantAfter(now, next.initdead * LEASE_FRACTION);
    const left: InheritedLease = {
      generation,
      peers: { [this.partner.name]: until },
      arbiter: null,
      lent: null,
      heard: {},
    };
    return [
      effectToActivateConfig(next),
      { kind: "lease", left },
      { kind: "exit", code: "again" },
    ];
  }
}

/**
 * Returns an instruction for the daemon to make `config` its active configuration. `number: 0`
 * means that no node has had quorum with this configuration yet.
 */
export const effectToActivateConfig = (config: ClusterConfig): Effect => ({
  kind: "config",
  serial: 0,
  working: config,
  active: config,
  number: 0,
  next: null,
});

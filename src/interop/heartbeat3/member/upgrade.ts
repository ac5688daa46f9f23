/**
 * The last step of a rolling upgrade from Heartbeat: both nodes run hb, and change to hb's own
 * protocol while the resources run.
 *
 *     no heartbeat3 in the file, no group on its way ─► `status` has hb=leaves
 *     both nodes say so ─► 2 keepalives ─► this process begins anew with hb's own engine
 *
 * A node never changes alone, because a partner that came back as a Heartbeat member would not
 * understand it. If the partner speaks hb's own protocol already, this node follows at once.
 * Neither engine takes anything over before it has heard the other, or initdead has passed. So each
 * node keeps what it holds, by the lease that it leaves to its new engine.
 */
import {
  type ClusterConfig,
  type Instant,
  type Keys,
  later,
  type LeaseLeft,
  NEVER,
} from "../../../model/mod.ts";
import type { Effect } from "../../../engine/node/mod.ts";
import { openEnvelope } from "../../../engine/wire/mod.ts";
import type { HbWord, Partner } from "./partner.ts";

/** The part of initdead for the lease: the partner's engine may have begun a little earlier. */
const LEASE_PART = 0.75;

/** Keepalives that repeat `leaves`, for one may be lost. */
const REPEATS = 2;

export class Upgrade {
  #next: ClusterConfig | null = null;
  /** When both nodes were ready; null: they are not. */
  #agreedAt: Instant | null = null;
  /** The partner speaks hb's own protocol. */
  #hasPartnerGone = false;

  constructor(
    private readonly partner: Partner,
    private config: ClusterConfig,
    private keys: Keys,
  ) {}

  /** Takes a new configuration without errors. */
  read(config: ClusterConfig, keys: Keys): void {
    this.config = config;
    this.keys = keys;
    this.#next = config.heartbeat === null ? config : null;
  }

  /**
   * Takes a datagram that is not Heartbeat's.
   * @returns true: it is the partner's, in hb's own protocol.
   */
  hearOther(bytes: Uint8Array): boolean {
    const opened = openEnvelope(bytes, this.config.name, this.keys);
    if (!opened.ok || opened.value.from !== this.partner.name) return false;
    return this.#hasPartnerGone = true;
  }

  /** The field `hb` of each `status`. @param isAtRest no group is on its way between the nodes. */
  word(isAtRest: boolean): HbWord {
    return this.#next !== null && isAtRest ? "leaves" : "member";
  }

  /** The partner may have changed its protocol. Then its silence means nothing, up to initdead. */
  mayHaveGone(now: Instant): boolean {
    return this.#next !== null && this.partner.hb === "leaves" &&
      this.partner.silentFor(now) < this.#next.initdead;
  }

  isDue(isAtRest: boolean, now: Instant): boolean {
    if (this.#next === null || !isAtRest) {
      this.#agreedAt = null;
      return false;
    }
    if (this.partner.hb === "leaves" && this.partner.state === "alive") this.#agreedAt ??= now;
    return this.#hasPartnerGone || this.deadline() <= now;
  }

  deadline(): Instant {
    return this.#agreedAt === null ? NEVER : later(this.#agreedAt, REPEATS * this.config.keepalive);
  }

  /** What an administrator still has to do; null: nothing. */
  get awaited(): string | null {
    const { name, state, hb } = this.partner;
    if (this.#next === null) {
      return this.#hasPartnerGone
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
    const until = later(now, next.initdead * LEASE_PART);
    const left: LeaseLeft = {
      generation,
      peers: { [this.partner.name]: until },
      arbiter: null,
      lent: null,
      heard: {},
    };
    return [
      inForce(next),
      { kind: "lease", left },
      { kind: "exit", code: "again" },
    ];
  }
}

/** Tells the daemon about the configuration. By number 0 no node has had quorum yet. */
export const inForce = (config: ClusterConfig): Effect => ({
  kind: "config",
  serial: 0,
  working: config,
  inForce: config,
  number: 0,
  next: null,
});

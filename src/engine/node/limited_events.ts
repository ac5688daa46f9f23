/**
 * Keeps a remote host from flooding the log. Events about rejected datagrams, incompatible hb
 * versions and oversized values are each logged at most once a minute.
 */
import { getOwnProperty } from "../../base/mod.ts";
import {
  type Event,
  type HbReleaseInfo,
  type Instant,
  type LinkName,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../model/mod.ts";
import {
  type DatagramRejectionReason,
  haveCommonProtocolLevel,
  type MessageDecodeError,
} from "../wire/mod.ts";

const LOG_INTERVAL: Millis = 60_000;

/**
 * The warnings for rejected datagrams, by rejection reason. Each reason here suggests that the
 * nodes have different cluster.toml or keys files.
 */
const DIFFERENT_FILES = {
  unknownKey: "are signed with an unknown key. Use the same keys file",
  badSignature: "have an invalid signature. Use the same keys file",
  unknownNode: "come from a node that is not configured. Use the same cluster.toml",
} satisfies Partial<Record<DatagramRejectionReason, string>>;

/** Allows one event per key in each `LOG_INTERVAL`. */
class RateLimiter<Key> {
  readonly #loggedAt = new Map<Key, Instant>();

  /** Returns true if the event may be logged now, and if so begins a new interval. */
  tryAcquire(key: Key, now: Instant): boolean {
    const loggedAt = this.#loggedAt.get(key);
    if (loggedAt !== undefined && millisBetween(loggedAt, now) < LOG_INTERVAL) return false;
    this.#loggedAt.set(key, now);
    return true;
  }
}

interface RejectionStats {
  /** The number of datagrams rejected for this reason since the daemon started. */
  readonly count: number;
  readonly logged: number;
  readonly at: Instant;
  readonly link: LinkName;
}

/** Counts rejected datagrams by reason. */
export class RejectedDatagramCounter {
  readonly #byReason = new Map<string, RejectionStats>();
  readonly #rateLimiter = new RateLimiter<string>();
  #total = 0;

  /** The number of datagrams rejected since the daemon started. */
  get total(): number {
    return this.#total;
  }

  count(rejectReason: string, link: LinkName, now: Instant): readonly Event[] {
    const { count: before, logged } = this.#byReason.get(rejectReason) ?? { count: 0, logged: 0 };
    const count = before + 1;
    this.#total += 1;
    const shouldLog = this.#rateLimiter.tryAcquire(rejectReason, now);
    this.#byReason.set(rejectReason, { count, logged: shouldLog ? count : logged, at: now, link });
    return shouldLog ? [{ kind: "junk", junk: rejectReason, link, count: count - logged }] : [];
  }

  /**
   * Returns warnings about the datagrams that were rejected within the last `maxAge`. Such
   * rejections may explain why a node appears offline.
   */
  rejectionWarnings(maxAge: Millis, now: Instant): readonly string[] {
    return [...this.#byReason].flatMap(([rejectReason, { at, link }]) => {
      const found = getOwnProperty<string>(DIFFERENT_FILES, rejectReason);
      if (found === undefined || millisBetween(at, now) >= maxAge) return [];
      return [
        `Packets rejected on ${link}, possibly from a node that appears offline: they ` +
        `${found} on all nodes`,
      ];
    });
  }

  counters(): Readonly<Record<string, number>> {
    return Object.fromEntries(
      [...this.#byReason].map(([rejectReason, { count }]) => [`junk.${rejectReason}`, count]),
    );
  }
}

/** Tracks the nodes that share no protocol level with this node. They are alive but cannot join. */
export class ProtocolIncompatiblePeerTracker {
  readonly #lastSeen = new Map<
    NodeName,
    { readonly release: HbReleaseInfo; readonly at: Instant }
  >();
  readonly #rateLimiter = new RateLimiter<NodeName>();

  constructor(private readonly own: HbReleaseInfo) {}

  note(node: NodeName, { release }: MessageDecodeError, now: Instant): readonly Event[] {
    if (release === null || haveCommonProtocolLevel(release, this.own)) return [];
    this.#lastSeen.set(node, { release, at: now });
    return this.#rateLimiter.tryAcquire(node, now)
      ? [{ kind: "notUnderstood", node, release, own: this.own }]
      : [];
  }

  /**
   * Returns the node's hb version if it sent a message with an incompatible protocol version within
   * the last `maxAge` ms. Returns null if it did not.
   */
  releaseOf(node: NodeName, maxAge: Millis, now: Instant): HbReleaseInfo | null {
    const seen = this.#lastSeen.get(node);
    return seen !== undefined && millisBetween(seen.at, now) < maxAge ? seen.release : null;
  }
}

/** Reports values that could not be stored or sent because they exceed a size limit. */
export class OversizedValueEventLimiter {
  readonly #rateLimiter = new RateLimiter<NodeName>();

  constructor(private readonly what: Extract<Event, { readonly kind: "excess" }>["what"]) {}

  /**
   * Returns an event to log if a value from the node `by` exceeded a size limit. The events are
   * rate-limited per node.
   *
   * @param why describes the exceeded limit, or is null if none was exceeded.
   */
  note(by: NodeName, why: string | null, now: Instant): readonly Event[] {
    return why !== null && this.#rateLimiter.tryAcquire(by, now)
      ? [{ kind: "excess", what: this.what, by, why }]
      : [];
  }
}

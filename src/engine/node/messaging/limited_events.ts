/**
 * Rate-limits the events that a remote host can trigger in floods: rejected datagrams, incompatible
 * releases and oversized values. Each is logged at most once a minute.
 */
import { own } from "../../../base/mod.ts";
import {
  type Event,
  type Instant,
  type LinkName,
  type Millis,
  type NodeName,
  type Release,
  since,
} from "../../../model/mod.ts";
import { haveCommon, type Refused, type RejectReason } from "../../wire/mod.ts";

const TOLD_EVERY: Millis = 60_000;

/** Advice for the rejections that a mismatched cluster.toml or keys file would explain. */
const DIFFERENT_FILES = {
  unknownKey: "are signed with an unknown key. Use the same keys file",
  badSignature: "have an invalid signature. Use the same keys file",
  unknownNode: "come from a node that is not configured. Use the same cluster.toml",
} satisfies Partial<Record<RejectReason, string>>;

/** Allows one event per key in each `LOG_INTERVAL`. */
class LastTold<Key> {
  readonly #toldAt = new Map<Key, Instant>();

  /** Returns true if the event may be logged now, and if so begins a new interval. */
  mayTell(key: Key, now: Instant): boolean {
    const toldAt = this.#toldAt.get(key);
    if (toldAt !== undefined && since(toldAt, now) < TOLD_EVERY) return false;
    this.#toldAt.set(key, now);
    return true;
  }
}

interface Thrown {
  /** The total since the daemon started. */
  readonly count: number;
  readonly told: number;
  readonly at: Instant;
  readonly link: LinkName;
}

/** Counts rejected datagrams by reason. */
export class JunkLog {
  readonly #thrown = new Map<string, Thrown>();
  readonly #lastTold = new LastTold<string>();
  #total = 0;

  /** The number of datagrams rejected since the daemon started. */
  get total(): number {
    return this.#total;
  }

  count(junk: string, link: LinkName, now: Instant): readonly Event[] {
    const { count: before, told } = this.#thrown.get(junk) ?? { count: 0, told: 0 };
    const count = before + 1;
    this.#total += 1;
    const isTold = this.#lastTold.mayTell(junk, now);
    this.#thrown.set(junk, { count, told: isTold ? count : told, at: now, link });
    return isTold ? [{ kind: "junk", junk, link, count: count - told }] : [];
  }

  /** Warnings that may explain an offline node, based on the datagrams rejected within `maxAge`. */
  suspicions(patience: Millis, now: Instant): readonly string[] {
    return [...this.#thrown].flatMap(([junk, { at, link }]) => {
      const found = own<string>(DIFFERENT_FILES, junk);
      if (found === undefined || since(at, now) >= patience) return [];
      return [
        `Packets rejected on ${link}, possibly from a node that appears offline: they ` +
        `${found} on all nodes`,
      ];
    });
  }

  counters(): Readonly<Record<string, number>> {
    return Object.fromEntries(
      [...this.#thrown].map(([junk, { count }]) => [`junk.${junk}`, count]),
    );
  }
}

/** Tracks the nodes that share no protocol level with this node. They are alive but cannot join. */
export class IncompatibleNodes {
  readonly #heard = new Map<NodeName, { readonly release: Release; readonly at: Instant }>();
  readonly #lastTold = new LastTold<NodeName>();

  constructor(private readonly own: Release) {}

  note(node: NodeName, { release }: Refused, now: Instant): readonly Event[] {
    if (release === null || haveCommon(release, this.own)) return [];
    this.#heard.set(node, { release, at: now });
    return this.#lastTold.mayTell(node, now)
      ? [{ kind: "notUnderstood", node, release, own: this.own }]
      : [];
  }

  /** The node's release if it sent an incompatible message within `maxAge`, otherwise null. */
  releaseOf(node: NodeName, patience: Millis, now: Instant): Release | null {
    const heard = this.#heard.get(node);
    return heard !== undefined && since(heard.at, now) < patience ? heard.release : null;
  }
}

/** Reports values that could not be stored or sent because they exceed a size limit. */
export class OversizeLog {
  readonly #lastTold = new LastTold<NodeName>();

  constructor(private readonly what: Extract<Event, { readonly kind: "excess" }>["what"]) {}

  /**
   * @param by the node that the values came from. @param why the exceeded limit, or null if there
   * is none.
   */
  note(by: NodeName, why: string | null, now: Instant): readonly Event[] {
    return why !== null && this.#lastTold.mayTell(by, now)
      ? [{ kind: "excess", what: this.what, by, why }]
      : [];
  }
}

/**
 * Events of which a flood may come from outside: datagrams that are thrown away, nodes whose hb is not
 * understood, values that are too much. Each is told at most once a minute.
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

/** Datagrams that two configurations or two keys files explain. */
const DIFFERENT_FILES = {
  unknownKey: "are signed with an unknown key. Use the same keys file",
  badSignature: "have an invalid signature. Use the same keys file",
  unknownNode: "come from a node that is not configured. Use the same cluster.toml",
} satisfies Partial<Record<RejectReason, string>>;

/** When an event was last told for each key. */
class LastTold<Key> {
  readonly #toldAt = new Map<Key, Instant>();

  /** Whether it may be told now, which then counts as done. */
  mayTell(key: Key, now: Instant): boolean {
    const toldAt = this.#toldAt.get(key);
    if (toldAt !== undefined && since(toldAt, now) < TOLD_EVERY) return false;
    this.#toldAt.set(key, now);
    return true;
  }
}

interface Thrown {
  /** All since the start. */
  readonly count: number;
  readonly told: number;
  readonly at: Instant;
  readonly link: LinkName;
}

/** Counts the datagrams that are thrown away, by the reason. */
export class JunkLog {
  readonly #thrown = new Map<string, Thrown>();
  readonly #lastTold = new LastTold<string>();
  #total = 0;

  /** All since the start. */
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

  /** Sentences on why a node may not be heard, from the datagrams of the last `patience`. */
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

/** Nodes whose hb speaks no level that this node speaks. They are alive, and stay apart. */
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

  /** The hb of such a node that has spoken within `patience`; null: the node has not. */
  releaseOf(node: NodeName, patience: Millis, now: Instant): Release | null {
    const heard = this.#heard.get(node);
    return heard !== undefined && since(heard.at, now) < patience ? heard.release : null;
  }
}

/** Values that could not be kept or sent because they are too many or too long. */
export class OversizeLog {
  readonly #lastTold = new LastTold<NodeName>();

  constructor(private readonly what: Extract<Event, { readonly kind: "excess" }>["what"]) {}

  /** @param by the node whose values they are. @param why null: they are not too much. */
  note(by: NodeName, why: string | null, now: Instant): readonly Event[] {
    return why !== null && this.#lastTold.mayTell(by, now)
      ? [{ kind: "excess", what: this.what, by, why }]
      : [];
  }
}

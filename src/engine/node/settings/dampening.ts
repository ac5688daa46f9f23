/**
 * Delays changes of transient node attributes before the scheduler sees them (`attrd_updater
 * --delay`).
 *
 * Nodes detect a shared fault, such as a lost gateway, at different times. With a separate delay
 * for each node, resources would move to the node that detects the fault last. Instead, nodes
 * report their values immediately, and all values of one attribute share one timer, as in
 * pacemaker-attrd. Every node runs these timers, so that a new DC already has them.
 *
 * Each change restarts the timer. Unlike Pacemaker, hb limits the total wait to twice the delay.
 * Without that limit, a flapping node could hide another node's failure indefinitely.
 */
import { getOwnProperty } from "../../../base/mod.ts";
import {
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type NodeName,
} from "../../../model/mod.ts";

type Values = Readonly<Record<string, string>>;

/**
 * The dampening delays of a node's attributes, by name. An attribute without a value or without a
 * delay is omitted.
 */
export type AttributeDampeningDelays = Readonly<Record<string, Millis>>;

/** One attribute of one node. */
interface Entry {
  /** The value that the scheduler uses. */
  published: string;
  /** The attribute's latest value, or undefined if it was deleted. */
  latest: string | undefined;
  delay: Millis;
  /**
   * The times of the first and the last change that the scheduler has not seen yet. Null if the
   * scheduler already has the latest value.
   */
  change: { readonly first: Instant; readonly last: Instant } | null;
}

export class AttributeDampening {
  readonly #entries = new Map<string, Map<NodeName, Entry>>();

  get deadline(): Instant {
    return earliestInstant(NEVER, ...[...this.#entries.values()].map(dueAt));
  }

  /** Records a node's current attributes. The first value of an attribute is not delayed. */
  observe(node: NodeName, values: Values, delays: AttributeDampeningDelays, now: Instant): void {
    for (const name of Object.keys(delays)) {
      if (!this.#entries.has(name)) this.#entries.set(name, new Map());
    }
    for (const [name, entries] of this.#entries) {
      const [entry, value, delay] = [
        entries.get(node),
        getOwnProperty(values, name),
        getOwnProperty(delays, name),
      ];
      if (value !== undefined && delay === undefined) entries.delete(node);
      else if (entry !== undefined) update(entry, value, delay, now);
      else if (value !== undefined && delay !== undefined) {
        entries.set(node, { published: value, latest: value, delay, change: null });
      }
    }
  }

  /**
   * Makes the latest values of an attribute visible to the scheduler once its dampening delay has
   * passed. The values of all nodes change together.
   */
  publish(now: Instant): void {
    for (const [name, entries] of this.#entries) {
      for (const [node, entry] of dueAt(entries) <= now ? entries : []) {
        if (entry.latest === undefined) entries.delete(node);
        else entries.set(node, { ...entry, published: entry.latest, change: null });
      }
      if (entries.size === 0) this.#entries.delete(name);
    }
  }

  /**
   * Returns the values that the scheduler should use for a node's dampened attributes
   * (`attrd_updater --delay`). A changed value appears here only after the delay.
   */
  published(node: NodeName): Values {
    return Object.fromEntries([...this.#entries].flatMap(([name, entries]) => {
      const entry = entries.get(node);
      return entry === undefined ? [] : [[name, entry.published]];
    }));
  }

  drop(node: NodeName): void {
    for (const entries of this.#entries.values()) entries.delete(node);
  }
}

/**
 * Records an attribute's latest value, and restarts its dampening timer if the value changed. A
 * deleted attribute keeps the delay that it had before.
 */
function update(
  entry: Entry,
  value: string | undefined,
  delay: Millis | undefined,
  now: Instant,
): void {
  entry.delay = delay ?? entry.delay;
  if (value === entry.latest) return;
  entry.latest = value;
  const first = entry.change?.first ?? now;
  entry.change = value === entry.published ? null : { first, last: now };
}

function dueAt(entries: ReadonlyMap<NodeName, Entry>): Instant {
  const changes = [...entries.values()]
    .flatMap(({ change, delay }) => change === null ? [] : [{ ...change, delay }]);
  if (changes.length === 0) return NEVER;
  const stable = Math.max(
    ...changes.map(({ last, delay }) => instantAfter(last, delay)),
  ) as Instant;
  return earliestInstant(
    stable,
    ...changes.map(({ first, delay }) => instantAfter(first, 2 * delay)),
  );
}

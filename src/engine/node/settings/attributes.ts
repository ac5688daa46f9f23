/**
 * Stores transient node attributes. Agents set them, and they last only while their node is up.
 *
 * If an agent on node A sets an attribute of A, then A stores it and includes it in its report. If
 * the attribute belongs to node B, then A sends the write to B, which stores and reports it.
 *
 * Invariants:
 * - Each node stores only its own attributes, so they disappear when it goes down.
 * - A resends a write until B's report acknowledges it. Readers on A see the new value immediately.
 * - A node's attributes always fit in its report.
 */
import type { PeerReportStore } from "../../coordinator/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import {
  type Event,
  type Instant,
  isVipConnectivityAttribute,
  jsonByteLength,
  type LastAppliedAttributeUpdate,
  MAX_RESOURCE_INSTANCES,
  MAX_TRANSIENT_ATTRIBUTE_BYTES,
  MAX_TRANSIENT_ATTRIBUTES,
  type Millis,
  type NodeName,
  type NodeReport,
} from "../../../model/mod.ts";
import { explainInvalidAttributeNameOrValue } from "../../settings/mod.ts";
import type { TransientAttributeWrite } from "../../wire/mod.ts";
import { AttributeDampening, type AttributeDampeningDelays } from "./dampening.ts";
import { OversizedValueEventLimiter } from "../limited_events.ts";

export type NodeAttributeValues = Readonly<Record<string, string>>;

export class TransientAttributes {
  #own: NodeAttributeValues = {};
  #delays: AttributeDampeningDelays | undefined;
  readonly #dampening = new AttributeDampening();
  #written: NodeReport["written"] = {};
  readonly #pending = new Map<NodeName, readonly TransientAttributeWrite[]>();
  #serial = 0;
  readonly #oversize = new OversizedValueEventLimiter("attributes");
  /**
   * Warnings about saved attributes that were dropped at start-up because they exceed the limits.
   */
  readonly droppedAtStart: readonly Event[];

  constructor(
    private readonly self: NodeName,
    private generation: number,
    private readonly reports: PeerReportStore,
    saved: NodeAttributeValues,
    now: Instant,
  ) {
    const writes = Object.entries(saved).map(([name, value]) => ({ serial: 0, name, value }));
    this.droppedAtStart = this.#oversize.note(self, this.#applyWithinLimits(writes), now);
  }

  /**
   * Records this node's new generation. Attribute writes keep their running serial number, so that
   * peers do not discard new writes as duplicates.
   */
  begin(generation: number): void {
    this.generation = generation;
  }

  /**
   * This node's own transient attributes. The same object is returned until an attribute changes.
   */
  get own(): NodeAttributeValues {
    return this.#own;
  }

  /**
   * The dampening delay of each of this node's attributes, as with `attrd_updater --delay`. The
   * same object is returned until a delay changes.
   */
  get delays(): AttributeDampeningDelays | undefined {
    return this.#delays;
  }

  /** For each peer, the last attribute write from that peer that this node has applied. */
  get written(): NodeReport["written"] {
    return this.#written;
  }

  /**
   * Returns a node's transient attributes. For a peer, these are the values that it last reported,
   * plus this node's writes that it has not acknowledged yet.
   */
  of(node: NodeName): NodeAttributeValues {
    if (node === this.self) return this.#own;
    const reported = this.reports.of(node)?.attributes ?? {};
    return (this.#pending.get(node) ?? []).reduce(changed, reported);
  }

  /**
   * Returns the node's attributes as the scheduler sees them. A change with a dampening delay
   * appears only after that delay.
   */
  dampenedOf(node: NodeName): NodeAttributeValues {
    return { ...this.of(node), ...this.#dampening.published(node) };
  }

  /**
   * Applies dampening, which hides an attribute change from the scheduler until its delay has
   * passed. This method records the nodes' current values, and publishes those that are due through
   * `dampenedOf`.
   */
  dampen(nodes: readonly { readonly name: NodeName }[], now: Instant): void {
    for (const { name } of nodes) {
      this.#dampening.observe(name, this.of(name), this.#delaysOf(name), now);
    }
    this.#dampening.publish(now);
  }

  /** When `dampen` must run next. */
  get deadline(): Instant {
    return this.#dampening.deadline;
  }

  #delaysOf(node: NodeName): AttributeDampeningDelays {
    const reported = node === this.self ? this.#delays : this.reports.of(node)?.delays;
    return this.pendingFor(node).reduce(changedDelays, reported) ?? {};
  }

  /**
   * Writes an attribute of any node. Returns the reason if the write is refused, otherwise null.
   *
   * @param isNodeUp if false, the write is accepted but discarded.
   */
  write(
    node: NodeName,
    name: string,
    value: string | null,
    isNodeUp: boolean,
    newDelay?: Millis,
  ): string | null {
    const problem = explainInvalidAttributeNameOrValue(name, value);
    if (problem !== null) return problem;
    if (!isNodeUp) return null;
    const known = this.of(node);
    const oldDelay = getOwnProperty(this.#delaysOf(node), name) ?? 0;
    const keepsDelay = value === null || (newDelay ?? oldDelay) === oldDelay;
    if ((getOwnProperty(known, name) ?? null) === value && keepsDelay) return null;
    // This write replaces any unacknowledged write of the same attribute. If it specifies no
    // dampening delay, keep the delay from the replaced write.
    const delay = newDelay ?? this.pendingFor(node).find((one) => one.name === name)?.delay;
    const write = { serial: this.#serial + 1, name, value, delay };
    const excess = exceededLimit(known, write);
    if (excess !== null) return `Cannot store attribute ${name} of ${node}: ${excess}`;
    const others = this.pendingFor(node).filter((pending) => pending.name !== name);
    const pending = [...others, write];
    const hasTooManyPending = pending.length > 2 * MAX_TRANSIENT_ATTRIBUTES ||
      jsonByteLength(pending) > 2 * MAX_TRANSIENT_ATTRIBUTE_BYTES;
    if (node !== this.self && hasTooManyPending) {
      return `Too many pending attribute updates: ${node} has not acknowledged the earlier ones; ` +
        "try again";
    }
    this.#serial += 1;
    if (node === this.self) this.#apply(write);
    else this.#pending.set(node, pending);
    return null;
  }

  /**
   * Applies the changes that a peer requests to this node's attributes. It skips duplicate changes,
   * and changes that would exceed the limits on attribute count or size.
   */
  receive(
    from: NodeName,
    generation: number,
    writes: readonly TransientAttributeWrite[],
    now: Instant,
  ): readonly Event[] {
    const last = lastSerialOf(getOwnProperty(this.#written, from), generation);
    const newWrites = writes.filter(({ serial }) => serial > last)
      .toSorted((one, other) => one.serial - other.serial);
    if (newWrites.length === 0) return [];
    const serial = newWrites.at(-1)?.serial ?? last;
    this.#written = { ...this.#written, [from]: { generation, serial } };
    return this.#oversize.note(from, this.#applyWithinLimits(newWrites), now);
  }

  /**
   * Applies the writes that are valid and within the limits. Returns a description of the rejected
   * ones, or null.
   */
  #applyWithinLimits(writes: readonly TransientAttributeWrite[]): string | null {
    const left = writes.flatMap((write) => {
      const why = explainInvalidAttributeNameOrValue(write.name, write.value) ??
        exceededLimit(this.#own, write);
      if (why === null) this.#apply(write);
      return why === null ? [] : [{ name: write.name, why }];
    });
    const [first, ...others] = left;
    if (first === undefined) return null;
    const more = others.length === 0 ? "" : `, and ${others.length} more`;
    return `${first.name}${more}: ${first.why}`;
  }

  #apply(write: TransientAttributeWrite): void {
    this.#own = changed(this.#own, write);
    this.#delays = changedDelays(this.#delays, write);
  }

  /** Drops the pending writes that a node's report acknowledges. */
  confirm({ node, written }: Pick<NodeReport, "node" | "written">): void {
    const pending = this.#pending.get(node);
    if (pending === undefined) return;
    const last = lastSerialOf(getOwnProperty(written, this.self), this.generation);
    const left = pending.filter(({ serial }) => serial > last);
    if (left.length === 0) this.#pending.delete(node);
    else this.#pending.set(node, left);
  }

  /** Discards the pending writes and dampening state of a node that is gone. */
  drop(node: NodeName): void {
    this.#pending.delete(node);
    this.#dampening.drop(node);
  }

  /** Deletes this node's own attributes at a shutdown. */
  clear(): void {
    if (Object.keys(this.#own).length > 0) this.#own = {};
  }

  /** The writes that the node has not acknowledged yet. */
  pendingFor(node: NodeName): readonly TransientAttributeWrite[] {
    return this.#pending.get(node) ?? [];
  }
}

/**
 * Returns the serial number of the last attribute write that was applied from a peer. Returns 0 if
 * no write from the peer's given generation has been applied.
 */
const lastSerialOf = (last: LastAppliedAttributeUpdate | undefined, generation: number): number =>
  last?.generation === generation ? last.serial : 0;

function changed(
  values: NodeAttributeValues,
  { name, value }: TransientAttributeWrite,
): NodeAttributeValues {
  if (value !== null) return { ...values, [name]: value };
  const { [name]: _, ...rest } = values;
  return rest;
}

function changedDelays(
  delays: AttributeDampeningDelays | undefined,
  { name, value, delay }: TransientAttributeWrite,
): AttributeDampeningDelays | undefined {
  const before = getOwnProperty(delays ?? {}, name) ?? 0;
  const after = value === null ? 0 : delay ?? before;
  if (after === before) return delays;
  const { [name]: _, ...rest } = delays ?? {};
  return after === 0 ? rest : { ...rest, [name]: after };
}

const isConnectivityMark = ([name, value]: readonly [string, string]): boolean =>
  value === "out" && isVipConnectivityAttribute(name);

/**
 * Describes the limit that `write` would exceed, or returns null. A write that shrinks the
 * attributes is always allowed.
 */
function exceededLimit(all: NodeAttributeValues, write: TransientAttributeWrite): string | null {
  if (write.value === null) return null;
  // When a network interface loses its carrier, hb sets one attribute for each virtual IP on it.
  // There can be many, so these attributes have their own, higher limit.
  if (isConnectivityMark([write.name, write.value])) {
    const isWithinLimit =
      Object.keys(all).length < MAX_RESOURCE_INSTANCES + MAX_TRANSIENT_ATTRIBUTES;
    return isWithinLimit
      ? null
      : `a node is limited to ${MAX_RESOURCE_INSTANCES} carrier attributes`;
  }
  const values = Object.fromEntries(Object.entries(all).filter((one) => !isConnectivityMark(one)));
  const after = changed(values, write);
  if (Object.keys(after).length > MAX_TRANSIENT_ATTRIBUTES) {
    return `a node is limited to ${MAX_TRANSIENT_ATTRIBUTES} attributes`;
  }
  const [bytes, before] = [jsonByteLength(after), jsonByteLength(values)];
  return bytes <= MAX_TRANSIENT_ATTRIBUTE_BYTES || bytes < before
    ? null
    : `the attributes of a node are limited to ${MAX_TRANSIENT_ATTRIBUTE_BYTES} bytes; this change would ` +
      `need ${bytes}`;
}

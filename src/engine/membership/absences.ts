/**
 * When the coordinator may believe that a silent node runs nothing any more.
 *
 * A node runs resources while it has leases of a majority (`majority.ts`). So a silent node C has
 * none once the members that do not hear C have so many votes that all the others together are no
 * majority.
 *
 * A member's report on its hearing is old when it arrives: the member may hear C again since. So
 * each of these members must confirm its silence in a message that it sent late enough:
 *
 *                    T−deadtime               T−¼   T−⅛          T: none of them is known to hear C
 *     coordinator    ├── hears nothing of C ─────────────────────┤
 *     each of them   ├── hears nothing of C ─────────┼─► and says so in a later message
 *
 * Leases for what C sent before T−deadtime end at T−¼ deadtime. Of what C sent after that, nothing
 * was heard in time to renew a lease. One eighth of deadtime is for clocks that differ, one for C
 * to release its resources. What the members hear later gives C nothing back.
 *
 * A member that has listened for less than deadtime may have forgotten what it heard. Its report
 * counts later.
 *
 * A node that has left runs nothing, but its next life may run something. Two facts show that it
 * does not: this node has had a majority without a break since then; or members with enough votes
 * know of no later life.
 */
import { type Instant, later, type Millis, type NodeName, since } from "../../model/mod.ts";
import type { Membership } from "./membership.ts";
import { aliveIn, lastHeartbeat } from "./peer.ts";

/** What is known of a node that this one does not hear. */
export interface Absence {
  /** The node has lost every lease that could make a majority for it. */
  readonly isSure: boolean;
  /** The node has left, and no next life of it can have started anything. */
  readonly hasLeftForGood: boolean;
}

export class Absences {
  #members: readonly NodeName[] = [];
  #hadArbiter = false;
  #settledAt: Instant | null = null;
  /** Since when this node has had a majority without a break; null: it has none. */
  #majoritySince: Instant | null = null;
  /** Since when this node has not heard each silent node. */
  readonly #offSince = new Map<NodeName, Instant>();
  /** For each silent node: since when each member is known not to hear it. */
  readonly #deafSince = new Map<NodeName, Map<NodeName, Instant>>();
  /** For each silent node: its latest life that any member knows. */
  readonly #lives = new Map<NodeName, number>();
  /** When a member was first found to hear a later life of the node. */
  readonly #returnedAt = new Map<NodeName, Instant>();

  /** One object for each epoch of the coordinator. */
  constructor(private readonly membership: Membership) {}

  /** Forgets all: the members' reports do not add up to a majority now. */
  clear(): void {
    this.#members = [];
    this.#majoritySince = null;
    this.#offSince.clear();
    this.#deafSince.clear();
    this.#returnedAt.clear();
  }

  /**
   * @param members the other members that count for this node's majority.
   * @param isMajority whether this node has a majority.
   */
  settle(members: readonly NodeName[], isMajority: boolean, now: Instant): void {
    const hasArbiter = this.membership.hasArbiter(now);
    // Another node may have had the arbiter's vote until now.
    if (hasArbiter && !this.#hadArbiter) this.clear();
    this.#members = members;
    this.#hadArbiter = hasArbiter;
    this.#settledAt = now;
    this.#majoritySince = isMajority ? this.#majoritySince ?? now : null;
    for (const name of this.membership.names) {
      if (this.membership.off(name) && !this.#isHeld(name)) this.#settleOff(name, now);
      else {
        this.#offSince.delete(name);
        this.#deafSince.delete(name);
        this.#lives.delete(name);
        this.#returnedAt.delete(name);
      }
    }
  }

  #isHeld(name: NodeName): boolean {
    return this.membership.takeoverHold.nodes.includes(name);
  }

  #settleOff(name: NodeName, now: Instant): void {
    if (!this.#offSince.has(name)) this.#offSince.set(name, now);
    this.#noteLives(name, now);
    const before = this.#deafSince.get(name);
    const deaf = this.#members.filter((member) => member !== name && this.#isDeafTo(member, name));
    this.#deafSince.set(name, new Map(deaf.map((member) => [member, before?.get(member) ?? now])));
  }

  #noteLives(name: NodeName, now: Instant): void {
    const peer = this.membership.peer(name);
    const known = Math.max(
      peer.kind === "unseen" ? 0 : peer.generation,
      this.#lives.get(name) ?? 0,
    );
    const told = this.#members.map((member) => {
      const said = lastHeartbeat(this.membership.peer(member));
      return said === null ? 0 : aliveIn(said, name)?.generation ?? 0;
    });
    const latest = Math.max(known, ...told);
    if (known > 0 && latest > known) this.#returnedAt.set(name, now);
    this.#lives.set(name, latest);
  }

  /** Whether the member does not hear the node, by its last keepalive. */
  #isDeafTo(member: NodeName, name: NodeName): boolean {
    const said = lastHeartbeat(this.membership.peer(member));
    return said !== null && said.listening >= this.membership.deadtime &&
      aliveIn(said, name) === undefined;
  }

  /** For how long the node has surely run nothing; null: it may run something. */
  sureFor(name: NodeName, now: Instant): Millis | null {
    const start = this.#sureSince(name);
    return start === null ? null : since(start, now);
  }

  /** Whether the node has surely released its resources, if it does that in time. */
  isSure(name: NodeName): boolean {
    return this.#sureSince(name) !== null;
  }

  of(name: NodeName, now: Instant): Absence {
    return { isSure: this.isSure(name), hasLeftForGood: this.#hasLeftForGood(name, now) };
  }

  #hasLeftForGood(name: NodeName, now: Instant): boolean {
    const left = this.membership.peer(name);
    if (left.kind !== "silent" || left.cause !== "left" || this.#isHeld(name)) return false;
    if (this.#majoritySince !== null && this.#majoritySince <= left.heardAt) return true;
    const saying = this.#members.filter((member) => {
      const said = lastHeartbeat(this.membership.peer(member));
      return said !== null && said.listening >= this.membership.deadtime &&
        (aliveIn(said, name)?.generation ?? 0) <= left.generation;
    });
    const { here, of } = this.membership.votes(saying, now);
    // A next life can have the arbiter's vote, but not before it has listened for deadtime.
    const isOld = since(left.heardAt, now) >= this.membership.deadtime;
    const foreign = isOld && this.membership.hasArbiter(now) ? 1 : 0;
    return (here - foreign) * 2 >= of;
  }

  /** T of the header; null: too few members do not hear the node, or have confirmed it. */
  #sureSince(name: NodeName): Instant | null {
    const off = this.#offSince.get(name);
    const deaf = this.#deafSince.get(name);
    if (off === undefined || deaf === undefined) return null;
    const returnedAt = this.#returnedAt.get(name);
    const { deadtime } = this.membership;
    if (returnedAt !== undefined && since(returnedAt, this.#settledAt ?? returnedAt) < deadtime) {
      return null;
    }
    const starts = [off, ...[...deaf.values()].filter((start) => start > off)];
    return starts.toSorted((one, other) => one - other).find((start) =>
      this.#areEnough(
        [...deaf].filter(([, from]) => from <= start).map(([member]) => member),
        start,
      )
    ) ?? null;
  }

  /** Whether the members that have confirmed their silence leave no majority to all others. */
  #areEnough(deaf: readonly NodeName[], start: Instant): boolean {
    const { deadtime, lease } = this.membership;
    // The arbiter's vote may change hands in between, so all must confirm it after T itself.
    const from = later(start, this.#hadArbiter ? 0 : (lease - deadtime) / 2);
    const saying = deaf.filter((member) => {
      const peer = this.membership.peer(member);
      return peer.kind === "alive" && peer.echoedSentAt !== null && peer.echoedSentAt >= from;
    });
    const { here, of } = this.membership.votes(saying, this.#settledAt ?? start);
    return here * 2 >= of;
  }
}

/**
 * Decides when the DC may assume that an unreachable node has stopped its resources. See "Absence"
 * and "Lease arithmetic" in src/engine/safety.md.
 *
 * A node runs resources only while a majority acknowledges its heartbeats (`majority.ts`). An
 * unreachable node C therefore loses quorum once voters with half of all votes receive nothing from
 * it.
 *
 * Each member's heartbeats show whether it has lost contact with C. That information is already old
 * when it arrives, and the members could lose and regain contact at different times. The DC
 * therefore needs one interval in which they all had no contact, confirmed by a recent heartbeat
 * from each. With D = deadtime:
 *
 *              T−D                          T−¼D  T−⅛D        T: all are known to have lost C
 *     DC       ├── receives nothing from C ───────────────────┤
 *     member   ├── receives nothing from C ────────┼─► confirms this in a later heartbeat
 *
 * Leases for messages that C sent before T−D expire by T−¼D, and no later message arrived in time
 * to renew one. So C loses quorum and begins to stop its resources. The margin of ⅛ D covers clock
 * error. An acknowledgement that reaches C later does not cancel the stop.
 *
 * A member that has restarted no longer knows which leases it granted. Its confirmation therefore
 * counts only after it has listened for D.
 *
 * A node that shut down cleanly runs nothing, but it may since have restarted in another network
 * partition. The DC rules that out if it has had a majority ever since the shutdown. It also does
 * so if members with half of all votes have seen no newer generation of that node's daemon.
 */
import {
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../model/mod.ts";
import type { Membership } from "./membership.ts";
import { lastHeartbeatOfAlivePeer, liveEchoFor } from "./peer.ts";

export class Absences {
  #members: readonly NodeName[] = [];
  #hadArbiter = false;
  #settledAt: Instant | null = null;
  /**
   * The time since which this node has had a majority without interruption. Null if it has no
   * majority.
   */
  #majoritySince: Instant | null = null;
  /** When this node first counted each peer as offline. */
  readonly #offSince = new Map<NodeName, Instant>();
  /**
   * The time since which each member has had no contact with each unreachable node. The outer key
   * is the unreachable node, and the inner key is the member.
   */
  readonly #lostContactSince = new Map<NodeName, Map<NodeName, Instant>>();
  /**
   * For each unreachable node, the newest generation of its daemon that any cluster member has
   * seen.
   */
  readonly #latestGenerations = new Map<NodeName, number>();
  /**
   * For each unreachable node, the time at which a member first reported that the node's daemon had
   * restarted.
   */
  readonly #returnedAt = new Map<NodeName, Instant>();

  /** A node creates a new object of this class each time that it becomes the DC. */
  constructor(private readonly membership: Membership) {}

  /**
   * Discards all evidence that unreachable nodes have stopped their resources. The evidence is no
   * longer valid once the set of voters that provided it has changed.
   */
  clear(): void {
    this.#members = [];
    this.#majoritySince = null;
    this.#offSince.clear();
    this.#lostContactSince.clear();
    this.#returnedAt.clear();
  }

  /**
   * Updates the evidence that unreachable nodes have stopped their resources. The evidence comes
   * from the latest heartbeats of the reachable nodes.
   * @param members the reachable peers whose votes count towards this node's majority.
   * @param isMajority whether this node has a majority.
   */
  settle(members: readonly NodeName[], isMajority: boolean, now: Instant): void {
    const hasArbiter = this.membership.hasArbiter(now);
    // If this node has just gained the arbiter's vote, an unreachable node may have had quorum
    // through that vote until now. So discard the earlier evidence that unreachable nodes have lost
    // quorum.
    if (hasArbiter && !this.#hadArbiter) this.clear();
    this.#members = members;
    this.#hadArbiter = hasArbiter;
    this.#settledAt = now;
    this.#majoritySince = isMajority ? this.#majoritySince ?? now : null;
    for (const name of this.membership.names) {
      if (this.membership.off(name) && !this.#hasTakeoverHold(name)) this.#settleOff(name, now);
      else {
        this.#offSince.delete(name);
        this.#lostContactSince.delete(name);
        this.#latestGenerations.delete(name);
        this.#returnedAt.delete(name);
      }
    }
  }

  #hasTakeoverHold(name: NodeName): boolean {
    return this.membership.takeoverHold.nodes.includes(name);
  }

  #settleOff(name: NodeName, now: Instant): void {
    if (!this.#offSince.has(name)) this.#offSince.set(name, now);
    this.#trackGeneration(name, now);
    const before = this.#lostContactSince.get(name);
    const outOfContact = this.#members.filter((member) =>
      member !== name && this.#hasLostContact(member, name)
    );
    this.#lostContactSince.set(
      name,
      new Map(outOfContact.map((member) => [member, before?.get(member) ?? now])),
    );
  }

  #trackGeneration(name: NodeName, now: Instant): void {
    const peer = this.membership.peer(name);
    const known = Math.max(
      peer.kind === "unseen" ? 0 : peer.generation,
      this.#latestGenerations.get(name) ?? 0,
    );
    const reported = this.#members.map((member) => {
      const heartbeat = lastHeartbeatOfAlivePeer(this.membership.peer(member));
      return heartbeat === null ? 0 : liveEchoFor(heartbeat, name)?.generation ?? 0;
    });
    const latest = Math.max(known, ...reported);
    if (known > 0 && latest > known) this.#returnedAt.set(name, now);
    this.#latestGenerations.set(name, latest);
  }

  /**
   * True if the last heartbeat from `member` shows that it has received nothing from the node
   * `name` for `deadtime`.
   */
  #hasLostContact(member: NodeName, name: NodeName): boolean {
    const heartbeat = lastHeartbeatOfAlivePeer(this.membership.peer(member));
    return heartbeat !== null && heartbeat.listening >= this.membership.deadtime &&
      liveEchoFor(heartbeat, name) === undefined;
  }

  /**
   * Returns the time that has passed since an unreachable node's lease was known to have expired.
   * Returns null if the lease may still be valid.
   */
  absentFor(name: NodeName, now: Instant): Millis | null {
    const start = this.#absentSince(name);
    return start === null ? null : millisBetween(start, now);
  }

  /**
   * Returns true if the node's lease has certainly expired. The node has then stopped its
   * resources, unless a stop took too long.
   */
  isLeaseExpired(name: NodeName): boolean {
    return this.#absentSince(name) !== null;
  }

  /** True if the node shut down cleanly, and cannot have restarted and started a resource since. */
  isShutdownFinal(name: NodeName, now: Instant): boolean {
    const departed = this.membership.peer(name);
    if (departed.kind !== "silent" || departed.cause !== "left" || this.#hasTakeoverHold(name)) {
      return false;
    }
    if (this.#majoritySince !== null && this.#majoritySince <= departed.lastHeartbeatAt) {
      return true;
    }
    const confirming = this.#members.filter((member) => {
      const heartbeat = lastHeartbeatOfAlivePeer(this.membership.peer(member));
      return heartbeat !== null && heartbeat.listening >= this.membership.deadtime &&
        (liveEchoFor(heartbeat, name)?.generation ?? 0) <= departed.generation;
    });
    const { here, of } = this.membership.votes(confirming, now);
    // Do not count the arbiter's vote as confirming the shutdown if the shutdown is older than
    // `deadtime`. In that time, the stopped node could have restarted and acquired the arbiter's
    // vote itself.
    const isOld = millisBetween(departed.lastHeartbeatAt, now) >= this.membership.deadtime;
    const foreign = isOld && this.membership.hasArbiter(now) ? 1 : 0;
    return (here - foreign) * 2 >= of;
  }

  /**
   * Returns the time since which voters with at least half of all votes are known to have lost
   * contact with the node. Returns null if too few have confirmed that. The diagram at the top of
   * this file calls this time T.
   */
  #absentSince(name: NodeName): Instant | null {
    const off = this.#offSince.get(name);
    const outOfContact = this.#lostContactSince.get(name);
    if (off === undefined || outOfContact === undefined) return null;
    const returnedAt = this.#returnedAt.get(name);
    const { deadtime } = this.membership;
    if (
      returnedAt !== undefined &&
      millisBetween(returnedAt, this.#settledAt ?? returnedAt) < deadtime
    ) {
      return null;
    }
    const starts = [off, ...[...outOfContact.values()].filter((start) => start > off)];
    return starts.toSorted((one, other) => one - other).find((start) =>
      this.#areEnough(
        [...outOfContact].filter(([, from]) => from <= start).map(([member]) => member),
        start,
      )
    ) ?? null;
  }

  /**
   * True if voters with at least half of all votes have lost contact with the unreachable node.
   * This node counts itself, and each member in `outOfContact` that has confirmed the loss recently
   * enough.
   */
  #areEnough(outOfContact: readonly NodeName[], start: Instant): boolean {
    const { deadtime, lease } = this.membership;
    // A member's confirmation of the lost contact counts only if it is no older than `from`.
    // Normally `from` is slightly before `start`. If this node has the arbiter's vote, `from`
    // equals `start`, because another node may have had that vote until just before then.
    const from = instantAfter(start, this.#hadArbiter ? 0 : (lease - deadtime) / 2);
    const confirming = outOfContact.filter((member) => {
      const peer = this.membership.peer(member);
      return peer.kind === "alive" && peer.echoedSentAt !== null && peer.echoedSentAt >= from;
    });
    const { here, of } = this.membership.votes(confirming, this.#settledAt ?? start);
    return here * 2 >= of;
  }
}

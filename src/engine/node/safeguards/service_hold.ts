/**
 * Keeps a node of a pair from taking over a virtual IP whose service still answers.
 *
 * A node that receives no heartbeats cannot tell a dead peer from its own firewall. Once a heartbeat
 * is overdue, it therefore runs the services' checks through their virtual IPs. A crashed peer
 * passes none, so its failover is not delayed.
 *
 * Invariant: an answer counts like a heartbeat, for the resources behind that address. They are not
 * taken over for `deadtime`. For a lease, this node's heartbeats list them in `spares`, so a peer
 * that receives those keeps the resources, and still stops them before a takeover.
 */
import {
  holdingServicesOf,
  type ServiceToHealthCheckViaVip as Service,
} from "../../../config/mod.ts";
import {
  type ClusterConfig,
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type NodeName,
  type ResourceId,
  unclonedResourcesTiedTo,
} from "../../../model/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import { LEASE_FRACTION, type Membership } from "../../membership/mod.ts";
import type { Effect } from "../effect.ts";
import type { NodeEntries } from "../node_entries.ts";

const CHECKS_PER_DEADTIME = 5;
/** In keepalive intervals. */
const OVERDUE = 1.5;

export class ServiceHold {
  /** The virtual IPs that are not taken over, each with its services. */
  held: readonly (readonly Service[])[] = [];
  /** What this node's heartbeats promise. */
  spares: readonly ResourceId[] = [];
  readonly #answeredAt = new Map<ResourceId, Instant>();
  #checkedAt = -Infinity as Instant;
  #changesAt: Instant = NEVER;

  constructor(
    private readonly self: NodeName,
    private readonly membership: Membership,
    private readonly entries: NodeEntries,
    private readonly executor: Pick<Executor, "active">,
  ) {}

  /** Every heartbeat postpones it. */
  deadline(config: ClusterConfig): Instant {
    return earliestInstant(this.#changesAt, this.#nextCheck(config));
  }

  noteAnswer(service: ResourceId, now: Instant): void {
    this.#answeredAt.set(service, now);
  }

  /** The resources that may still run on the peer, although it has timed out. */
  resources(config: ClusterConfig): readonly ResourceId[] {
    if (this.held.length === 0) return [];
    return unclonedResourcesTiedTo(this.held.flat().flatMap(idsOf), config);
  }

  settle(config: ClusterConfig, now: Instant): readonly Effect[] {
    const all = holdingServicesOf(config, this.self);
    if (this.#answeredAt.size > 0) this.#expire([...all.values()], config.deadtime, now);
    if (now < this.#nextCheck(config)) return [];
    this.#checkedAt = now;
    const active = new Set(this.executor.active());
    const services = [...all.values()].flat().filter(({ vip }) => !active.has(vip));
    const isPossible = services.length > 0 &&
      this.membership.names.every((name) => this.entries.endingOf(name, config, now) === null);
    return isPossible ? [{ kind: "checkServices", services }] : [];
  }

  #expire(all: readonly (readonly Service[])[], deadtime: Millis, now: Instant): void {
    const lease = LEASE_FRACTION * deadtime;
    for (const [id, at] of this.#answeredAt) {
      if (now >= instantAfter(at, deadtime)) this.#answeredAt.delete(id);
    }
    const answeredWithin = (limit: Millis): readonly (readonly Service[])[] =>
      all.filter((services) =>
        services.every(({ resource }) => {
          const at = this.#answeredAt.get(resource);
          return at !== undefined && now < instantAfter(at, limit);
        })
      );
    this.held = answeredWithin(deadtime);
    this.spares = [...new Set(answeredWithin(lease).flat().flatMap(idsOf))];
    this.#changesAt = earliestInstant(
      ...this.#answeredAt.values()
        .flatMap((at) => [instantAfter(at, lease), instantAfter(at, deadtime)])
        .filter((at) => at > now),
    );
  }

  #nextCheck(config: ClusterConfig): Instant {
    const [name] = this.membership.names;
    if (name === undefined || holdingServicesOf(config, this.self).size === 0) return NEVER;
    const peer = this.membership.peer(name);
    if (this.membership.off(name) && this.held.length === 0) return NEVER;
    const interval = config.deadtime / CHECKS_PER_DEADTIME;
    const overdueAt = peer.kind === "unseen"
      ? 0
      : peer.lastHeartbeatAt + Math.max(interval, OVERDUE * config.keepalive);
    return Math.max(overdueAt, this.#checkedAt + interval) as Instant;
  }
}

const idsOf = ({ vip, resource }: Service): readonly ResourceId[] => [vip, resource];

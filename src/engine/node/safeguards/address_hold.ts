/**
 * Delays a takeover from a peer that has never sent a heartbeat, if a virtual IP answers a ping. It
 * also reports the hold of `service_hold.ts`.
 *
 * In a two-node cluster without fencing, a starting node waits for its peer for the time
 * `initdead`. It then assumes that the peer runs nothing (`node_states.ts`). That is wrong if
 * heartbeats are blocked, or if hb left resources running on the peer in maintenance mode. If a
 * virtual IP that this host does not have answers a ping, the assumption is false. A missing reply
 * proves nothing, so this is only a heuristic.
 *
 * Only the peer's heartbeats or `hb fence confirm` end the hold. An address that stops answering
 * may be behind a network outage.
 */
import type { Membership } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  instantAfter,
  isVirtualIp,
  isWitness,
  type Millis,
  NEVER,
  type NodeName,
  type ResourceId,
  safetyPolicyOf,
  singleInstanceResources,
} from "../../../model/mod.ts";
import type { Effect } from "../effect.ts";
import type { NodeEntries } from "../node_entries.ts";
import type { ServiceHold } from "./service_hold.ts";

export const VIRTUAL_IP_PING_INTERVAL: Millis = 1000;

interface Hold {
  readonly node: NodeName;
  readonly address: string;
  /** The service that answers. Absent if the address has answered a ping. */
  readonly service?: ResourceId;
}

export class AddressHold {
  #nextPing: Instant = NEVER;
  /** The first virtual IP that answered a ping. */
  #reply: string | null = null;
  #hold: Hold | null = null;

  constructor(
    private readonly membership: Membership,
    private readonly entries: NodeEntries,
    private readonly services: ServiceHold,
  ) {}

  /**
   * The peer and virtual IP that are delaying a takeover, or null. A takeover is delayed if the
   * peer has sent no heartbeat, but the virtual IP has answered. This is null during the startup
   * wait (`initdead`), because a healthy peer may answer pings before its first heartbeat.
   */
  get current(): Hold | null {
    return this.#hold;
  }

  get deadline(): Instant {
    return this.#nextPing;
  }

  noteReply(address: string): void {
    this.#reply ??= address;
  }

  settle(config: ClusterConfig, now: Instant): readonly Effect[] {
    const node = this.#unseenPeer(config, now);
    if (node === undefined) {
      this.#nextPing = NEVER;
      this.#reply = null;
      return this.#setHold(this.#serviceHold(config, now));
    }
    const pings = this.#pingIfDue(node, config, now);
    const address = this.membership.off(node) ? this.#reply : null;
    return [
      ...this.#setHold(address === null ? this.#serviceHold(config, now) : { node, address }),
      ...pings,
    ];
  }

  #serviceHold(config: ClusterConfig, now: Instant): Hold | null {
    const [[node], first] = [this.membership.names, this.services.held[0]?.[0]];
    if (node === undefined || first === undefined || !this.membership.off(node)) return null;
    const isGone = this.entries.endingOf(node, config, now) !== null;
    return isGone ? null : { node, address: first.endpoint.host, service: first.resource };
  }

  /**
   * Returns the peer that may be running resources unnoticed, or undefined. This node must then
   * ping the virtual IPs before it takes over. All of these conditions must be true:
   * - The cluster has two nodes, no fencing and at least one virtual IP.
   * - This node has never received a heartbeat from the peer.
   * - Nothing proves that the peer is off.
   */
  #unseenPeer(config: ClusterConfig, now: Instant): NodeName | undefined {
    if (!safetyPolicyOf(config).hasAddressHold) return undefined;
    return this.membership.names.find((node) =>
      this.membership.peer(node).kind === "unseen" && !isWitness(config, node) &&
      this.entries.endingOf(node, config, now) === null &&
      config.resources.some(({ agent }) => isVirtualIp(agent))
    );
  }

  #pingIfDue(node: NodeName, config: ClusterConfig, now: Instant): readonly Effect[] {
    if (this.#nextPing !== NEVER && now < this.#nextPing) return [];
    this.#nextPing = instantAfter(now, VIRTUAL_IP_PING_INTERVAL);
    // Do not ping cloned virtual IPs, because they may be anycast addresses that other hosts also
    // serve.
    const single = singleInstanceResources(config, node);
    const resources = config.resources.filter(({ id, agent }) =>
      isVirtualIp(agent) && single.has(id)
    );
    return [{ kind: "pingVirtualIps", resources }];
  }

  #setHold(hold: Hold | null): readonly Effect[] {
    const changed = hold === null ? this.#hold : this.#hold === null ? hold : null;
    this.#hold = hold;
    return changed === null
      ? []
      : [{ kind: "report", event: { kind: "addressHold", ...changed, held: hold !== null } }];
  }
}

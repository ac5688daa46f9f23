/** The new node's side of a drain: the rules that hand a virtual IP's old connections to peers. */
import {
  type Drain,
  drainOf,
  type Forwarding,
  type Instant,
  type NodeName,
  type ResourceId,
} from "../../model/mod.ts";
import { formatIp } from "../../host/net/ip.ts";
import { bootNow } from "../../host/system/clock.ts";
import * as host from "./drain_host.ts";
import type { ForwardRule } from "./drain_rules.ts";
import type { VipParams } from "./params.ts";

/** The old node judges the network by this many segments, because a healthy one can lose one. */
const ENOUGH_SEGMENTS = 2;

export interface DrainPeer {
  readonly name: NodeName;
  readonly attributes: Readonly<Record<string, string>>;
  /** True while its daemon starts. Its attributes may then be missing. */
  readonly isJoining: boolean;
}

export class Forwarder {
  readonly began: Instant = bootNow();
  rules: readonly ForwardRule[] = [];
  /** The number of segments that were sent to each hop. */
  readonly #sent = new Map<string, number>();
  /** The peers' drains at the last update. */
  #drains: ReadonlyMap<NodeName, Drain | null> = new Map();

  constructor(
    private readonly id: ResourceId,
    private readonly vips: readonly VipParams[],
    private readonly warn: (problem: string) => void,
  ) {}

  /** Sets `rules` for the peers that are draining, and returns what to announce to them. */
  update(peers: readonly DrainPeer[]): Forwarding {
    const { id, vips } = this;
    this.#countSent();
    this.#drains = new Map(peers.map(({ name, attributes, isJoining }) => [
      name,
      drainOf(id, attributes) ?? (isJoining ? this.#drains.get(name) ?? null : null),
    ]));
    const draining = [...this.#drains].flatMap(([name, drain]) => {
      if (drain === null) return [];
      const hops = vips.flatMap((vip) => host.neighbourAmong(drain.hops, vip) ?? []);
      if (hops.length === vips.length) return [{ name, hops }];
      this.warn(`${name} is not on this node's network`);
      return [];
    });
    this.rules = draining.length === 0 ? [] : vips.map((vip, index) => ({
      address: formatIp(vip.address),
      hops: draining.flatMap(({ hops }) => hops[index] ?? []),
      device: host.interfaceOf(vip)?.index ?? 0,
    }));
    return {
      nodes: draining.map(({ name }) => name),
      sentTo: [...this.#sent].filter(([, count]) => count >= ENOUGH_SEGMENTS).map(([hop]) => hop),
    };
  }

  /** Credits the segments to the hops of the previous rules, which discards those of a past drain. */
  #countSent(): void {
    for (const address of this.vips.map((vip) => formatIp(vip.address))) {
      const count = host.takeSegments("sent", address) ?? 0;
      for (const hop of this.rules.find((rule) => rule.address === address)?.hops ?? []) {
        this.#sent.set(hop, (this.#sent.get(hop) ?? 0) + count);
      }
    }
  }
}

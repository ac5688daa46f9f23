/**
 * The holder's side of a stand-in: it offers its virtual IPs, and takes them back.
 *
 * While both nodes have an address, either can get the other's segments. So the holder suppresses
 * its resets as soon as it doubts that its stand-in hears it, and forwards once it knows.
 */
import { addressesOfVipResources } from "../../../config/mod.ts";
import type { FailoverReadinessView } from "../../../engine/failover/mod.ts";
import { getOrInsertComputed } from "../../../base/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { guard } from "../../../host/system/guard.ts";
import {
  type ClusterConfig,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type StandInOffer,
  standInResourcesOf,
} from "../../../model/mod.ts";
import { readNetworkInterfaces } from "../../../host/net/interfaces.ts";
import { isAssigned, ownHopsFor, tryRules } from "../drain_host.ts";
import type { Drainer } from "../drainer.ts";
import { vipsOf } from "../params.ts";
import { announceVip } from "../vip.ts";
import { StandInChoice } from "./rules.ts";

/** A trial of the rules can fail for a passing reason, such as an overloaded host at boot. */
const RETRY: Millis = 60_000;

export interface HolderHost {
  readonly offer: (offers: StandInOffer[]) => void;
  readonly mayClaim: (id: ResourceId) => boolean;
}

export class StandInHolder {
  readonly #choice: StandInChoice;
  /** The inputs of the last offers. */
  #basis: readonly unknown[] = [];
  /** Whether the kernel accepts the rules under a configuration. */
  readonly #hasRules = new WeakMap<ClusterConfig, { value: boolean; retryAt: number }>();
  #offered: string = "[]";
  #doubted: ReadonlySet<ResourceId> = new Set();
  #taken: ReadonlySet<ResourceId> = new Set();

  constructor(
    private readonly self: NodeName,
    private readonly config: () => ClusterConfig,
    private readonly drainer: Drainer,
    private readonly daemon: HolderHost,
  ) {
    this.#choice = new StandInChoice(self);
  }

  /** Call it regularly with the latest prediction. */
  offer(prediction: FailoverReadinessView | null): void {
    const config = this.config();
    const resources = standInResourcesOf(config);
    // An offer that the stand-in may be using must last, or the doubt would end.
    if (this.#doubted.size > 0 || (resources.size === 0 && this.#offered === "[]")) return;
    const chosen = this.#choice.choose(prediction, config, bootNow());
    const interfaces = readNetworkInterfaces();
    const isAble = resources.size > 0 && this.#canForward(config);
    const basis = [config, prediction, chosen.size, isAble, interfaces.ok && interfaces.value];
    if (basis.every((one, at) => one === this.#basis[at])) return;
    this.#basis = basis;
    const virtualIps = addressesOfVipResources(config.resources);
    const offers = new Map<string, StandInOffer>();
    for (const [id, node] of isAble ? chosen : []) {
      const hops = ownHopsFor(this.#vipsOf(id), virtualIps);
      if (hops === null) continue;
      const offer = offers.get(`${node} ${hops}`) ?? { node, hops, resources: [] };
      offers.set(`${node} ${hops}`, { ...offer, resources: [...offer.resources, id] });
    }
    const text = JSON.stringify([...offers.values()]);
    if (text !== this.#offered) this.daemon.offer([...offers.values()]);
    this.#offered = text;
  }

  /** @param taken the virtual IPs for which a peer stands in. */
  review(doubted: readonly ResourceId[], taken: readonly ResourceId[]): void {
    if (doubted.length + taken.length + this.#doubted.size + this.#taken.size === 0) return;
    const isHeld = (id: ResourceId): boolean =>
      this.#resource(id) !== undefined && this.#vipsOf(id).every(isAssigned);
    const [wasDoubted, wasTaken] = [this.#doubted, this.#taken];
    this.#doubted = new Set(doubted.filter(isHeld));
    // A stand-in of this node's own ends by another way.
    this.#taken = new Set(taken.filter((id) => isHeld(id) && !this.drainer.isStandingIn(id)));
    for (const id of this.#doubted.difference(wasDoubted)) {
      void this.drainer.shield(id, this.#vipsOf(id), false);
    }
    // The clients may know the stand-in's MAC, even if its daemon has died.
    const changed = wasDoubted.difference(this.#doubted)
      .union(this.#taken.symmetricDifference(wasTaken));
    for (const id of changed) void guard.runAsync("the end of a stand-in", () => this.#reclaim(id));
  }

  async #reclaim(id: ResourceId): Promise<void> {
    const resource = this.#resource(id);
    if (resource !== undefined && this.#vipsOf(id).every(isAssigned)) {
      await this.drainer.receive(resource);
      if (this.daemon.mayClaim(id)) { for (const vip of this.#vipsOf(id)) announceVip(id, vip); }
    }
    if (!this.#doubted.has(id)) this.drainer.unshield(id);
  }

  #canForward(config: ClusterConfig): boolean {
    if (bootNow() > (this.#hasRules.get(config)?.retryAt ?? Infinity)) {
      this.#hasRules.delete(config);
    }
    return getOrInsertComputed(this.#hasRules, config, () => {
      const result = { value: false, retryAt: Infinity };
      const vips = [...standInResourcesOf(config).keys()].flatMap((id) => this.#vipsOf(id));
      const samples = new Map(vips.map((vip) => [vip.version, vip]));
      void tryRules([...samples.values()]).then((problem) => {
        result.value = problem === null;
        if (problem !== null) result.retryAt = bootNow() + RETRY;
      });
      return result;
    }).value;
  }

  #resource = (id: ResourceId): ResourceConfig | undefined =>
    standInResourcesOf(this.config()).get(id);

  #vipsOf = (id: ResourceId): ReturnType<typeof vipsOf> =>
    vipsOf(this.#resource(id)?.params ?? {}, this.self);
}

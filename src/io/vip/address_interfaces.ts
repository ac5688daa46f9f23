/**
 * Watches the interfaces on which this host's addresses (`hb:vip`) are, or would be. One that is switched
 * off is a reason to look at once, and one that is on again to forget that the address could not start
 * here. Without a cable the address goes on here, but is better elsewhere.
 */
import type { ClusterConfig, Millis, NodeName, ResourceId } from "../../model/mod.ts";
import type { Interfaces } from "../net/interfaces.ts";
import { findPlace, heldOn, readVipParams } from "./params.ts";

export interface InterfaceEvents {
  /** The interface was switched on or off. */
  onSwitch(id: ResourceId, isOn: boolean): void;
  /** Its cable is in or out; told at the start, too. */
  onCable(id: ResourceId, isIn: boolean): void;
}

/**
 * Whoever has the address says later than the others that its cable is out: when a switch fails, all are,
 * and nothing is to move for that.
 */
const HOLDER_WAITS: Millis = 1000;

interface Watched {
  readonly isOn: Lasting;
  readonly isIn: Lasting;
}

export class AddressInterfaces {
  readonly #watched = new Map<ResourceId, Watched>();

  constructor(private readonly self: NodeName, private readonly events: InterfaceEvents) {}

  /** What is good counts once it has lasted for `deadtime`, so one that flickers counts as bad. */
  review(interfaces: Interfaces, { resources, deadtime }: ClusterConfig): void {
    for (const { id, agent, params } of resources) {
      const vips = agent.class === "hb" ? readVipParams(params, this.self) : null;
      if (!vips?.ok) continue;
      const places = vips.value.map((vip) => ({ vip, place: findPlace(vip, interfaces) }));
      const isOn = places.every(({ place }) => place?.up === true);
      const watched = this.#watched.get(id) ?? this.#watch(id, isOn);
      watched.isOn.see(isOn, isOn ? deadtime : 0);
      const isIn = !isOn || places.every(({ place }) => place?.carrier === true);
      const isHere = !isIn &&
        places.some(({ vip, place }) =>
          place !== undefined && heldOn(place, vip.address).length > 0
        );
      watched.isIn.see(isIn, isIn ? deadtime : isHere ? HOLDER_WAITS : 0);
    }
  }

  #watch(id: ResourceId, isOn: boolean): Watched {
    const watched = {
      isOn: new Lasting((value) => this.events.onSwitch(id, value), isOn),
      isIn: new Lasting((value) => this.events.onCable(id, value), null),
    };
    this.#watched.set(id, watched);
    return watched;
  }

  close(): void {
    for (const { isOn, isIn } of this.#watched.values()) {
      isOn.close();
      isIn.close();
    }
  }
}

/** A fact that is told once it has lasted. */
class Lasting {
  #seen: boolean | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param told what is known already. */
  constructor(private readonly tell: (value: boolean) => void, private told: boolean | null) {}

  see(value: boolean, wait: Millis): void {
    if (value === this.#seen) return;
    this.#seen = value;
    clearTimeout(this.#timer);
    if (wait === 0) return this.#settle(value);
    this.#timer = setTimeout(() => this.#settle(value), wait);
  }

  #settle(value: boolean): void {
    if (value === this.told) return;
    this.told = value;
    this.tell(value);
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}

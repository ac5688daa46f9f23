/**
 * Restores virtual IPs that another program, such as NetworkManager, has removed.
 *
 * Only an address that this process has seen on its interface, and has not stopped since, is
 * restored. The engine must agree immediately before the system call. Its refusal is final, because
 * the address may be on another node by the time that it would agree again. A monitor then reports
 * the missing address.
 */
import { type Instant, type Millis, type ResourceId, since } from "../../model/mod.ts";
import { bootNow } from "../host/clock.ts";
import type { Subject } from "../log/mass_events.ts";
import { type Interface, type Interfaces, readInterfaces } from "../net/interfaces.ts";
import { type VipAddress, vipAddress } from "./address.ts";
import { heldOn, nameOf, networkPrefix, newAddress, type VipParams } from "./params.ts";

/** The daemon's side of repairs. A process without a supervisor repairs nothing. */
export interface Supervisor {
  /** The engine's decision, which is valid only until the caller yields. */
  mayClaim(resource: ResourceId): boolean;
  deadtime(): Millis;
  /** An address is missing and will not be restored. */
  onLost(resource: ResourceId): void;
  log(text: string, subject: Subject): void;
}

/** The steps that a repair shares with a start. Each returns a problem, or an empty string. */
interface StartSteps {
  checkConflict(address: VipAddress): Promise<string>;
  announce(resource: ResourceId, vip: VipParams, address: VipAddress): string;
}

interface Tracked {
  readonly resource: ResourceId;
  /** Has the actual prefix and interface, because the subnet that selected them may be gone. */
  readonly vip: VipParams & { readonly interface: string };
  readonly isSecondary: boolean;
  repairedAt: readonly Instant[];
}

interface Repair {
  readonly began: Instant;
  readonly done: PromiseWithResolvers<void>;
  conflictCheck: "due" | "running" | "passed";
}

const MAX_REPAIRS = 10;
const WINDOW: Millis = 60_000;

/**
 * If the host's own address is gone too, a repair waits this long for it. Otherwise the virtual IP
 * would become the primary address of the subnet, and the source of the host's connections.
 */
const PRIMARY_WAIT: Millis = 2000;

/** Repairs run for this long, and then leave the thread to the engine for as long. */
const SLICE: Millis = 10;

export class Repairs {
  supervisor: Supervisor | null = null;
  /** The number of restored addresses of each resource that has run in this process. */
  readonly counts = new Map<ResourceId, number>();
  readonly #tracked = new Map<string, Tracked>();
  readonly #pending = new Map<Tracked, Repair>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly steps: StartSteps) {}

  /** Records that the address is on this interface, or has just been added to it. */
  track(resource: ResourceId, wanted: VipParams, place: Interface): void {
    const key = keyOf(resource, wanted);
    const [held] = heldOn(place, wanted.address);
    const { prefix } = held ?? newAddress(wanted, place);
    const isSecondary = held?.isSecondary ??
      (wanted.version === 4 && networkPrefix(wanted, place) === prefix);
    const repairedAt = this.#tracked.get(key)?.repairedAt ?? [];
    this.forget(resource, wanted);
    const vip = { ...wanted, prefix, interface: place.name };
    this.#tracked.set(key, { resource, vip, isSecondary, repairedAt });
    this.counts.set(resource, this.counts.get(resource) ?? 0);
  }

  /** Must precede each intended removal. Cancels a pending repair. */
  forget(resource: ResourceId, vip: VipParams): void {
    const key = keyOf(resource, vip);
    const tracked = this.#tracked.get(key);
    if (tracked !== undefined) this.#finish(tracked);
    this.#tracked.delete(key);
  }

  /** Begins to repair all missing addresses. */
  review(interfaces: Interfaces): void {
    for (const tracked of this.#tracked.values()) void this.#begin(tracked, interfaces);
  }

  /** Begins to repair one address if it is missing. Returns the end of the attempt, or null. */
  repair(resource: ResourceId, vip: VipParams, interfaces: Interfaces): Promise<void> | null {
    const tracked = this.#tracked.get(keyOf(resource, vip));
    return tracked === undefined ? null : this.#begin(tracked, interfaces);
  }

  #begin(tracked: Tracked, interfaces: Interfaces): Promise<void> | null {
    const { vip } = tracked;
    const place = interfaces.get(vip.interface);
    if (this.supervisor === null || (place && heldOn(place, vip.address).length > 0)) return null;
    const repair: Repair = this.#pending.get(tracked) ?? {
      began: bootNow(),
      done: Promise.withResolvers(),
      conflictCheck: vip.conflict === "refuse" ? "due" : "passed",
    };
    this.#pending.set(tracked, repair);
    this.#timer ??= setTimeout(() => this.#work(), 0);
    return repair.done.promise;
  }

  #work(): void {
    const began = bootNow();
    for (const [tracked, repair] of [...this.#pending]) {
      // A repair that has to wait moves to the end of the queue.
      if (!this.#pending.delete(tracked)) continue;
      this.#pending.set(tracked, repair);
      this.#advance(tracked, repair);
      if (since(began, bootNow()) > SLICE) break;
    }
    this.#timer = this.#pending.size > 0 ? setTimeout(() => this.#work(), SLICE) : undefined;
  }

  #advance(tracked: Tracked, repair: Repair): void {
    const { supervisor } = this;
    const { resource, vip } = tracked;
    const interfaces = readInterfaces();
    if (!interfaces.ok) return this.#giveUp(tracked, interfaces.problem.text);
    const place = interfaces.value.get(vip.interface);
    if (!place?.up) return this.#giveUp(tracked, "the interface is down or missing");
    const address = vipAddress(vip, place, interfaces.value);
    if (supervisor === null || address.held.length > 0) return this.#finish(tracked);
    const now = bootNow();
    const recent = tracked.repairedAt.filter((at) => since(at, now) < WINDOW);
    if (recent.length >= MAX_REPAIRS) {
      return this.#giveUp(tracked, `it was already restored ${MAX_REPAIRS} times within a minute`);
    }
    const awaitsPrimary = tracked.isSecondary && networkPrefix(vip, place) === null &&
      since(repair.began, now) < Math.min(PRIMARY_WAIT, supervisor.deadtime() / 2);
    if (!supervisor.mayClaim(resource)) {
      return this.#giveUp(
        tracked,
        "the resource is unmanaged or changing state, or this node may no longer run it",
      );
    }
    if (awaitsPrimary || repair.conflictCheck === "running") return;
    if (repair.conflictCheck === "due") return void this.#checkConflict(tracked, repair, address);
    const added = address.adding.make();
    if (!added.ok && added.problem.name !== "EEXIST") {
      return this.#giveUp(tracked, added.problem.text);
    }
    const problem = this.steps.announce(resource, vip, address);
    tracked.repairedAt = [...recent, now];
    this.counts.set(resource, (this.counts.get(resource) ?? 0) + 1);
    supervisor.log(`Virtual IP restored: ${describeRemoval(tracked)}${problem && `. ${problem}`}`, {
      topic: "Virtual IP restored",
      resource,
    });
    this.#finish(tracked);
  }

  async #checkConflict(tracked: Tracked, repair: Repair, address: VipAddress): Promise<void> {
    repair.conflictCheck = "running";
    const problem = await this.steps.checkConflict(address);
    if (problem === "") repair.conflictCheck = "passed";
    else if (this.#pending.get(tracked) === repair) this.#giveUp(tracked, problem);
  }

  #giveUp(tracked: Tracked, why: string): void {
    this.forget(tracked.resource, tracked.vip);
    this.supervisor?.log(`Virtual IP not restored: ${describeRemoval(tracked)}; ${why}`, {
      topic: `Virtual IP not restored (${why})`,
      resource: tracked.resource,
    });
    this.supervisor?.onLost(tracked.resource);
  }

  #finish(tracked: Tracked): void {
    this.#pending.get(tracked)?.done.resolve();
    this.#pending.delete(tracked);
  }
}

const keyOf = (resource: ResourceId, { address }: VipParams): string => `${resource} ${address}`;

const describeRemoval = ({ resource, vip }: Tracked): string =>
  `${nameOf(vip)} (${resource}) was removed from ${vip.interface} outside hb`;

/**
 * Tracks what occupies each node while the services take their turns.
 *
 * A running service that has not had its turn keeps its share, unless a service with a higher
 * priority or an administrator's move needs it. The turns therefore need not depend on the state,
 * which would let two services displace each other forever.
 */
import { INFINITY } from "../../model/mod.ts";
import type { Host } from "./problem.ts";
import { type Cluster, type Copy, isSticky, type Service } from "./terms.ts";

export class Capacity {
  /** The copies on each node: true if chosen, and false if they only hold a share so far. */
  readonly #residents: ReadonlyMap<Host, Map<Copy, boolean>>;
  readonly #chosen = new Map<Host, number>();
  readonly #strategy: Cluster["problem"]["policy"]["placementStrategy"];

  constructor(
    { problem, services }: Cluster,
    private readonly priorities: ReadonlyMap<Service, number>,
    stays: (copy: Copy) => boolean,
  ) {
    this.#strategy = problem.policy.placementStrategy;
    this.#residents = new Map(problem.hosts.map((host) => [host, new Map()]));
    for (const { copies, roleOf, member } of services) {
      for (const copy of roleOf ? [] : copies) {
        const isHere = (this.matters ? copy.isUp : isSticky(copy)) ||
          member.lastNode === copy.host.name;
        if (stays(copy) || (isHere && !copy.banned)) this.#on(copy.host).set(copy, stays(copy));
      }
    }
  }

  get matters(): boolean {
    return this.#strategy !== "default";
  }

  #on(host: Host): Map<Copy, boolean> {
    return this.#residents.get(host) as Map<Copy, boolean>;
  }

  /** Begins the turn of a service, whose shares are then open again. */
  release({ copies }: Service): void {
    for (const copy of copies) this.#on(copy.host).delete(copy);
  }

  take(copy: Copy): void {
    if (copy.service.roleOf !== null) return;
    this.#on(copy.host).set(copy, true);
    this.#chosen.set(copy.host, (this.#chosen.get(copy.host) ?? 0) + 1);
  }

  /** How many of `company` fit on the node of `copy`, in their order. */
  fitting(copy: Copy, company: readonly Copy[], isMove: boolean): number {
    const priority = this.priorities.get(copy.service) ?? 0;
    const own = new Set(company);
    const free = this.#freeOn(copy.host, (other, isChosen) =>
      !own.has(other) && (isChosen ||
        (!copy.isUp && !isMove && (this.priorities.get(other.service) ?? 0) >= priority)));
    const misfit = company.findIndex(({ service: { member } }) =>
      member.utilization.entries().some(([name, need]) => {
        free.set(name, (free.get(name) ?? 0) - need);
        return need > 0 && (free.get(name) as number) < 0;
      })
    );
    return misfit < 0 ? company.length : misfit;
  }

  /** True if the copy fits only if another leaves. */
  crowds({ isUp, host, service }: Copy): boolean {
    if (isUp || !this.matters || service.roleOf !== null) return false;
    const free = this.#freeOn(host, (other) => other.service !== service);
    return service.member.utilization.entries().some(([name, need]) =>
      need > (free.get(name) ?? 0)
    );
  }

  /** The cost of the node. A running service yields only to those that have had their turn. */
  loadOn(host: Host, isRunning: boolean): number {
    if (this.#strategy === "minimal") return 0;
    const counts = (_: Copy, isChosen: boolean): boolean => isChosen || !isRunning;
    const count = isRunning ? this.#chosen.get(host) ?? 0 : this.#on(host).size;
    if (this.#strategy !== "balanced") return count;
    return this.#freeOn(host, counts).values().reduce(
      (sum, free) => sum - free,
      count / INFINITY,
    );
  }

  #freeOn(host: Host, counts: (copy: Copy, isChosen: boolean) => boolean): Map<string, number> {
    const free = new Map(host.capacity);
    for (const [copy, isChosen] of this.#on(host)) {
      if (!counts(copy, isChosen)) continue;
      for (const [name, need] of copy.service.member.utilization) {
        free.set(name, (free.get(name) ?? 0) - need);
      }
    }
    return free;
  }
}

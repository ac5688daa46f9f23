/**
 * Checks that no resource runs on too many hosts, and that resources start in the required order.
 * The checks use what really runs on the simulated hosts, not what the daemons report.
 */
import {
  resourceIdWithoutInstanceNumber,
  resourceInstancesOf,
} from "../../../src/engine/executor/mod.ts";
import type { NodeName, OrderConstraint, ResourceId, Unit } from "../../../src/model/mod.ts";
import { membersAllowedToOverlapInMove, unitsOf } from "../../../src/model/mod.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";
import { Violation } from "./violation.ts";

interface Limit {
  readonly id: ResourceId;
  /** The maximum number of hosts that may run the resource at the same time, in any role. */
  readonly hosts: number;
  readonly promoted: number;
}

export class ExclusionChecker {
  readonly #limits: readonly Limit[];
  readonly #nodeMax: ReadonlyMap<ResourceId, number>;

  constructor(private readonly context: RunContext) {
    const instances = resourceInstancesOf(context.config);
    const overlapping = new Set(
      unitsOf(context.config).flatMap((unit) => membersAllowedToOverlapInMove(unit, context.config))
        .map(({ id }) => id),
    );
    this.#limits = instances.map(([{ id }, clone]) => ({
      id,
      hosts: overlapping.has(id) ? 2 : clone === null || clone.unique ? 1 : clone.max,
      promoted: clone?.promoted?.max ?? 0,
    }));
    this.#nodeMax = new Map(
      instances.flatMap(([{ id }, clone]) =>
        clone?.unique ? [[resourceIdWithoutInstanceNumber(id), clone.nodeMax] as const] : []
      ),
    );
  }

  check(): void {
    for (const { id, hosts, promoted } of this.#limits) {
      const running = this.#where((name) => this.#runsOn(name, id));
      if (running.length > hosts) throw new Violation(`${id} runs on ${running.join(" and ")}`);
      const high = this.#where((name) =>
        this.#runsOn(name, id) && this.#host(name).promoted.has(id)
      );
      if (high.length > promoted) throw new Violation(`${id} is promoted on ${high.join(" and ")}`);
    }
    for (const [base, limit] of this.#nodeMax) {
      const crowded = this.#where((name) =>
        [...this.#host(name).running].filter((id) => resourceIdWithoutInstanceNumber(id) === base)
          .length > limit
      );
      if (crowded.length > 0) {
        throw new Violation(`too many instances of ${base} run on ${crowded}`);
      }
    }
  }

  /**
   * Throws if a resource starts although it already runs on the maximum number of hosts. This also
   * applies to a live migration, in which the resource leaves the source host first.
   */
  atStart(id: ResourceId, at: NodeName): void {
    const limit = this.#limits.find((each) => each.id === id)?.hosts ?? Infinity;
    const others = this.#where((name) => name !== at && this.#runsOn(name, id));
    if (others.length < limit) return;
    throw new Violation(`${id} is started on ${at} and still runs on ${others.join(" and ")}`);
  }

  /**
   * Returns true if the resource runs on the host. Returns false if its agent falsely reported a
   * successful stop, even though it still runs.
   */
  #runsOn(name: NodeName, id: ResourceId): boolean {
    const { running, misreported } = this.#host(name);
    return running.has(id) && !misreported.has(id);
  }

  #host(name: NodeName) {
    return this.context.cluster.host(name);
  }

  #where(holds: (name: NodeName) => boolean): readonly NodeName[] {
    return [...this.context.cluster.hosts.keys()].filter(holds);
  }
}

/**
 * Checks that resource starts obey the mandatory order constraints. It uses the real state of the
 * simulated hosts.
 */
export class StartOrderChecker {
  readonly #orders: readonly Watched[];

  constructor(private readonly context: RunContext) {
    const units = unitsOf(context.config);
    const named = (name: string) => units.find((unit) => unit.name as string === name);
    this.#orders = context.config.orders.flatMap((order) => {
      const [first, then] = [named(order.first), named(order.then)];
      const { kind, firstAction, thenAction } = order;
      const plain = kind === "mandatory" && thenAction === "start" &&
        (firstAction === "start" || firstAction === "promote");
      return plain && first !== undefined && then !== undefined
        ? [{ order, first, then, upAt: -Infinity }]
        : [];
    });
  }

  afterStep(): void {
    for (const watched of this.#orders) {
      if (this.#isUp(watched)) watched.upAt = this.context.cluster.now;
    }
  }

  /**
   * Returns true if the resource, group or clone is unmanaged, or the cluster is in maintenance
   * mode. The order check then treats it as started.
   */
  #isUnmanaged({ name, clone, members }: Unit): boolean {
    const names = [name, clone?.of, ...members.map(({ id }) => id)];
    return [...this.context.cluster.daemons.values()].some(({ node }) => {
      const overrides = node.lastPlan?.input.wishes;
      return overrides !== undefined &&
        (overrides.maintenance !== null ||
          names.some((one) => overrides.managed[one ?? ""] === false));
    });
  }

  /**
   * Throws if a resource starts in violation of an order constraint. The resource that must start
   * first has to be down for more than 3 × `deadtime`. A shorter outage is tolerated, because the
   * DC may not know of it yet.
   */
  atStart(id: ResourceId, name: NodeName): void {
    const { cluster, config } = this.context;
    this.afterStep();
    for (const { order, then, first, upAt } of this.#orders) {
      if (!then.members.some((member) => member.id === resourceIdWithoutInstanceNumber(id))) {
        continue;
      }
      if (cluster.now - upAt <= 3 * config.deadtime || this.#isUnmanaged(first)) continue;
      throw new Violation(
        `${id} starts on ${name}, but ${first.name} (${order.id}) was last up at ${upAt}`,
      );
    }
  }

  #isUp({ order, first }: Watched): boolean {
    return this.context.cluster.names.some((name) => {
      const { running, promoted } = this.context.cluster.host(name);
      const up = order.firstAction === "promote" ? promoted : running;
      return first.members.every(({ id }) =>
        up.has(id) || [...up].some((instance) => resourceIdWithoutInstanceNumber(instance) === id)
      );
    });
  }
}

interface Watched {
  readonly order: OrderConstraint;
  readonly first: Unit;
  readonly then: Unit;
  upAt: number;
}

/**
 * Delays the shutdown of a primary's node while the guard would postpone its standby.
 *
 * A replica cannot catch up without its primary, so the clone would have no primary until this node
 * returns. The node remains an ordinary member meanwhile, so an older DC needs no rule for it.
 */
import { getOrInsertComputed, type Guard } from "../../base/mod.ts";
import {
  type ClusterNodeState,
  type ClusterState,
  type Event,
  findOutdatedReplica,
  type Instant,
  instantAfter,
  isWitness,
  mariadbGroupOf,
  type Millis,
  NEVER,
  type NodeName,
  REJOIN_RUNNING,
  rejoinAttributeName,
  type Unit,
} from "../../model/mod.ts";
import type { Executor } from "../executor/mod.ts";
import type { ActiveConfigWithRuntimeState as View } from "../reconfiguration/mod.ts";
import { setNodeStandby } from "../settings/mod.ts";
import type { Coordination } from "./coordination.ts";
import type { Lifecycle } from "./lifecycle.ts";
import type { Replicas } from "./replicas/replicas.ts";
import { CatchUp } from "./requests/catch_up.ts";
import { advance, judge, type Verdict } from "./requests/guard.ts";

/** Leaves most of hb.service's TimeoutStopSec to the resources. */
export const MAX_SHUTDOWN_DELAY: Millis = 120_000;
const POLL: Millis = 500;

interface Parts {
  readonly self: NodeName;
  readonly executor: Executor;
  readonly guard: Guard;
  readonly lifecycle: Lifecycle;
  readonly replicas: Replicas;
}

export class ShutdownDelay {
  deadline: Instant = NEVER;
  #endsAt: Instant = NEVER;
  #stages: Generator<void, Verdict> | null = null;
  #waitsFor: string | null = null;
  readonly #catchUps = new Map<string, CatchUp>();

  constructor(
    private readonly parts: Parts,
    private readonly coordination: Coordination,
    private readonly viewAt: (now: Instant) => View,
  ) {}

  begin(now: Instant): readonly Event[] {
    if (this.#endsAt !== NEVER) return [];
    this.#endsAt = instantAfter(now, MAX_SHUTDOWN_DELAY);
    this.deadline = now;
    return this.settle(now);
  }

  settle(now: Instant): readonly Event[] {
    if (now < this.deadline) return [];
    const view = this.viewAt(now);
    const stages = this.#stages ?? this.#judge(view, now);
    const verdict = this.parts.guard.run("the shutdown delay", () => advance(stages, view.config));
    this.#stages = verdict === null ? stages : null;
    this.deadline = instantAfter(now, verdict === null ? 1 : POLL);
    if (verdict === null) return [];
    const why = verdict?.waitsFor;
    if (why === undefined) return this.#leave();
    if (now >= this.#endsAt) return [{ kind: "shutdownDelayExpired", why }, ...this.#leave()];
    if (why === this.#waitsFor) return [];
    this.#waitsFor = why;
    return [{ kind: "shutdownDelayed", why, limit: MAX_SHUTDOWN_DELAY }];
  }

  #leave(): readonly Event[] {
    this.deadline = NEVER;
    return this.parts.lifecycle.leave();
  }

  *#judge(view: View, now: Instant): Generator<void, Verdict> {
    const { self, executor, lifecycle } = this.parts;
    const promoted = view.units.filter(({ name, members }) =>
      members.some(({ id }) => executor.reportOf(id, now)?.promoted) ||
      mariadbGroupOf(view.config, name)?.addresses
        .some((id) => executor.reportOf(id, now)?.state === "started")
    );
    if (promoted.length === 0 || lifecycle.phase !== "ready") return {};
    const standby = { ...view, settings: setNodeStandby(view.settings, self, true, self, 0) };
    const before = this.coordination.clusterState(view, now);
    const planned = this.coordination.clusterState(standby, now);
    // A shutdown cannot be refused, so it also waits for a successor that is only a last resort.
    const after = { ...planned, nodes: planned.nodes.map(({ differences: _, ...node }) => node) };
    const request = { kind: "standby", node: self, on: true } as const;
    for (const unit of promoted) {
      const candidates = after.nodes.filter(({ name, standing }) =>
        (standing === "online" || standing === "joining") && !isWitness(view.config, name) &&
        !after.hinderedReplicas?.some(({ node, resource }) =>
          node === name && unit.members.some(({ id }) => id === resource)
        )
      );
      if (candidates.length === 0) continue;
      const verdict = yield* judge(request, standby, before, after, { units: [unit] });
      if (verdict.waitsFor !== undefined) return verdict;
      // A demotion waits for its replica, but the address of MariaDB would be down meanwhile.
      const moves = verdict.switchovers?.filter(({ check }) => check !== undefined) ?? [];
      const waitsFor = moves.length > 0 && getOrInsertComputed(
        this.#catchUps,
        unit.name,
        () => new CatchUp(this.parts.replicas, moves, now),
      ).awaited(now);
      if (waitsFor) return { waitsFor };
      const next = verdict.problem && candidates.find((node) => this.#rejoins(unit, node, before));
      if (next) return { waitsFor: `${unit.name} is still rejoining on ${next.name}` };
    }
    return {};
  }

  /** The guard sees only a failed or banned instance while `auto_rejoin` repairs a former primary. */
  #rejoins(unit: Unit, { name, attributes }: ClusterNodeState, state: ClusterState): boolean {
    const isAllowed = unit.clone?.meta.autoRejoin === true &&
      findOutdatedReplica(state, unit.name, name)?.cause !== "diverged";
    return isAllowed && unit.members.some(({ id }) => {
      const progress = attributes[rejoinAttributeName(id)];
      return progress === undefined
        ? this.parts.replicas.factsOn(name)?.[id]?.isLocked
        : progress === REJOIN_RUNNING;
    });
  }
}

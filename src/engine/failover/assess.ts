/**
 * Predicts whether the cluster could fail over now.
 *
 * The prediction runs the real planner. A separate checklist (online, not banned, below the
 * migration threshold) would miss constraints, promotion scores and the quorum policy. For each
 * active node:
 *
 * 1. Compute the plan for the loss of that node. Each resource that is started or promoted now must
 *    have the same role afterwards, on any node.
 * 2. If a resource would lose its role, repeat the computation as if all other nodes were healthy.
 *    If it still loses its role, the configuration ties it to that node, and hb does not warn.
 *
 * Both plans assume that the node is known to be off. `missing_proof.ts` checks that assumption.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import {
  backingsOf,
  type ClusterDecisionReason,
  type ClusterNodeState,
  type ClusterState,
  colocationClosureOf,
  isWitness,
  type NodeName,
  type ResourceId,
  type Unit,
  type UnitName,
} from "../../model/mod.ts";
import {
  isDispensable,
  type PlacementDecision,
  type PredictedPlanAndOutcome,
  projectInStages,
  providersOf,
  type RunningService,
  servicesIn,
  takeoverFlawsOf,
} from "../scheduler/mod.ts";
import {
  explainFlaw,
  explainImpossibleFailover,
  explainNoQuorumAfterNodeLoss,
  explainOutdatedReplica,
  explainWhyNodeIsNotChosen,
  explainWhyUnitMustNotRunOnNode,
} from "./obstacles.ts";
import {
  clusterStateAfterNodeLoss,
  healthyClusterAfterNodeLoss,
  withRolesHandedOver,
} from "./hypothetical_states.ts";
import { withMissingProof } from "./missing_proof.ts";
import type { FailoverObstacle, FailoverReadinessView, UnitFailoverPrediction } from "./view.ts";
import {
  type FailoverInput,
  nodeAttributesIfHealthy,
  resourcesExcludedFromNode,
} from "../node/mod.ts";

/**
 * Computes whether each running resource could fail over. The generator yields between planning
 * stages, so that the caller can do other work.
 */
export function* assessFailoverReadiness(
  input: FailoverInput,
): Generator<void, FailoverReadinessView> {
  const services = servicesIn(input.view.units, input.cluster);
  const active = new Set(services.flatMap((one) => providersOf(one, input.cluster)));
  const units: UnitFailoverPrediction[] = [];
  for (const node of input.cluster.nodes) {
    // hb does not manage the resources of a node in maintenance.
    if (node.standing === "maintenance" || !active.has(node.name)) continue;
    const predictions = yield* assessLoss(node.name, services, input);
    units.push(...withMissingProof(node.name, predictions, input));
    yield;
  }
  return { units };
}

function* assessLoss(
  lost: NodeName,
  services: readonly RunningService[],
  input: FailoverInput,
): Generator<void, readonly UnitFailoverPrediction[]> {
  const hypothetical = clusterStateAfterNodeLoss(lost, input);
  const unaided = yield* project(hypothetical, services);
  const waiting = new Set(missingIn(unaided.outcome, services).map(({ unit }) => unit));
  const handedOver = waiting.size === 0 ? null : withRolesHandedOver(lost, hypothetical);
  const actual = handedOver === null ? unaided : yield* project(handedOver, services);
  const missing = new Set(missingIn(actual.outcome, services));
  const healthy = missing.size === 0
    ? actual
    : yield* project(healthyClusterAfterNodeLoss(lost, input), [...missing]);
  const pinned = new Set(missingIn(healthy.outcome, [...missing]));
  yield;
  const loss = new Loss(lost, input, actual);
  const affected = services.filter((one) =>
    missing.has(one) || providersOf(one, hypothetical).length === 0
  );
  const failing = [...missing.difference(pinned)];
  const stranded = loss.explain(
    new Set(failing.filter((one) => !isDispensable(one)).map(({ unit }) => unit)),
  );
  return [...Map.groupBy(affected, ({ unit }) => unit)].map(
    ([unit, own]): UnitFailoverPrediction => {
      const entry = { unit: unit.name, from: lost };
      const obstacles = stranded.get(unit);
      if (obstacles !== undefined) return { ...entry, to: null, state: "impossible", obstacles };
      const moved = own.find((one) => !missing.has(one));
      const to = moved &&
        input.cluster.nodes.find(({ name }) => name === providersOf(moved, actual.outcome)[0]);
      return to === undefined ? { ...entry, to: null, state: "pinned", obstacles: [] } : {
        ...entry,
        to: to.name,
        state: failing.some((one) => one.unit === unit) ||
            explainFlaw(unit, to, input.cluster, actual.outcome) !== null
          ? "unready"
          : stateOf(unit, to, input.cluster, handedOver !== null && waiting.has(unit)),
        obstacles: loss.nodeObstacles(unit),
      };
    },
  );
}

const missingIn = (
  state: ClusterState,
  services: readonly RunningService[],
): readonly RunningService[] => services.filter((one) => providersOf(one, state).length === 0);

const project = (
  state: ClusterState,
  services: readonly RunningService[],
): Generator<void, PredictedPlanAndOutcome> =>
  projectInStages(state, (outcome) => missingIn(outcome, services).length === 0);

function stateOf(
  unit: Unit,
  node: ClusterNodeState,
  cluster: ClusterState,
  needsRole: boolean,
): "ready" | "unverified" {
  const { readiness } = node;
  const isVerified = !needsRole && readiness?.state === "current" &&
    takeoverFlawsOf(unit, node, cluster).length === 0 &&
    unit.members.every(({ id }) =>
      readiness.inconclusive[id] === undefined && node.resources?.[id]?.retry?.cause !== "check"
    );
  return isVerified ? "ready" : "unverified";
}

/**
 * Analyzes the simulated failure of one node. It finds the reasons that would prevent each
 * resource, group or clone from failing over.
 */
class Loss {
  readonly #placements: ReadonlyMap<UnitName, PlacementDecision>;
  readonly #excluded = new Map<NodeName, ReadonlySet<ResourceId>>();

  constructor(
    private readonly lost: NodeName,
    private readonly input: FailoverInput,
    private readonly plan: PredictedPlanAndOutcome,
  ) {
    this.#placements = new Map(plan.transition.placements.map((one) => [one.unit, one]));
  }

  nodeObstacles(unit: Unit): readonly FailoverObstacle[] {
    return this.#standbys(unit).flatMap((node) => this.#obstacleOn(node, unit) ?? []);
  }

  /**
   * Returns the reasons why each resource, group or clone in `stranded` cannot fail over. An entry
   * may be blocked only by constraints. If it is colocated with another entry that has its own
   * obstacles, it gets that entry's reasons.
   */
  explain(stranded: ReadonlySet<Unit>): ReadonlyMap<Unit, readonly FailoverObstacle[]> {
    const obstacles = new Map([...stranded].map((unit) => [unit, this.#whyImpossible(unit)]));
    const dependents = new Set([...stranded].filter((unit) => this.#isOnlyConstrained(unit)));
    for (const cause of stranded.difference(dependents)) {
      if (dependents.size === 0) break;
      const tied = colocationClosureOf(this.input.cluster.config, [cause.name]);
      for (const unit of [...dependents].filter(({ name }) => tied.has(name))) {
        obstacles.set(unit, obstacles.get(cause) ?? []);
        dependents.delete(unit);
      }
    }
    return obstacles;
  }

  #isOnlyConstrained(unit: Unit): boolean {
    return this.#standbys(unit).every((node) =>
      this.#obstacleOn(node, unit) === null &&
      (this.#objectionTo(node, unit)?.kind === "constraint" || this.#lacksService(node, unit))
    );
  }

  #lacksService({ name }: ClusterNodeState, unit: Unit): boolean {
    const { config, nodes } = this.plan.outcome;
    const resources = nodes.find((one) => one.name === name)?.resources;
    return unit.clone === null && backingsOf(unit.name, config)
      .some(({ id, role }) => role !== "neighbor" && resources?.[id]?.state !== "started");
  }

  #whyImpossible(unit: Unit): readonly FailoverObstacle[] {
    const { lost, input, plan: { outcome, transition } } = this;
    if (!outcome.quorum && outcome.config.noQuorum !== "ignore") {
      return [explainNoQuorumAfterNodeLoss(lost, input), ...this.nodeObstacles(unit)];
    }
    const standbys = this.#standbys(unit);
    const obstacles = standbys.flatMap((node) =>
      this.#obstacleOn(node, unit) ??
        explainWhyNodeIsNotChosen(unit, node, this.#objectionTo(node, unit), lost) ??
        []
    );
    if (obstacles.length > 0 && obstacles.length === standbys.length) return obstacles;
    const blocked = transition.blocked.find((one) => one.unit === unit.name);
    return [explainImpossibleFailover(lost, blocked?.reason), ...obstacles];
  }

  #obstacleOn(node: ClusterNodeState, unit: Unit): FailoverObstacle | null {
    const { bans = [] } = this.input.cluster;
    return explainWhyUnitMustNotRunOnNode(unit, node, this.#objectionTo(node, unit), bans) ??
      explainOutdatedReplica(unit, node, this.input.cluster) ??
      explainFlaw(unit, node, this.input.cluster, this.plan.outcome);
  }

  #objectionTo({ name, departure }: ClusterNodeState, unit: Unit): ClusterDecisionReason | null {
    // If hb knows only that the node's heartbeats have stopped, report it as unreachable, not as
    // offline. The node may still be running behind a network partition.
    if (departure?.evidence === "assumed" || departure?.evidence === "leaseExpired") {
      return { kind: "standing", node: name, standing: "silent" };
    }
    return this.#placements.get(unit.name)?.candidates.find(({ node }) => node === name)?.against ??
      null;
  }

  /**
   * Returns the nodes on which the configuration allows the resource, group or clone to run. The
   * node whose failure is simulated is excluded.
   */
  #standbys({ members }: Unit): readonly ClusterNodeState[] {
    const { lost, input } = this;
    const { config, nodes, now } = input.cluster;
    return nodes.filter(({ name }) => {
      if (name === lost || isWitness(config, name)) return false;
      const excluded = getOrInsertComputed(this.#excluded, name, () => {
        const attributes = nodeAttributesIfHealthy(name, lost, input);
        return resourcesExcludedFromNode(
          { name, attributes },
          { ...input.view, settings: {} },
          now,
        );
      });
      return members.some(({ id }) => !excluded.has(id));
    });
  }
}

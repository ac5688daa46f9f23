/**
 * Predicts where the services will run. The guard of a command and the failover forecast both read
 * this, so that the status never promises what a command would refuse.
 */
import {
  backingsOf,
  type ClusterNodeState,
  type ClusterState,
  isMember,
  type NodeName,
  type ResourceId,
  servingMembers,
  type Unit,
} from "../../../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { configuredInstancesOf } from "../input/configured_input.ts";
import { type PredictedPlanAndOutcome, predictPlanOutcomeInStages } from "./projection.ts";

/** A resource that runs on at least one node. If it has a primary, only that role counts. */
export interface RunningService {
  readonly unit: Unit;
  readonly id: ResourceId;
  readonly promoted: boolean;
  /** The stateless services that now run beside it. An address without them serves no site. */
  readonly needs: readonly ResourceId[];
}

export function servicesIn(units: readonly Unit[], state: ClusterState): readonly RunningService[] {
  const instances = Map.groupBy(
    configuredInstancesOf(state.config).map(({ resource }) => resource.id),
    resourceIdWithoutInstanceNumber,
  );
  return units.flatMap((unit) => {
    const ids = unit.members.flatMap(({ id }) => instances.get(id) ?? []);
    const bound = unit.clone !== null
      ? []
      : backingsOf(unit.name, state.config).filter(({ role }) => role !== "neighbor");
    const inRole = (promoted: boolean): readonly RunningService[] =>
      ids.flatMap((id) => {
        const node = state.nodes.find((one) => provides(one, { id, promoted, needs: [] }));
        const needs = bound.map((one) => one.id).filter((one) => isStarted(node, one));
        return node === undefined ? [] : { unit, id, promoted, needs };
      });
    const primaries = unit.clone?.meta.promotable ? inRole(true) : [];
    return primaries.length > 0 ? primaries : inRole(false);
  });
}

/** True for a timer without which its group still serves. */
export const isDispensable = ({ unit, id }: Pick<RunningService, "unit" | "id">): boolean =>
  unit.clone === null && !servingMembers(unit.members, () => false).some((one) => one.id === id);

const isStarted = (node: ClusterNodeState | undefined, id: ResourceId): boolean =>
  node?.resources?.[id]?.state === "started";

const provides = (
  node: ClusterNodeState,
  { id, promoted, needs }: Omit<RunningService, "unit">,
): boolean =>
  isMember(node) && isStarted(node, id) && (!promoted || node.resources?.[id]?.promoted === true) &&
  needs.every((one) => isStarted(node, one));

export const providersOf = (
  service: RunningService,
  { nodes }: ClusterState,
): readonly NodeName[] => nodes.filter((node) => provides(node, service)).map(({ name }) => name);

/** Some starts and promotions are planned only after their prerequisites have finished. */
const MAX_PLANS = 4;

/** Returns the last of the DC's next plans, and the state after they have succeeded. */
export function* projectInStages(
  state: ClusterState,
  isEnough = (_outcome: ClusterState): boolean => false,
): Generator<void, PredictedPlanAndOutcome> {
  let projection = yield* predictPlanOutcomeInStages(state);
  for (let plans = 1; plans < MAX_PLANS; plans++) {
    if (projection.transition.actions.length === 0 || isEnough(projection.outcome)) break;
    yield;
    projection = yield* predictPlanOutcomeInStages(projection.outcome);
  }
  return projection;
}

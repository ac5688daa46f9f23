/** Predicts which other resources a stop takes down. */
import {
  type ClusterState,
  partsSelectedBy,
  stripInstanceSuffix,
  unitsOf,
} from "../../model/mod.ts";
import { finished, projectInStages, providersOf, servicesIn } from "../../engine/scheduler/mod.ts";
import type { ResourceOperand } from "../target.ts";

export function findDependents(
  { name, resources }: ResourceOperand,
  state: ClusterState,
): readonly string[] {
  const { wishes } = state;
  const targetRoles = { ...wishes.targetRoles };
  for (const part of partsSelectedBy(state.config, name)) targetRoles[part.name] = "stopped";
  const [without, after] = [state, { ...state, wishes: { ...wishes, targetRoles } }]
    .map((one) => finished(projectInStages(one)).outcome) as [ClusterState, ClusterState];
  const lost = servicesIn(unitsOf(state.config), state).filter((one) =>
    providersOf(one, without).length > 0 && providersOf(one, after).length === 0
  );
  const own = new Set(resources.map(({ id }) => stripInstanceSuffix(id)));
  return [...new Set(lost.map(({ id }) => stripInstanceSuffix(id))).difference(own)];
}

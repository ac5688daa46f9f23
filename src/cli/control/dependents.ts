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
  const own = new Set(resources.map(({ id }) => stripInstanceSuffix(id)));
  const after = outcomeOf({ ...state, wishes: { ...wishes, targetRoles } });
  // An address keeps running without the application beside it.
  const services = servicesIn(unitsOf(state.config), state).map((one) => ({ ...one, needs: [] }));
  const lost = services.filter((one) =>
    !own.has(stripInstanceSuffix(one.id)) && providersOf(one, after).length === 0
  );
  if (lost.length === 0) return [];
  // Some may be about to stop anyway.
  const without = outcomeOf(state);
  const dependents = lost.filter((one) => providersOf(one, without).length > 0);
  return [...new Set(dependents.map(({ id }) => stripInstanceSuffix(id)))];
}

const outcomeOf = (state: ClusterState): ClusterState => finished(projectInStages(state)).outcome;

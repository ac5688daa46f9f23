/** A simulation: the schedule for a cluster, in the terms of the output. */
import {
  forecastPlan,
  type Schedule,
  type ScheduleInput,
  solve,
} from "../../engine/scheduler/mod.ts";
import { type Action, actionsOf } from "./actions.ts";
import { sceneOf } from "./cluster_scene.ts";
import { blockedTasks, plannedTasks, type Tasks } from "./effects.ts";
import { type Instance, instancesOf } from "./instances.ts";
import { type Hosts, hostsAfter } from "./outcome.ts";
import type { Scene } from "./scene.ts";

export interface Simulation {
  readonly scene: Scene;
  readonly schedule: Schedule;
  readonly instances: readonly Instance[];
  readonly planned: Tasks;
  readonly blocked: Tasks;
  readonly actions: readonly Action[];
  readonly before: Hosts;
  /** The nodes after every action has succeeded. */
  readonly after: Hosts;
}

export const simulatePacemakerCluster = (scene: Scene): Simulation =>
  simulationOf(scene, solve(scene.problem));

/** Simulates an hb cluster with the daemon's planner. */
export const simulateHbCluster = (input: ScheduleInput): Simulation =>
  simulationOf(sceneOf(input), forecastPlan(input).schedule);

function simulationOf(scene: Scene, schedule: Schedule): Simulation {
  const instances = instancesOf(schedule);
  const after = hostsAfter(schedule);
  return {
    scene,
    schedule,
    instances,
    planned: plannedTasks(schedule),
    blocked: blockedTasks(schedule),
    actions: actionsOf(scene, schedule, instances, after),
    before: new Map(schedule.problem.hosts.map((host) => [host.name, host])),
    after,
  };
}

const MAX_STEPS = 8;

/** Describes the ordering cycle that prevents the plan's execution. Null if there is none. */
export function describeOrderingCycle({ schedule: { cycle } }: Simulation): string | null {
  if (cycle.length === 0) return null;
  const steps = cycle.map(({ task, copy }) => `${task} ${copy.id} on ${copy.host.name}`);
  const shown = steps.length > MAX_STEPS ? [...steps.slice(0, MAX_STEPS), "…"] : steps;
  return "Cannot execute this transition: its actions form an ordering cycle " +
    `(${[...shown, steps[0]].join(" after ")}); check for an order constraint that contradicts ` +
    "a group or another order constraint";
}

/** The result of a simulation in machine-readable form. */
import {
  type GraphAction,
  type Primitive,
  primitivesOf,
  type SchedulerNode,
  type WorkingSet,
} from "../../engine/scheduler/mod.ts";
import { firstPlannedChangeOfResource } from "./change.ts";
import { countResourceInstances, schedulerNodeStateLabel } from "./rows.ts";
import type { SimulatedTransition } from "./simulation.ts";

export interface SimulationResultJson {
  readonly nodes: readonly {
    readonly name: string;
    readonly before: string;
    readonly after: string;
  }[];
  readonly resources: readonly ResourceDocument[];
  /** The plan's actions, in a valid execution order. */
  readonly actions: readonly ActionDocument[];
  /** Actions that are required but not runnable. */
  readonly blocked: readonly { readonly action: string; readonly because: string | null }[];
  readonly instances: {
    readonly total: number;
    readonly disabled: number;
    readonly blocked: number;
  };
}

interface ResourceDocument {
  readonly id: string;
  readonly before: PlaceDocument;
  readonly after: PlaceDocument;
  /** The planned change, such as `Move`. Null if the resource does not change. */
  readonly change: string | null;
  readonly because: string | null;
  /** The resource's score on each node, with the named contributions to it. */
  readonly scores: readonly {
    readonly node: string;
    readonly score: number;
    readonly parts: readonly { readonly name: string; readonly score: number }[];
  }[];
}

interface PlaceDocument {
  readonly role: string;
  readonly nodes: readonly string[];
}

interface ActionDocument {
  readonly id: number;
  readonly task: string;
  readonly key: string;
  readonly resource: string | null;
  readonly node: string | null;
  readonly interval: number;
  readonly pseudo: boolean;
  /** The IDs of the actions that must complete before this one. */
  readonly after: readonly number[];
  readonly because: string | null;
}

export function buildSimulationResultJson(
  { before, plan, order, after }: SimulatedTransition,
): SimulationResultJson {
  const { instances, disabled, blocked } = countResourceInstances(before);
  const earlier = new Map(primitives(before).map((one) => [one.id, one]));
  const later = new Map(primitives(after).map((one) => [one.id, one]));
  return {
    nodes: before.nodes.map((node, index) => ({
      name: node.name,
      before: schedulerNodeStateLabel(node),
      after: schedulerNodeStateLabel(after.nodes[index] as SchedulerNode),
    })),
    resources: primitives(plan).map((resource) => ({
      id: resource.id,
      before: placeOf(earlier.get(resource.id)),
      after: placeOf(later.get(resource.id)),
      ...firstPlannedChangeOfResource(resource),
      scores: scoresOf(resource, plan),
    })),
    actions: order.map(actionDocument),
    blocked: plan.actions.filter(isBlocked).map(({ key, reason }) => ({
      action: key,
      because: reason,
    })),
    instances: { total: instances, disabled, blocked },
  };
}

const primitives = (working: WorkingSet): readonly Primitive[] =>
  working.resources.flatMap(primitivesOf);

const placeOf = (resource: Primitive | undefined): PlaceDocument => ({
  role: resource?.role ?? "unknown",
  nodes: resource?.runningOn.map(({ name }) => name) ?? [],
});

function scoresOf(resource: Primitive, { nodes }: WorkingSet): ResourceDocument["scores"] {
  const { parts } = resource;
  if (parts === null) return [];
  return nodes.map(({ name, index }) => ({
    node: name,
    score: resource.allowed.scores[index] as number,
    parts: parts.filter(({ node }) => node === name).map(({ name, score }) => ({ name, score })),
  }));
}

function actionDocument(action: GraphAction): ActionDocument {
  const { id, task, key, resource, node, interval, pseudo, reason } = action;
  return {
    id,
    task: task === "stonith" ? action.meta.get("stonith_action") ?? task : task,
    key,
    resource: resource?.id ?? null,
    node: node?.name ?? null,
    interval,
    pseudo,
    after: action.before.filter(({ state }) => state === "inPlan").map((edge) => edge.action.id),
    because: reason,
  };
}

const isBlocked = ({ optional, runnable, pseudo, task }: GraphAction): boolean =>
  !optional && !runnable && !pseudo && task !== "monitor" && task !== "notify";

/**
 * Decides which stops of a virtual IP may drain (`model/drain.ts`), and keeps the stateless service
 * running meanwhile. The stop of the service is left out of the plan rather than delayed on its
 * node, so that the virtual IP can return immediately.
 */
import {
  type ClusterNodeState,
  DRAIN_MARK,
  drainOf,
  mayDrain,
  type ResourceConfig,
  type ResourceId,
  statelessClonesOf,
} from "../../../../model/mod.ts";
import type { PlannedAction, PlannedActionId } from "../../transition_plan.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export interface DrainActions {
  /** The actions, with a mark on each stop that may drain. */
  readonly marked: readonly PlannedAction[];
  /** The stops that must wait for a drain. */
  readonly held: readonly PlannedActionId[];
}

export function planDrains(
  actions: readonly PlannedAction[],
  { config, units, nodes }: ScheduleInput,
): DrainActions {
  const drains = new Set<PlannedAction>();
  const held: PlannedActionId[] = [];
  const stopOf = (resource: ResourceId, { name }: ClusterNodeState): PlannedAction | undefined =>
    actions.find((one) => one.kind === "stop" && one.resource === resource && one.node === name);
  const isMove = (stop: PlannedAction): boolean =>
    stop.because.kind !== "flaw" &&
    actions.some(({ kind, resource, node }) =>
      kind === "start" && resource === stop.resource && node !== stop.node
    );
  for (const { name, members } of units) {
    for (const vip of members.filter(mayDrain)) {
      const services = statelessClonesOf(config, name).map(({ of }) => of as ResourceId);
      for (const node of nodes.filter((one) => services.every((id) => isHealthy(id, one)))) {
        const stop = stopOf(vip.id, node);
        const begins = stop !== undefined && isHealthy(vip.id, node) && isMove(stop);
        if (begins) drains.add(stop);
        if (begins || mayBeDraining(vip, node)) {
          held.push(...services.flatMap((id) => stopOf(id, node)?.id ?? []));
        }
      }
    }
  }
  const mark = (one: PlannedAction): PlannedAction =>
    drains.has(one) ? { ...one, meta: { ...one.meta, [DRAIN_MARK]: "true" } } : one;
  return { marked: drains.size === 0 ? actions : actions.map(mark), held };
}

/** Clients of a failing service are better off with a reset, after which they reconnect. */
const isHealthy = (id: ResourceId, node: ClusterNodeState): boolean =>
  resourceStatusOn(node, { id }).state === "on" && node.resources?.[id]?.check?.state !== "failing";

/** A stop that is in progress has not announced its drain yet. */
const mayBeDraining = (vip: ResourceConfig, node: ClusterNodeState): boolean =>
  drainOf(vip.id, node.attributes) !== null || resourceStatusOn(node, vip).changing;

/**
 * Converts the scheduler's input to its working set: the nodes, resources and actions of one
 * scheduler run.
 */
import type { SchedulerInput, SchedulerNodeInput, SchedulerResourceInput } from "../input.ts";
import type { SchedulerNode, WorkingSet } from "../state/mod.ts";
import { unpackResources } from "./resources.ts";
import { unpackResourceStates } from "./facts.ts";
import { findOrCreateFenceAction } from "../graph/mod.ts";

/**
 * Builds the nodes, resources and other state that one scheduler run works on. With
 * `collectScores`, the run also records where each part of a score came from, which is slower.
 */
export function unpackWorkingSet(input: SchedulerInput, collectScores = false): WorkingSet {
  const nodes = unpackNodes(input);
  const { fencingEnabled, watchdogFencing } = input.options;
  const working: WorkingSet = {
    input,
    nodes,
    nodeByName: new Map(nodes.map((node) => [node.name, node])),
    resources: [],
    byId: new Map(),
    orderings: [],
    actions: [],
    nonResourceActions: new Map(),
    fencingPossible: fencingEnabled &&
      (watchdogFencing || input.hasFenceDevices === true || hasFenceDevice(input.resources)),
    quorum: input.quorum,
    collectScores,
    scoreLines: [],
  };
  unpackResources(working);
  if (collectScores) { for (const resource of working.byId.values()) resource.parts = []; }
  noteUnclean(working);
  unpackResourceStates(working);
  return working;
}

/**
 * Adds an optional fencing action for each unclean node. Nodes that have not been seen since the
 * cluster started are skipped, because a later step schedules their startup fencing.
 */
function noteUnclean(working: WorkingSet): void {
  for (const node of working.nodes) {
    if (node.unclean && node.input.seen) {
      findOrCreateFenceAction(working, node, null, true, node.uncleanBecause);
    }
  }
}

const hasFenceDevice = (resources: readonly SchedulerResourceInput[]): boolean =>
  resources.some((input) =>
    input.kind === "primitive"
      ? input.agent.class === "stonith"
      : hasFenceDevice(input.kind === "group" ? input.members : [input.child])
  );

const unpackNodes = ({ nodes, options }: SchedulerInput): readonly SchedulerNode[] =>
  nodes.map((input, index): SchedulerNode => ({
    index,
    name: input.name,
    input,
    online: input.online,
    unclean: input.unclean !== null,
    uncleanBecause: input.unclean,
    pending: input.pending,
    standby: input.standby,
    standbyOnFail: false,
    maintenance: input.maintenance,
    shutdown: input.shutdown,
    dc: input.dc,
    attributes: attributesOf(input, options.clusterName),
    running: [],
    assigned: [],
    count: 0,
    capacity: new Map(input.utilization),
    fencing: new Map(),
    health: 0,
  }));

/** The node's attributes plus the built-in ones, such as `#uname`. Source: Pacemaker Explained. */
function attributesOf(input: SchedulerNodeInput, clusterName: string | null): Map<string, string> {
  const attributes = new Map(input.attributes);
  attributes.set("#uname", input.name);
  attributes.set("#id", input.id);
  attributes.set("#kind", "cluster");
  attributes.set("#is_dc", String(input.dc));
  if (clusterName !== null) attributes.set("#cluster-name", clusterName);
  const site = input.attributes.get("site-name");
  if (site !== undefined || clusterName !== null) {
    attributes.set("#site-name", site ?? clusterName as string);
  }
  return attributes;
}

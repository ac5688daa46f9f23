/**
 * Computes the plans of a cluster in which nothing runs yet, from a CIB or from its converted
 * cluster.toml.
 */
import { readCib } from "../../../../../src/interop/cib/mod.ts";
import {
  clusterStateFromStatus,
  simulatedClusterFromState,
} from "../../../../../src/cli/inspect/cluster_source.ts";
import { parseConfig } from "../../../../../src/config/mod.ts";
import type {
  SchedulerInput,
  SchedulerNodeInput,
  SchedulerPrimitiveInput,
  SchedulerResourceInput,
} from "../../../../../src/engine/scheduler/mod.ts";
import {
  renderSimulationLines,
  type SimulatedTransition,
  simulatePacemakerCluster,
} from "../../../../../src/views/simulation/mod.ts";
import { parseSections } from "../../../../contracts/conformance/sections.ts";

const NOW = 1_700_000_000;

/** Returns the plans for a CIB, starting with all nodes online and no resource history. */
export function planOfCib(xml: string): readonly string[] {
  const read = readCib(xml.replace(/<status>.*<\/status>/s, "<status/>"), { at: NOW });
  if (!read.ok) throw new Error(JSON.stringify(read.problem));
  const up = read.value.nodes.reduce<SchedulerInput>(
    (input, { name }) => withNodeUp(input, name),
    read.value,
  );
  // Drop the CIB's operation histories, which are empty here. The simulation then updates resource
  // states directly, as it does for input from a cluster.toml.
  const { histories: _, ...known } = up;
  return planOf({
    ...known,
    quorum: true,
    // No node is DC yet.
    nodes: up.nodes.map((node) => ({
      ...node,
      dc: false,
      attributes: new Map([...node.attributes, ["#is_dc", "false"]]),
    })),
    // Make the scheduler input from the CIB match that from a cluster.toml: remove the fence
    // devices from the resources, and list the groups first.
    hasFenceDevices: true,
    ensureConvergence: true,
    resources: up.resources.flatMap(withoutFences).toSorted((one, other) =>
      rank(one) - rank(other)
    ),
  });
}

const rank = ({ kind }: SchedulerResourceInput): number =>
  ["group", "primitive", "clone"].indexOf(kind);

const isFence = ({ agent }: SchedulerPrimitiveInput): boolean => agent.class === "stonith";

function withoutFences(resource: SchedulerResourceInput): readonly SchedulerResourceInput[] {
  if (resource.kind === "primitive") {
    return isFence(resource) ? [] : [withMinimumStickiness(resource)];
  }
  if (resource.kind === "clone") {
    return withoutFences(resource.child).length === 0 ? [] : [resource];
  }
  const members = resource.members.filter((member) => !isFence(member)).map(withMinimumStickiness);
  return members.length === 0 ? [] : [{ ...resource, members }];
}

/**
 * Replaces a stickiness of 0 with 1. This imitates hb, which does not move a resource to an equally
 * good node.
 */
const withMinimumStickiness = (resource: SchedulerPrimitiveInput): SchedulerPrimitiveInput => ({
  ...resource,
  meta: {
    ...resource.meta,
    stickiness: (resource.meta.stickiness ?? resource.defaults.stickiness) || 1,
  },
});

export function planOfConfig(toml: string): readonly string[] {
  const { config, problems } = parseConfig(toml, "cluster.toml");
  if (config === null) throw new Error(JSON.stringify(problems));
  return planOf(simulatedClusterFromState(clusterStateFromStatus(config, null, NOW)).input);
}

/**
 * Simulates three events in turn: the cluster starts, its first node fails, and that node rejoins.
 * Returns the actions planned for each event.
 */
function planOf(input: SchedulerInput): readonly string[] {
  const [{ name = "" } = {}] = input.nodes;
  const started = simulatePacemakerCluster(input);
  const lost = simulatePacemakerCluster(withNodeLost(started.outcome, name));
  const back = simulatePacemakerCluster(withNodeUp(lost.outcome, name));
  return [started, lost, back].flatMap((each, stage) =>
    linesOf(each).map((line) => `${["start", "loss", "return"][stage]}: ${line}`)
  );
}

/** Returns the actions of a simulation, sorted so that their order does not matter. */
function linesOf(simulation: SimulatedTransition): readonly string[] {
  const { summary, executed } = parseSections(renderSimulationLines(simulation).join("\n"));
  return [...summary, ...executed]
    // Strip the id from `one-or-more` pseudo-actions, because resource sets have no ids in
    // cluster.toml.
    .map((line) => line.replace(/one-or-more:[\w.-]+/, "one-or-more"))
    .sort();
}

/**
 * Takes a node offline. With fencing it becomes unclean; without fencing its resources count as
 * stopped.
 */
function withNodeLost(input: SchedulerInput, name: string): SchedulerInput {
  const { fencingEnabled } = input.options;
  const lost = withNode(input, name, (node) => ({
    online: false,
    pending: false,
    dc: false,
    unclean: node.online && fencingEnabled ? "peer is no longer part of the cluster" : node.unclean,
  }));
  return fencingEnabled ? lost : withoutFacts(lost, name);
}

/** Brings a node online. If it was offline, it runs no resources. */
function withNodeUp(input: SchedulerInput, name: string): SchedulerInput {
  const isOff = input.nodes.find((node) => node.name === name)?.online === false;
  const up = { online: true, unclean: null, pending: false, shutdown: false, seen: true };
  const changed = withNode(input, name, () => up);
  return isOff ? withoutFacts(changed, name) : changed;
}

const withoutFacts = (input: SchedulerInput, name: string): SchedulerInput => ({
  ...input,
  facts: input.facts.filter(({ node }) => node !== name),
});

const withNode = (
  input: SchedulerInput,
  name: string,
  change: (node: SchedulerNodeInput) => Partial<SchedulerNodeInput>,
): SchedulerInput => ({
  ...input,
  nodes: input.nodes.map((node) => node.name === name ? { ...node, ...change(node) } : node),
});

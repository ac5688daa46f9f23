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
import type { Host, UnitSpec } from "../../../../../src/engine/scheduler/mod.ts";
import {
  renderSimulationLines,
  type Scene,
  simulatePacemakerCluster,
  type Simulation,
} from "../../../../../src/views/simulation/mod.ts";
import { parseSections } from "../../../../contracts/conformance/sections.ts";

const NOW = 1_700_000_000;

/** Returns the plans for a CIB, starting with all nodes online and no resource history. */
export function planOfCib(xml: string): readonly string[] {
  const read = readCib(xml.replace(/<status>.*<\/status>/s, "<status/>"), { at: NOW });
  if (!read.ok) throw new Error(JSON.stringify(read.problem));
  const { scene: { nodes }, supposing } = read.value;
  const scene = supposing([...nodes.keys()].map((node) => ({ kind: "up", node })));
  const { hosts, units } = scene.problem;
  const isFence = (id: string) => scene.resources.get(id)?.agent.startsWith("stonith:");
  // Make the problem match that of a cluster.toml, which has no fence devices among its resources,
  // lists the groups first, and has a stickiness of at least 1. No node is DC yet.
  const rank = ({ clone, group }: UnitSpec): number => clone ? 2 : group ? 0 : 1;
  const converted = units.map((unit) => ({
    ...unit,
    members: unit.members.filter(({ id }) => !isFence(id)).map((member) => (
      { ...member, meta: { ...member.meta, stickiness: member.meta.stickiness || 1 } }
    )),
  }));
  return planIn(simulationsOf({
    ...scene,
    problem: {
      ...scene.problem,
      quorum: true,
      hosts: hosts.map((host) => (
        { ...host, isDc: false, attributes: new Map([...host.attributes, ["#is_dc", "false"]]) }
      )),
      units: converted.filter(({ members }) => members.length > 0).sort((a, b) =>
        rank(a) - rank(b)
      ),
    },
  }));
}

export const planOfConfig = (toml: string): readonly string[] => planIn(simulationsOfConfig(toml));

export function simulationsOfConfig(toml: string): readonly string[] {
  const { config, problems } = parseConfig(toml, "cluster.toml");
  if (config === null) throw new Error(JSON.stringify(problems));
  const state = clusterStateFromStatus(config, null, NOW);
  const { scene, schedule: { problem } } = simulatedClusterFromState(state).simulate([]);
  return simulationsOf({
    ...scene,
    problem: { ...problem, isSimulation: true },
  });
}

/**
 * Simulates three events in turn: the cluster starts, its first node fails, and that node rejoins.
 * Returns the output for each event.
 */
function simulationsOf(scene: Scene): readonly string[] {
  const { hosts: [first], policy } = scene.problem;
  const off = { standing: "offline", sightings: new Map() } as const;
  const unclean = { standing: "unclean", unclean: { kind: "silent" } } as const;
  const started = simulatePacemakerCluster(scene);
  const lost = simulatePacemakerCluster(after(started, policy.fencing ? unclean : off));
  const back = simulatePacemakerCluster(after(lost, { ...first }));
  return [started, lost, back].map((each) => renderSimulationLines(each).join("\n"));
}

/** The scene after a simulation, with a change to its first node. Every monitor starts again. */
function after({ scene, after }: Simulation, change: Partial<Host>): Scene {
  const hosts = [...after.values()].map((host, at) => at === 0 ? { ...host, ...change } : host);
  return { ...scene, problem: { ...scene.problem, hosts } };
}

/**
 * Returns the actions of each event, sorted so that their order does not matter. Probes are left
 * out, because hb probes regardless of `resource-discovery`.
 */
const planIn = (outputs: readonly string[]): readonly string[] =>
  outputs.map(parseSections).flatMap(({ summary, executed }, stage) =>
    // A reason can name a constraint, and resource sets have no ids in cluster.toml.
    [...summary, ...executed].filter((line) => !line.includes(" monitor on ")).map((line) =>
      line.replace(/(?<= condition): .*(?= \(blocked)/, "")
    )
      .sort().map((line) => `${["start", "loss", "return"][stage]}: ${line}`)
  );

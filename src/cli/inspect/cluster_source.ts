/**
 * Builds the input of a simulation, either from the daemon's cluster state or from a cluster.toml
 * and the output of `hb status --json`.
 */
import { ok, type Result, type TextLines } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterState,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type NodeName,
  type NodeState,
  type ResourceId,
  type ResourceReport,
} from "../../model/mod.ts";
import {
  initialScheduleInput,
  type SimulatedEvent,
  withSimulatedEvents,
} from "../../engine/scheduler/mod.ts";
import {
  type Scene,
  sceneOf,
  simulateHbCluster,
  type Simulation,
} from "../../views/simulation/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { readAndParseConfigFile } from "../config_file.ts";
import type { CommandFailure } from "../daemon_client.ts";
import type { CliIo } from "../io.ts";

type NodeView = StatusDocument["snapshot"]["nodes"][number];

/** A cluster state on which what-if simulations can run. */
export interface SimulatedCluster {
  readonly scene: Scene;
  /** Simulates the cluster after `events`, which must refer to existing nodes and resources. */
  readonly simulate: (events: readonly SimulatedEvent[]) => Simulation;
}

export function simulatedClusterFromState(state: ClusterState): SimulatedCluster {
  const known = initialScheduleInput(state);
  return {
    scene: sceneOf(known),
    simulate: (events) => simulateHbCluster(withSimulatedEvents(known, events)),
  };
}

/**
 * Builds a simulated cluster from a cluster.toml and a status document. If `document` is null, all
 * nodes are online and no resource runs.
 */
export async function readSimulatedCluster(
  file: string,
  document: StatusDocument | null,
  io: CliIo,
): Promise<Result<SimulatedCluster, CommandFailure<TextLines>>> {
  const config = await readAndParseConfigFile(file, io);
  return config.ok
    ? ok(
      simulatedClusterFromState(clusterStateFromStatus(config.value, document, io.wallClock())),
    )
    : config;
}

/**
 * Reconstructs the planner's input from a configuration and a status document.
 * @param now the current time in seconds since 1970.
 */
export function clusterStateFromStatus(
  config: ClusterConfig,
  document: StatusDocument | null,
  now: number,
): ClusterState {
  const snapshot = document?.snapshot;
  return {
    config,
    coordinator: snapshot?.coordinator ?? null,
    nodes: config.nodes.map(({ name, attributes }) => {
      const view = snapshot?.nodes.find((node) => node.name === name);
      return {
        name,
        standing: snapshot === undefined ? "online" : stateOf(view),
        sameConfig: true,
        resources: snapshot === undefined ? {} : reportsOf(name, snapshot),
        unclean: view?.unclean ? { kind: "told", text: view.unclean } : null,
        fenceProblem: null,
        reach: null,
        attributes: { ...attributes, ...view?.attributes.permanent, ...view?.attributes.transient },
        ordered: {},
      };
    }),
    quorum: snapshot?.quorum.held ?? true,
    hadQuorum: true,
    now,
    definitions: {},
    wishes: snapshot?.wishes ?? NO_RUNTIME_RESOURCE_OVERRIDES,
    bans: snapshot?.bans ?? [],
    outdatedReplicas: snapshot?.outdatedReplicas,
    moves: {},
    kept: {},
    lastHolders: {},
    announce: [],
  };
}

const stateOf = (view: NodeView | undefined): NodeState => view?.state ?? "offline";

function reportsOf(
  node: NodeName,
  { units }: StatusDocument["snapshot"],
): Record<ResourceId, ResourceReport> {
  const reports: Record<ResourceId, ResourceReport> = {};
  for (const { id, on } of units.flatMap((unit) => unit.resources)) {
    const here = on.find((one) => one.node === node);
    if (here === undefined) continue;
    reports[id] = {
      ...here,
      migration: null,
      instruction: null,
      definition: null,
      reloadsTo: null,
      startedFor: null,
      remark: null,
    };
  }
  return reports;
}

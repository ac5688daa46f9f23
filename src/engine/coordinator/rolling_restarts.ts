/**
 * Restarts the instances of a stateless service in turn, the active one last.
 *
 * A turn bans the instance until it has stopped, so that its virtual IPs leave with a drain. They
 * return when it is healthy again. If it is not, the restart ends and the others keep running.
 */
import {
  backendsIn,
  type ClusterNodeState,
  colocationClosureOf,
  isDraining,
  type NodeName,
  recordSettingsAuthor,
  type ResourceId,
  type RuntimeSettingsByKey,
  statelessResourcesIn,
} from "../../model/mod.ts";
import { type TransitionPlan } from "../scheduler/mod.ts";
import {
  pendingMoves,
  restartAuthorIn,
  type RestartTurn,
  restartTurnsIn,
  setPendingMove,
  setRuntimeOverride,
} from "../settings/mod.ts";
import type { MoveAndRestartContext } from "./moves_and_restarts.ts";

export function advanceRollingRestarts(
  settings: RuntimeSettingsByKey,
  { actions, blocked }: TransitionPlan,
  { self, config, units }: MoveAndRestartContext,
  nodes: readonly ClusterNodeState[],
): RuntimeSettingsByKey {
  return Object.entries(restartTurnsIn(settings)).reduce((all, [name, turn]) => {
    // A change without an author counts as unplanned, and would send an incident alert.
    const author = restartAuthorIn(all, name);
    const set = (value: RestartTurn | null, base = all): RuntimeSettingsByKey => {
      const next = setRuntimeOverride(base, { kind: "turn", name, value }, self, 0);
      return author === undefined ? next : recordSettingsAuthor(next, all, author);
    };
    const [ids, tied] = [statelessResourcesIn(config, name), colocationClosureOf(config, [name])];
    const node = nodes.find((one) => one.name === turn.node);
    if (node === undefined || ids.length === 0) return set(null);
    const reports = ids.map((id) => node.resources?.[id]);
    const isChanging = actions.some(({ resource }) => tied.has(resource)) ||
      blocked.some(({ unit, passing }) => passing && tied.has(unit)) ||
      nodes.some(({ ordered }) => Object.keys(ordered).some((id) => tied.has(id))) ||
      pendingMoves(all).some(({ unit }) => tied.has(unit));

    switch (turn.phase) {
      case "stop":
        if (node.standing !== "online") return set(null);
        if (reports.every((one) => one?.state === "stopped" && one.busy === null)) {
          return set({ ...turn, phase: "start" });
        }
        return isChanging || isDraining(config.resources, node.attributes) ? all : set(null);
      case "start": {
        // An application without a check of its own is tested by that of its proxy.
        const proxies = [...backendsIn(config)]
          .flatMap(([id, backends]) => backends.some((one) => ids.includes(one)) ? id : []);
        const checks = [...ids, ...proxies].map((id) => node.resources?.[id]?.check?.state);
        if (isChanging || checks.includes("pending")) return all;
        if (!runs(node, ids) || checks.includes("failing")) return set(null);
        const moved = turn.units
          .reduce((some, unit) => setPendingMove(some, unit, node.name, self, 0), all);
        return set({ ...turn, phase: "return" }, moved);
      }
      case "begin":
      case "return": {
        if (isChanging) return all;
        const isDone = turn.phase === "return" && turn.node === turn.last;
        const next = nodesAfter(turn.node, turn.last, nodes).find((one) => runs(one, ids));
        if (isDone || next === undefined) return set(null);
        const here = units.filter(({ name, clone, members }) =>
          clone === null && tied.has(name) && runs(next, members.map(({ id }) => id))
        );
        return set({ ...turn, phase: "stop", node: next.name, units: here.map((one) => one.name) });
      }
    }
  }, settings);
}

const runs = ({ standing, resources }: ClusterNodeState, ids: readonly ResourceId[]): boolean =>
  standing === "online" && ids.every((id) => resources?.[id]?.state === "started");

/** The nodes that follow `node` in a ring, up to and including `last`. */
function nodesAfter(
  node: NodeName,
  last: NodeName,
  nodes: readonly ClusterNodeState[],
): readonly ClusterNodeState[] {
  const ring = [...nodes, ...nodes].slice(nodes.findIndex(({ name }) => name === node) + 1);
  return ring.slice(0, ring.findIndex(({ name }) => name === last) + 1);
}

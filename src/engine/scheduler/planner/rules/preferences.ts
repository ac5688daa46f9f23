/** The bans, moves and obstacles of a running cluster that no constraint states. One rule each. */
import {
  asResourceId,
  banAppliesToNode,
  type ClusterDecisionReason,
  type ClusterNodeState,
  describeOutdatedReplica,
  formatClearBanCommand,
  INFINITY,
  type NodeName,
  type Score,
  statelessResourcesIn,
  stripInstanceSuffix,
  type Unit,
} from "../../../../model/mod.ts";
import type { Obstacle, Preference } from "../../problem.ts";
import { nodesWithActiveUnitMember } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";
import { diskConflictOf, disksOn } from "./disks.ts";
import { failbackPreferences } from "./failback.ts";
import { membersBannedByConfigMismatch } from "./other_config.ts";
import { excludedReplicas, isAwaited, prematureStarts } from "./outdated_replicas.ts";

type Rule = (unit: Unit, input: ScheduleInput) => readonly Preference[];

export const preferencesOf = (input: ScheduleInput): readonly Preference[] => [
  ...runtimeBans(input),
  ...restartTurns(input),
  ...diskConflicts(input),
  ...failbackPreferences(input),
  ...input.units.flatMap((unit) => RULES.flatMap((rule) => rule(unit, input))),
];

const ban = (
  resource: string,
  node: NodeName,
  name: string,
  more?: Partial<Preference>,
): Preference => (
  { resource, node, name, score: -INFINITY, promoted: false, ...more }
);

/** The name includes the command that lifts the ban, because explanations show it. */
const runtimeBans = ({ bans = [], nodes }: ScheduleInput): readonly Preference[] =>
  bans.flatMap((one) =>
    nodes.filter(({ name }) => banAppliesToNode(one, name)).map(({ name }) =>
      ban(one.resource, name, `${one.id} (${formatClearBanCommand(one)})`, {
        promoted: one.promoted,
        reason: { kind: "runtimeBan", ban: one },
      })
    )
  );

const restartTurns = ({ wishes, config }: ScheduleInput): readonly Preference[] =>
  Object.entries(wishes.turns ?? {}).flatMap(([what, node]) =>
    node === null
      ? []
      : statelessResourcesIn(config, what).map((id) =>
        ban(id, node as NodeName, "hb restart", {
          kind: "soft",
          reason: { kind: "operator", does: "restarts", what },
        })
      )
  );

/** The rest of a group stays with its disk too, unless it already runs on the node. */
const diskConflicts = (input: ScheduleInput): readonly Preference[] =>
  input.nodes.flatMap((node) =>
    disksOn(node, input).flatMap((disk) => {
      const reason = diskConflictOf(disk, node, input);
      const unit = reason &&
        input.units.find(({ members }) => members.some(({ id }) => id === disk.resource));
      if (!reason || !unit) return [];
      const isActive = nodesWithActiveUnitMember(unit, [node]).length > 0;
      const name = `another node has mounted ${disk.path}`;
      return ban(isActive ? disk.resource : unit.name, node.name, name, { reason });
    })
  );

/** It exceeds any ordinary preference, but other scores can still break a tie. */
const MOVE_SCORE: Score = INFINITY / 2;

/** A move away raises the other nodes instead of banning one, so the resource can stay. */
const moves: Rule = (unit, { moves, nodes }) => {
  const move = moves[unit.name];
  if (move === undefined) return [];
  const promoted = unit.clone?.meta.promotable === true;
  const active = nodesWithActiveUnitMember(unit, nodes);
  const isSource = ({ name, resources }: ClusterNodeState): boolean =>
    promoted ? unit.members.some(({ id }) => resources?.[id]?.promoted) : active.includes(name);
  return nodes.filter((node) => move.to === null ? !isSource(node) : node.name === move.to)
    .map(({ name: node }) => (
      { resource: unit.name, node, promoted, name: "move", score: MOVE_SCORE, kind: "move" }
    ));
};

const promotionBackoffs: Rule = ({ name, clone, members }, { nodes }) =>
  nodes.filter(({ resources }) =>
    clone?.meta.promotable &&
    Object.entries(resources ?? {}).some(([id, one]) =>
      one.promotionBackoff && members.some((member) => member.id === stripInstanceSuffix(id))
    )
  ).map((node) => ban(name, node.name, "back-off after a failed promotion", { promoted: true }));

/** The agent would refuse the start. */
const formerPrimaries: Rule = ({ name, clone, members }, { nodes }) =>
  nodes.filter(({ resources }) => clone && members.some(({ id }) => resources?.[id]?.lockedOut))
    .map((node) => ban(name, node.name, "a former primary must rejoin first"));

const outdatedReplicas: Rule = (unit, input) =>
  excludedReplicas(unit, input).filter((one) => !isAwaited(unit, one)).map((one) =>
    ban(one.unit, one.node, describeOutdatedReplica(one), { promoted: unit.clone !== null })
  );

const awaitedPrimaries: Rule = (unit, input) =>
  prematureStarts(unit, input)
    .map((one) =>
      ban(
        one.unit,
        one.node,
        one.objection ? describeOutdatedReplica(one) : "an outdated replica waits for a primary",
      )
    );

const otherConfigs: Rule = (unit, input) =>
  input.nodes.filter((node) => !node.sameConfig).flatMap((node) =>
    membersBannedByConfigMismatch(unit, node, input).map((id) =>
      node.departure !== undefined
        ? ban(id, node.name, `${node.name} is not online`)
        : ban(id, node.name, `${node.name} has a different configuration`, {
          reason: { kind: "otherConfig", node: node.name },
        })
    )
  );

/**
 * Unfencing restores a node's access to shared storage. While it is pending, a stopped resource
 * waits for it, so that it can start on its preferred node.
 */
const missingUnfencing: Rule = (unit, { nodes }) =>
  nodes.filter(({ name, unfencing }) => {
    if (unfencing === undefined) return false;
    const active = nodesWithActiveUnitMember(unit, nodes);
    return !active.includes(name) && (unfencing === "blocked" || active.length > 0);
  }).map(({ name }) => ban(unit.name, name, `${name} is not unfenced`));

/** Bans the nodes that reach no ping node if another node reaches one, like Heartbeat's ipfail. */
const missingPings: Rule = (unit, { nodes }) => {
  const better = nodes.find(({ standing, reach }) => standing === "online" && reach);
  if (better === undefined || unit.members.every(({ stateless }) => stateless)) return [];
  const why = `reaches no ping node, ${better.name} reaches ${better.reach}`;
  return nodes.filter(({ standing, reach }) => standing === "online" && reach === 0)
    .map(({ name }) => ban(unit.name, name, why, { kind: "soft" }));
};

/** Why the node must not run any part of the unit, not even as a last resort, or null. */
export function otherDataOf(
  { members }: Unit,
  { name: node, readiness }: ClusterNodeState,
): ClusterDecisionReason | null {
  const [difference] = members.flatMap(({ id }) => readiness?.otherData?.[id] ?? []);
  return difference === undefined ? null : { kind: "otherData", node, difference };
}

const otherData: Rule = (unit, { nodes }) =>
  nodes.flatMap((node) => {
    const reason = otherDataOf(unit, node);
    return reason ? ban(unit.name, node.name, `${node.name} has other data`, { reason }) : [];
  });

const RULES: readonly Rule[] = [
  moves,
  otherData,
  promotionBackoffs,
  formerPrimaries,
  outdatedReplicas,
  awaitedPrimaries,
  otherConfigs,
  missingUnfencing,
  missingPings,
];

export const obstaclesOf = (input: ScheduleInput): readonly Obstacle[] => [
  ...input.units.flatMap((unit) => rejoinObstacles(unit, input.nodes)),
  ...input.nodes.flatMap(outdatedStates),
  ...input.units.flatMap((unit) => unprobedPrimaries(unit, input.nodes)),
  ...input.units.flatMap((unit) => awaitedSuccessors(unit, input)),
  ...input.units.flatMap((unit) => awaitedSurveys(unit, input.nodes)),
  ...input.nodes.flatMap(({ name: node, unfencing, outdated }): Obstacle[] => [
    ...unfencing === undefined ? [] : [
      {
        resource: null,
        node,
        tasks: ["start", "promote"],
        reason: { kind: "notUnfenced", node },
        passing: unfencing === "pending",
      } as const,
    ],
    // The node's definitions are known to be outdated.
    ...outdated === undefined ? [] : [
      {
        resource: null,
        node,
        tasks: ["start"],
        reason: { kind: "otherConfig", node },
        passing: outdated === "installing",
      } as const,
    ],
  ]),
];

const awaitedSuccessors = (unit: Unit, input: ScheduleInput): readonly Obstacle[] =>
  excludedReplicas(unit, input).filter((one) => isAwaited(unit, one)).map((one) => ({
    resource: unit.name,
    node: one.node,
    tasks: ["start"],
    reason: { kind: "told", text: describeOutdatedReplica(one) },
    passing: true,
  }));

/** A restarted daemon has probed its resources before it knows whether it has other data. */
const awaitedSurveys = (unit: Unit, nodes: readonly ClusterNodeState[]): readonly Obstacle[] =>
  nodes.filter(({ readiness }) =>
    unit.members.some(({ id }) => readiness?.unsurveyed?.includes(id))
  )
    .map(({ name: node }) => ({
      resource: unit.name,
      node,
      tasks: ["start"],
      reason: { kind: "told", text: `${node} is checking where its data is` },
      passing: true,
    }));

/** After maintenance, a disk counts as started until its probe has ended. No start may rely on that. */
const outdatedStates = ({ name: node, resources }: ClusterNodeState): readonly Obstacle[] =>
  Object.entries(resources ?? {})
    .filter(([, { state, busy }]) => state === "started" && busy === "probe").slice(0, 1)
    .map(([id]) => ({
      resource: null,
      node,
      tasks: ["start"],
      reason: { kind: "unknown", resource: asResourceId(id), node },
      passing: true,
    }));

/** A restarted daemon reports its saved role. That keeps dependents running, but must start none. */
const unprobedPrimaries = (
  { clone, members }: Unit,
  nodes: readonly ClusterNodeState[],
): readonly Obstacle[] =>
  (clone?.meta.promotable ? members : []).flatMap(({ id: resource }) =>
    nodes.flatMap(({ name: node, resources }): Obstacle | [] => {
      const { promoted, state } = resources?.[resource] ?? {};
      const reason = { kind: "unknown", resource, node } as const;
      return promoted && state === "unknown"
        ? { resource: null, node, tasks: ["start"], reason, passing: true }
        : [];
    })
  );

/** Lets a node that has just lost its lease rejoin before its resources start elsewhere. */
function rejoinObstacles(
  { clone, members }: Unit,
  nodes: readonly ClusterNodeState[],
): readonly Obstacle[] {
  const node = nodes.find(({ standing, resources }) =>
    members.some(({ id }) => {
      const mark = resources?.[id]?.interrupted;
      if (standing === "joining") return mark === "noLease" || mark === "rejoining";
      return standing === "online" && mark === "noLease";
    })
  );
  return clone !== null || node === undefined ? [] : members.map(({ id }) => ({
    resource: id,
    node: null,
    tasks: ["start"],
    reason: { kind: "operation", resource: id, node: node.name },
    passing: true,
  }));
}

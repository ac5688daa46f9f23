/**
 * The one verdict on whether a node that may run a unit is fit to take it over.
 *
 * The planner ranks the nodes by the same flaws. The guard refuses planned commands by this verdict,
 * and the forecast (`engine/failover`) passes it to every view of the status.
 *
 * Invariant: a node for which the guard refuses a command is never shown as ready.
 */
import { getOrInsertComputed } from "../../../../base/mod.ts";
import {
  backingsOf,
  type ClusterNodeState,
  type ClusterState,
  colocatedUnits,
  describeHindrance,
  type Flaw,
  FLAWS,
  INFINITY,
  type ResourceConfig,
  type Unit,
} from "../../../../model/mod.ts";
import { flawsOf } from "./flaws.ts";

/** The flaws that make the node unfit, also those of the units beside which this one runs. */
export function takeoverFlawsOf(
  unit: Unit,
  node: ClusterNodeState,
  state: ClusterState,
): readonly Flaw[] {
  const beside = primariesOf(unit, state).flatMap((one) => ownFlawsOf(one, node, state));
  return [
    ...ownFlawsOf(unit, node, state),
    ...beside.filter(({ kind }) => FLAWS[kind].refuses),
    ...[...primariesOf(unit, state), ...neighborsOf(unit, node, state)]
      .flatMap(({ members }) => members).flatMap((member) => startingFlawOf(member, node) ?? []),
  ];
}

/** The unit does not need its neighbors, but waits for one that is starting and has not failed. */
const neighborsOf = (unit: Unit, node: ClusterNodeState, state: ClusterState): readonly Unit[] =>
  (unit.clone === null ? backingsOf(unit.name, state.config) : [])
    .filter(({ id, role }) => role === "neighbor" && !node.resources?.[id]?.retry)
    .map((one) => one.unit);

/** A prediction assumes that every start succeeds, but a stateless instance can show it first. */
function startingFlawOf({ id, stateless }: ResourceConfig, node: ClusterNodeState): Flaw | null {
  const { state, busy, check } = node.resources?.[id] ?? {};
  const isStarting = state === "stopped" || busy === "start" || check?.isStarting;
  if (!stateless || !isStarting) return null;
  return { kind: "starting", resource: id, node: node.name, detail: check?.detail };
}

/** The unit's own flaw with which it would not work at all on the node, or null. */
export const fatalFlawOf = (unit: Unit, node: ClusterNodeState, state: ClusterState): Flaw | null =>
  ownFlawsOf(unit, node, state).find(({ kind }) => FLAWS[kind].isFatal) ?? null;

const ownFlawsOf = (unit: Unit, node: ClusterNodeState, state: ClusterState): readonly Flaw[] => [
  ...flawsOf(unit, node, state).filter(({ kind }) => FLAWS[kind].warns || FLAWS[kind].refuses),
  ...unit.members.flatMap((member) => {
    const kind = unrankedFlawOf(member, node, state);
    return kind === null ? [] : { kind, resource: member.id, node: node.name };
  }),
  ...(state.hinderedReplicas ?? [])
    .filter((one) => one.node === node.name && unit.members.some(({ id }) => id === one.resource))
    .map((one): Flaw => (
      { kind: "hindered", resource: one.resource, node: one.node, detail: describeHindrance(one) }
    )),
];

/** The planner moves clients only on more evidence than one check, and bans for a fail count. */
function unrankedFlawOf(
  { id, migrationThreshold }: ResourceConfig,
  { resources }: ClusterNodeState,
  { nodes }: ClusterState,
): Flaw["kind"] | null {
  const { state, failcount = 0, check } = resources?.[id] ?? {};
  if (state !== "started") {
    return failcount >= (migrationThreshold || INFINITY) ? "failedOut" : null;
  }
  const isWorse = check?.state === "failing" &&
    nodes.some((other) => other.resources?.[id]?.check?.state === "passing");
  return isWorse ? "checkWorse" : null;
}

const PRIMARIES = new WeakMap<Unit, readonly Unit[]>();

/** The units beside which this one runs. */
const primariesOf = (unit: Unit, { config }: ClusterState): readonly Unit[] =>
  getOrInsertComputed(
    PRIMARIES,
    unit,
    () =>
      colocatedUnits(config, [unit.name], "primaries", ({ score }) => score > 0)
        .filter(({ name }) => name !== unit.name),
  );

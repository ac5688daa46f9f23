/** Generators of clusters in arbitrary states, for property tests. */
import fc from "fast-check";
import {
  asUnitName,
  type ClusterNodeState,
  DEFAULT_FENCING_CONFIG,
  INFINITY,
  type NodeName,
  type ResourceId,
  type ResourceMetaAttributes,
  type ResourceReport,
  type Unit,
} from "../../../../src/model/mod.ts";
import {
  isWronglyActiveOnSeveralNodes,
  nodesWithActiveUnitMember,
  type ScheduleInput,
} from "../../../../src/engine/scheduler/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import {
  aResourceConfig,
  configWithUnits,
  fencingConfigFor,
  STOPPED,
  withWitnesses,
} from "./schedule_scenario.ts";
import { DEFAULT_CLUSTER_STATE, DEFAULT_NODE } from "./default_cluster_state.ts";

const units = (names: readonly NodeName[]): fc.Arbitrary<readonly Unit[]> =>
  fc.array(fc.tuple(fc.integer({ min: 1, max: 3 }), fc.shuffledSubarray([...names])), {
    minLength: 1,
    maxLength: 3,
  }).chain((shapes) =>
    fc.tuple(...shapes.map(([size, prefer], index) =>
      fc.array(
        fc.record({
          migrationThreshold: fc.constantFrom(1, 3, INFINITY),
          stickiness: fc.constantFrom(0, 100, 5000),
          overlap: fc.constantFrom(false, false, true),
          meta: fc.constantFrom<ResourceMetaAttributes>(
            {},
            {},
            {},
            { requires: "quorum" },
            { requires: "nothing" },
            { requires: "fencing" },
          ),
        }),
        { minLength: size, maxLength: size },
      ).map((changes): Unit => ({
        // A single member becomes a standalone resource, which is named after that member.
        name: asUnitName(size > 1 ? `u${index}` : `vip${index}`),
        isGroup: size > 1,
        clone: null,
        prefer,
        members: changes.map((change, part) =>
          aResourceConfig(part === 0 ? `vip${index}` : `r${index}x${part}`, change)
        ),
      }))
    ))
  );

const report: fc.Arbitrary<ResourceReport> = fc.record({
  state: fc.constantFrom("stopped", "stopped", "stopped", "started", "started", "failed"),
  failcount: fc.constantFrom(0, 0, 0, 1, 3, INFINITY),
  definition: fc.constantFrom("new", "new", "new", "old"),
}).map(({ state, failcount, definition }) => ({
  ...STOPPED,
  state: state as ResourceReport["state"],
  failcount,
  definition: state === "stopped" ? null : definition,
}));

/**
 * Generates a resource report that sometimes contains a pending operation, a failed stop or an
 * unknown state. Each of these can block planning.
 */
const obstructed: fc.Arbitrary<ResourceReport> = fc.oneof(
  { weight: 12, arbitrary: report },
  fc.constantFrom<ResourceReport>(
    { ...STOPPED, state: "unknown" },
    { ...STOPPED, state: "stopFailed", failcount: INFINITY, definition: "new" },
    { ...STOPPED, busy: "start", definition: "new" },
    { ...STOPPED, state: "started", busy: "stop", definition: "new" },
    { ...STOPPED, state: "unknown", busy: "probe" },
  ),
);

function node(
  name: NodeName,
  ids: readonly ResourceId[],
  reports: fc.Arbitrary<ResourceReport>,
): fc.Arbitrary<ClusterNodeState> {
  return fc.record({
    standing: fc.constantFrom("online", "online", "online", "standby", "offline"),
    sameConfig: fc.constantFrom(true, true, true, true, false),
    reports: fc.array(reports, { minLength: ids.length, maxLength: ids.length }),
  }).map(({ standing, sameConfig, reports }) => ({
    ...DEFAULT_NODE,
    name,
    standing: standing as ClusterNodeState["standing"],
    sameConfig,
    resources: standing === "offline"
      ? {}
      : Object.fromEntries(ids.map((id, index) => [id, reports[index]!])),
  }));
}

/**
 * Generates variants of a node's state: unchanged, joining, or unresponsive and without a report. A
 * joining or unresponsive node accepts no actions.
 */
const perhapsPending = (known: ClusterNodeState): fc.Arbitrary<ClusterNodeState> =>
  known.standing === "offline" ? fc.constant(known) : fc.constantFrom<ClusterNodeState>(
    known,
    known,
    known,
    { ...known, standing: "joining" },
    { ...known, standing: "silent", resources: null },
  );

const perhapsUnclean = (known: ClusterNodeState): fc.Arbitrary<ClusterNodeState> => {
  const unclean = { ...known, standing: "unclean", unclean: { kind: "silent" } } as const;
  return fc.constantFrom<ClusterNodeState>(
    known,
    known,
    known,
    known,
    unclean,
    { ...unclean, resources: null },
    { ...known, standing: "witness", resources: {} },
  );
};

const withArbitraryPingReach = (known: ClusterNodeState): fc.Arbitrary<ClusterNodeState> =>
  fc.constantFrom(null, null, 0, 1, 2).map((reach) => ({ ...known, reach }));

/**
 * Generates a scheduler input with a random cluster state. If `calm` is true, it excludes joining
 * and unresponsive nodes, pending operations, failed stops and unknown resource states.
 */
export const arbitraryScheduleInput = (calm: boolean): fc.Arbitrary<ScheduleInput> =>
  fc.integer({ min: 1, max: 4 }).map(nodes).chain((names) =>
    units(names).chain((all) => {
      const ids = all.flatMap((unit) => unit.members.map(({ id }) => id));
      const reports = calm ? report : obstructed;
      const seen = names.map((name) => node(name, ids, reports));
      const joined = calm ? seen : seen.map((each) => each.chain(perhapsPending));
      const known = joined.map((each) => each.chain(perhapsUnclean).chain(withArbitraryPingReach));
      return fc.record({
        nodes: fc.tuple(...known),
        fenced: fc.option(fc.shuffledSubarray([...names]), { nil: null }),
        lastHolders: fc.dictionary(
          fc.constantFrom(...ids as string[]),
          fc.constantFrom(...names),
        ),
        hadQuorum: fc.boolean(),
        coordinator: fc.constantFrom(...names),
        autoFailback: fc.boolean(),
        noQuorum: fc.constantFrom("stop", "freeze", "ignore", "fence"),
        quorum: fc.constantFrom(true, true, true, false),
        moves: fc.dictionary(
          fc.constantFrom(...all.map((unit) => unit.name as string)),
          fc.record({ to: fc.option(fc.constantFrom(...names), { nil: null }) }),
          { maxKeys: 1 },
        ),
        keeps: fc.nat(),
      }).map((drawn): ScheduleInput => {
        const { moves, keeps, noQuorum, autoFailback, fenced, lastHolders, ...more } = drawn;
        const placed = configWithUnits(all, names);
        const kept = all.flatMap((unit) => {
          const isSeveral = isWronglyActiveOnSeveralNodes(unit, more.nodes, {
            ...more,
            config: placed,
          });
          const activeNodes = isSeveral ? nodesWithActiveUnitMember(unit, more.nodes) : [];
          return activeNodes.length === 0
            ? []
            : [[unit.name, activeNodes[keeps % activeNodes.length]!] as const];
        });
        return withWitnesses({
          ...DEFAULT_CLUSTER_STATE,
          ...more,
          units: all,
          config: {
            ...placed,
            fencing: fenced === null ? DEFAULT_FENCING_CONFIG : fencingConfigFor(fenced),
            noQuorum: noQuorum as ScheduleInput["config"]["noQuorum"],
            autoFailback,
          },
          definitions: Object.fromEntries(ids.map((id) => [id, "new"])),
          moves,
          kept: Object.fromEntries(kept),
          announce: kept.map(([unit]) => unit),
          lastHolders,
        });
      });
    })
  );

/**
 * Generates scheduler inputs for healthy clusters. Each group or resource is either stopped, or
 * fully running on one node. No two nodes have equal scores.
 */
export const arbitraryHealthyInput: fc.Arbitrary<ScheduleInput> = arbitraryScheduleInput(true)
  .chain((input) =>
    fc.tuple(...input.units.map(() =>
      fc.record({
        at: fc.nat({ max: input.nodes.length }),
        prefer: fc.shuffledSubarray([...input.nodes.map(({ name }) => name)], {
          minLength: input.nodes.length,
        }),
      })
    )).map((places) => ({
      places,
      units: input.units.map((unit, index) => ({
        ...unit,
        prefer: places[index]!.prefer,
        members: unit.members.map((each) => ({ ...each, stickiness: 7, meta: {} })),
      })),
    })).map(({ places, units }): ScheduleInput => ({
      ...input,
      config: {
        ...configWithUnits(units, input.nodes.map(({ name }) => name)),
        noQuorum: input.config.noQuorum,
        autoFailback: true,
      },
      moves: {},
      kept: {},
      announce: [],
      lastHolders: {},
      units,
      nodes: input.nodes.map((node) => ({
        ...node,
        standing: node.standing === "unclean" ? "offline" as const : node.standing,
        unclean: null,
        reach: null,
      })).map((each, place) => ({
        ...each,
        resources: each.standing === "offline" || each.standing === "witness"
          ? {}
          : Object.fromEntries(
            input.units.flatMap((unit, index) =>
              unit.members.map(({ id }) => [
                id,
                places[index]!.at === place
                  ? { ...STOPPED, state: "started" as const, definition: "new" }
                  : STOPPED,
              ])
            ),
          ),
      })),
    }))
  );

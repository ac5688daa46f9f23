/** States the scheduler's problem for a running cluster. */
import {
  backingsOf,
  type ClusterNodeState,
  type ColocationConstraint,
  effectiveMetaAttributes,
  isFailbackAllowed,
  isFencingEnabled,
  isIpAddressAgent,
  isWitness,
  type LocationConstraint,
  namesOfUnit,
  preferredNodeScoresOf,
  rankingColocationsOf,
  resourceHierarchyByName,
  type Unit,
} from "../../../../model/mod.ts";
import type { Host, Problem } from "../../problem.ts";
import { finished } from "../../solve.ts";
import {
  effectiveNoQuorumPolicy,
  fencingRequirementsOf,
  mustFenceNodeAfterQuorumLoss,
} from "../rules/fencing.ts";
import { flawsByResource } from "../rules/flaws.ts";
import { withReportsAdaptedToDcConfig } from "../rules/other_config.ts";
import { obstaclesOf, preferencesOf } from "../rules/preferences.ts";
import { concurrentNodeLimitLookup, configuredInstancesOf } from "./configured_input.ts";
import type { ReactionContext } from "./reactions.ts";
import type { ScheduleInput } from "./schedule_input.ts";
import { sightingsOn } from "./sightings.ts";
import { removedUnits, unitSpecsOf } from "./units.ts";

export function reactionContextOf(input: ScheduleInput): ReactionContext {
  const instances = configuredInstancesOf(input.config);
  const ids = new Set<string>(instances.map(({ resource }) => resource.id));
  return {
    byId: new Map(input.config.resources.map((resource) => [resource.id, resource])),
    isConfigured: (id) => ids.has(id),
    limitOf: concurrentNodeLimitLookup(instances),
    fencing: fencingRequirementsOf(input),
  };
}

export const problemOf = (input: ScheduleInput): Problem =>
  finished(problemInStages(withReportsAdaptedToDcConfig(input), reactionContextOf(input)));

/** `input` must have the reports adapted to the DC's configuration. */
export function* problemInStages(
  input: ScheduleInput,
  context: ReactionContext,
): Generator<void, Problem> {
  const { config, wishes } = input;
  const hosts = input.nodes.filter(({ name }) => !isWitness(config, name))
    .map((node) => hostOf(node, input, context));
  yield;
  const flaws = flawsByResource(input);
  yield;
  const prefer = preferredNodeScoresOf(config).map((
    { resource, node, score },
  ): LocationConstraint => (
    {
      id: "prefer",
      resource,
      where: { kind: "node", node, score },
      role: null,
      discovery: "always",
    }
  ));
  return {
    now: input.now,
    quorum: input.quorum,
    policy: {
      ...config.options,
      noQuorum: effectiveNoQuorumPolicy(input),
      maintenance: wishes.maintenance ?? config.options.maintenanceMode,
      fencing: isFencingEnabled(config.fencing)
        ? { priorityDelay: config.fencing.priorityDelay, isConcurrent: true }
        : null,
      stickinessName: isFailbackAllowed(input)
        ? "stickiness"
        : `stays (${config.autoFailback ? "failback_delay" : "auto_failback = false"})`,
    },
    hosts,
    units: [...unitSpecsOf(input, hosts.length), ...removedUnits(hosts, context)],
    constraints: {
      ...config,
      colocations: colocationsToEnforce(input),
      locations: [...prefer, ...config.locations],
    },
    preferences: preferencesOf(input),
    obstacles: obstaclesOf(input),
    flaws,
    positions: input.positions,
    targets: new Set(input.targets.flatMap(({ copies }) => copies)),
    isSimulation: false,
    notifiesFencing: true,
  };
}

/**
 * A ranking colocation has no score, because the levels decide (`levels.ts`). It remains mandatory
 * for a single instance that follows the service in its group, and so may need it.
 */
function colocationsToEnforce(input: ScheduleInput): readonly ColocationConstraint[] {
  const { config, units, wishes } = input;
  const ranking = rankingColocationsOf(config);
  if (ranking.size === 0) return config.colocations;
  const parts = resourceHierarchyByName(config);
  const byName = new Map<string, Unit>(units.map((unit) => [unit.name, unit]));
  // An address stops with its last server, or its check would turn a deliberate stop into an alarm.
  const isStoppedServer = (one: ColocationConstraint): boolean => {
    const servers = backingsOf(one.resource, config).filter(({ role }) => role === "server");
    return servers.some(({ unit }) => namesOfUnit(unit).includes(one.with)) &&
      servers.flatMap(({ id }) => parts.get(id) ?? []).every((part) =>
        effectiveMetaAttributes(part, config.defaults, wishes).targetRole === "stopped"
      );
  };
  return config.colocations.flatMap((one) => {
    if (!ranking.has(one) || isStoppedServer(one)) return one;
    const single = byName.get(one.resource)?.members
      .find(({ id, agent }) => !isIpAddressAgent(agent) && !one.earlierMembers?.includes(id));
    return [{ ...one, score: 0 }, ...single ? [{ ...one, resource: single.id }] : []];
  });
}

function hostOf(node: ClusterNodeState, input: ScheduleInput, context: ReactionContext): Host {
  const { config, coordinator } = input;
  const { name, standing, attributes, fenceProblem } = node;
  const isDc = name === coordinator;
  const builtIn = {
    "#uname": name,
    "#id": name,
    "#kind": "cluster",
    "#is_dc": String(isDc),
    "#cluster-name": config.name,
    "#site-name": attributes["site-name"] ?? config.name,
  };
  return {
    name,
    standing,
    fenceProblem,
    isDc,
    unclean: standing === "unclean"
      ? node.unclean ?? { kind: "told", text: "it is unclean" }
      : mustFenceNodeAfterQuorumLoss(node, input)
      ? { kind: "quorumLost" }
      : null,
    score: 0,
    attributes: new Map(Object.entries({ ...attributes, ...builtIn })),
    capacity: new Map(
      Object.entries(config.nodes.find((one) => one.name === name)?.utilization ?? {}),
    ),
    sightings: sightingsOn(node, input, context),
  };
}

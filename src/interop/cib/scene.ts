/** Joins a CIB's configuration and status into a `Scene`. */
import {
  asResourceId,
  asUnitName,
  INFINITY,
  isMember,
  type LocationConstraint,
  type NodeName,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import {
  compareVersions,
  type Constraints,
  evaluateRule,
  type Host,
  type Member,
  type Preference,
  type UnitSpec,
} from "../../engine/scheduler/mod.ts";
import type { ResourceDetails, Scene } from "../../views/simulation/mod.ts";
import type { CibOptions } from "./cluster_options.ts";
import { readCibConstraints } from "./constraint/constraints.ts";
import { ConstraintResourceIdResolver } from "./constraint/names.ts";
import type { XmlElement } from "./element.ts";
import type { CibNode } from "./nodes.ts";
import { type CibPrimitive, instanceIdsOf, isFenceDevice } from "./primitive.ts";
import type { CibReadContext } from "./reading.ts";
import type { CibResources } from "./resource.ts";
import { detailsOf, historiesOf, hostOf, lockedTo, type SurveyedNode } from "./status/hosts.ts";
import { isActive } from "./status/replay.ts";
import { surveyOf } from "./status/survey.ts";
import { ticketLosses } from "./status/tickets.ts";
import { whyUnfence } from "./status/unfencing.ts";

export interface CibParts {
  readonly cib: XmlElement;
  readonly reading: CibReadContext;
  readonly options: CibOptions;
  readonly nodes: readonly CibNode[];
  readonly resources: CibResources;
}

export function sceneOf(parts: CibParts): Scene {
  const { cib, reading, options, resources } = parts;
  const primitives = [...resources.primitives.values()];
  const nodes = surveyed(parts);
  const histories = historiesOf(nodes);
  const hosts = nodes.map((node) => hostOf(node, histories, options));
  const { tickets, ...constraints } = constraintsOf(parts);
  const named = (name: string): readonly CibPrimitive[] =>
    primitives.filter((one) => namesOf(one).includes(name));
  const hostsOf = (name: string, promoted = false): readonly Host[] => {
    const ids = named(name).flatMap(instanceIdsOf);
    return hosts.filter(({ sightings }) =>
      ids.map((id) => sightings.get(id)?.state)
        .some((state) => state === "promoted" || (state === "started" && !promoted))
    );
  };
  const losses = ticketLosses(cib, tickets, (...of) => hostsOf(...of).map(({ name }) => name));

  // If fencing is enabled but impossible, Pacemaker manages no resource.
  const lacksDevice = options.policy.fencing !== null && !options.hasWatchdog &&
    !primitives.some(isFenceDevice);
  const frozen = new Set([
    ...losses.flatMap(({ resource, freezes }) => freezes ? named(resource) : []),
    ...nodes.filter(({ isInMaintenance }) => isInMaintenance)
      .flatMap(({ configured }) => [...configured.values()].filter(isActive))
      .map(({ primitive }) => primitive).filter(({ clone }) => clone === null),
  ].map(({ member }) => member.id));
  const managed = (member: Member): Member =>
    lacksDevice || frozen.has(member.id)
      ? { ...member, meta: { ...member.meta, managed: false } }
      : member;

  const orphans = new Map(
    nodes.flatMap(({ orphans }) => [...orphans]).filter(([, history]) => isActive(history))
      .map(([id, { primitive }]) => [id, primitive]),
  );
  const units = [...resources.units, ...[...orphans].map(([id, one]) => removedUnit(id, one))];
  return {
    problem: {
      now: reading.now,
      quorum: options.quorum,
      policy: lacksDevice ? { ...options.policy, fencing: null } : options.policy,
      hosts: hosts.map((host) => {
        const loss = losses.find(({ fenced }) => fenced.includes(host.name));
        if (loss === undefined || host.unclean !== null) return host;
        return { ...host, unclean: { kind: "told", text: `${loss.resource} has lost its ticket` } };
      }),
      units: units.map((unit) => ({ ...unit, members: unit.members.map(managed) })),
      constraints: withContainers(constraints, resources),
      preferences: [
        ...losses.flatMap(({ ban }) => ban ?? []),
        ...nodes.flatMap(failedPromotions),
        ...nodes.flatMap((node) =>
          lockedTo(node, histories).flatMap((id) =>
            nodes.filter((other) => other !== node).map(({ name }) =>
              ban(id, name, "shutdown lock")
            )
          )
        ),
      ],
      obstacles: [],
      flaws: new Map(),
      targets: new Set(),
      isSimulation: true,
      notifiesFencing: true,
    },
    resources: new Map(
      [...resources.primitives, ...orphans].map(([id, one]) => [id, resourceDetails(one)]),
    ),
    nodes: new Map(nodes.map((node) => {
      const isDiscovered = discoveryOn(node, constraints.locations, reading.now);
      return [node.name, detailsOf(node, histories, options, isDiscovered)];
    })),
    fenceAction: options.fenceAction,
    deletesAfterStop: options.deletesAfterStop,
    keepsRemovedMonitors: options.keepsRemovedMonitors,
  };
}

function surveyed({ cib, reading, options, nodes, resources }: CibParts): readonly SurveyedNode[] {
  const { primitives } = resources;
  const perOperation = compareVersions(cib.attributes["crm_feature_set"] ?? null, "3.0.13") >= 0;
  return nodes.map((node) => ({
    ...node,
    ...surveyOf({ reading, options, node }, primitives, perOperation),
    unfencing: options.usesUnfencing && isMember(node) && node.unclean === null
      ? whyUnfence(reading, node, [...primitives.values()])
      : null,
  }));
}

function constraintsOf(
  { reading, options, nodes, resources }: CibParts,
): ReturnType<typeof readCibConstraints> {
  const recorded = nodes.flatMap(({ records }) => records)
    .flatMap(({ attributes, children }) => children.length > 0 ? attributes["id"] ?? [] : []);
  return readCibConstraints({
    reading,
    names: new ConstraintResourceIdResolver(reading.configuration, resources, new Set(recorded)),
    health: options.policy.nodeHealth,
    nodes: new Set(nodes.map(({ name }) => name)),
  });
}

/** The ids of the primitive, its group and its clone. */
const namesOf = ({ elements }: CibPrimitive): readonly (string | undefined)[] =>
  elements.map(({ attributes }) => attributes["id"]);

const removedUnit = (id: string, { member, clone }: CibPrimitive): UnitSpec => ({
  name: asUnitName(id),
  group: null,
  clone: null,
  members: [{ ...member, id: asResourceId(id) }],
  removed: clone === null ? { kind: "removed" } : { kind: "tooMany", of: clone.id },
});

const resourceDetails = ({ agent, operations }: CibPrimitive): ResourceDetails => ({
  agent: [agent.class, agent.provider, agent.type].filter(Boolean).join(":"),
  monitors: operations.filter(({ name, interval }) => name === "monitor" && interval > 0).map((
    { interval, role },
  ) => ({ interval, role: role === "stopped" || role === "promoted" ? role : "started" })),
});

/** A resource runs on the node of its container, and after it. */
function withContainers(constraints: Constraints, { primitives }: CibResources): Constraints {
  const links = [...primitives].flatMap(([inner, { container }]) =>
    container !== null && primitives.has(container)
      ? [{ id: `container of ${inner}`, inner, container }]
      : []
  );
  const colocations = links.map(({ id, inner, container }) => ({
    id,
    resource: inner,
    resourceRole: null,
    with: container,
    withRole: null,
    score: INFINITY,
    nodeAttribute: "#uname",
    influence: true,
  }));
  const orders = links.map(({ id, inner, container }) => ({
    id,
    first: container,
    firstAction: "start",
    then: inner,
    thenAction: "start",
    kind: "mandatory",
    symmetrical: true,
    requireAll: true,
  } as const));
  return {
    ...constraints,
    colocations: [...constraints.colocations, ...colocations],
    orders: [...constraints.orders, ...orders],
  };
}

const ban = (resource: string, node: NodeName, name: string, promoted = false): Preference => (
  { resource, promoted, node, score: -INFINITY, name }
);

/** The plan that recovers from a failed promotion promotes another node. */
const failedPromotions = ({ name, configured }: SurveyedNode): readonly Preference[] =>
  [...configured].filter(([, { failure }]) => failure?.call.task === "promote")
    .map(([id]) => ban(stripInstanceSuffix(id), name, "failed promotion", true));

/** Applies `resource-discovery`. Returns a test for the resources that the node probes. */
function discoveryOn(
  { name, attributes }: CibNode,
  locations: readonly LocationConstraint[],
  now: number,
): (primitive: CibPrimitive) => boolean {
  const limits = locations.filter(({ discovery }) => discovery !== "always");
  return (primitive) => {
    const own = limits.filter(({ resource }) => namesOf(primitive).includes(resource));
    const here = own.filter(({ where }) =>
      where.kind === "node"
        ? where.node === name
        : evaluateRule(where.rule, { now, attributes, params: primitive.member.params })
    );
    const has = (some: typeof own, mode: string): boolean =>
      some.some(({ discovery }) => discovery === mode);
    return !has(here, "never") && has(own, "exclusive") === has(here, "exclusive");
  };
}

/** Reads a whole CIB, processing its sections in dependency order. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  MAX_RESOURCE_INSTANCES,
  parsesAsBooleanTrue,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import type {
  SchedulerClusterProperties,
  SchedulerInput,
  SimulatedNodeOrFailureEvent,
} from "../../engine/scheduler/mod.ts";
import { readClusterProperties, schedulerOptionsFromCibProperties } from "./cluster_options.ts";
import { readCibConstraints } from "./constraint/constraints.ts";
import { ConstraintResourceIdResolver } from "./constraint/names.ts";
import { readTicketStates } from "./constraint/ticket.ts";
import {
  childElementsNamed,
  descendantsOf,
  firstChildElementNamed,
  parseCibXml,
  type XmlElement,
} from "./element.ts";
import { OperationDigestComparer } from "./history/digest.ts";
import { hasBlockingFailure } from "./history/expiry.ts";
import { FailcountTotals } from "./history/failcount.ts";
import { CibOperationHistories } from "./history/histories.ts";
import { OperationHistoryIndex } from "./history/records.ts";
import { upgradeLegacyCibSchema } from "./legacy.ts";
import { type CibNode, readCibNodes, toNodeInput } from "./node.ts";
import { usesLegacyPerResourceFailcounts } from "./operation.ts";
import { type CibProblem, CibReadContext } from "./reading.ts";
import { type CibResources, readCibResources } from "./resource.ts";
import { findSchemaViolations } from "./schema.ts";
import { injectSimulatedEvents } from "./inject_events.ts";
import { readCibInteger } from "./value.ts";

export interface SchedulerInputFromCib extends SchedulerInput {
  /** Warnings about the elements that were ignored. */
  readonly warnings: readonly CibProblem[];
  /**
   * Returns the scheduler input after simulated changes. Each change must name an existing node or
   * resource.
   */
  readonly supposing: (changes: readonly SimulatedNodeOrFailureEvent[]) => SchedulerInput;
}

export interface ReadCibOptions {
  /** The current time in seconds since 1970. It is used if the CIB has no `execution-date`. */
  readonly now?: number;
  /** A time that overrides both `now` and the CIB's `execution-date`. */
  readonly at?: number;
}

export function readCib(
  xml: string,
  settings: ReadCibOptions = {},
): Result<SchedulerInputFromCib, readonly CibProblem[]> {
  const root = parseCibXml(xml);
  if (!root.ok) return refuse([{ where: "the document", text: root.problem }]);
  if (root.value.name !== "cib") {
    const text = `Cannot read the CIB: the root element is <${root.value.name}>, not <cib>`;
    return refuse([{ where: root.value.name, text }]);
  }
  const violations = findSchemaViolations(root.value);
  if (violations.length > 0) return refuse(violations);
  const cib = upgradeLegacyCibSchema(root.value);
  const configuration = firstChildElementNamed(cib, "configuration");
  if (configuration === null) {
    return refuse([{ where: "cib", text: "Cannot read the CIB: it has no <configuration>" }]);
  }
  // An `execution-date` of 0 means that the time is unknown.
  const recorded = readCibInteger(cib.attributes["execution-date"]) || null;
  const now = settings.at ?? recorded ?? settings.now ?? 0;
  const reading = new CibReadContext(configuration, now);
  const read = readAll(cib, reading);
  const unfit = [...reading.refusals, ...excessOf(read)];
  if (unfit.length > 0) return refuse(unfit);
  return ok({
    ...read,
    supposing: (changes) =>
      readAll(injectSimulatedEvents(cib, changes, read), new CibReadContext(configuration, now)),
  });
}

/**
 * Reports the clones that raise the total number of clone instances above `MAX_RESOURCE_INSTANCES`.
 * No cluster could run that many, and planning would take too long.
 */
function excessOf({ resources, nodes }: SchedulerInput): readonly CibProblem[] {
  let all = 0;
  return resources.flatMap((one): readonly CibProblem[] => {
    if (one.kind !== "clone") return [];
    const max = one.meta.cloneMax ?? one.defaults.cloneMax ?? nodes.length;
    all += max * (one.child.kind === "group" ? one.child.members.length : 1);
    if (all <= MAX_RESOURCE_INSTANCES) return [];
    const text = `Cannot use clone-max ${max} of ${one.id}: the total of ${all} clone ` +
      `instances exceeds the limit of ${MAX_RESOURCE_INSTANCES}`;
    return [{ where: `clone ${one.id}`, text }];
  });
}

function readAll(
  cib: XmlElement,
  reading: CibReadContext,
): Omit<SchedulerInputFromCib, "supposing"> {
  const unfencing = usesUnfencing(reading.configuration);
  const options = schedulerOptionsFromCibProperties(cib, readClusterProperties(reading), unfencing);
  const nodes = readCibNodes(reading, cib, options);
  // Copy the nodes now, before reading the operation histories can mark them as unclean. The
  // scheduler must set those marks itself, in the order in which it processes the failures.
  const nodeInputs = nodes.map(toNodeInput);
  const resources = readCibResources(reading, options);
  const states = childElementsNamed(firstChildElementNamed(cib, "status"), "node_state");
  const records = OperationHistoryIndex.read(states);
  const recorded = new Set(
    states.flatMap((state) =>
      records.of(state).filter(({ entries }) => entries.length > 0).map(({ id }) => id)
    ),
  );
  const names = new ConstraintResourceIdResolver(reading.configuration, resources, recorded);
  const quorum = parsesAsBooleanTrue(cib.attributes["have-quorum"]);
  const failcounts = new FailcountTotals(
    nodes,
    resources.primitives,
    usesLegacyPerResourceFailcounts(cib),
  );
  const histories = new CibOperationHistories({
    reading,
    options,
    nodes,
    records,
    failcounts,
    digests: new OperationDigestComparer(reading),
    canFence: fencer(options, resources, quorum),
    states,
    primitives: resources.primitives,
  });
  return {
    now: reading.now,
    options,
    quorum,
    nodes: nodeInputs,
    resources: resources.inputs,
    defaultsOf: resources.defaultsOf,
    constraints: readCibConstraints({
      reading,
      names,
      health: options.nodeHealth,
      nodes: new Set(nodes.map(({ name }) => name)),
    }),
    tickets: readTicketStates(cib),
    facts: histories.facts(),
    histories,
    failures: failuresOf(failcounts, states, records, resources),
    reported: states.flatMap(({ attributes: { uname } }) => uname ?? []),
    warnings: reading.warnings,
  };
}

/**
 * True if a resource or `rsc_defaults` provides or requires unfencing. As in Pacemaker, rules and
 * `id-ref` are ignored here.
 */
function usesUnfencing(configuration: XmlElement): boolean {
  const asks = (set: XmlElement): boolean =>
    set.name === "meta_attributes" &&
    set.children.some(({ name, attributes }) =>
      name === "nvpair" && attributes["value"] === "unfencing" &&
      (attributes["name"] === "provides" || attributes["name"] === "requires")
    );
  const resources = firstChildElementNamed(configuration, "resources");
  if (resources !== null) {
    for (const element of descendantsOf(resources)) if (asks(element)) return true;
  }
  return firstChildElementNamed(configuration, "rsc_defaults")?.children.some(asks) ?? false;
}

/** Returns a predicate that is true for each node that the CIB's cluster partition can fence. */
function fencer(
  options: SchedulerClusterProperties,
  { primitives }: CibResources,
  quorum: boolean,
): (node: CibNode) => boolean {
  const device = options.watchdogFencing ||
    [...primitives.values()].some(({ input }) => input.agent.class === "stonith");
  const able = options.fencingEnabled && device;
  return (node) => able && (quorum || options.noQuorumPolicy === "ignore" || node.online);
}

/**
 * Returns all fail counts in the CIB. If a resource failed on a node with `on-fail=block`, its
 * count there is marked as `lasting` and never expires.
 */
function failuresOf(
  failcounts: FailcountTotals,
  states: readonly XmlElement[],
  records: OperationHistoryIndex,
  { primitives }: CibResources,
): SchedulerInput["failures"] {
  const failed = new Set(failcounts.all.map(({ node }) => node));
  const blocked = new Set<string>();
  for (const state of states) {
    const { uname } = state.attributes;
    if (uname === undefined || !failed.has(uname)) continue;
    for (const record of records.of(state)) {
      const id = stripInstanceSuffix(record.id);
      const primitive = primitives.get(record.id) ?? primitives.get(id);
      if (primitive !== undefined && hasBlockingFailure(primitive, record, null)) {
        blocked.add(`${id} ${uname}`);
      }
    }
  }
  return failcounts.all.map((failure) => ({
    ...failure,
    lasting: blocked.has(`${stripInstanceSuffix(failure.resource)} ${failure.node}`),
  }));
}

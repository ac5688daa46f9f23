/** Probes: before a resource starts, each node checks whether it is already running there. */
import {
  type ChildResource,
  type Clone,
  compareByInstanceNumber,
  OCF_EXIT_STATUS,
  ORDERING_FLAGS,
  type Primitive,
  type Resource,
  resourceDiscoveryOf,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  soleNodeOfResource,
  topLevelResourceOf,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addActionOrdering,
  findOrCreateResourceAction,
  orderAfterUnfencing,
} from "../graph/mod.ts";

/** Creates the missing probes on all online, clean nodes (pcmk__schedule_probes). */
export function scheduleProbes(working: WorkingSet): void {
  if (!working.input.options.enableStartupProbes) return;
  const nodes = working.nodes.filter(({ online, unclean, input }) =>
    online && !unclean && input.probes
  );
  if (nodes.length === 0) return;
  // Node assignment has reordered each clone's instances. Sort them by instance number again for
  // the remaining scheduler steps.
  for (const one of working.resources) {
    if (one.kind === "clone") one.children.sort(compareByInstanceNumber);
  }
  for (const node of nodes) {
    for (const resource of working.resources) probeResource(working, resource, node);
  }
}

function probeResource(working: WorkingSet, resource: Resource, node: SchedulerNode): void {
  switch (resource.kind) {
    case "primitive":
      return probePrimitive(working, resource, node);
    case "group":
      for (const member of resource.children) probePrimitive(working, member, node);
      return;
    case "clone":
      return probeClone(working, resource, node);
  }
}

/**
 * Schedules the probes of a clone on a node. Instances of an anonymous clone are interchangeable,
 * so one probe covers all of them.
 */
function probeClone(working: WorkingSet, clone: Clone, node: SchedulerNode): void {
  const discovery = resourceDiscoveryOf(clone);
  if (discovery?.exclusive === true && clone.allowed.scores[node.index] !== SCORE_NOT_ALLOWED) {
    if (discovery.modes.get(node.index) !== "exclusive") {
      // The clone has `resource-discovery=exclusive` only for other nodes, so it can never run on
      // this node. Mark this node as not allowed, so that clone notifications do not list it.
      clone.allowed.scores[node.index] = SCORE_NOT_ALLOWED;
      return;
    }
  }
  if (clone.unique) {
    for (const instance of clone.children) probeResource(working, instance, node);
    return;
  }
  const instance = clone.children.find((one) => isKnown(one, node)) ??
    clone.children.find((one) => soleNodeOfResource(one, "next") === node) ?? clone.children[0];
  if (instance !== undefined) probeResource(working, instance, node);
}

const isKnown = (instance: ChildResource, node: SchedulerNode): boolean =>
  instance.kind === "primitive"
    ? instance.known[node.index] === 1
    : instance.children.some((member) => member.known[node.index] === 1);

function probePrimitive(working: WorkingSet, primitive: Primitive, node: SchedulerNode): void {
  if (primitive.orphan) return;
  if (primitive.known[node.index] === 1 && !primitive.facts.get(node.index)?.assumed) return;
  if (working.byId.has(primitive.input.container ?? "")) return;
  if (!isToBeDiscovered(primitive, node)) return;
  const probe = findOrCreateResourceAction(working, {
    resource: primitive,
    node,
    task: "monitor",
    optional: false,
  });
  // Make the probe mandatory, because unmanaged resources must be probed too.
  // `findOrCreateResourceAction` marks all their actions as optional.
  probe.optional = false;
  orderAfterUnfencing(working, primitive, node, probe, ORDERING_FLAGS.optional);
  if (!primitive.runningOn.includes(node)) probe.expects = OCF_EXIT_STATUS.notRunning;
  else if (primitive.role === "promoted") probe.expects = OCF_EXIT_STATUS.promoted;
  const top = topLevelResourceOf(primitive);
  const whole = top.kind === "clone" ? top : primitive;
  // If the probe cannot run, an inactive resource must not start. A resource that is already active
  // keeps running.
  const blocks = !probe.runnable && primitive.runningOn.length === 0;
  const flags = blocks
    ? ORDERING_FLAGS.optional | ORDERING_FLAGS.needsFirst
    : ORDERING_FLAGS.optional;
  addActionOrdering(working, { action: probe }, { resource: whole, task: "start" }, flags);
  if (whole !== primitive || !primitive.reload) return;
  addActionOrdering(
    working,
    { action: probe },
    { resource: whole, task: "reload-agent" },
    ORDERING_FLAGS.optional,
  );
}

/**
 * True if the `resource-discovery` option of the location constraints allows a probe on the node.
 * `never` forbids probes on a node. If any node has `exclusive`, only such nodes are probed.
 */
function isToBeDiscovered(primitive: Primitive, node: SchedulerNode): boolean {
  const own = resourceDiscoveryOf(primitive);
  const top = topLevelResourceOf(primitive);
  const exclusive = own?.exclusive === true || resourceDiscoveryOf(top)?.exclusive === true;
  const allowed = primitive.allowed.scores[node.index] !== SCORE_NOT_ALLOWED;
  const mode = own?.modes.get(node.index) ?? "always";
  if (exclusive && (!allowed || mode !== "exclusive")) return false;
  return !(allowed && mode === "never");
}

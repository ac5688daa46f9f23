/**
 * Injects simulated events into a CIB's status section, as crm_simulate does for --node-up and
 * similar options.
 */
import { stripInstanceSuffix } from "../../model/mod.ts";
import type { Host, SimulatedEvent } from "../../engine/scheduler/mod.ts";
import type { Scene } from "../../views/simulation/mod.ts";
import {
  childElementsNamed,
  descendantsOf,
  firstChildElementNamed,
  type XmlElement,
} from "./element.ts";
import { readCibInteger } from "./value.ts";

/**
 * Returns a copy of the CIB with the simulated events added to its status section.
 *
 * @param known the scene that was read from the original CIB.
 */
export const injectEvents = (
  cib: XmlElement,
  changes: readonly SimulatedEvent[],
  known: Scene,
): XmlElement => changes.reduce((before, change) => injectEvent(before, change, known), cib);

function injectEvent(
  cib: XmlElement,
  change: SimulatedEvent,
  known: Scene,
): XmlElement {
  const id = hostOf(known, change.node)?.attributes.get("#id") ?? change.node;
  const there = childElementsNamed(firstChildElementNamed(cib, "status"), "node_state").find((
    { attributes },
  ) => attributes["uname"] === change.node || attributes["id"] === id);
  const which = there?.attributes ?? { id, uname: change.node };
  return updateAtPath(cib, [["status"], ["node_state", which]], (state) => {
    switch (change.kind) {
      case "up":
        return withAttributes(state, { ...MEMBER, in_ccm: "true" });
      case "down":
        return withAttributes(state, { ...MEMBER, in_ccm: "false" });
      case "standby":
        return withTransient(state, "standby", () => "true");
      case "failed":
        return withFailure(state, change, known);
    }
  });
}

const MEMBER = { crmd: "online", join: "member", expected: "member" };

/**
 * Adds a failed monitor (exit status 1) to the node's operation history. It also increments the
 * fail count, as Pacemaker's attribute daemon would.
 */
function withFailure(
  state: XmlElement,
  { resource, node }: SimulatedEvent & { readonly kind: "failed" },
  known: Scene,
): XmlElement {
  const promoted = hostOf(known, node)?.sightings.get(resource)?.state === "promoted";
  const interval = known.resources.get(stripInstanceSuffix(resource))?.monitors
    .find(({ role }) => role === (promoted ? "promoted" : "started"))?.interval ?? 0;
  const operation = `${resource}#monitor_${interval}`;
  const counted = withTransient(
    withTransient(state, `last-failure-${operation}`, () => String(known.problem.now)),
    `fail-count-${operation}`,
    (before) => before === "INFINITY" ? before : String((readCibInteger(before) ?? 0) + 1),
  );
  const id = `${resource}_last_failure_0`;
  // Old versions of Pacemaker number the instances of anonymous clones too.
  const recorded =
    [...descendantsOf(state)].find(({ name, attributes }) =>
      name === "lrm_resource" && stripInstanceSuffix(attributes["id"] ?? "") === resource
    )?.attributes["id"] ?? resource;
  const path: Path = [["lrm"], ["lrm_resources"], ["lrm_resource", { id: recorded }]];
  return updateAtPath(counted, [...path, ["lrm_rsc_op", { id }]], (entry) => ({
    ...entry,
    attributes: {
      id,
      "operation_key": `${resource}_monitor_${interval}`,
      "operation": "monitor",
      "interval": String(interval),
      "call-id": String(1 + latestCall(state)),
      "rc-code": "1",
      "op-status": "0",
      "last-rc-change": String(known.problem.now),
      "transition-key": `1:-1:0:${SUPPOSED}`,
      "transition-magic": `0:1;1:-1:0:${SUPPOSED}`,
    },
  }));
}

const SUPPOSED = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

const latestCall = (state: XmlElement): number =>
  [...descendantsOf(state)].reduce(
    (latest, { attributes }) => Math.max(latest, readCibInteger(attributes["call-id"]) ?? 0),
    0,
  );

const hostOf = ({ problem }: Scene, node: string): Host | undefined =>
  problem.hosts.find(({ name }) => name === node);

const withTransient = (
  state: XmlElement,
  name: string,
  value: (before: string | undefined) => string,
): XmlElement =>
  updateAtPath(
    state,
    [["transient_attributes"], ["instance_attributes"], ["nvpair", { name }]],
    (pair) => withAttributes(pair, { value: value(pair.attributes["value"]) }),
  );

const withAttributes = (element: XmlElement, more: XmlElement["attributes"]): XmlElement => ({
  ...element,
  attributes: { ...element.attributes, ...more },
});

/**
 * A path through the XML. Each step selects the first child with that name and those attributes,
 * and creates it if it is missing.
 */
type Path = readonly (readonly [name: string, attributes?: XmlElement["attributes"]])[];

function updateAtPath(
  parent: XmlElement,
  path: Path,
  change: (found: XmlElement) => XmlElement,
): XmlElement {
  const [step, ...rest] = path;
  if (step === undefined) return change(parent);
  const [name, attributes = {}] = step;
  const wanted = Object.entries(attributes);
  const index = parent.children.findIndex((child) =>
    child.name === name && wanted.every(([key, value]) => child.attributes[key] === value)
  );
  const child = parent.children[index] ?? { name, attributes, children: [] };
  const changed = updateAtPath(child, rest, change);
  const children = index < 0 ? [...parent.children, changed] : parent.children.with(index, changed);
  return { ...parent, children };
}

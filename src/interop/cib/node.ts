/** Reads each node's definition and its `node_state` element from a Pacemaker CIB. */
import { compareNames, parsesAsBooleanTrue } from "../../model/mod.ts";
import type { SchedulerClusterProperties, SchedulerNodeInput } from "../../engine/scheduler/mod.ts";
import {
  childElementsNamed,
  elementAtPath,
  firstChildElementNamed,
  type XmlElement,
} from "./element.ts";
import { mergeNvSets, type NvPairs } from "./nvpairs.ts";
import type { CibReadContext } from "./reading.ts";
import { readCibInteger, readCibScore } from "./value.ts";

/**
 * A node as parsed from the CIB. It is mutable because a resource's history can still mark it as
 * unclean.
 */
export interface CibNode {
  readonly id: string;
  readonly name: string;
  readonly kind: SchedulerNodeInput["kind"];
  readonly dc: boolean;
  readonly attributes: NvPairs;
  /** The node attributes, without the transient ones. */
  readonly permanent: ReadonlyMap<string, string>;
  readonly utilization: ReadonlyMap<string, number>;
  score: number;
  seen: boolean;
  online: boolean;
  unclean: string | null;
  pending: boolean;
  standby: boolean;
  maintenance: boolean;
  shutdown: boolean;
  expectedUp: boolean;
}

/** Returns the nodes sorted by name, as in Pacemaker. */
export function readCibNodes(
  reading: CibReadContext,
  cib: XmlElement,
  options: SchedulerClusterProperties,
): readonly CibNode[] {
  const nodes: CibNode[] = [];
  for (const element of childElementsNamed(elementAtPath(cib, "configuration", "nodes"), "node")) {
    const { id, uname, type } = element.attributes;
    if (id === undefined) {
      reading.warn(element, "has no id and is ignored");
    } else if (type?.toLowerCase() === "remote") {
      reading.refuse(element, "is a remote node, which hb does not support");
    } else {
      const duplicate = nodes.find((one) =>
        one.id.toLowerCase() === id.toLowerCase() ||
        one.name.toLowerCase() === (uname ?? id).toLowerCase()
      );
      if (duplicate !== undefined) {
        reading.refuse(element, `is defined twice: ${duplicate.name} has the same id or name`);
      }
      nodes.push(readNode(reading, element, id, uname ?? id, cib, options));
    }
  }
  nodes.sort((one, other) => compareNames(one.name, other.name));
  for (const state of childElementsNamed(firstChildElementNamed(cib, "status"), "node_state")) {
    const node = findCibNodeForStateElement(nodes, state);
    if (node !== null) readState(reading, state, node, cib, options);
  }
  return nodes;
}

/** Returns the node that a `node_state` describes, or null if it is no longer configured. */
export function findCibNodeForStateElement(
  nodes: readonly CibNode[],
  state: XmlElement,
): CibNode | null {
  const { id, uname } = state.attributes;
  if (id === undefined || uname === undefined) return null;
  return nodes.find((node) => node.id.toLowerCase() === id.toLowerCase()) ??
    nodes.find((node) => node.name.toLowerCase() === uname.toLowerCase()) ?? null;
}

function readNode(
  reading: CibReadContext,
  element: XmlElement,
  id: string,
  name: string,
  cib: XmlElement,
  options: SchedulerClusterProperties,
): CibNode {
  const { type, score } = element.attributes;
  const ping = !["member", "normal", undefined].includes(type?.toLowerCase());
  const dc = id.toLowerCase() === cib.attributes["dc-uuid"]?.toLowerCase();
  const attributes: NvPairs = new Map([["#uname", name], ["#id", id], ["#kind", "cluster"]]);
  attributes.set("#is_dc", String(dc));
  if (options.clusterName !== null) attributes.set("#cluster-name", options.clusterName);
  mergeNvSets(reading, element, { sets: "instance_attributes" }, attributes);
  nameSite(attributes, options);
  const utilization = mergeNvSets(reading, element, { sets: "utilization" }, new Map());
  return {
    id,
    name,
    kind: ping ? "ping" : "member",
    dc,
    attributes,
    permanent: new Map(attributes),
    utilization: readUtilization(utilization),
    score: readCibScore(score, options.nodeHealth),
    seen: false,
    online: false,
    unclean: options.startupFencing ? "node is unclean" : null,
    pending: false,
    standby: false,
    maintenance: false,
    shutdown: false,
    expectedUp: false,
  };
}

export const readUtilization = (pairs: NvPairs): ReadonlyMap<string, number> =>
  new Map([...pairs].map(([name, value]) => [name, readCibInteger(value) ?? 0]));

function nameSite(attributes: NvPairs, { clusterName }: SchedulerClusterProperties): void {
  if (attributes.has("#site-name")) return;
  const site = attributes.get("site-name") ?? clusterName;
  if (site !== null) attributes.set("#site-name", site);
}

function readState(
  reading: CibReadContext,
  state: XmlElement,
  node: CibNode,
  cib: XmlElement,
  options: SchedulerClusterProperties,
): void {
  for (const transient of childElementsNamed(state, "transient_attributes").slice(0, 1)) {
    const spec = { sets: "instance_attributes", overwrite: true };
    mergeNvSets(reading, transient, spec, node.attributes);
    nameSite(node.attributes, options);
  }
  if (parsesAsBooleanTrue(node.attributes.get("standby"))) node.standby = true;
  if (parsesAsBooleanTrue(node.attributes.get("maintenance"))) node.maintenance = true;
  node.unclean = null;
  node.seen = true;
  determineOnlineStatus(state, node, options);
  const quorum = parsesAsBooleanTrue(cib.attributes["have-quorum"]);
  if (!quorum && node.online && options.noQuorumPolicy === "fence") {
    markUnclean(node, "cluster does not have quorum");
  }
}

/** Marks a node as needing fencing. If there are several reasons, the first is kept. */
export function markUnclean(node: CibNode, because: string): void {
  node.unclean ??= because;
}

function determineOnlineStatus(
  state: XmlElement,
  node: CibNode,
  options: SchedulerClusterProperties,
): void {
  const shutdown = node.attributes.get("shutdown");
  node.shutdown = shutdown !== undefined && shutdown !== "0";
  node.expectedUp = !node.shutdown && is(state, "expected", "member");
  const online = node.kind === "ping"
    ? false
    : options.fencingEnabled
    ? isOnlineWithFencing(state, node)
    : isOnlineWithoutFencing(state, node);
  if (online) node.online = true;
}

const is = (state: XmlElement, attribute: string, value: string): boolean =>
  state.attributes[attribute]?.toLowerCase() === value;

function isOnlineWithoutFencing(state: XmlElement, node: CibNode): boolean {
  if (!parsesAsBooleanTrue(state.attributes["in_ccm"])) return false;
  if (is(state, "crmd", "online")) return is(state, "join", "member");
  if (node.expectedUp) markUnclean(node, "peer is unexpectedly down");
  return false;
}

/**
 * Returns whether a node is online when fencing is enabled. A node that left unexpectedly is marked
 * as unclean.
 */
function isOnlineWithFencing(state: XmlElement, node: CibNode): boolean {
  const inCluster = parsesAsBooleanTrue(state.attributes["in_ccm"]);
  const process = is(state, "crmd", "online");
  const terminate = mustTerminate(node.attributes.get("terminate"));
  const down = is(state, "expected", "down") || state.attributes["expected"] === undefined;
  if (node.shutdown) return process;
  if (state.attributes["in_ccm"] === undefined) {
    markUnclean(node, "peer has not been seen by the cluster");
  } else if (is(state, "join", "banned")) {
    markUnclean(node, "peer failed Pacemaker membership criteria");
  } else if (!terminate && down) {
    if (inCluster || process) expectJoin(node);
  } else if (terminate && is(state, "join", "down") && !inCluster && !process) {
    return false;
  } else if (!inCluster) {
    markUnclean(node, "peer is no longer part of the cluster");
  } else if (!process) {
    markUnclean(node, "peer process is no longer available");
  } else if (terminate) {
    markUnclean(node, "termination was requested");
  } else if (is(state, "join", "pending") || is(state, "join", "down")) {
    expectJoin(node);
  } else if (!is(state, "join", "member")) {
    markUnclean(node, "peer was in an unknown state");
  }
  return inCluster;
}

/** Marks a node that has not joined yet as pending, which also puts it in standby. */
function expectJoin(node: CibNode): void {
  node.standby = node.pending = true;
}

/** The `terminate` attribute is either a boolean or the timestamp of the fencing request. */
const mustTerminate = (value: string | undefined): boolean =>
  parsesAsBooleanTrue(value) || /^[1-9]/.test(value ?? "");

/**
 * Converts a CIB node to the scheduler's input. The scheduler skips probes on a node whose
 * `probe_complete` attribute is false. Only old Pacemaker versions set that attribute, to record
 * that all probes on the node had run.
 */
export const toNodeInput = (node: CibNode): SchedulerNodeInput => ({
  ...node,
  probes: parsesAsBooleanTrue(node.attributes.get("probe_complete") ?? "true"),
});

/** Builds minimal CIBs for tests. Omitted parts are empty or have small defaults. */
import { type CibProblem, type CibScene, readCib } from "../../../../src/interop/cib/mod.ts";
import type { Sighting } from "../../../../src/engine/scheduler/mod.ts";
import type { Scene } from "../../../../src/views/simulation/mod.ts";

export interface CibParts {
  /** The cluster properties as `name=value`, separated by spaces. */
  readonly properties?: string;
  readonly nodes?: string;
  readonly resources?: string;
  readonly constraints?: string;
  /** The XML of additional configuration sections. */
  readonly sections?: string;
  readonly status?: string;
  readonly schema?: string;
}

export const NOW = 1_700_000_000;

let ids = 0;

export const nvpairs = (pairs: string): string =>
  pairs.split(" ").filter((pair) => pair !== "").map((pair) => {
    const [name, value] = pair.split("=");
    return `<nvpair id="nv${ids++}" name="${name}" value="${value}"/>`;
  }).join("");

export const metaAttributesXml = (pairs: string): string =>
  `<meta_attributes id="set${ids++}">${nvpairs(pairs)}</meta_attributes>`;

export const dummyPrimitiveXml = (id: string, content = ""): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">${content}</primitive>`;

export const cibXml = (
  parts: CibParts,
): string => `<cib validate-with="${parts.schema ?? "pacemaker-3.7"}" crm_feature_set="3.16.1"
      have-quorum="1" dc-uuid="1" execution-date="${NOW}">
    <configuration>
      <crm_config><cluster_property_set id="cib-bootstrap-options">
        ${nvpairs(parts.properties ?? "stonith-enabled=false")}
      </cluster_property_set></crm_config>
      <nodes>${parts.nodes ?? '<node id="1" uname="node1"/><node id="2" uname="node2"/>'}</nodes>
      <resources>${parts.resources ?? ""}</resources>
      <constraints>${parts.constraints ?? ""}</constraints>
      ${parts.sections ?? ""}
    </configuration>
    <status>${parts.status ?? ""}</status>
  </cib>`;

export function readSmallCib(parts: CibParts): CibScene {
  const result = readCib(cibXml(parts));
  if (!result.ok) throw new Error(JSON.stringify(result.problem));
  return result.value;
}

export function cibProblemsOf(xml: string): readonly CibProblem[] {
  const result = readCib(xml);
  return result.ok ? [] : result.problem;
}

export interface HistoryOperation {
  readonly task: string;
  /** The interval in milliseconds. Defaults to 0. */
  readonly interval?: number;
  readonly exit?: number;
  /** The execution status: 0 for done, −1 for pending. */
  readonly execution?: number;
  /** The expected exit status. Defaults to 7 for a probe, otherwise 0. */
  readonly expected?: number;
  readonly id?: string;
  /** The age of the operation, in seconds before `NOW`. */
  readonly ago?: number;
  /** Additional XML attributes of the `lrm_rsc_op`. */
  readonly more?: string;
}

/** Builds the `lrm_resource` of one resource from its operations in chronological order. */
export const historyXml = (resource: string, ...operations: readonly HistoryOperation[]): string =>
  `<lrm_resource id="${resource}" class="ocf" provider="pacemaker" type="Dummy">${
    operations.map((one, index) => entry(resource, one, index + 1)).join("")
  }</lrm_resource>`;

function entry(resource: string, operation: HistoryOperation, call: number): string {
  const { task, interval = 0, exit = 0, execution = 0, ago = 60, more = "" } = operation;
  const probe = task === "monitor" && interval === 0;
  const expected = operation.expected ?? (probe ? 7 : 0);
  const key = `${resource}_${task}_${interval}`;
  const id = operation.id ?? (interval > 0 ? key : `${resource}_${task}_0`);
  const callId = execution === -1 ? -1 : call;
  return `<lrm_rsc_op id="${id}" operation_key="${key}" operation="${task}" interval="${interval}"
    call-id="${callId}" rc-code="${exit}" op-status="${execution}" on_node="node1"
    last-rc-change="${NOW - ago}" crm_feature_set="3.16.1"
    transition-key="${call}:${call}:${expected}:2f8e1c9a-0000-4000-8000-000000000000"
    transition-magic="${execution}:${exit};${call}:${call}:${expected}:2f8e1c9a-0000-4000-8000-000000000000"
    ${more.includes("op-digest") ? "" : `op-digest="${EMPTY_DIGEST}"`} ${more}/>`;
}

/** Pacemaker's digest of an empty parameter list. */
export const EMPTY_DIGEST = "f2317cad3d54cec5d7d7aa7d0bf35cf8";

/**
 * Builds the `node_state` of an online node, with its resource histories and transient attributes.
 */
export const onlineNodeXml = (node: number, histories = "", transient = ""): string =>
  nodeState(
    node,
    'in_ccm="true" crmd="online" join="member" expected="member"',
    histories,
    transient,
  );

export const nodeState = (
  node: number,
  state: string,
  histories = "",
  transient = "",
): string => `<node_state id="${node}" uname="node${node}" ${state}>
    <transient_attributes id="${node}"><instance_attributes id="status-${node}">
      ${nvpairs(transient)}
    </instance_attributes></transient_attributes>
    <lrm id="${node}"><lrm_resources>${histories}</lrm_resources></lrm>
  </node_state>`;

type HistoryParts = CibParts & { readonly transient?: string };

/** Reads a CIB in which resource "a" has these operations on node1. */
export function sceneFromHistory(
  resources: string,
  operations: readonly HistoryOperation[],
  parts: HistoryParts = {},
): Scene {
  const status = onlineNodeXml(1, historyXml("a", ...operations), parts.transient) +
    onlineNodeXml(2);
  return readSmallCib({ resources, status, ...parts }).scene;
}

/** What the scene knows about resource "a" on a node. */
export function sightingIn({ problem }: Scene, node = "node1"): Sighting {
  const seen = problem.hosts.find(({ name }) => name === node)?.sightings.get("a");
  if (seen === undefined) throw new Error(`no sighting on ${node}`);
  return seen;
}

export const sightingFromHistory = (
  resources: string,
  operations: readonly HistoryOperation[],
  parts: HistoryParts = {},
): Sighting => sightingIn(sceneFromHistory(resources, operations, parts));

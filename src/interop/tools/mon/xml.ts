/**
 * crm_mon's XML output, which agents parse with grep and xmllint. Elements and attributes are in
 * the order of Pacemaker 2.1.5.
 */
import type { XmlElement } from "../../../base/xml/mod.ts";
import { type CrmMonUnitRow, pendingTaskLabel, ROLE_LABELS } from "../../../views/crm_mon/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import { type FenceAttempt, INFINITY } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { hasMixedVersions, type ReportedResource } from "../../../views/status/mod.ts";
import { crmMonBanElements } from "../ban_xml.ts";
import { formatPacemakerOperationKey } from "../operation_lines.ts";
import { buildXmlElement, elementIfHasChildren } from "../xml.ts";
import type { MonSection } from "./sections.ts";
import { unitsWithInactiveMembers } from "./text.ts";
import {
  cloneInstancesIncludingStopped,
  crmMonLastChangeFields,
  type CrmMonNode,
  type CrmMonView,
  FENCING_CLIENT_NAME,
  formatCtime,
  formatUtcTimestamp,
  PACEMAKER_FEATURE_SET,
  PACEMAKER_VERSION,
  pacemakerNodeIdOf,
  pacemakerTaskNameOf,
  PLACEHOLDER_OPERATION_CALL_ID,
  toPacemakerOperationResult,
} from "./view.ts";

/**
 * Builds the elements of crm_mon's XML output.
 * @param byNode nests active resources inside their nodes (crm_mon -n).
 */
export function buildCrmMonXml(
  view: CrmMonView,
  sections: ReadonlySet<MonSection>,
  byNode: boolean,
): readonly XmlElement[] {
  const { snapshot, nodes, madeAt } = view;
  const when = (section: MonSection, ...elements: readonly XmlElement[]): readonly XmlElement[] =>
    sections.has(section) ? elements : [];
  const perNode = (
    childrenOf: (node: CrmMonNode) => readonly XmlElement[],
  ): readonly XmlElement[] =>
    nodes.flatMap((node) => elementIfHasChildren("node", { name: node.name }, childrenOf(node)));
  const units = (byNode ? unitsWithInactiveMembers(view) : view.units).map((unit) =>
    unitXml(unit, snapshot)
  );
  const attributes = perNode((node) =>
    node.attributes.map(([name, value]) => buildXmlElement("attribute", { name, value }))
  );
  const history = perNode(({ places }) => places.map(resourceHistory));
  const failures = nodes.flatMap(({ places }) => places).flatMap(failure);
  const fenceEvents = view.fenceHistory.flatMap((attempt) =>
    when(FENCE_STATES[attempt.state].section, fenceEvent(attempt))
  );
  const { instances: number, disabled, blocked } = view.counts;
  return [
    buildXmlElement("pacemakerd", {
      sys_from: "pacemakerd",
      state: "running",
      last_updated: formatUtcTimestamp(madeAt),
    }),
    ...elementIfHasChildren("summary", {}, [
      ...when("stack", buildXmlElement("stack", { type: "corosync" })),
      ...when("dc", currentDc(snapshot)),
      ...when("times", buildXmlElement("last_update", { time: formatCtime(madeAt) })),
      ...when("times", buildXmlElement("last_change", crmMonLastChangeFields(snapshot))),
      ...when("counts", buildXmlElement("nodes_configured", { number: snapshot.nodes.length })),
      ...when("counts", buildXmlElement("resources_configured", { number, disabled, blocked })),
      ...when("options", clusterOptions(snapshot)),
    ]),
    ...when(
      "nodes",
      buildXmlElement("nodes", {}, nodes.map((node) => nodeXml(node, snapshot, byNode))),
    ),
    ...when("resources", buildXmlElement("resources", {}, units)),
    ...when("attributes", ...elementIfHasChildren("node_attributes", {}, attributes)),
    ...when(
      sections.has("operations") ? "operations" : "failcounts",
      buildXmlElement("node_history", {}, history),
    ),
    ...when("failures", ...elementIfHasChildren("failures", {}, failures)),
    ...elementIfHasChildren("fence_history", {}, fenceEvents),
    ...when("bans", ...crmMonBanElements(snapshot)),
  ];
}

function currentDc(snapshot: ClusterStatusSnapshot): XmlElement {
  const { coordinator: name, quorum } = snapshot;
  return buildXmlElement(
    "current_dc",
    name === null ? { present: false } : {
      present: true,
      version: PACEMAKER_VERSION,
      name,
      id: pacemakerNodeIdOf(name, snapshot),
      with_quorum: quorum.held,
      mixed_version: hasMixedVersions(snapshot),
    },
  );
}

/**
 * Builds `<cluster_options>`. The fencing timeout and delay always show Pacemaker's defaults. hb
 * sets its fencing timeout per device, not for the cluster.
 */
const clusterOptions = ({ properties }: ClusterStatusSnapshot): XmlElement =>
  buildXmlElement("cluster_options", {
    ...Object.fromEntries(
      OPTIONS.map((name) => [name, getOwnProperty(properties, name) ?? "false"]),
    ),
    "stonith-timeout-ms": 60_000,
    "priority-fencing-delay-ms": 0,
  });

const OPTIONS = [
  "stonith-enabled",
  "symmetric-cluster",
  "no-quorum-policy",
  "maintenance-mode",
  "stop-all-resources",
] as const;

const nodeXml = (node: CrmMonNode, snapshot: ClusterStatusSnapshot, byNode: boolean): XmlElement =>
  buildXmlElement("node", {
    name: node.name,
    id: node.id,
    online: node.online,
    standby: node.standby === true,
    standby_onfail: false,
    maintenance: node.maintenance,
    pending: node.pending,
    unclean: node.unclean,
    health: node.health ?? "green",
    ...node.online ? { feature_set: PACEMAKER_FEATURE_SET } : {},
    shutdown: false,
    expected_up: node.expectedUp,
    is_dc: node.name === snapshot.coordinator,
    resources_running: node.resources.length,
    type: "member",
  }, byNode ? node.resources.map((row) => unitXml(row, snapshot)) : []);

function unitXml(unit: CrmMonUnitRow, snapshot: ClusterStatusSnapshot): XmlElement {
  const { id, kind } = unit;
  const managed = unit.unmanaged === null;
  switch (kind) {
    case "clone": {
      const { promotable: multi_state, unique, disabled } = unit;
      const failures = { failed: false, failure_ignored: false };
      const attributes = { id, multi_state, unique, managed, disabled, ...failures };
      const instances = cloneInstancesIncludingStopped(unit, snapshot);
      return buildXmlElement(
        kind,
        attributes,
        instances.map((instance) => unitXml(instance, snapshot)),
      );
    }
    case "group": {
      const { members, disabled } = unit;
      const attributes = { id, number_resources: members.length, managed, disabled };
      return buildXmlElement(kind, attributes, members.map((member) => unitXml(member, snapshot)));
    }
    case "resource": {
      const { agent, role, targetRole, active, blocked, failed } = unit;
      const nodes = active ? unit.nodes : [];
      const pending = pendingTaskLabel(unit.pending);
      const attributes = {
        id,
        resource_agent: agent,
        // Show an unknown state as stopped, because Pacemaker reports a resource as stopped until a
        // probe has found it running.
        role: ROLE_LABELS[role === "unknown" ? "stopped" : role],
        ...targetRole === null ? {} : { target_role: ROLE_LABELS[targetRole] },
        active,
        orphaned: false,
        blocked,
        managed,
        failed,
        failure_ignored: false,
        nodes_running_on: nodes.length,
        ...pending === undefined ? {} : { pending },
      };
      const places = nodes.map((name) =>
        buildXmlElement("node", { name, id: pacemakerNodeIdOf(name, snapshot), cached: true })
      );
      return buildXmlElement(kind, attributes, places);
    }
  }
}

const FENCE_STATES = {
  underWay: { status: "pending", section: "fencing-pending" },
  done: { status: "success", section: "fencing-succeeded" },
  failed: { status: "failed", section: "fencing-failed" },
} as const;

const fenceEvent = ({ state, why, action, target, by, wall, took }: FenceAttempt): XmlElement =>
  buildXmlElement("fence_event", {
    action,
    target,
    client: FENCING_CLIENT_NAME,
    origin: by,
    status: FENCE_STATES[state].status,
    ...state === "failed" ? { "exit-reason": why } : {},
    ...state === "underWay" ? {} : { delegate: by, completed: formatUtcTimestamp(wall + took) },
  });

function resourceHistory({ resource, here }: ReportedResource): XmlElement {
  const { failcount, lastFailure, history } = here;
  const attributes = {
    id: resource.id,
    orphan: false,
    "migration-threshold": Math.min(resource.migrationThreshold, INFINITY),
    ...failcount === 0 ? {} : { "fail-count": Math.min(failcount, INFINITY) },
    ...lastFailure === null ? {} : { "last-failure": formatCtime(lastFailure.wall) },
  };
  const operations = history.map((entry) =>
    buildXmlElement("operation_history", {
      call: PLACEHOLDER_OPERATION_CALL_ID,
      task: pacemakerTaskNameOf(entry),
      rc: toPacemakerOperationResult(entry).code,
      rc_text: toPacemakerOperationResult(entry).text,
      ...entry.interval === 0 ? {} : { interval: `${entry.interval}ms` },
      "last-rc-change": formatCtime(entry.wall),
      "exec-time": `${Math.round(entry.took)}ms`,
      "queue-time": "0ms",
    })
  );
  return buildXmlElement("resource_history", attributes, operations);
}

function failure(
  { resource, here: { node, lastFailure: entry } }: ReportedResource,
): readonly XmlElement[] {
  if (entry === null) return [];
  const { code, text, execution } = toPacemakerOperationResult(entry);
  return [buildXmlElement("failure", {
    op_key: formatPacemakerOperationKey(resource.id, entry),
    node,
    exitstatus: text,
    exitreason: entry.reason,
    exitcode: code,
    call: PLACEHOLDER_OPERATION_CALL_ID,
    status: execution,
    "last-rc-change": formatUtcTimestamp(entry.wall),
    queued: 0,
    exec: Math.round(entry.took),
    interval: entry.interval,
    task: pacemakerTaskNameOf(entry),
  })];
}

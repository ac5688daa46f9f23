/** The XML of `crm_mon --as-xml`, which agents read with grep and xmllint. */
import { pendingWord, ROLE_WORDS, type UnitRow } from "../crm_mon/mod.ts";
import { formatScore, type HistoryEntry, INFINITY, type NodeName, own } from "../model/mod.ts";
import type { FencingView, NodeView } from "../node/mod.ts";
import {
  countInstances,
  everywhere,
  formatWall,
  isMixed,
  type Place,
  placesByNode,
  resourcesOn,
  rowsOf,
  type StatusDocument,
} from "../status/mod.ts";
import { bansXml } from "./ban_xml.ts";
import { operationKey } from "./operation_lines.ts";
import { element, listUnlessEmpty, type XmlElement } from "./xml.ts";

/** Nodes are numbered in the order of the configuration, from 1. */
type Ids = ReadonlyMap<string, number>;

/**
 * Elements and attributes in the order of Pacemaker 2.1.5.
 * @param byNode put resources below their nodes (crm_mon -n).
 */
export function monXml(document: StatusDocument, byNode: boolean): readonly XmlElement[] {
  const { snapshot } = document;
  const ids = new Map(snapshot.nodes.map(({ name }, index) => [name as string, index + 1]));
  const { nodes, units } = rowsOf(snapshot);
  return [
    element("summary", {}, summary(document, ids)),
    element(
      "nodes",
      {},
      nodes.map((node, index) => {
        const here = resourcesOn(node.name, snapshot);
        const attributes = {
          name: node.name,
          id: index + 1,
          online: node.online,
          standby: node.standby === true,
          standby_onfail: false,
          maintenance: node.maintenance,
          pending: node.pending,
          unclean: node.unclean,
          shutdown: false,
          expected_up: snapshot.nodes[index]?.because !== "left",
          is_dc: node.name === snapshot.coordinator,
          resources_running: here.length,
          type: "member",
        };
        return element("node", attributes, byNode ? here.map((row) => unitXml(row, ids)) : []);
      }),
    ),
    element("resources", {}, byNode ? [] : units.map((unit) => unitXml(unit, ids))),
    element("node_attributes", {}, snapshot.nodes.flatMap(attributesXml)),
    ...historyXml(document),
    ...fenceHistory(snapshot.fencing),
    ...bansXml(snapshot),
  ];
}

function summary(document: StatusDocument, ids: Ids): readonly XmlElement[] {
  const { snapshot } = document;
  const dc = snapshot.coordinator;
  const { instances, disabled, blocked } = countInstances(snapshot);
  return [
    element("stack", { type: "hb" }),
    element(
      "current_dc",
      dc === null ? { present: false } : {
        present: true,
        version: document.version,
        name: dc,
        id: ids.get(dc) ?? 0,
        with_quorum: snapshot.quorum.held,
        mixed_version: isMixed(snapshot),
      },
    ),
    element("last_update", { time: formatWall(document.madeAt) }),
    // hb does not know who changed the file, or when.
    element("last_change", { time: "", user: "", client: "", origin: "" }),
    element("nodes_configured", { number: snapshot.nodes.length }),
    element("resources_configured", { number: instances, disabled, blocked }),
    element("cluster_options", optionsOf(snapshot.properties)),
  ];
}

/** The properties that crm_mon shows. The timeouts are 0: in hb each [[fence]] has its own. */
const optionsOf = (properties: Readonly<Record<string, string>>): XmlElement["attributes"] => ({
  ...Object.fromEntries(OPTIONS.map((name) => [name, own(properties, name) ?? "false"])),
  "stonith-timeout-ms": 0,
  "priority-fencing-delay-ms": 0,
});

const OPTIONS = [
  "stonith-enabled",
  "symmetric-cluster",
  "no-quorum-policy",
  "maintenance-mode",
  "stop-all-resources",
] as const;

function unitXml(unit: UnitRow, ids: Ids): XmlElement {
  const { id, kind } = unit;
  const managed = unit.unmanaged === null;
  switch (kind) {
    case "clone": {
      const { promotable: multi_state, unique, disabled, instances } = unit;
      const failures = { failed: false, failure_ignored: false };
      const attributes = { id, multi_state, unique, managed, disabled, ...failures };
      return element(kind, attributes, instances.map((instance) => unitXml(instance, ids)));
    }
    case "group": {
      const { members, disabled } = unit;
      const attributes = { id, number_resources: members.length, managed, disabled };
      return element(kind, attributes, members.map((member) => unitXml(member, ids)));
    }
    case "resource": {
      const { agent, role, targetRole, active, blocked, failed } = unit;
      const nodes = active ? unit.nodes : [];
      const pending = pendingWord(unit.pending);
      const attributes = {
        id,
        resource_agent: agent,
        // Pacemaker calls a resource stopped until it has been found running.
        role: ROLE_WORDS[role === "unknown" ? "stopped" : role],
        ...targetRole === null ? {} : { target_role: ROLE_WORDS[targetRole] },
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
        element("node", { name, id: ids.get(name) ?? 0, cached: true })
      );
      return element(kind, attributes, places);
    }
  }
}

function attributesXml({ name, attributes }: NodeView): readonly XmlElement[] {
  const all = Object.entries({ ...attributes.permanent, ...attributes.transient });
  const children = all.toSorted(([one], [other]) => one < other ? -1 : 1)
    .map(([name, value]) => element("attribute", { name, value }));
  return listUnlessEmpty("node", { name }, children);
}

const fenceHistory = ({ history }: FencingView): readonly XmlElement[] =>
  listUnlessEmpty(
    "fence_history",
    { status: 0 },
    history.map(({ state, why, action, target, by, because, wall, took }) =>
      element("fence_event", {
        status: FENCE_WORDS[state],
        ...state === "failed" ? { "exit-reason": why } : {},
        action,
        target,
        client: because,
        origin: by,
        delegate: by,
        ...state === "underWay" ? {} : { completed: formatWall(wall + took) },
      })
    ),
  );

const FENCE_WORDS = { underWay: "pending", done: "success", failed: "failed" } as const;

/** The operations of each resource, and the last failures. */
function historyXml({ snapshot }: StatusDocument): readonly XmlElement[] {
  const nodes = placesByNode(snapshot, ({ here }) => here.history.length > 0)
    .map(({ node, places }) => element("node", { name: node }, places.map(resourceHistory)));
  const failures = everywhere(snapshot).flatMap(({ resource, here: { node, lastFailure } }) =>
    lastFailure === null ? [] : [failure(resource.id, node, lastFailure)]
  );
  return [element("node_history", {}, nodes), ...listUnlessEmpty("failures", {}, failures)];
}

function resourceHistory({ resource, here }: Place): XmlElement {
  const { failcount, lastFailure, history } = here;
  const attributes = {
    id: resource.id,
    orphan: false,
    "migration-threshold": Math.min(resource.migrationThreshold, INFINITY),
    ...failcount === 0 ? {} : { "fail-count": formatScore(failcount) },
    ...lastFailure === null ? {} : { "last-failure": formatWall(lastFailure.wall) },
  };
  const operations = history.map((entry) =>
    element("operation_history", {
      call: NO_CALL,
      task: taskOf(entry),
      rc: entry.status ?? TIMED_OUT,
      rc_text: entry.meaning,
      ...entry.interval === 0 ? {} : { interval: `${entry.interval}ms` },
      "last-rc-change": formatWall(entry.wall),
      "exec-time": `${Math.round(entry.took)}ms`,
      "queue-time": "0ms",
    })
  );
  return element("resource_history", attributes, operations);
}

const failure = (id: string, node: NodeName, entry: HistoryEntry): XmlElement =>
  element("failure", {
    op_key: operationKey(id, entry),
    node,
    exitstatus: entry.meaning,
    exitreason: entry.reason,
    exitcode: entry.status ?? TIMED_OUT,
    call: NO_CALL,
    status: entry.status === null ? entry.meaning : "complete",
    "last-rc-change": new Date(entry.wall).toISOString().replace("T", " ").replace(/\.\d+/, ""),
    queued: 0,
    exec: Math.round(entry.took),
    interval: entry.interval,
    task: taskOf(entry),
  });

/** Pacemaker's probe is a monitor. */
const taskOf = ({ action }: HistoryEntry): string => action === "probe" ? "monitor" : action;

/** hb does not number operations. */
const NO_CALL = 0;

/** Pacemaker's exit status for an agent that returned none. */
const TIMED_OUT = 1;

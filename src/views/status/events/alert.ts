/**
 * Converts events and conditions into the alerts that [[alert]] sends. The variables have Pacemaker's names and
 * values, so its alert agents work unchanged. Source: Pacemaker Explained 2.1, "Writing an Alert
 * Agent".
 */
import { escapeUnprintable } from "../../../base/mod.ts";
import type { AlertConfig, Event, NodeName, WallTime } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { type ConditionChange, describeConditionChange } from "./condition_tracker.ts";
import { describeEvent } from "./describe.ts";
import type { IncidentSummary } from "./incident_summary.ts";
import { formatAbbreviatedList } from "../format.ts";
import { isNodeUp, localNodeOf } from "../queries.ts";
import { worstSeverityOf } from "../warnings/causes.ts";

export interface Alert {
  readonly kind: AlertConfig["on"][number] | "test";
  /** The alert agent's environment variables, without the prefix `CRM_alert_`. */
  readonly facts: Readonly<Record<string, string>>;
  /** A human-readable line that starts with the cluster and the sending node: `[shop] n1: …`. */
  readonly text: string;
}

type Facts = Pick<Alert, "kind" | "facts">;

/**
 * Converts an event into an alert. Returns null if the event causes no alert, or if another node
 * sends the alert.
 */
export function alertForEvent(event: Event, snapshot: ClusterStatusSnapshot): Alert | null {
  const found = factsOf(event, snapshot);
  if (found === null) return null;
  const text = `[${snapshot.cluster}] ${snapshot.node}: ${describeEvent(event).text}`;
  // As in the output of crm_node, a node's ID is its position in the configuration.
  const id = snapshot.nodes.findIndex(({ name }) => name === found.facts["node"]) + 1;
  const facts = id === 0 ? found.facts : { ...found.facts, nodeid: String(id) };
  return { kind: found.kind, facts, text: escapeUnprintable(text) };
}

/** Converts the beginning or the end of a condition into an alert. */
export function alertForCondition(
  change: ConditionChange,
  { cluster, node: reporter }: Pick<ClusterStatusSnapshot, "cluster" | "node">,
): Alert {
  const { state, condition } = change;
  const { code, node, resource, text: desc, remedy, consequences } = condition;
  return {
    kind: "condition",
    facts: {
      code,
      severity: worstSeverityOf(condition),
      state,
      node: node ?? "",
      rsc: resource ?? "",
      desc,
      remedy,
      cluster,
      reporter,
      ...consequences &&
        { consequences: [...new Set(consequences.map((one) => one.code))].join(" ") },
    },
    text: escapeUnprintable(`[${cluster}] ${reporter}: ${describeConditionChange(change).text}`),
  };
}

/** Converts an incident that began at `from`, and has at least one recovery, into an alert. */
export function alertForIncident(
  summary: IncidentSummary,
  from: WallTime,
  { cluster, node: reporter }: Pick<ClusterStatusSnapshot, "cluster" | "node">,
): Alert {
  const latest = [...new Map(summary.recoveries.map((one) => [one.name, one])).values()];
  const places = [...Map.groupBy(latest, ({ node }) => node)].map(([node, all]) =>
    `${formatAbbreviatedList(all.map(({ name }) => name))} recovered on ${node}`
  );
  const cause = summary.cause ?? "not recorded";
  const downtime = summary.downtime.join("; ") || "not measured";
  const desc = `${places.join("; ")}. Cause: ${cause}. Downtime: ${downtime}`;
  return {
    kind: "incident",
    facts: {
      node: latest[0]?.node ?? "",
      rsc: latest[0]?.name ?? "",
      desc,
      cause,
      actions: summary.actions.join("; "),
      downtime,
      began: new Date(from).toISOString(),
      cluster,
      reporter,
    },
    text: escapeUnprintable(`[${cluster}] ${reporter}: Incident: ${desc}`),
  };
}

/**
 * The condition `failover_impossible` reports the same as these events. Only a target that asks for
 * incidents loses the events, because a rule written for an earlier release may match them.
 */
export const targetsForEvent = (
  { kind }: Event,
  alerts: readonly AlertConfig[],
): readonly AlertConfig[] =>
  kind === "failoverImpossible" || kind === "failoverPossible"
    ? alerts.filter(({ on }) => !(on.includes("condition") && on.includes("incident")))
    : alerts;

/** The alert of `hb alert test`. It has its own kind, so that no receiver takes it for a fault. */
export function alertForTest(cluster: string, node: NodeName): Alert {
  const desc = "Test alert: an administrator ran hb alert test. No action is needed";
  return {
    kind: "test",
    facts: { node, desc, cluster, reporter: node },
    text: escapeUnprintable(`[${cluster}] ${node}: ${desc}`),
  };
}

function factsOf(event: Event, snapshot: ClusterStatusSnapshot): Facts | null {
  const self = localNodeOf(snapshot)?.name ?? "";
  switch (event.kind) {
    case "peerAlive":
      return nodeAlert(event.node, "member", snapshot);
    case "peerDead":
    case "peerLeft":
      return nodeAlert(event.node, "lost", snapshot);
    case "operation": {
      const { resource, action, good, meaning, reason, took, failure } = event;
      if (action === "probe" || (action === "monitor" && good)) return null;
      const facts = {
        node: self,
        rsc: resource,
        task: action,
        desc: reason === "" ? meaning : `${meaning} (${reason})`,
        rc: good ? "0" : String(failure?.rc ?? 1),
        target_rc: String(failure?.targetRc ?? 0),
        interval: String(failure?.interval ?? 0),
        status: good ? "0" : "4",
        exec_time: String(Math.round(took)),
      };
      return { kind: "resource", facts };
    }
    case "healthCheck": {
      const [rc, status] = event.state === "passing" ? ["0", "0"] : ["1", "4"];
      const monitor = { task: "monitor", target_rc: "0", interval: "0", exec_time: "0" };
      const desc = describeEvent(event).text;
      return {
        kind: "resource",
        facts: { node: self, rsc: event.resource, desc, rc, status, ...monitor },
      };
    }
    case "strayFound":
    case "strayCleared":
    case "strayServiceFound":
    case "strayServiceCleared": {
      // Every node logs the event, but only the affected node sends the alert.
      if (event.node !== self) return null;
      const rc = event.kind === "strayFound" || event.kind === "strayServiceFound" ? "1" : "0";
      const operation = { task: "stray", target_rc: "0", interval: "0", status: "0" };
      const desc = describeEvent(event).text;
      return {
        kind: "resource",
        facts: { node: self, rsc: event.stray.resource, desc, rc, ...operation },
      };
    }
    case "externalCheckFailed":
    case "externalCheckCleared": {
      const rc = event.kind === "externalCheckFailed" ? "1" : "0";
      const facts = {
        node: self,
        rsc: event.resource,
        task: "external-check",
        desc: describeEvent(event).text,
        rc,
        target_rc: "0",
        interval: "0",
        status: "0",
      };
      return { kind: "resource", facts };
    }
    case "readiness": {
      const { node, resource: rsc, problem } = event;
      const result = problem === null
        ? { desc: "ok", rc: "0", status: "0" }
        : { desc: `not ready (${problem})`, rc: "1", status: "4" };
      const facts = { node, rsc, task: "readiness", target_rc: "0", interval: "0", ...result };
      return { kind: "resource", facts };
    }
    case "failoverImpossible":
    case "failoverPossible": {
      const rc = event.kind === "failoverImpossible" ? "1" : "0";
      const operation = { task: "failover", target_rc: "0", interval: "0", status: "0" };
      const desc = describeEvent(event).text;
      return {
        kind: "resource",
        facts: { node: self, rsc: event.units[0] ?? "", desc, rc, ...operation },
      };
    }
    case "fenced":
      return fencingAlert(event.node, `Operation ${event.action} of ${event.node}`, "OK");
    case "fencingFailed":
      return fencingAlert(event.node, `Fencing of ${event.node}`, event.why);
    default:
      return null;
  }
}

const nodeAlert = (node: NodeName, desc: string, snapshot: ClusterStatusSnapshot): Facts | null =>
  isAlertSender(node, snapshot) ? { kind: "node", facts: { node, desc } } : null;

/**
 * Builds a fencing alert. Only the DC records fencing events, so no other node sends a duplicate.
 */
const fencingAlert = (node: NodeName, what: string, outcome: string): Facts => ({
  kind: "fencing",
  facts: {
    node,
    task: "st_notify_fence",
    desc: `${what}: ${outcome}`,
    rc: outcome === "OK" ? "0" : "1",
  },
});

/**
 * Whether this node must send the alert that the node `subject` joined or was lost. All nodes see
 * that event. To avoid duplicates, the sender is the first online node other than `subject`.
 */
function isAlertSender(subject: NodeName, snapshot: ClusterStatusSnapshot): boolean {
  const first = snapshot.nodes.find((node) => isNodeUp(node) && node.name !== subject);
  return first !== undefined && first === localNodeOf(snapshot);
}

/**
 * Exports the cluster status with the metric names of ha_cluster_exporter, so that existing
 * dashboards and alert rules keep working. Metrics that have no equivalent in hb are omitted: the
 * time of the last configuration change, location constraints, SBD and DRBD.
 *
 * Sources: the exporter's doc/metrics.md, and the crm_mon XML that the exporter reads.
 */
import { formatAgentRef, INFINITY } from "../../../model/mod.ts";
import type {
  NodeView,
  ResourceStatusOnNode,
  ResourceView,
  UnitView,
} from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { type MetricSample, type MetricValue, renderPrometheusText } from "./exposition.ts";
import { uncleanReasonOf } from "../fence_state.ts";
import {
  allReportedResources,
  isInLocalClusterPartition,
  isNodeUp,
  isReportedActive,
  unmanagedLabelOf,
  upNodeNames,
} from "../queries.ts";

const HELP = {
  ha_cluster_pacemaker_nodes: "1 if the node has this status.",
  ha_cluster_pacemaker_node_attributes: "Attributes of each node; always 1.",
  ha_cluster_pacemaker_resources: "1 if the resource has this status.",
  ha_cluster_pacemaker_stonith_enabled: "1 if fencing is enabled.",
  ha_cluster_pacemaker_maintenance_mode_enabled: "1 if the cluster is in maintenance mode.",
  ha_cluster_pacemaker_fail_count: "Fail count of the resource on the node.",
  ha_cluster_pacemaker_migration_threshold: "Fail count at which the resource moves off the node.",
  ha_cluster_corosync_quorate: "1 if this partition has quorum.",
  ha_cluster_corosync_quorum_votes: "Votes, by type.",
  ha_cluster_corosync_member_votes: "Votes of each member.",
  ha_cluster_corosync_rings: "1 if the link is up on this node.",
  ha_cluster_corosync_ring_errors: "Number of links that are down on this node.",
  ha_cluster_scrape_success: "Always 1, because hb exports its own state.",
} as const;

export function renderHaClusterMetrics(document: StatusDocument): string {
  const { snapshot } = document;
  const { nodes, units, quorum, links, fencing, generation } = snapshot;
  const up = upNodeNames(snapshot);
  const places = allReportedResources(snapshot).filter(({ here }) => up.has(here.node));
  const statusOf = (node: NodeView): Readonly<Record<string, boolean>> => ({
    online: isInLocalClusterPartition(node),
    standby: node.standby,
    standby_onfail: false,
    maintenance: node.maintenance,
    pending: node.standing === "pending",
    unclean: uncleanReasonOf(node, snapshot) !== null,
    shutdown: node.because === "left",
    expected_up: isNodeUp(node),
    dc: node.name === snapshot.coordinator,
  });
  const figures: Readonly<Record<keyof typeof HELP, MetricValue | readonly MetricSample[]>> = {
    ha_cluster_pacemaker_nodes: nodes.flatMap((node) =>
      Object.entries(statusOf(node)).map(([status, is]): MetricSample => [
        { node: node.name, type: "member", status },
        is,
      ])
    ),
    ha_cluster_pacemaker_node_attributes: nodes.flatMap(({ name: node, attributes }) =>
      Object.entries({ ...attributes.permanent, ...attributes.transient })
        .map(([name, value]): MetricSample => [{ node, name, value }, 1])
    ),
    ha_cluster_pacemaker_resources: units.flatMap((unit) =>
      unit.resources.flatMap((resource) => {
        const active = resource.on.filter((here) => up.has(here.node) && isReportedActive(here));
        const managed = unmanagedLabelOf(
          resource,
          active.map(({ node }) => node),
          snapshot,
        ) === null;
        return (active.length === 0 ? [null] : active)
          .flatMap((here) => resourceSamples(unit, resource, here, managed));
      })
    ),
    ha_cluster_pacemaker_stonith_enabled: fencing.enabled,
    ha_cluster_pacemaker_maintenance_mode_enabled: snapshot.maintenance,
    ha_cluster_pacemaker_fail_count: places.map(({ resource, here }) => [
      { node: here.node, resource: resource.id },
      here.failcount >= INFINITY ? Infinity : here.failcount,
    ]),
    ha_cluster_pacemaker_migration_threshold: places.map(({ resource, here }) => [
      { node: here.node, resource: resource.id },
      resource.migrationThreshold,
    ]),
    ha_cluster_corosync_quorate: quorum.held,
    ha_cluster_corosync_quorum_votes: [
      [{ type: "expected_votes" }, quorum.of],
      [{ type: "highest_expected" }, quorum.of],
      [{ type: "total_votes" }, quorum.votes],
      [{ type: "quorum" }, Math.floor(quorum.of / 2) + 1],
    ],
    ha_cluster_corosync_member_votes: nodes.flatMap((node, index): readonly MetricSample[] => {
      const local = String(node.name === snapshot.node);
      return isNodeUp(node)
        ? [[{ node_id: String(index + 1), node: node.name, local }, node.votes]]
        : [];
    }),
    ha_cluster_corosync_rings: links.map(({ link, up }, index) => [
      {
        ring_id: String(generation),
        node_id: idOf(document),
        number: String(index),
        address: link,
      },
      up,
    ]),
    ha_cluster_corosync_ring_errors: links.filter((link) => !link.up).length,
    ha_cluster_scrape_success: [[{ collector: "pacemaker" }, 1], [{ collector: "corosync" }, 1]],
  };
  return renderPrometheusText(HELP, figures);
}

const idOf = ({ snapshot: { nodes, node } }: StatusDocument): string =>
  String(nodes.findIndex(({ name }) => name === node) + 1);

/**
 * Returns one metric sample for each status flag of the resource, such as `active` or `failed`.
 * `here` is the resource's state on one node, or null if the resource is not active anywhere.
 */
function resourceSamples(
  unit: UnitView,
  { id, agent }: ResourceView,
  here: ResourceStatusOnNode | null,
  managed: boolean,
): readonly MetricSample[] {
  const failed = here !== null && (here.state === "failed" || here.state === "stopFailed");
  const labels = {
    node: here?.node ?? "",
    resource: id,
    role: roleOf(unit, here),
    managed: String(managed),
    agent: formatAgentRef(agent),
    group: unit.isGroup ? unit.name : "",
    clone: unit.clone === null ? "" : unit.name,
  };
  const statuses = {
    active: here !== null,
    orphaned: false,
    blocked: unit.blocked !== null,
    failed,
    failure_ignored: false,
  };
  return Object.entries(statuses).map(([status, is]) => [{ ...labels, status }, is]);
}

/** The role as crm_mon names it, in lower case. */
function roleOf(unit: UnitView, here: ResourceStatusOnNode | null): string {
  if (here === null) return "stopped";
  if (unit.clone?.promotable !== true) return "started";
  return here.promoted ? "promoted" : "unpromoted";
}

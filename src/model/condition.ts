/**
 * A condition is a state that an administrator should know about, such as a loss of quorum. The
 * status, the page, `--nagios`, the metrics, the log and the alerts all show the same conditions.
 *
 * Never rename a code, because users' scripts and alert rules match it.
 */

/**
 * - `critical`: a service is down, runs on several nodes, or is about to.
 * - `warning`: the cluster needs attention.
 * - `notice`: a reminder, which is neither logged nor alerted.
 */
export const SEVERITIES = ["critical", "warning", "notice"] as const;
export type Severity = (typeof SEVERITIES)[number];

/**
 * The nodes that see a condition. If all nodes of a `partition` do, one of them sends the alert.
 * Choose `node` if the DC may not see it: every node that does then sends the alert.
 */
type Scope = "partition" | "node";

interface Row<Level extends Severity> {
  readonly severity: Level;
  readonly scope: Scope;
  readonly remedy: string;
}

const rowsOf =
  <Level extends Severity>(severity: Level) => (scope: Scope, remedy: string): Row<Level> => ({
    severity,
    scope,
    remedy,
  });
const critical = rowsOf("critical");
const warning = rowsOf("warning");
const notice = rowsOf("notice");

export const CONDITIONS = {
  // Membership
  no_quorum: critical("partition", "Restore the links or start the other nodes"),
  waiting_for_all: critical("partition", "Start hb on the missing nodes"),
  stopping_resources: critical("node", "Find the cause with: hb history"),
  daemon_stalled: critical("node", "Reduce the load on the node"),
  incompatible_versions: critical("node", "Upgrade the older node"),
  mixed_versions: warning("partition", "Upgrade all nodes to the same version"),
  waiting_for_peers: warning("node", "Wait, or start hb on the other nodes"),
  shutting_down: warning("node", "Wait until the resources have moved"),
  quorum_pending: warning("partition", "Wait for the election"),
  no_dc: warning("partition", "Check the links between all nodes"),
  quorum_overridden: warning("partition", "Bring a majority of the nodes online"),
  node_unreachable: warning("partition", "Check the node's power, network and daemon"),
  node_never_seen: warning("partition", "Check the node's daemon, network and firewall"),
  late_heartbeat: warning("node", "Check for packet loss and for load on the peer"),
  deadtime_exceeded: notice("node", "Reduce the peer's load or raise deadtime"),
  one_way_connectivity: warning("node", "Check the peer's network and firewall"),
  takeover_held: warning("node", "Check the peer's daemon, network and firewall"),
  node_isolated: warning("node", "Check the node's network and firewall"),
  peer_needed_after_reboot: notice("node", "Bring the peer online before you reboot this node"),
  link_down: warning("node", "Repair the link to restore redundancy"),
  connectivity_lost: warning("partition", "Check the node's network connection"),
  ping_node_unreachable: warning("partition", "Check the ping node and the route to it"),
  arbiter_unreachable: warning("node", "Check etcd and the route to it"),
  arbiter_not_writable: warning("node", "Check etcd's alarms and permissions"),
  reports_missing: warning("partition", "Check the path MTU and packet loss"),
  packets_rejected: warning("node", "Use the same keys file and cluster.toml on all nodes"),

  // Resources
  split_brain: critical("partition", "Check the data after hb has stopped the duplicates"),
  split_brain_occurred: warning("partition", "Check the data, then run: hb acknowledge"),
  disk_mounted_twice: critical("partition", "Unmount the disk on both nodes, and check it"),
  disk_busy: warning("partition", "Remove the users of the disk, and run hb cleanup"),
  disk_unmanaged: warning("partition", "Add the mount to the group of its service"),
  service_failed: critical("partition", "Fix the cause, then run: hb cleanup RESOURCE"),
  not_running: critical("partition", "Find the cause with: hb explain RESOURCE"),
  stopped_by_reboot: warning("partition", "End the maintenance with: hb maintenance off"),
  not_probed: warning("partition", "Wait for the probes"),
  resource_blocked: critical("partition", "Find the cause with: hb explain RESOURCE"),
  stop_failed: critical("partition", "Stop the resource manually, then run: hb cleanup RESOURCE"),
  check_failing_everywhere: critical("partition", "Fix the service or its health check"),
  check_failing: warning("partition", "Fix the service on the node"),
  instance_recovering: warning("partition", "Wait for the restart, and find the cause in the log"),
  check_cannot_run: warning("partition", "Repair the health check"),
  external_check_failed: warning("partition", "Check the firewall on the active node"),
  certificate_expiring: warning("partition", "Renew the certificate on every node"),
  vip_unreachable: critical("partition", "Check the node's network"),
  vip_not_routed: warning("partition", "Restore the node's default route"),
  vip_prefix_too_wide: warning("partition", "Give the virtual IP the prefix of the nodes' subnet"),
  stray_resource: warning("partition", "Stop or disable the copy that hb does not control"),
  draining: notice("partition", "Wait until the connections have ended"),
  resource_warning: warning("partition", "Fix the cause on the node"),
  resource_state_unknown: warning(
    "partition",
    "Bring the node online, or confirm that it is powered off",
  ),
  node_not_ready: warning("partition", "Fix the cause on the node"),
  readiness_unknown: notice("partition", "Test a move to the node"),
  test_unfinished: warning("partition", "Fix the error or the delay on the node"),
  port_closed: warning("partition", "Open the port in the node's firewall"),
  site_fails: warning("partition", "Repair the site on the node"),
  route_missing: warning("partition", "Add the default route on the node"),
  files_differ: warning("partition", "Deploy the correct files with hb deploy"),
  files_not_loaded: warning("partition", "Run hb reload on the node"),
  deployment_pending: notice("partition", "Wait for the deployment, or repeat it"),
  deployment_missed: warning("partition", "Run hb deploy on a node with the newer files"),
  failback_waiting: notice("partition", "Make the files equal with hb deploy"),
  file_missing: warning("partition", "Install the file or program, or correct cluster.toml"),
  comparison_incomplete: notice("partition", "Fix the cause, or list fewer files in compare"),
  failover_impossible: warning("partition", "Make another node available"),
  failover_config_mismatch: critical("partition", "Make the cluster.toml files identical"),
  failover_suspended: warning("partition", "End the maintenance, or run: hb manage RESOURCE"),
  failover_unknown: notice("node", "Wait for the assessment"),
  former_primary_not_rejoined: warning(
    "partition",
    "Resynchronize the node with: hb rejoin RESOURCE",
  ),
  replication_broken: warning("partition", "Read the replica's log"),
  replication_unverified: warning("partition", "Correct the cause in the message"),
  replication_unprotected: warning("partition", "Correct the setting in the message"),
  database_missing: warning("partition", "Mount the volume, or take a base backup"),
  database_agent_failing: warning("partition", "Correct the cause in the message"),
  commits_waiting: critical("partition", "Restore the standby, or power it off and confirm that"),
  database_full: warning("partition", "Close idle connections, or raise the limit"),
  database_limit_lowered: warning("partition", "Finish the change with: hb restart CLONE"),
  wal_unarchived: warning("partition", "Archive the kept files, and delete their directory"),
  former_primary_newer: warning("partition", "Copy the node's data directory to a safe place"),
  former_primary_locked: warning(
    "partition",
    "Find the node with the latest data with: hb status -A",
  ),
  all_nodes_banned: warning("partition", "Lift a ban with: hb clear RESOURCE"),
  // No longer raised, but a stored conditions.json may have it.
  bans_unsupported: warning("partition", "Upgrade the node"),

  // Fencing
  node_unclean: critical(
    "partition",
    "Repair the fencing, or confirm that the node is powered off",
  ),
  wrong_fence_target: critical("partition", "Correct the fence device in cluster.toml"),
  fence_device_failed: warning("partition", "Test the device with: hb fence test DEVICE"),
  sbd_not_ready: warning("partition", "Check sbd and its disk on the node"),
  node_not_unfenced: warning("partition", "Check the fence device and the node's storage"),
  watchdog_not_armed: warning("partition", "Check the watchdog device"),
  watchdog_timeout_too_long: warning("partition", "Set the driver's timeout in [watchdog]"),
  manual_fencing_only: warning("partition", "Add a fence device, or set fencing.allow_manual"),

  // Configuration and daemon
  config_outdated: critical("node", "Copy cluster.toml from another node and reload hb"),
  config_mismatch: warning("node", "Make the cluster.toml files identical"),
  quorum_config_mismatch: warning("node", "Make the cluster.toml files identical"),
  config_pending: warning("node", "Load the change on the remaining nodes"),
  config_refused: warning("node", "Fix the errors, which you can list with: hb check"),
  config_not_loaded: warning("node", "Reload hb after a review with: hb config diff"),
  config_not_installed: warning("node", "Fix the cause on the node"),
  config_not_committed: warning("node", "Fix the cause before the offline nodes return"),
  config_commit_pending: notice("node", "Reload the same file on all nodes"),
  config_discarded: warning("node", "Repeat the change if you need it"),
  two_node_peer_outdated: warning("node", "Start hb on the node while it can reach the cluster"),
  key_rotation_pending: warning("node", "Copy the keys file to the node and reload hb there"),
  executable_not_loaded: warning("node", "Fix the logged cause and reload hb"),
  host_name_changed: warning("node", "Restore the host name"),
  state_not_saved: warning("partition", "Check the disk of /var/lib/hb on the node"),
  program_crashing: warning("node", "Find the cause in the log"),
  alert_failing: warning("node", "Repair the recipient, and run: hb alert test NAME"),
  internal_error: warning("node", "Report the error with the archive of: hb report"),
  maintenance_unacknowledged: warning("node", "Bring a majority of the nodes online"),
  heartbeat3_mode: warning("node", "Finish the migration from Heartbeat"),
  heartbeat3_unauthenticated: warning("node", "Use sha1 in authkeys"),
  heartbeat3_waiting: warning("node", "Check the Heartbeat peer"),

  // Runtime settings
  cluster_maintenance: notice("partition", "End it with: hb maintenance off"),
  node_maintenance: notice("partition", "End it with: hb maintenance off NODE"),
  node_standby: notice("partition", "End it with: hb online NODE"),
  resource_banned: notice("partition", "Lift the ban with: hb clear RESOURCE"),
  resource_moved: notice("partition", "End the move with: hb clear RESOURCE"),
  resource_disabled: notice("partition", "Enable it with: hb start RESOURCE"),
  resource_unmanaged: notice("partition", "Manage it again with: hb manage RESOURCE"),
  resource_restarting: notice("partition", "Wait for the restart"),
} satisfies Record<string, Row<Severity>>;

export type ConditionCode = keyof typeof CONDITIONS;

/** What a condition is about. A part is null if there is none, or if there are several. */
export interface ConditionSubject {
  readonly node: string | null;
  /** A resource, group or clone. */
  readonly resource: string | null;
}

export interface Condition extends ConditionSubject {
  readonly code: ConditionCode;
  readonly severity: Severity;
  /** The message, with the values and, if there is one, the exact command that fixes it. */
  readonly text: string;
  /** The general remedy for this code. */
  readonly remedy: string;
  /** Present during work that normally ends the condition, such as a move. It delays the alert. */
  readonly inProgress?: true;
}

export function conditionOf(
  code: ConditionCode,
  text: string,
  { node = null, resource = null }: Partial<ConditionSubject> = {},
): Condition {
  const { severity, remedy } = CONDITIONS[code];
  return { code, severity, node, resource, text, remedy };
}

/** Identifies a condition over time, while its text may change. */
export const conditionKey = ({ code, node, resource }: Condition): string =>
  JSON.stringify([code, node, resource]);

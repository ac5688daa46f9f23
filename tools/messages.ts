/**
 * The explanations in docs/reference/messages.md. They are not in `CONDITIONS`, because the daemon
 * has no use for their Markdown. Links are relative to that page.
 */
import type { ConditionCode } from "../src/model/mod.ts";

/** A message's fixed phrases, and advice that replaces the condition's general remedy. */
export type Explanation = readonly [phrases: readonly string[], advice?: string];

export const CONDITION_MESSAGES: Readonly<Record<ConditionCode, Explanation>> = {
  // Membership
  no_quorum: [
    ["No quorum", "Quorum lost"],
    "This node applies `no_quorum`. Restore the links or the other nodes, or " +
    "[override quorum](../operate/troubleshooting.md#too-few-nodes-are-left-for-quorum).",
  ],
  peer_needed_after_reboot: [
    ["Peer needed after a reboot"],
    "The last of two nodes would " +
    "[wait for its peer](../operate/fencing.md#absent-nodes-and-fencing) after a reboot.",
  ],
  waiting_for_all: [
    ["Waiting for all nodes"],
    "`wait_for_all` is set. Start the missing node, or " +
    "[confirm that it is off](../guide.md#a-node-is-unclean).",
  ],
  stopping_resources: [
    ["Stopping resources"],
    "The node has usually lost quorum. See `hb history`.",
  ],
  daemon_stalled: [
    ["Daemon stalled"],
    "The main loop has not run for `deadtime`. Reduce the load.",
  ],
  incompatible_versions: [
    ["Incompatible versions"],
    "[Upgrade](../operate/upgrade.md) the old node to the named version.",
  ],
  mixed_versions: [["MIXED-VERSION"], "Finish the [rolling upgrade](../operate/upgrade.md)."],
  waiting_for_peers: [
    ["Waiting for peers"],
    "A new daemon waits for at most `initdead`.",
  ],
  shutting_down: [["hb is stopping"], "The node hands over its resources. Wait for their stops."],
  quorum_pending: [
    ["Quorum pending"],
    "The majority is electing a DC, normally for milliseconds.",
  ],
  no_dc: [["No DC"], "Nothing starts or moves. If it lasts, check the links between all nodes."],
  quorum_overridden: [
    ["Quorum overridden"],
    "The [override](../operate/troubleshooting.md#too-few-nodes-are-left-for-quorum) lasts " +
    "until a majority is online.",
  ],
  node_unreachable: [
    ["Node declared dead", "Node unreachable"],
    "If the peer was running, check the links or raise `deadtime`.",
  ],
  node_never_seen: [
    ["Node never seen"],
    "Check the [firewall and " +
    "keys](../operate/troubleshooting.md#nodes-show-each-other-as-offline).",
  ],
  late_heartbeat: [
    ["Late heartbeat"],
    "`warntime` has passed. Check for packet loss and load.",
  ],
  deadtime_exceeded: [
    ["Deadtime exceeded"],
    "A running peer was declared dead within the last two days. Reduce its load or raise " +
    "`deadtime`.",
  ],
  one_way_connectivity: [
    ["One-way connectivity"],
    "The peer misses this node's heartbeats. Check its firewall.",
  ],
  takeover_held: [
    ["Takeover held back"],
    "Check the peer's firewall: it misses heartbeats, or " +
    "[still has a virtual IP](../operate/troubleshooting.md#a-virtual-ip-holds-back-a-takeover).",
  ],
  node_isolated: [
    ["Node isolated", "Peer isolated"],
    "The node reaches neither its peer nor a ping node. Check its network.",
  ],
  link_down: [["Link down"]],
  connectivity_lost: [["Connectivity lost"], "The node reaches no ping node. Check its network."],
  ping_node_unreachable: [["Ping node unreachable"]],
  arbiter_unreachable: [
    ["Arbiter unreachable"],
    "The [arbiter](../operate/split-brain.md#arbiter) cannot vote, so a node failure may " +
    "cost quorum. Check etcd.",
  ],
  arbiter_not_writable: [
    ["Arbiter not writable"],
    "etcd refuses writes, so it cannot vote. Check `etcdctl alarm list` and the user's " +
    "permissions.",
  ],
  reports_missing: [
    ["Resource reports missing"],
    "Check for packet loss, and for a path MTU below 1280.",
  ],
  packets_rejected: [["Packets rejected"], "The keys differ, or another cluster uses this port."],

  // Resources
  split_brain: [
    ["Split brain detected"],
    "hb [stops the duplicates](../operate/split-brain.md#after-a-split-brain). Check your " +
    "data.",
  ],
  split_brain_occurred: [
    ["Split brain occurred"],
    "[Check your data](../operate/split-brain.md#after-a-split-brain), then run `hb " +
    "acknowledge`.",
  ],
  service_failed: [
    ["Service failed"],
    "A stateless service has failed everywhere. Fix it, then run `hb cleanup RESOURCE`.",
  ],
  not_running: [
    ["is not fully running on any node"],
    "The resource is moving, or " +
    "[does not start](../operate/troubleshooting.md#a-resource-does-not-start).",
  ],
  stopped_by_reboot: [
    ["Stopped by a reboot"],
    "hb starts nothing during maintenance. End it.",
  ],
  not_probed: [
    ["Resource not probed yet"],
    "The resource may be running. Wait for the new daemon's probes.",
  ],
  resource_blocked: [["Resource blocked"], "Apply the message's remedy."],
  stop_failed: [
    ["Stop failed"],
    "The resource may still run, and " +
    "[is blocked](../operate/troubleshooting.md#a-resource-is-blocked).",
  ],
  check_failing_everywhere: [
    ["It passes on no node"],
    "The resource keeps running. Fix the service or its check.",
  ],
  check_failing: [
    ["Health check failed", "Health check fails often"],
    "See [Starts and failures](../operate/health-checks.md#starts-and-failures).",
  ],
  instance_recovering: [
    ["Instance not recovered yet"],
    "hb is restarting a failed instance. The log has the cause.",
  ],
  check_cannot_run: [
    ["Cannot run health check"],
    "The service runs unchecked. Fix the named cause.",
  ],
  external_check_failed: [
    ["External health check failed"],
    "A peer cannot reach the service. Check the active node's firewall.",
  ],
  certificate_expiring: [
    ["Certificate expires soon"],
    "Renew the [certificate](../operate/health-checks.md#certificates) on every node.",
  ],
  vip_unreachable: [
    ["Virtual IP unreachable"],
    "The interface has " +
    "[lost its carrier or address](../operate/troubleshooting.md#clients-cannot-reach-the-virtual-ip).",
  ],
  vip_not_routed: [
    ["unreachable from other subnets"],
    "The interface has " +
    "[lost its default route](../operate/troubleshooting.md#clients-cannot-reach-the-virtual-ip).",
  ],
  vip_prefix_too_wide: [
    ["Virtual IP prefix too wide"],
    "Run the printed command. See [prefix length](../operate/virtual-ips.md#prefix-length).",
  ],
  disk_mounted_twice: [
    ["Disk mounted twice"],
    "Two nodes write to [one file system](../operate/readiness.md#a-disk-is-mounted-twice). Stop " +
    "the service, unmount the disk on both nodes, and check it.",
  ],
  disk_busy: [
    ["Disk busy"],
    "A stop [could not free the disk](../operate/readiness.md#a-busy-disk), so the service " +
    "stays. End the disk's users, and run the printed command.",
  ],
  disk_unmanaged: [
    ["Disk not managed"],
    "A service's [disk stays mounted](../operate/readiness.md#a-mount-is-no-resource) after " +
    "its stop, so the service cannot move. Run the printed command.",
  ],
  stray_resource: [
    ["active outside of hb", "Unit enabled", "Activation unit active"],
    "Run the printed command. See [Resources outside of hb](../operate/strays.md).",
  ],
  draining: [
    ["Draining"],
    "Open connections are [finishing](../operate/draining.md) on the old node.",
  ],
  resource_warning: [
    ["Resource warning"],
    "Fix the named problem. It is not a failure.",
  ],
  resource_state_unknown: [
    ["Unknown resource state on"],
    "An offline node may still run resources. Bring it back or " +
    "[confirm that it is off](../guide.md#a-node-is-unclean).",
  ],
  node_not_ready: [
    ["Node not ready"],
    "The node [would fail to start a resource](../operate/readiness.md). Fix the named cause.",
  ],
  readiness_unknown: [
    ["Readiness unknown"],
    "The node cannot [verify](../operate/readiness.md) the resource in advance. Test a move.",
  ],
  test_unfinished: [
    ["Test not finished"],
    "A [readiness test](../operate/readiness.md) or a comparison failed to run. Fix the named " +
    "cause.",
  ],
  port_closed: [
    ["Firewall port closed"],
    "firewalld [closes a port of the service](../operate/readiness.md#closed-ports) on one " +
    "node. Run the printed command.",
  ],
  files_differ: [
    ["Files differ"],
    "Run `hb deploy`, or add the [file](../operate/readiness.md#files) to `compare_exclude`.",
  ],
  site_fails: [
    ["Site fails"],
    "A [site or zone](../operate/readiness.md#sites) answers worse than on another node. Repair it.",
  ],
  route_missing: [
    ["Default route missing"],
    "The node would serve only its own subnets. Add the route.",
  ],
  files_not_loaded: [
    ["Files not loaded"],
    "A server [runs with older files](../operate/readiness.md#unloaded-files) than its peer. " +
    "Run `hb reload` on its node.",
  ],
  failback_waiting: [
    ["Failback waiting"],
    "A [failback](../operate/constraints.md#failback) waits for equal files. Run `hb deploy` on the node with the correct ones.",
  ],
  deployment_pending: [["Deployment pending"]],
  failover_suspended: [
    ["Failover suspended"],
    "A service is unmanaged or in [maintenance](../operate/maintenance.md). Afterwards, run " +
    "the printed command.",
  ],
  deployment_missed: [
    ["Deployment missed"],
    "The node [has older files](../operate/deploy.md#missed-deployments). Run `hb deploy` on " +
    "the other node.",
  ],
  file_missing: [
    ["File or program missing"],
    "Install it, or correct the key. See " +
    "[required files](../operate/readiness.md#required-files).",
  ],
  comparison_incomplete: [
    ["Comparison incomplete"],
    "A [limit](../operate/readiness.md#files) or an error left a part uncompared. Fix the " +
    "named cause.",
  ],
  failover_impossible: [
    ["Failover not possible", "Failover at risk"],
    "No node [could take over](../operate/monitoring.md#failover-readiness). Apply the " +
    "message's remedy.",
  ],
  failover_config_mismatch: [
    ["Failover not possible"],
    "The nodes' files differ. Make them identical.",
  ],
  failover_unknown: [["Failover readiness unknown"], "The assessment takes a few seconds."],
  replication_broken: [
    ["Replication broken"],
    "A [replica](../operate/replicas.md#postgresql-and-redis) has no link, or has paused its " +
    "replay. Read its log.",
  ],
  replication_unverified: [
    ["Replication not verified"],
    "hb cannot [query the database](../operate/replicas.md#postgresql-and-redis). The " +
    "message has the cause.",
  ],
  replication_unprotected: [
    ["Replication not protected"],
    "Correct the [PostgreSQL setting](../operate/replicas.md#postgresql-and-redis) that the " +
    "message names, or set up [DRBD's handler](../operate/drbd.md#setup).",
  ],
  database_missing: [
    ["Database missing"],
    "Mount the data volume, or take a " +
    "[base backup](../operate/postgresql.md#rejoin-a-former-primary).",
  ],
  database_agent_failing: [
    ["Database agent failing"],
    "The [server answers](../operate/replicas.md#if-the-agent-fails), so hb keeps it running. " +
    "The message has the cause.",
  ],
  commits_waiting: [
    ["Commits waiting"],
    "A PostgreSQL primary [waits for its standby](../operate/postgresql.md#a-lost-standby). " +
    "Run the printed command.",
  ],
  database_full: [["Database full"]],
  database_limit_lowered: [
    ["Database cannot restart"],
    "Finish the [change of the parameter](../operate/postgresql.md#change-a-parameter), or " +
    "undo it.",
  ],
  wal_unarchived: [
    ["WAL not archived"],
    "Archive the [kept segments](../operate/postgresql.md#rejoin-a-former-primary), and " +
    "delete their directory.",
  ],
  former_primary_not_rejoined: [
    ["Former primary not rejoined"],
    "Its data may have diverged. " +
    "[Rejoin the node](../operate/postgresql.md#rejoin-a-former-primary).",
  ],
  former_primary_newer: [
    ["Former primary has newer data"],
    "A [replica without its last commits](../operate/replicas.md) was promoted. Copy the " +
    "node's data before you rejoin it.",
  ],
  former_primary_locked: [
    ["Former primary locked"],
    "No PostgreSQL instance is promoted. See " +
    "[which node may start](../operate/postgresql.md#no-node-is-promoted).",
  ],
  all_nodes_banned: [["No node left"], "Bans exclude every online node. Lift one with `hb clear`."],
  bans_unsupported: [[], "No longer raised. See `incompatible_versions`."],

  // Fencing
  node_unclean: [
    ["Node UNCLEAN"],
    "Its resources wait for [fencing](../guide.md#a-node-is-unclean).",
  ],
  wrong_fence_target: [
    ["Wrong fence target"],
    "[Correct the device](../operate/fencing.md#devices-that-would-fence-the-wrong-node). hb " +
    "does not call it.",
  ],
  fence_device_failed: [["Fence device failed"], "Run `hb fence test DEVICE`. hb keeps retrying."],
  sbd_not_ready: [
    ["SBD not ready"],
    "SBD cannot fence the node. See the " +
    "[conditions](../operate/fencing.md#conditions-for-sbd-fencing).",
  ],
  node_not_unfenced: [
    ["Node not unfenced"],
    "The node cannot start resources. See " +
    "[Recovery](../operate/fencing.md#recovery-of-a-fenced-node).",
  ],
  watchdog_not_armed: [
    ["Watchdog not armed"],
    "A hung node would not reset itself. Fix the named cause.",
  ],
  watchdog_timeout_too_long: [
    ["Watchdog timeout too long"],
    "The driver chose a longer timeout. Set that value in `[watchdog]`.",
  ],
  manual_fencing_only: [
    ["Manual fencing only"],
    "A failover waits for `hb fence confirm`. Add a device, or " +
    "[accept that](../operate/fencing.md#manual-fencing).",
  ],

  // Configuration and daemon
  config_outdated: [
    ["Configuration outdated"],
    "This node missed a change and has no vote. Copy `cluster.toml` from another node and " +
    "reload.",
  ],
  config_mismatch: [["Configuration mismatch"], "Copy the correct file to all nodes and reload."],
  quorum_config_mismatch: [
    ["Quorum configuration mismatch"],
    "The nodes ignore each other's votes. Copy the correct file to all nodes and reload.",
  ],
  config_pending: [
    ["Configuration change pending"],
    "Reload the nodes that `hb status` lists on the DC.",
  ],
  config_refused: [
    ["Configuration file refused"],
    "hb uses the last valid file but may not start after a reboot. Fix the errors from " +
    "`hb check` and reload.",
  ],
  config_not_loaded: [
    ["Configuration file not loaded"],
    "Review the edit with `hb config diff`, then reload.",
  ],
  config_not_installed: [
    ["not installed on"],
    "A node lacks the revision. Fix the named cause.",
  ],
  config_not_committed: [
    ["Configuration not committed"],
    "Offline nodes will not receive the " +
    "[reloaded file](../operate/changing-configuration.md#with-configuration-management).",
  ],
  config_commit_pending: [
    ["Configuration not committed"],
    "Reload the same file on all nodes.",
  ],
  config_discarded: [
    ["Configuration change discarded"],
    "Two partitions made [conflicting changes](rare-faults.md#two-nodes). Repeat the lost " +
    "one.",
  ],
  two_node_peer_outdated: [
    ["still has the two-node configuration"],
    "That node could start resources alone. Start hb there while it can reach the cluster.",
  ],
  key_rotation_pending: [["Key rotation pending"]],
  executable_not_loaded: [
    ["New executable not loaded"],
    "The upgrade was refused. Fix the logged cause and reload.",
  ],
  host_name_changed: [
    ["Host name changed"],
    "[Restore the name](../start/rhel.md#host-names).",
  ],
  state_not_saved: [
    ["Cannot save the state"],
    "`/var/lib/hb` is [full or read-only](../operate/troubleshooting.md#full-disk) on a node. " +
    "Failover still works, except for DRBD.",
  ],
  program_crashing: [
    ["Program keeps exiting"],
    "A `[[run]]` program exited three times in a row. The log has its output.",
  ],
  alert_failing: [
    ["Alerts not delivered"],
    "Three attempts in a row have failed. A delivery or a passed `hb alert test` ends it.",
  ],
  internal_error: [
    ["Internal error"],
    "Resources keep running, but warnings may be missing. " +
    "[Report the bug](../operate/troubleshooting.md#report-a-bug).",
  ],
  maintenance_unacknowledged: [
    ["Maintenance not acknowledged"],
    "Resources are not protected yet. Bring a majority of nodes online.",
  ],
  heartbeat3_mode: [
    ["Heartbeat 3 compatibility mode"],
    "hb's guarantees do not apply until the migration is finished.",
  ],
  heartbeat3_unauthenticated: [
    ["Unauthenticated heartbeats"],
    "`authkeys` uses `crc`. Change it to `sha1` on all nodes.",
  ],
  heartbeat3_waiting: [[], "In Heartbeat 3 mode, this node waits for its peer."],

  // Runtime settings
  cluster_maintenance: [["Cluster in maintenance"]],
  node_maintenance: [["Node in maintenance"]],
  node_standby: [
    ["Node in standby"],
    "End this timed standby with `hb online NODE`.",
  ],
  resource_banned: [["Resource banned"]],
  resource_moved: [
    ["Resource moved"],
    "`hb move` postpones a [failback](../operate/constraints.md#failback). End that with `hb clear RESOURCE`.",
  ],
  resource_disabled: [["Resource disabled"]],
  resource_unmanaged: [["Resource unmanaged"]],
  resource_restarting: [["Resource restarting"]],
};

export const MESSAGES_WITHOUT_CODE: readonly Required<Explanation>[] = [
  [
    ["Hung daemon replaced"],
    "systemd [restarted the daemon](../operate/failures.md#a-hung-daemon). Unless the host was " +
    "overloaded, report a bug.",
  ],
  [
    ["High load", "Node stalled"],
    "Reduce the load or raise `deadtime`.",
  ],
  [["Duplicate node name"], "Stop hb on the second host."],
  [
    ["Snapshot rollback or cloned VM detected"],
    "The node stops its resources and rejoins. Shut down any copy of it.",
  ],
  [["Address conflict"], "Another host uses the virtual IP. Find it by the logged MAC address."],
  [
    ["Virtual IP restored"],
    "Another program removed the address. See " +
    "[Automatic repair](../operate/virtual-ips.md#automatic-repair).",
  ],
  [
    ["Cannot add route"],
    "Check the [route's](../operate/virtual-ips.md#routes) gateway and interface.",
  ],
  [
    ["Draining failed", "Draining unavailable"],
    "The move cut open connections. Install nftables, or see the " +
    "[restrictions](../operate/draining.md#restrictions).",
  ],
  [
    ["Draining timed out"],
    "Connections outlasted the `drain` time. Raise it for transfers; set `on_drain` for " +
    "keep-alive, except with HAProxy.",
  ],
  [
    ["Clients not asked to leave"],
    "The preflight or [`on_drain`](../operate/draining.md#keep-alive-clients) failed on the " +
    "old node. Fix the cause.",
  ],
  [
    ["Connections not reset"],
    "Idle clients may [hang after the move](../operate/virtual-ips.md#open-connections) " +
    "until they send data.",
  ],
  [
    ["no current replica is available"],
    "Bring the last primary back, or [accept the loss of its writes](../operate/replicas.md).",
  ],
  [
    ["Agent meta-data unavailable"],
    "hb uses saved or provisional timeouts. Try `hb agent meta AGENT`.",
  ],
  [
    ["scheduling cycle"],
    "Planned actions undo each other, so hb pauses them. Check the constraints, then run " +
    "`hb cleanup`.",
  ],
  [
    ["Fenced node still running"],
    "A device or a confirmation was wrong. Power the node off and check your data.",
  ],
  [
    ["Stopping all managed resources"],
    "The daemon cannot restart. The log has the reason.",
  ],
  [["Cannot stop resources"], "Stop them manually now, because another node may start them."],
  [["Fencing failed"], "Run `hb fence test DEVICE`. hb keeps retrying."],
];

# Prometheus rules for hb. Add this file to rule_files in prometheus.yml and scrape every node.
# docs/guide.md has the scrape configuration.
#
# Keep the rules in one group and in this order, because the alerts read the recorded series.
# Every node reports on its whole cluster, so one node's report can raise an alert. A rule that
# required all reports to agree would be silenced by a healthy cluster of the same name.
groups:
  - name: hb
    rules:
      # Only hb_info names the cluster, and a dead node has no hb_info. This rule therefore reads
      # its own last result for as long as the node is a target. The latest name wins.
      - record: instance:hb_last_seen:timestamp_seconds
        expr: |
          topk by (job, instance) (1,
            group by (job, instance, cluster, node) (hb_info) * time()
            or last_over_time(instance:hb_last_seen:timestamp_seconds[1d])
          )
          and on (job, instance) up
      - record: instance:hb_cluster:info
        expr: group by (job, instance, cluster) (instance:hb_last_seen:timestamp_seconds)
      # The nodes whose view of the cluster counts. A node without quorum cannot see the majority,
      # so it counts only if no node of its cluster has quorum.
      - record: instance:hb_deciding:info
        expr: |
          (instance:hb_cluster:info and on (job, instance) hb_quorum == 1)
          or on (cluster) (instance:hb_cluster:info and on (job, instance) hb_quorum)

      - alert: HbClusterDown
        expr: |
          max by (cluster) (
            up * on (job, instance) group_left (cluster) instance:hb_cluster:info
          ) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No node of cluster {{ $labels.cluster }} is responding. Check the hosts and the network, then run: systemctl status hb"
      # A node has 15 minutes to reboot if a peer confirms that it is offline.
      - alert: HbNotAnswering
        expr: |
          up{job="hb"} == 0
          unless on (job, instance) (
            instance:hb_last_seen:timestamp_seconds > time() - 13 * 60
            and on (cluster, node) (
              hb_node_up * on (job, instance) group_left (cluster) instance:hb_cluster:info == 0
            )
          )
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "hb on {{ $labels.instance }} is not responding. Check that the host is up, then run: systemctl status hb"
      - alert: HbHeldTwice
        expr: hb_units_held_twice > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "Possible split brain: a resource is active on multiple nodes. Run: hb status"
      - alert: HbSplitBrainOccurred
        expr: hb_split_brains_unacknowledged > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A split brain occurred. For the details, run: hb status. Check the data, then run: hb acknowledge"
      - alert: HbNoQuorum
        expr: hb_quorum == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no quorum. Run: hb status"
      # A resource also stops with a disabled or unmanaged one that it depends on. The metrics do
      # not show dependencies, so a cluster with such a resource must report a critical condition too.
      - alert: HbNotServed
        expr: |
          max by (cluster, resource) (
            (
              max by (job, instance, resource) (hb_resource_promoted or hb_resource_started) == 0
              unless on (job, instance, resource) hb_resource_disabled == 1
              unless on (job, instance) (
                (hb_resource_disabled == 1 or hb_resource_managed == 0)
                unless on (job, instance) hb_condition{severity="critical"}
              )
            )
            * on (job, instance) group_left (cluster) instance:hb_deciding:info
          )
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.resource }} is not running, or not promoted, on any node of cluster {{ $labels.cluster }}. Run: hb explain {{ $labels.resource }}"
      # The range bridges the restarts with which hb tries to recover the resource. The condition
      # adds a promoted instance that fails while its replicas pass.
      - alert: HbHealthCheckPassesNowhere
        expr: |
          max by (cluster, resource) (
            (
              max by (job, instance, resource) (max_over_time(hb_health_check_passing[1m])) == 0
              or max by (job, instance, resource) (hb_condition{code="check_failing_everywhere"})
            )
            * on (job, instance) group_left (cluster) instance:hb_deciding:info
          )
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The health check of {{ $labels.resource }} passes on no node of cluster {{ $labels.cluster }}. Run: hb status"
      - alert: HbBlocked
        expr: |
          max by (cluster, unit) (
            hb_unit_blocked * on (job, instance) group_left (cluster) instance:hb_deciding:info
          ) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.unit }} is blocked. For the reason, run: hb status"
      - alert: HbNodeUnclean
        expr: |
          max by (cluster, node) (
            hb_node_unclean * on (job, instance) group_left (cluster) instance:hb_cluster:info
          ) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.node }} is unclean and has not been fenced. Run: hb status -m"
      - alert: HbNodeDown
        expr: |
          min by (cluster, node) (
            hb_node_up * on (job, instance) group_left (cluster) instance:hb_deciding:info
          ) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.node }} is offline"
      - alert: HbResourceFailed
        expr: |
          max by (cluster, resource, node) (
            hb_resource_failcount * on (job, instance) group_left (cluster) instance:hb_cluster:info
          ) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.resource }} has failed on {{ $labels.node }}. Run: hb failcount {{ $labels.resource }}"
      - alert: HbLinkDown
        expr: hb_link_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Link {{ $labels.link }} on {{ $labels.instance }} is down"
      - alert: HbFenceDeviceDown
        expr: |
          min by (cluster, device, node) (
            hb_fence_device_up * on (job, instance) group_left (cluster) instance:hb_cluster:info
          ) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: fence device {{ $labels.device }} is failing for {{ $labels.node }}. Run: hb fence list"
      - alert: HbWatchdogOff
        expr: |
          min by (cluster, node) (
            hb_watchdog_armed * on (job, instance) group_left (cluster) instance:hb_cluster:info
          ) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: the watchdog on {{ $labels.node }} is not armed"
      - alert: HbArbiterSilent
        expr: hb_arbiter_reachable == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The arbiter is unreachable from {{ $labels.instance }}"
      - alert: HbArbiterNotWritable
        expr: hb_arbiter_writable == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The arbiter refuses writes from {{ $labels.instance }}"
      - alert: HbExternalCheckFailed
        expr: hb_external_check_failed == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A standby node cannot reach {{ $labels.resource }} on {{ $labels.node }}"
      - alert: HbStrayResource
        expr: hb_resource_stray == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.name }} is active or enabled outside of hb on {{ $labels.node }}"
      - alert: HbHealthCheckNotPassing
        expr: hb_health_check_passing == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The health check of {{ $labels.resource }} does not pass on {{ $labels.node }}"
      - alert: HbProgramDown
        expr: hb_program_up == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The [[run]] program {{ $labels.program }} keeps exiting on {{ $labels.instance }}"
      - alert: HbLate
        expr: max by (instance) (hb_node_worst_silence_seconds) > on (instance) 0.8 * hb_deadtime_seconds
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A peer of {{ $labels.instance }} was almost declared dead. For a recommended deadtime, run: hb status"
      - alert: HbFailoverNotPossible
        expr: |
          min by (cluster, unit) (
            hb_failover_ready * on (job, instance) group_left (cluster) instance:hb_cluster:info
          ) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.unit }} could not fail over now. For the reason and the remedy, run: hb status"
      - alert: HbNodeNotReady
        expr: hb_node_ready == 0 unless hb_node_standby == 1 unless hb_node_maintenance == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} could not take over all resources. For the reason, run: hb status"
      - alert: HbConfigWaits
        expr: hb_config_waits == 1 or hb_config_outdated == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A configuration change has not been applied on {{ $labels.instance }}. For the reason, run: hb status"
      - alert: HbMixedVersion
        expr: hb_mixed_version == 1
        for: 24h
        labels: { severity: warning }
        annotations:
          summary: "The nodes run different versions of hb"
      - alert: HbLeftInMaintenance
        expr: hb_maintenance == 1 or hb_node_maintenance == 1 or hb_node_standby == 1
        for: 24h
        labels: { severity: warning }
        annotations:
          summary: "Maintenance mode or standby has been on for 24 hours. hb status shows the command that ends it"
      # hb setup gives clusters the same default name, so their alerts would merge.
      - alert: HbClusterNameShared
        expr: |
          count by (cluster) (hb_info)
          > max by (cluster) (
            count by (job, instance) (hb_node_up)
            * on (job, instance) group_left (cluster) instance:hb_cluster:info
          )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "More targets belong to cluster {{ $labels.cluster }} than it has nodes. Give each cluster's targets their own cluster label in prometheus.yml, and scrape each node once"

      # The conditions that have no rule above.
      - alert: HbCriticalCondition
        expr: |
          max by (cluster, code, node, resource) (
            hb_condition{
              severity="critical",
              code!~"no_quorum|waiting_for_all|split_brain|node_unclean",
              code!~"not_running|resource_blocked|check_failing_everywhere"
            }
            * on (job, instance) group_left (cluster) instance:hb_cluster:info
          )
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.code }}{{ with $labels.resource }} of {{ . }}{{ end }}{{ with $labels.node }} on {{ . }}{{ end }}. Run: hb status"
      - alert: HbWarningCondition
        expr: |
          max by (cluster, code, node, resource) (
            hb_condition{
              severity="warning",
              code!~"node_unreachable|node_never_seen|node_not_ready|failover_impossible",
              code!~"check_failing|check_cannot_run|external_check_failed|stray_resource",
              code!~"arbiter_unreachable|arbiter_not_writable|fence_device_failed|watchdog_not_armed",
              code!~"split_brain_occurred|mixed_versions|config_pending|program_crashing"
            }
            * on (job, instance) group_left (cluster) instance:hb_cluster:info
          )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.code }}{{ with $labels.resource }} of {{ . }}{{ end }}{{ with $labels.node }} on {{ . }}{{ end }}. Run: hb status"

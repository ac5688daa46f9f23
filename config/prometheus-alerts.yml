# Prometheus alerting rules for hb. Add this file to rule_files in prometheus.yml and scrape every
# node. The status port must accept remote connections (see [status] in cluster.toml):
#
#   scrape_configs:
#     - job_name: hb
#       scrape_interval: 15s
#       static_configs: [{ targets: ["node1:7694", "node2:7694"] }]
#       # if [status] sets tls and token_file:
#       # scheme: https
#       # authorization: { credentials_file: /etc/prometheus/hb-token }
#
# To reuse dashboards and rules for ha_cluster_exporter, request its metric names in a job:
#       # params: { names: [ha_cluster] }
groups:
  - name: hb
    rules:
      - alert: HbNotAnswering
        expr: up{job="hb"} == 0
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
      - alert: HbNotServed
        expr: max by (resource) (hb_resource_started) == 0 unless on (resource) hb_resource_disabled == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.resource }} is not running on any node. Run: hb explain {{ $labels.resource }}"
      - alert: HbBlocked
        expr: max by (unit) (hb_unit_blocked) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.unit }} is blocked. For the reason, run: hb status"
      - alert: HbNodeUnclean
        expr: max by (node) (hb_node_unclean) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }} is unclean and has not been fenced. Run: hb status -m"
      - alert: HbNodeDown
        expr: max by (node) (hb_node_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} is offline"
      - alert: HbResourceFailed
        expr: max by (resource, node) (hb_resource_failcount) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.resource }} has failed on {{ $labels.node }}. Run: hb failcount {{ $labels.resource }}"
      - alert: HbLinkDown
        expr: hb_link_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Link {{ $labels.link }} on {{ $labels.instance }} is down"
      - alert: HbFenceDeviceDown
        expr: max by (device, node) (hb_fence_device_up) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Fence device {{ $labels.device }} is failing for {{ $labels.node }}. Run: hb fence list"
      - alert: HbWatchdogOff
        expr: max by (node) (hb_watchdog_armed) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The watchdog on {{ $labels.node }} is not armed"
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
        expr: min by (unit) (hb_failover_ready) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.unit }} could not fail over now. For the reason and the remedy, run: hb status"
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

/**
 * Lists the keepalived directives that have no key in cluster.toml, with the reason for each.
 * Source: keepalived.conf(5).
 *
 * Each table is built from two lists. Omitting a directive of the first list has no effect on the
 * cluster. Omitting one of the second changes behaviour, so `hb convert` exits with status 1. A
 * keyword in neither list is an error.
 */
import { omissionReasonsByKeyword } from "../reason.ts";
import type { KeepalivedDirective } from "./entry.ts";

const GARP_COUNT = "hb repeats gratuitous ARP itself";
const GARP_TIMING = "hb sends gratuitous ARP without a rate limit for 2 s after a takeover, and " +
  "then periodically; if your network needs a later repeat, set garp_delay of hb:vip";
const STRICT = "strict mode makes keepalived drop traffic to the virtual IP unless the priority " +
  "is 255; hb accepts that traffic, so add a firewall rule if you rely on this";
const VRRP_ONLY = "this is a VRRP protocol setting, and hb does not use VRRP";
const LVS = "LVS settings are converted only together with a virtual_server and a vrrp_instance";
const LVS_SYNC = "hb does not synchronize LVS connections; run ipvsadm --start-daemon master " +
  "and ipvsadm --start-daemon backup on every node";
const MAIL = 'add an [[alert]] with mail = ["ADDRESS"]; hb sends mail with the local sendmail';
const REALTIME = "hb uses real-time priority automatically if the host permits it";
const KEEPALIVED_INTERNAL = "this setting applies only to keepalived's processes and files";
const FIREWALL = "hb does not manage firewall rules";
const EVENTS = "hb does not support this notification; use [[notify]], [[alert]], the log " +
  "or http://127.0.0.1:7694/api/v1/status";
const NO_VMAC = "hb does not support virtual MAC addresses; the virtual IP uses the " +
  "interface's MAC address, and hb sends gratuitous ARP";
const SNMP = "hb does not support SNMP; Prometheus metrics are at http://127.0.0.1:7694/metrics";
const STATIC = "hb does not manage static addresses, routes or rules; move " +
  "them to the host's network configuration";

const SWITCHES = /^(vrrp_)?(smtp_alert(_vrrp)?|strict_mode|notify_priority_changes)$/;
const DURATIONS = /_(delay|interval|extra_if)$/;

/**
 * True if the directive's value turns its feature off. Omitting such a directive changes nothing.
 */
export const isDirectiveTurnedOff = ({ keyword, args }: KeepalivedDirective): boolean =>
  SWITCHES.test(keyword)
    ? /^(off|false|no)$/.test(args.join(" "))
    : DURATIONS.test(keyword) && /^0+(\.0+)?$/.test(args.join(" "));

export const TOP_LEVEL_OMISSION_REASONS = omissionReasonsByKeyword({
  "use_pid_dir instance child_wait_time linkbeat_use_polling include_check": KEEPALIVED_INTERNAL,
  linkbeat_interfaces: "hb gets link state from the kernel",
  "track_group": "this setting applies only to static addresses and routes",
  "vrrp_track_process vrrp_script track_file vrrp_track_file bfd_instance":
    "no instance tracks this check",
  SSL: "this setting applies only to virtual servers",
}, {
  "net_namespace net_namespace_ipvs namespace_with_ipsets":
    "hb does not switch network namespaces; set " +
    "NetworkNamespacePath= in hb.service and hb-cleanup.service",
  garp_group: GARP_TIMING,
  interface_up_down_delays: "hb has no configurable delay for interface state changes",
  "virtual_server virtual_server_group": LVS,
  "static_ipaddress static_routes static_rules": STATIC,
  "include includer includem includew includeb includea":
    "hb convert does not follow includes; paste the included text here and run it again",
});

export const GLOBAL_DEFS_OMISSION_REASONS = omissionReasonsByKeyword({
  "notification_email notification_email_from smtp_server smtp_helo_name smtp_connect_timeout no_email_faults no_checker_emails checker_log_all_failures smtp_alert_checker rs_init_notifies":
    "hb does not use keepalived's mail settings; to send mail, add an [[alert]]",
  "router_id lvs_id": "hb identifies nodes by host name (uname -n)",
  "vrrp_mcast_group4 vrrp_mcast_group6 vrrp_version vrrp_check_unicast_src vrrp_skip_check_adv_addr vrrp_lower_prio_no_advert vrrp_higher_prio_send_advert log_unknown_vrids vrrp_rx_bufs_policy vrrp_rx_bufs_multiplier":
    VRRP_ONLY,
  "vrrp_garp_master_repeat vrrp_garp_master_refresh_repeat vrrp_garp_lower_prio_repeat vrrp_min_garp":
    GARP_COUNT,
  "script_user enable_script_security vrrp_garp_master_refresh vrrp_garp_master_delay vrrp_down_timer_adverts":
    "nothing uses this default",
  "default_interface": "each virtual IP specifies its own interface",
  "max_auto_priority min_auto_priority_delay vrrp_priority vrrp_no_swap vrrp_rt_priority vrrp_cpu_affinity vrrp_rlimit_rttime vrrp_rlimit_rtime checker_priority checker_no_swap checker_rt_priority checker_cpu_affinity checker_rlimit_rttime checker_rlimit_rtime bfd_priority bfd_no_swap bfd_rt_priority bfd_cpu_affinity bfd_rlimit_rttime bfd_rlimit_rtime":
    REALTIME,
  "tmp_config_directory config_save_dir process_names process_name vrrp_process_name checker_process_name lvs_process_name bfd_process_name dynamic_interfaces random_seed reload_check_config reload_repeat reload_file include_check data_use_instance vrrp_netlink_cmd_rcv_bufs vrrp_netlink_cmd_rcv_bufs_force vrrp_netlink_monitor_rcv_bufs vrrp_netlink_monitor_rcv_bufs_force lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force process_monitor_rcv_bufs process_monitor_rcv_bufs_force use_pid_dir linkbeat_use_polling child_wait_time instance":
    KEEPALIVED_INTERNAL,
  "nftables nftables_priority nftables_counters nftables_ifindex vrrp_iptables vrrp_ipsets disable_local_igmp vmac_prefix vmac_addr_prefix":
    FIREWALL,
  "startup_script_timeout shutdown_script_timeout fifo_write_vrrp_states_on_reload snmp_socket dbus_service_name":
    "this setting belongs to a feature that hb does not have",
}, {
  "smtp_alert smtp_alert_vrrp": MAIL,
  "startup_script shutdown_script":
    "hb has no startup or shutdown scripts; add ExecStartPre= or ExecStopPost= to hb.service",
  "notify_fifo notify_fifo_script vrrp_notify_fifo vrrp_notify_fifo_script": EVENTS,
  "vrrp_garp_lower_prio_delay vrrp_garp_interval vrrp_gna_interval vrrp_garp_extra_if": GARP_TIMING,
  vrrp_strict: STRICT,
  vrrp_startup_delay:
    "hb starts resources as soon as its peers respond; to wait longer for unreachable peers, set initdead",
  umask: "hb runs scripts with umask 022; set the umask in the script",
  reload_time_file: "hb has no scheduled reload; use a systemd timer",
  lvs_sync_daemon: LVS_SYNC,
  "lvs_timeouts lvs_flush lvs_flush_on_stop lvs_flush_onstop lvs_notify_fifo lvs_notify_fifo_script nftables_ipvs nftables_ipvs_priority nftables_ipvs_start_fwmark":
    LVS,
  "enable_traps enable_snmp_vrrp enable_snmp_keepalived enable_snmp_rfc enable_snmp_rfcv2 enable_snmp_rfcv3 enable_snmp_checker":
    SNMP,
  "enable_dbus vrrp_notify_priority_changes": EVENTS,
  "net_namespace net_namespace_ipvs namespace_with_ipsets":
    "hb does not switch network namespaces; set " +
    "NetworkNamespacePath= in hb.service and hb-cleanup.service",
});

/**
 * The keepalived directives of VRRP instances and sync groups that the conversion omits, each with
 * the reason.
 */
export const VRRP_INSTANCE_OMISSION_REASONS = omissionReasonsByKeyword({
  authentication: "hb signs every message; hb convert -o DIR generates the keys " +
    "file, which you copy to all nodes",
  "garp_master_repeat garp_lower_prio_repeat garp_master_refresh_repeat": GARP_COUNT,
  "version native_ipv6 mcast_dst_ip check_unicast_src unicast_ttl old_unicast_checksum lower_prio_no_advert higher_prio_send_advert skip_check_adv_addr kernel_rx_buf_size debug vmac_xmit_base":
    VRRP_ONLY,
  "preempt accept": "the converted configuration already behaves this way",
  "promote_secondaries":
    "hb restores secondary addresses that the kernel deletes with a primary address",
  "linkbeat_use_polling": "hb gets link state from the kernel",
  "global_tracking sync_group_tracking_weight": "the group's location rules include the weights",
}, {
  "use_vmac use_vmac_addr use_ipvlan": NO_VMAC,
  no_accept:
    "hb does not manage firewall rules; add your own rule to block traffic to this address",
  vrf: "hb has no equivalent key; assign the interface to the VRF " +
    "in the host's network configuration",
  dont_track_primary: "an unreachable node loses its virtual IPs to a peer; add a " +
    "second [[link]] to keep it reachable",
  smtp_alert: MAIL,
  "notify_deleted notify_priority_changes": EVENTS,
  "garp_lower_prio_delay garp_extra_if": GARP_TIMING,
  strict_mode: STRICT,
  "track_src_ip unicast_fault_no_peer":
    "hb does not move a virtual IP on this condition; test it with an ocf:hb:check resource",
  "lvs_sync_daemon_interface lvs_sync_daemon": LVS_SYNC,
  track_bfd:
    "hb does not support BFD; for fast failure detection, deadtime can be as short as 50ms",
});

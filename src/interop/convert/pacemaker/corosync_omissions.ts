/**
 * Reports the corosync.conf settings that have no equivalent in cluster.toml. `RULES` lists the
 * known ones, and whether each is safe to omit. `hb convert` reports all others as unrecognized.
 */
import {
  type SettingOmissionReason,
  unconvertedSettingReason,
  unnecessarySettingReason,
} from "../reason.ts";
import type { ConfigConversionContext } from "../task.ts";
import { type CorosyncConf, walkCorosyncSettings } from "./corosync.ts";

/**
 * A rule that gives the reason for omitting some corosync.conf settings. `keys` is a
 * space-separated list of patterns. Each matches a `key` or `key=value` in `section`.
 */
type Rule = readonly [section: string, keys: string, reason: SettingOmissionReason];

const INTERNAL = unnecessarySettingReason(
  "this setting only tunes Corosync's own protocol or process",
);
const INACTIVE = unnecessarySettingReason("this setting has no effect here");
const LINKS = unnecessarySettingReason(
  "hb sends heartbeats on every [[link]], by default to UDP port 694",
);
const NETWORK = unconvertedSettingReason(
  "hb convert did not create a link from this setting; add or edit a [[link]]",
);

/**
 * The reasons for omitting corosync.conf settings. The first rule that matches a setting applies.
 */
const RULES: readonly Rule[] = [
  [
    "totem",
    "version config_version cluster_uuid nodeid clear_node_high_bit threads vsftype hold join " +
    "send_join merge downcheck fail_recv_const seqno_unchanged_const miss_count_const " +
    "token_retransmit token_retransmits_before_loss_const cancel_token_hold_on_retransmit " +
    "window_size max_messages max_network_delay heartbeat_failures_allowed=0 netmtu=1500 " +
    "knet_mtu=0 knet_pmtud_interval knet_compression_.*",
    INTERNAL,
  ],
  [
    "totem",
    "secauth crypto_(hash|model|type|compat) key keyfile block_unlisted_ips",
    unnecessarySettingReason("hb authenticates every message with its own keys file"),
  ],
  ["totem", "transport ip_version link_mode rrp_.*", LINKS],
  [
    "totem",
    "consensus heartbeat_failures_allowed",
    unconvertedSettingReason(
      "this setting changes the failover time, which only deadtime controls in hb; review it",
    ),
  ],
  [
    "totem",
    "token_warning",
    unconvertedSettingReason("set warntime in [cluster] to this percentage of deadtime"),
  ],
  [
    "totem",
    "netmtu knet_mtu",
    unconvertedSettingReason("hb has no MTU setting; test the links if their MTU is low"),
  ],
  [
    "totem.interface",
    "ringnumber linknumber mcastport=5405 ttl=1 knet_transport=udp knet_link_priority " +
    "knet_ping_.* knet_pong_count",
    LINKS,
  ],
  [
    "totem.interface",
    "mcastport",
    unconvertedSettingReason("hb uses UDP port 694; open it, or set port in [[link]]"),
  ],
  [
    "totem.interface",
    "knet_transport",
    unconvertedSettingReason("hb supports only UDP; open UDP port 694"),
  ],
  ["totem.interface", "bindnetaddr mcastaddr broadcast ttl member.memberaddr", NETWORK],
  ["nodelist.node", "ring\\d_addr", NETWORK],
  [
    "nodelist.node",
    "name nodeid quorum_votes",
    unconvertedSettingReason("the CIB lacks this node; add a [[node]]"),
  ],
  ["quorum", "provider", unnecessarySettingReason("hb has built-in quorum")],
  [
    "quorum",
    "two_node votes=1 last_man_standing_window auto_tie_breaker_node " +
    "(auto_tie_breaker|last_man_standing|allow_downscale|expected_votes_tracking)=0",
    INACTIVE,
  ],
  [
    "quorum",
    "auto_tie_breaker",
    unconvertedSettingReason(
      "hb has no automatic tie breaker; set votes = 2 in the [[node]] that must win a tie",
    ),
  ],
  [
    "quorum",
    "votes expected_votes expected_votes_tracking last_man_standing allow_downscale",
    unconvertedSettingReason(
      "hb always counts the votes of all configured nodes; review votes in each [[node]]",
    ),
  ],
  [
    "quorum.device",
    ".*",
    unconvertedSettingReason(
      "hb does not support a corosync quorum device; add a [[node]] with witness = true, or an " +
        "[arbiter]",
    ),
  ],
  [
    "logging",
    ".*",
    unnecessarySettingReason("this setting applies to Corosync's log; see [log] for hb's log"),
  ],
  ["resources", "watchdog_device=(off)?", INACTIVE],
  [
    "resources",
    "watchdog_.*",
    unconvertedSettingReason("add a [watchdog] table to reset a node on which hb hangs"),
  ],
  [
    "resources",
    ".*",
    unconvertedSettingReason(
      "hb does not monitor memory or load itself; see [cluster.node_health]",
    ),
  ],
  [
    "nozzle",
    ".*",
    unconvertedSettingReason(
      "hb provides no tunnel interface; move its traffic to another network",
    ),
  ],
  [
    "uidgid",
    ".*",
    unconvertedSettingReason("only root and members of the haclient group can control hb"),
  ],
  ["system", "qb_ipc_type sched_rr priority move_to_root_cgroup state_dir allow_knet_.*", INTERNAL],
  ["qb", "ipc_type", INTERNAL],
  ["service", "name=pacemaker ver use_logd use_mgmtd", INTERNAL],
  ["aisexec", "user group", INTERNAL],
  ["amf", "mode=disabled", INACTIVE],
  ["", "compatibility", INTERNAL],
];

const matches = ([section, keys]: Rule, path: string, value: string): boolean => {
  const prefix = section === "" ? "" : `${section}.`;
  return path.startsWith(prefix) &&
    new RegExp(`^(${keys.replaceAll(" ", "|")})(=|$)`).test(
      `${path.slice(prefix.length)}=${value}`,
    );
};

export function reportCorosyncOmissions(
  { account }: ConfigConversionContext,
  { root }: CorosyncConf,
): void {
  for (const [path, { value, statement }] of walkCorosyncSettings(root)) {
    if (account.outcomesOf(statement).size > 0) continue;
    const reason = RULES.find((rule) => matches(rule, path, value))?.[2];
    if (reason !== undefined) account[reason.outcome](statement, reason.text);
  }
}

/** Keys and values of Heartbeat, Pacemaker and keepalived, and their names in cluster.toml. */
import { getOwnProperty } from "../../base/mod.ts";

const PCMK_ACTIONS = ["reboot", "off", "on", "status", "monitor", "list"];

/**
 * The cluster.toml equivalent of a Heartbeat, Pacemaker or keepalived key. It has one of two forms:
 * - A tuple with hb's key. It also names the table if the key exists in only one table.
 * - A description that completes the hint "in hb this is …".
 */
type Equivalent = string | readonly [key: string, table?: string];

/** Maps hb's own keys to the tables that they belong in, for the hint about a misplaced key. */
const IN_OTHER_TABLES = Object.fromEntries(
  Object.entries({
    "a key of [cluster]":
      "symmetric_cluster stop_all_resources maintenance_mode enable_startup_probes " +
      "start_failure_is_fatal placement_strategy batch_limit node_action_limit keepalive " +
      "warntime deadtime initdead udpport auto_failback failback_delay retry_failed no_quorum wait_for_all keys",
    "a key of a [[ping]]": "deadping",
    "a key of a [[node]]": "votes witness",
    "a key of [defaults] or a [[resource]]": "migration_threshold failure_timeout stickiness",
    "a key of a [[resource.operation]]": "on_fail interval timeout start_delay",
    "a key of a [[resource]], [[group]] or [[clone]]": "target_role",
    "a key of a [[clone]]": "promotable notify interleave",
    "a key of [status]": "listen hosts allow tls token_file",
    "a key of a [[group]]": "members",
    'one of the params of a [[resource]] with agent = "hb:vip"':
      "address drain garp_delay garp_refresh preferred_lft reset_connections routes",
  }).flatMap(([here, keys]) => keys.split(" ").map((key) => [key, here])),
);

const EQUIVALENTS: Readonly<Record<string, Equivalent>> = {
  // Keys from ha.cf and haresources.
  bcast: '[[link]] with kind = "bcast"',
  ucast: '[[link]] with kind = "ucast"',
  logfile: ["file", "log"],
  debugfile: 'file in [log] with level = "debug"',
  logfacility: ["facility", "log"],
  nice_failback: ["auto_failback", "cluster"],
  authkeys: "keys in [cluster], the path of the keys file",
  // Keys from cib.xml, crmsh and pcs.
  primitive: "[[resource]]",
  rsc: ["resource"],
  rsc_id: ["resource"],
  ms: "[[clone]] with promotable = true",
  master: "[[clone]] with promotable = true",
  ip: ["address"],
  nic: ["interface"],
  cidr_netmask: 'part of the address, e.g. "10.0.0.100/24"',
  op: "[[resource.operation]]",
  operations: "[[resource.operation]]",
  meta: "written directly in the table, e.g. target_role",
  meta_attributes: "written directly in the table, e.g. target_role",
  instance_attributes: ["params"],
  property: "[cluster]",
  rsc_defaults: "[defaults]",
  op_defaults: "[defaults.operation]",
  rsc_template: "[[template]]",
  rsc_location: "[[location]]",
  rsc_colocation: "[[colocation]]",
  collocation: "[[colocation]]",
  rsc_order: "[[order]]",
  rsc_ticket: "unavailable, because tickets are not supported",
  resource_set: 'sets = [["a", "b"], ["c"]]',
  resource_sets: 'sets = [["a", "b"], ["c"]]',
  with_rsc: ["with"],
  rsc_role: ["role"],
  with_rsc_role: ["with_role"],
  first_rsc: ["first"],
  then_rsc: ["then"],
  resource_discovery: ["discovery"],
  id: ["name"],
  uname: ["name"],
  class: 'part of agent, e.g. "ocf:heartbeat:IPaddr2"',
  provider: 'part of agent, e.g. "ocf:heartbeat:IPaddr2"',
  type: 'part of agent, e.g. "ocf:heartbeat:IPaddr2"',
  is_managed: ["managed"],
  is_managed_default: ["managed", "defaults"],
  resource_stickiness: ["stickiness"],
  default_resource_stickiness: ["stickiness", "defaults"],
  clone_max: ["max"],
  clone_min: ["min"],
  clone_node_max: ["node_max"],
  globally_unique: ["unique"],
  master_max: ["promoted_max"],
  master_node_max: ["promoted_node_max"],
  no_quorum_policy: ["no_quorum", "cluster"],
  symmetric: ["symmetric_cluster", "cluster"],
  node_health_strategy: "strategy in [cluster.node_health]",
  node_health_base: "base in [cluster.node_health]",
  node_health_red: "red in [cluster.node_health]",
  node_health_yellow: "yellow in [cluster.node_health]",
  node_health_green: "green in [cluster.node_health]",
  stonith_enabled: ["enabled", "fencing"],
  stonith_action: ["action", "fencing"],
  stonith_timeout: ["timeout", "fencing"],
  startup_fencing: ["startup", "fencing"],
  priority_fencing_delay: ["priority_delay", "fencing"],
  stonith: "[[fence]]",
  stonith_host: "[[fence]]",
  fence_device: "[[fence]]",
  fencing_level: "level in a [[fence]]",
  fencing_topology: "level in each [[fence]]",
  pcmk_host_list: ["nodes"],
  pcmk_host_map: 'nodes = { NODE = "…" }',
  pcmk_delay_base: ["delay"],
  pcmk_delay_max: ["random_delay"],
  ...Object.fromEntries(PCMK_ACTIONS.flatMap((action) => [
    [`pcmk_${action}_action`, 'action = "off" or "reboot"'],
    [`pcmk_${action}_timeout`, "timeout"],
    [`pcmk_${action}_retries`, "retries"],
  ])),
  pcmk_reboot_action: ["action"],
  pcmk_host_check: "always the static list in nodes",
  pcmk_host_argument: "detected from the agent; remove it",
  pcmk_action_limit: "fixed at one call at a time; remove it",
  have_watchdog: "[watchdog]",
  stonith_watchdog_timeout: ["timeout", "watchdog"],
  quorum_votes: "votes of a [[node]]",
  two_node: "automatic with two nodes; remove it",
  qdevice: "[arbiter], or a [[node]] with witness = true",
  ping_group: '[[ping]] with addresses = ["…", "…"]',
  ipfail: "[[ping]]",
  respawn: "[[run]]",
  expression: 'rule = "pingd gt 0"',
  date_expression: 'rule = "date gt 2026-01-31"',
  // Keys from keepalived.conf.
  vrrp_instance: "[[group]]",
  virtual_ipaddress: 'a [[resource]] with agent = "hb:vip"',
  vip: 'a [[resource]] with agent = "hb:vip"',
  advert_int: ["keepalive", "cluster"],
  priority: "prefer, or priority of a [[resource]]",
  preempt_delay: "failback_delay in [cluster]",
  nopreempt: "auto_failback = false in [cluster]",
  ...IN_OTHER_TABLES,
  ocf_check_level: "depth of a [[resource.operation]]",
};

/** Maps Pacemaker's values to the values that hb uses instead. */
const VALUES: Readonly<Record<string, string>> = {
  master: "promoted",
  slave: "unpromoted",
  suicide: "fence",
};

/**
 * Translates a Pacemaker value to hb's, such as `master` to `promoted`. Returns null if there is no
 * translation, or if the translation is not one of the allowed values in `words`.
 */
export function translatePacemakerValue(value: string, words: readonly string[]): string | null {
  const key = value.toLowerCase().replaceAll("-", "_");
  const here = Object.hasOwn(VALUES, key) ? VALUES[key] : undefined;
  return here !== undefined && words.includes(here) ? here : null;
}

/**
 * Returns a suffix for an "unknown key" error that names the right key or table: `; in hb this is
 * …`. It recognizes keys of Heartbeat, Pacemaker and keepalived, and hb keys in the wrong table.
 * Returns null for other keys.
 */
export function equivalentConfigKeyHint(word: string): string | null {
  const here = equivalentOf(word);
  if (here === null) return null;
  if (typeof here === "string") return `; in hb this is ${here}`;
  const [key, table] = here;
  return `; in hb this is ${key}${table === undefined ? "" : ` in [${table}]`}`;
}

/**
 * Translates a Heartbeat, Pacemaker or keepalived key to the matching key of cluster.toml. Returns
 * null if hb uses the same name, or has no single matching key.
 */
export function tomlKeyForForeignKeyword(
  word: string,
): { readonly key: string; readonly table?: string } | null {
  const here = equivalentOf(word);
  if (here === null || typeof here === "string") return null;
  const [key, table] = here;
  return { key, ...table === undefined ? {} : { table } };
}

const equivalentOf = (word: string): Equivalent | null =>
  getOwnProperty(EQUIVALENTS, word.toLowerCase().replaceAll("-", "_")) ?? null;

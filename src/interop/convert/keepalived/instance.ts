/** Reads one host's `vrrp_instance`, keeping the source line of each setting. */
import type { Statement } from "../statement.ts";
import type { Entry } from "./entry.ts";
import { globalOf, type Host } from "./host.ts";
import type { Judge } from "./judge.ts";
import { type Tracked, trackedIn } from "./tracked.ts";
import { INSTANCE } from "./omissions.ts";
import { readAddress, type VirtualAddress } from "./virtual_address.ts";

export interface Instance {
  readonly host: Host;
  readonly name: string;
  readonly statement: Statement;
  /** The single-valued directives by keyword. As in keepalived, the last occurrence wins. */
  readonly said: ReadonlyMap<string, Entry>;
  readonly addresses: readonly VirtualAddress[];
  readonly routes: readonly Entry[];
  readonly peers: readonly Entry[];
  readonly tracked: readonly Tracked[];
  readonly notices: readonly Entry[];
  /** The VRRP version. Version 2 supports only whole seconds. */
  readonly version: 2 | 3;
}

/** The single-valued directives that have an equivalent in cluster.toml. */
const VALUES = [
  "interface",
  "virtual_router_id",
  "priority",
  "state",
  "nopreempt",
  "advert_int",
  "down_timer_adverts",
  "unicast_src_ip",
  "garp_master_refresh",
  "garp_master_delay",
  "preempt_delay",
] as const;

/** Directives whose defaults can be set in `global_defs`, with the prefix `vrrp_`. */
const INHERITED = ["garp_master_refresh", "garp_master_delay", "down_timer_adverts"];

/**
 * The notify directives in execution order: keepalived starts a state's own script before the
 * generic one.
 */
export const NOTIFY_KEYWORDS: readonly string[] = [
  "notify_master",
  "notify_backup",
  "notify_fault",
  "notify_stop",
  "notify",
];

const BLOCKS = [
  "virtual_ipaddress",
  "virtual_ipaddress_excluded",
  "unicast_peer",
  "virtual_routes",
  "virtual_rules",
  "track_interface",
  "track_script",
  "track_process",
  "track_file",
  "track_bfd",
];

const RULES =
  "hb does not move routing rules; add the rule to the network configuration of every " +
  "node, because it has no effect while the table that it selects is empty";

export function readInstance(host: Host, entry: Entry, judge: Judge): Instance {
  const said = new Map<string, Entry>();
  const blocks = new Map<string, readonly Entry[]>();
  const notices: Entry[] = [];
  for (const each of entry.block ?? []) {
    const keyword = each.keyword === "mcast_src_ip" ? "unicast_src_ip" : each.keyword;
    if (BLOCKS.includes(keyword)) {
      blocks.set(keyword, [...blocks.get(keyword) ?? [], ...each.block ?? []]);
      judge.nameless(each);
    } else if (VALUES.some((known) => known === keyword)) {
      const earlier = said.get(keyword);
      if (earlier !== undefined) {
        judge.refused(
          earlier,
          `overridden by line ${each.statement.line}`,
        );
      }
      if (each.args.length === 0 && keyword !== "nopreempt") {
        judge.refused(each, `${each.keyword} needs a value`);
      }
      const extra = each.args.slice(keyword === "nopreempt" ? 0 : 1);
      if (extra.length > 0) {
        judge.refused(each, `unexpected words after ${each.keyword}: ${extra.join(" ")}`);
      }
      said.set(keyword, each);
    } else if (keyword === "preempt") {
      const earlier = said.get("nopreempt");
      if (earlier !== undefined) {
        judge.refused(earlier, `overridden by line ${each.statement.line}`);
      }
      said.delete("nopreempt");
      judge.byTable(each, INSTANCE);
    } else if (NOTIFY_KEYWORDS.includes(keyword)) notices.push(each);
    else judge.byTable(each, INSTANCE, [...VALUES, ...BLOCKS, ...NOTIFY_KEYWORDS]);
  }
  for (const keyword of INHERITED) {
    const fallback = globalOf(host, `vrrp_${keyword}`);
    if (fallback !== undefined && !said.has(keyword)) said.set(keyword, fallback);
  }
  for (const each of blocks.get("virtual_rules") ?? []) judge.left(each, RULES);
  for (const each of blocks.get("track_bfd") ?? []) {
    judge.byTable({ ...each, keyword: "track_bfd" }, INSTANCE);
  }
  const addresses = [
    ...blocks.get("virtual_ipaddress") ?? [],
    ...blocks.get("virtual_ipaddress_excluded") ?? [],
  ].flatMap((each) => readAddress(each, judge) ?? []);
  return {
    host,
    name: entry.args[0] ?? "",
    statement: entry.statement,
    said,
    addresses,
    routes: blocks.get("virtual_routes") ?? [],
    peers: blocks.get("unicast_peer") ?? [],
    tracked: trackedIn(host, blocks, judge),
    notices,
    version: versionOf(host, entry, addresses),
  };
}

function versionOf(host: Host, entry: Entry, addresses: readonly VirtualAddress[]): 2 | 3 {
  if (addresses[0]?.address.includes(":")) return 3;
  const version = entry.block?.findLast(({ keyword }) => keyword === "version") ??
    globalOf(host, "vrrp_version");
  return version?.args[0] === "3" ? 3 : 2;
}

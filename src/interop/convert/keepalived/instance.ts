/** Reads one host's `vrrp_instance`, keeping the source line of each setting. */
import type { SourceStatement } from "../statement.ts";
import type { KeepalivedDirective } from "./entry.ts";
import { findGlobalDef, type KeepalivedHost } from "./host.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { readVrrpTrackedChecks, type VrrpTrackedCheck } from "./tracked.ts";
import { VRRP_INSTANCE_OMISSION_REASONS } from "./omissions.ts";
import { type KeepalivedVirtualIp, parseKeepalivedVirtualIp } from "./virtual_address.ts";

export interface VrrpInstance {
  readonly host: KeepalivedHost;
  readonly name: string;
  readonly statement: SourceStatement;
  /** The single-valued directives by keyword. As in keepalived, the last occurrence wins. */
  readonly directives: ReadonlyMap<string, KeepalivedDirective>;
  readonly addresses: readonly KeepalivedVirtualIp[];
  readonly routes: readonly KeepalivedDirective[];
  readonly peers: readonly KeepalivedDirective[];
  readonly tracked: readonly VrrpTrackedCheck[];
  readonly notifyLines: readonly KeepalivedDirective[];
  /** The VRRP version. Version 2 supports advertisement intervals of whole seconds only. */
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
  "notify_master_rx_lower_pri",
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

export function readVrrpInstance(
  host: KeepalivedHost,
  entry: KeepalivedDirective,
  reporter: KeepalivedConversionReporter,
): VrrpInstance {
  const directives = new Map<string, KeepalivedDirective>();
  const blocks = new Map<string, readonly KeepalivedDirective[]>();
  const notices: KeepalivedDirective[] = [];
  for (const each of entry.block ?? []) {
    const keyword = each.keyword === "mcast_src_ip" ? "unicast_src_ip" : each.keyword;
    if (BLOCKS.includes(keyword)) {
      blocks.set(keyword, [...blocks.get(keyword) ?? [], ...each.block ?? []]);
      reporter.checkUnnamedBlock(each);
    } else if (VALUES.some((known) => known === keyword)) {
      const earlier = directives.get(keyword);
      if (earlier !== undefined) {
        reporter.refused(
          earlier,
          `overridden by line ${each.statement.line}`,
        );
      }
      if (each.args.length === 0 && keyword !== "nopreempt") {
        reporter.refused(each, `${each.keyword} needs a value`);
      }
      const extra = each.args.slice(keyword === "nopreempt" ? 0 : 1);
      if (extra.length > 0) {
        reporter.refused(each, `unexpected words after ${each.keyword}: ${extra.join(" ")}`);
      }
      directives.set(keyword, each);
    } else if (keyword === "preempt") {
      const earlier = directives.get("nopreempt");
      if (earlier !== undefined) {
        reporter.refused(earlier, `overridden by line ${each.statement.line}`);
      }
      directives.delete("nopreempt");
      reporter.reportFromTable(each, VRRP_INSTANCE_OMISSION_REASONS);
    } else if (NOTIFY_KEYWORDS.includes(keyword)) notices.push(each);
    else {
      reporter.reportFromTable(each, VRRP_INSTANCE_OMISSION_REASONS, [
        ...VALUES,
        ...BLOCKS,
        ...NOTIFY_KEYWORDS,
      ]);
    }
  }
  for (const keyword of INHERITED) {
    const fallback = findGlobalDef(host, `vrrp_${keyword}`);
    if (fallback !== undefined && !directives.has(keyword)) directives.set(keyword, fallback);
  }
  for (const each of blocks.get("virtual_rules") ?? []) reporter.left(each, RULES);
  for (const each of blocks.get("track_bfd") ?? []) {
    reporter.reportFromTable({ ...each, keyword: "track_bfd" }, VRRP_INSTANCE_OMISSION_REASONS);
  }
  const addresses = [
    ...blocks.get("virtual_ipaddress") ?? [],
    ...blocks.get("virtual_ipaddress_excluded") ?? [],
  ].flatMap((each) => parseKeepalivedVirtualIp(each, reporter) ?? []);
  return {
    host,
    name: entry.args[0] ?? "",
    statement: entry.statement,
    directives,
    addresses,
    routes: blocks.get("virtual_routes") ?? [],
    peers: blocks.get("unicast_peer") ?? [],
    tracked: readVrrpTrackedChecks(host, blocks, reporter),
    notifyLines: notices,
    version: versionOf(host, entry, addresses),
  };
}

function versionOf(
  host: KeepalivedHost,
  entry: KeepalivedDirective,
  addresses: readonly KeepalivedVirtualIp[],
): 2 | 3 {
  if (addresses[0]?.address.includes(":")) return 3;
  const version = entry.block?.findLast(({ keyword }) => keyword === "version") ??
    findGlobalDef(host, "vrrp_version");
  return version?.args[0] === "3" ? 3 : 2;
}

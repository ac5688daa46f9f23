/**
 * Converts the keepalived.conf files of all hosts to one cluster.toml, in three steps:
 *
 * 1. Parse each host's file. `source_lines.ts` handles comments, definitions and `@host` lines, and
 *    `entry.ts` parses the blocks.
 * 2. Match each virtual router across the hosts' files (`instance.ts`, `unit.ts`).
 * 3. Write the cluster settings, links, virtual IPs (`services.ts`), priorities (`placement.ts`)
 *    and tracking checks (`checks.ts`).
 *
 * Every input line becomes a cluster.toml key or a note. `omissions.ts` explains why some
 * directives have no key.
 */
import type { SourceFencing } from "../fencing_choice.ts";
import { checkResourceCount } from "../resource_limit.ts";
import type { StatementConversionTracker } from "../statement.ts";
import type {
  ConfigConversionContext,
  ConverterHostFacts as HostFacts,
  ConverterInputFile,
} from "../task.ts";
import { KeepalivedCheckConverter } from "./checks.ts";
import { convertVrrpToClusterTable } from "./cluster.ts";
import type { KeepalivedDirective } from "./entry.ts";
import { type KeepalivedHost, readKeepalivedHosts } from "./host.ts";
import { KeepalivedConversionReporter } from "./reporter.ts";
import { reportSeparateNetworks, writeNodesAndLinks } from "./links.ts";
import { readVrrpNodePreferences, writeAutoFailbackOption } from "./placement.ts";
import { convertPreemptDelay } from "./preempt_delay.ts";
import { addressAlone, writeVrrpResourceOrGroup } from "./services.ts";
import { readVrrpInstancesAndSyncGroups } from "./unit.ts";
import { GLOBAL_DEFS_OMISSION_REASONS, TOP_LEVEL_OMISSION_REASONS } from "./omissions.ts";
import { convertLvsVirtualServers } from "./virtual_servers.ts";

/**
 * Converts the keepalived files among the input. Returns null if there are none.
 *
 * @param here facts about the local host, or null if they are unavailable.
 */
export function convertKeepalived(
  { files, draft, account }: ConfigConversionContext,
  here: HostFacts | null = null,
): SourceFencing | null {
  const own = files.filter(isKeepalived);
  if (own.length === 0) return null;
  const reporter = new KeepalivedConversionReporter(draft);
  const hosts = readKeepalivedHosts(own, account, here);
  const units = readVrrpInstancesAndSyncGroups(hosts, reporter);
  const routers = units.flatMap((unit) => unit.routers);
  // Each host's file repeats the addresses.
  const addresses = routers.flat().flatMap((instance) => instance.addresses);
  checkResourceCount(new Set(addresses.map(addressAlone)).size);
  if (routers.length > 0) {
    const deadtime = convertVrrpToClusterTable(routers.flat(), reporter);
    const all = writeNodesAndLinks(hosts, routers, reporter);
    const context = {
      hosts: all,
      checks: new KeepalivedCheckConverter(reporter),
      reporter,
      taken: new Map<string, KeepalivedDirective>(),
    };
    const placed = units.map((unit) => ({ unit, place: readVrrpNodePreferences(unit, reporter) }));
    const interfaceNames = new Set(
      routers.flat().flatMap(({ directives, addresses }) => [
        ...directives.get("interface")?.args.slice(0, 1) ?? [],
        ...addresses.flatMap((address) => address.interface ?? []),
      ]),
    );
    const tables = placed.map(({ unit, place }) =>
      writeVrrpResourceOrGroup(unit, place, interfaceNames, context)
    );
    writeAutoFailbackOption(placed.map(({ place }) => place), tables, reporter);
    convertPreemptDelay(placed, deadtime, reporter);
    reportSeparateNetworks(units, reporter);
    const names = tables.flatMap((table) => table === null ? [] : [String(table.get("name"))]);
    convertLvsVirtualServers(hosts, names, reporter);
  }
  for (const host of hosts) reportRemainingEntries(host, account, reporter);
  return { kind: "none", program: "keepalived" };
}

const isKeepalived = ({ name, text }: ConverterInputFile): boolean =>
  /keepalived[^/]*$/i.test(name) ||
  /^[^\S\r\n]*(@\S+\s+)?(global_defs|vrrp_instance|vrrp_script|vrrp_sync_group|virtual_server)\b/m
    .test(
      text,
    );

const NAMED = ["vrrp_instance", "vrrp_sync_group"];

/**
 * Reports all entries of a host that the conversion has not handled, such as `global_defs` and
 * unused checks.
 */
function reportRemainingEntries(
  { entries }: KeepalivedHost,
  account: StatementConversionTracker,
  reporter: KeepalivedConversionReporter,
): void {
  const isOpen = ({ statement }: KeepalivedDirective) => account.outcomesOf(statement).size === 0;
  for (const entry of entries ?? []) {
    const { keyword, args, block } = entry;
    const lines = block ?? [];
    if (keyword === "global_defs") {
      reporter.checkUnnamedBlock(entry);
      for (const each of lines.filter(isOpen)) {
        reporter.reportFromTable(each, GLOBAL_DEFS_OMISSION_REASONS);
      }
    } else if (isOpen(entry) && (lines.length === 0 || args.length > 0)) {
      if (NAMED.includes(keyword)) reporter.refused(entry, "the { … } block is missing");
      else {
        reporter.reportFromTable(entry, TOP_LEVEL_OMISSION_REASONS, [
          ...NAMED,
          ...GLOBAL_DEFS_OMISSION_REASONS.keys(),
        ]);
      }
    }
    // Report the lines of this block that were not converted. They need manual review, unless the
    // whole block has no effect, such as an unused `vrrp_script`.
    const isUnused = TOP_LEVEL_OMISSION_REASONS.get(keyword)?.outcome === "needless";
    const title = [keyword, ...args].join(" ");
    for (const each of lines.flatMap(linesWithin).filter(isOpen)) {
      if (isUnused) reporter.needless(each, `not used by ${title}`);
      else reporter.left(each, `hb convert cannot use this line in ${title}`);
    }
  }
}

/**
 * Returns a keepalived.conf entry and all entries nested in it. Block headers without arguments are
 * omitted, because they carry no setting.
 */
const linesWithin = (entry: KeepalivedDirective): readonly KeepalivedDirective[] => {
  const lines = entry.block ?? [];
  return [
    ...lines.length === 0 || entry.args.length > 0 ? [entry] : [],
    ...lines.flatMap(linesWithin),
  ];
};

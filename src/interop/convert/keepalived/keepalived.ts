/**
 * Converts the keepalived.conf files of all hosts to one cluster.
 *
 *     text ─ source_lines (comments, definitions, @host lines) ─ entry (blocks) ─► hosts
 *     ─ instance, unit (one virtual router across the hosts' files) ─► cluster, links,
 *       services (virtual IPs), placement (priorities), checks (tracking)
 *
 * Every line becomes either a key or a remark. `omissions.ts` has the reasons for directives
 * without a key.
 */
import type { Account } from "../statement.ts";
import type { Host as HostFacts, OldFile, Task } from "../task.ts";
import { Checks } from "./checks.ts";
import { writeCluster } from "./cluster.ts";
import type { Entry } from "./entry.ts";
import { type Host, hostsOf } from "./host.ts";
import { Judge } from "./judge.ts";
import { writeNodes } from "./links.ts";
import { placeOf, writeFailback } from "./place.ts";
import { writeFailbackDelay } from "./preempt_delay.ts";
import { writeUnit } from "./services.ts";
import { unitsOf } from "./unit.ts";
import { GLOBAL, OUTSIDE } from "./omissions.ts";
import { writeVirtualServers } from "./virtual_servers.ts";

/**
 * Converts the keepalived files among the input. Does nothing if there are none.
 *
 * @param here facts about the local host, or null if they are unavailable.
 */
export function convertKeepalived(
  { files, draft, account }: Task,
  here: HostFacts | null = null,
): void {
  const own = files.filter(isKeepalived);
  if (own.length === 0) return;
  const judge = new Judge(draft);
  const hosts = hostsOf(own, account, here);
  const units = unitsOf(hosts, judge);
  const routers = units.flatMap((unit) => unit.routers);
  if (routers.length > 0) {
    writeCluster(routers.flat(), judge);
    const all = writeNodes(hosts, routers, judge);
    const scene = {
      hosts: all,
      checks: new Checks(judge),
      judge,
      taken: new Map<string, Entry>(),
    };
    const placed = units.map((unit) => ({ unit, place: placeOf(unit, judge) }));
    const cards = new Set(
      routers.flat().flatMap(({ said, addresses }) => [
        ...said.get("interface")?.args.slice(0, 1) ?? [],
        ...addresses.flatMap((address) => address.interface ?? []),
      ]),
    );
    const tables = placed.map(({ unit, place }) => writeUnit(unit, place, cards, scene));
    writeFailback(placed.map(({ place }) => place), tables, judge);
    writeFailbackDelay(placed, judge);
    const names = tables.flatMap((table) => table === null ? [] : [String(table.get("name"))]);
    writeVirtualServers(hosts, names, judge);
  }
  for (const host of hosts) judgeOthers(host, account, judge);
}

const isKeepalived = ({ name, text }: OldFile): boolean =>
  /keepalived[^/]*$/i.test(name) ||
  /^\s*(@\S+\s+)?(global_defs|vrrp_instance|vrrp_script|vrrp_sync_group|virtual_server)\b/m.test(
    text,
  );

const NAMED = ["vrrp_instance", "vrrp_sync_group"];

/**
 * Reports all entries of a host that the conversion has not handled, such as `global_defs` and
 * unused checks.
 */
function judgeOthers({ entries }: Host, account: Account, judge: Judge): void {
  const isOpen = ({ statement }: Entry) => account.fatesOf(statement).size === 0;
  for (const entry of entries ?? []) {
    const { keyword, args, block } = entry;
    const lines = block ?? [];
    if (keyword === "global_defs") {
      judge.nameless(entry);
      for (const each of lines.filter(isOpen)) judge.byTable(each, GLOBAL);
    } else if (isOpen(entry) && (lines.length === 0 || args.length > 0)) {
      if (NAMED.includes(keyword)) judge.refused(entry, "the { … } block is missing");
      else judge.byTable(entry, OUTSIDE, [...NAMED, ...GLOBAL.keys()]);
    }
    // A line is harmless to drop only if its block has no effect, such as a check that nothing
    // tracks.
    const isUnused = OUTSIDE.get(keyword)?.fate === "needless";
    const title = [keyword, ...args].join(" ");
    for (const each of lines.flatMap(linesWithin).filter(isOpen)) {
      if (isUnused) judge.needless(each, `not used by ${title}`);
      else judge.left(each, `hb convert cannot use this line in ${title}`);
    }
  }
}

/** Flattens an entry to its statements. A block header without arguments is not a statement. */
const linesWithin = (entry: Entry): readonly Entry[] => {
  const lines = entry.block ?? [];
  return [
    ...lines.length === 0 || entry.args.length > 0 ? [entry] : [],
    ...lines.flatMap(linesWithin),
  ];
};

/**
 * Writes the virtual IPs to cluster.toml. A VRRP instance with one address becomes a resource. A
 * sync group, or an instance with more addresses or with services, becomes a group.
 */
import { isLinkLocalIpv6 } from "../../../config/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import {
  interfaceOfVirtualAddress,
  mergedVipParams,
  type VirtualAddressDefinition,
} from "./address_params.ts";
import type { KeepalivedCheckConverter } from "./checks.ts";
import type { KeepalivedDirective } from "./entry.ts";
import type { KeepalivedHost } from "./host.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import {
  findServicesRunByNotifyScripts,
  type ServiceRunByNotifyScript,
} from "./notified_services.ts";
import { convertNotifyDirectives } from "./notify_scripts.ts";
import { type VrrpNodePreferences, writeNodePreferences } from "./placement.ts";
import type { VrrpInstanceOrSyncGroup, VrrpVirtualRouter } from "./unit.ts";
import { checksTrackedByVrrpUnit, writeNoCarrierBanRule } from "./unit_tracking.ts";
import type { KeepalivedVirtualIp } from "./virtual_address.ts";

export interface KeepalivedConversionContext {
  readonly hosts: readonly KeepalivedHost[];
  readonly checks: KeepalivedCheckConverter;
  readonly reporter: KeepalivedConversionReporter;
  /** The line that first defined each address. */
  readonly taken: Map<string, KeepalivedDirective>;
}

/**
 * Writes the resource or group for one VRRP instance or sync group, with its checks and notify
 * scripts. Returns its table, or null if it has no address or service.
 *
 * @param interfaceNames the network interfaces of all VRRP instances and virtual IPs.
 */
export function writeVrrpResourceOrGroup(
  unit: VrrpInstanceOrSyncGroup,
  place: VrrpNodePreferences,
  interfaceNames: ReadonlySet<string>,
  context: KeepalivedConversionContext,
): ConvertedTomlTableBuilder | null {
  const { checks, reporter, hosts } = context;
  const addresses = unit.routers.flatMap((router) => addressesOf(router, context));
  const instances = unit.routers.flat();
  const sources = [...instances, ...unit.groups.map(({ shared }) => shared)];
  const services = findServicesRunByNotifyScripts(sources);
  reporter.cite(sources);
  for (const each of instances.filter((instance) => instance.addresses.length === 0)) {
    const isCalling = sources.some(({ notifyLines }) => notifyLines.length > 0);
    if (!isCalling) reporter.refused(each, "this instance has no virtual IP to manage");
    else if (services.length === 0) reporter.left(each, SCRIPTS_ALONE);
  }
  if (addresses.length + services.length === 0) return null;
  const [first, ...others] = addresses;
  const isAlone = others.length + services.length === 0 && unit.groups.length === 0;
  const name = reporter.draft.freeName(unit.name);
  const table = isAlone && first
    ? writeAddress(name, first, context)
    : writeGroup(unit, name, addresses, services, context);
  const effects = checks.effectsOf(
    checksTrackedByVrrpUnit(unit, interfaceNames),
    new Set(instances.map(({ host }) => host)),
  );
  const isWeighted = effects.some(({ score }) => score !== null);
  writeNodePreferences(place, table, hosts, isWeighted, reporter);
  for (const { score, tracked } of place.nopreemptLine === null ? [] : effects) {
    if (score === null) continue;
    for (const { entry } of tracked) reporter.left(entry, STAYS);
  }
  checks.writeEffects(name, effects, place);
  if (first !== undefined && interfaceNames.size === 1) {
    writeNoCarrierBanRule(unit, table, reporter);
  }
  convertNotifyDirectives(
    unit,
    {
      resource: name,
      replaced: new Set(services.flatMap(({ lines }) => lines)),
      priorityOf: ({ directives }) => Number(directives.get("priority")?.args[0]) || 100,
    },
    hosts,
    reporter,
  );
  return table;
}

const SCRIPTS_ALONE =
  "this instance runs scripts but has no virtual IP; replace the scripts with a " +
  "[[resource]]; for a cloud address, use an agent such as ocf:heartbeat:awseip";

const STAYS = "with nopreempt, a weight never causes a failover, in keepalived or in hb; to " +
  "fail over when the check fails, set weight 0 and convert again";

/** One virtual IP with its definitions on all hosts. */
interface MergedAddress {
  readonly address: string;
  readonly lines: readonly KeepalivedDirective[];
  readonly definitions: readonly VirtualAddressDefinition[];
}

function addressesOf(
  router: VrrpVirtualRouter,
  { taken, reporter }: KeepalivedConversionContext,
): readonly MergedAddress[] {
  const all = router.flatMap((instance) =>
    instance.addresses.map((address) => ({ instance, address }))
  );
  const groups = Map.groupBy(all, ({ address }) => addressAlone(address));
  return [...groups].flatMap(([alone, same]): readonly MergedAddress[] => {
    const own = router.map((instance) => same.filter((each) => each.instance === instance));
    const lines = own.flatMap((each) => each.slice(0, 1)).map(({ address }) => address.entry);
    for (const { address } of own.flatMap((each) => each.slice(1))) {
      reporter.needless(address.entry, "this address is already listed");
    }
    const [interfaceName = null] = same.map(interfaceOfVirtualAddress);
    // The same link-local address may be used on several interfaces.
    const key = isLinkLocalIpv6(alone) ? `${alone}%${interfaceName}` : alone;
    const owner = taken.get(key);
    if (owner !== undefined) {
      const { file, line } = owner.statement;
      for (const each of lines) reporter.refused(each, `${file}:${line} already uses this address`);
      return [];
    }
    if (lines[0] !== undefined) taken.set(key, lines[0]);
    for (const each of lines.length < router.length ? lines : []) {
      reporter.refused(
        each,
        "this address is missing from some hosts' files, which VRRP treats as a different " +
          "virtual router; the new file defines it for all nodes",
      );
    }
    for (
      const repeated of own.filter((each) => new Set(each.map(interfaceOfVirtualAddress)).size > 1)
        .flat()
    ) {
      reporter.left(repeated.address.entry, "hb adds an address to only one interface of a node");
    }
    return [{ address: alone, lines, definitions: own.flatMap((each) => each.slice(0, 1)) }];
  });
}

export const addressAlone = ({ address }: KeepalivedVirtualIp): string =>
  address.split("/")[0]?.toLowerCase() ?? "";

function writeAddress(
  name: string,
  { lines, definitions }: MergedAddress,
  { reporter }: KeepalivedConversionContext,
): ConvertedTomlTableBuilder {
  return reporter.draft.table("[[resource]]")
    .set("name", name, reporter.cite(definitions.map(({ instance }) => instance)))
    .set("agent", "hb:vip", "")
    .set("params", mergedVipParams(definitions, reporter), reporter.cite(lines));
}

function writeGroup(
  unit: VrrpInstanceOrSyncGroup,
  name: string,
  addresses: readonly MergedAddress[],
  services: readonly ServiceRunByNotifyScript[],
  context: KeepalivedConversionContext,
): ConvertedTomlTableBuilder {
  const { reporter } = context;
  const { draft } = reporter;
  const headers = unit.statements.map((statement) => ({ statement }));
  const group = draft.table("[[group]]").set("name", name, reporter.cite(headers));
  const members = [
    ...addresses.map((shared) => {
      const own = draft.freeName(`ip-${shared.address}`);
      return writeAddress(own, shared, context);
    }),
    ...services.map(({ name, agent, lines }) =>
      draft.table("[[resource]]").set("name", draft.freeName(name), "")
        .set("agent", agent, reporter.cite(lines))
    ),
  ];
  const lines = unit.groups.flatMap((each) => each.lines);
  const names = members.flatMap((member) => member.get("name") ?? []);
  return group.set("members", names, lines.length > 0 ? reporter.cite(lines) : "");
}

/**
 * Writes the virtual IPs. A unit with one address becomes a resource; a sync group, or a unit with
 * more addresses or services, becomes a group.
 */
import { isLinkLocalIpv6 } from "../../../config/mod.ts";
import type { Table } from "../draft.ts";
import { addressParams, type HostAddress, interfaceOf } from "./address_params.ts";
import type { Checks } from "./checks.ts";
import type { Entry } from "./entry.ts";
import type { Host } from "./host.ts";
import type { Judge } from "./judge.ts";
import { type Service, servicesOf } from "./notices.ts";
import { writeNotifyScripts } from "./notify_scripts.ts";
import { type Place, writePlace } from "./place.ts";
import type { Router, Unit } from "./unit.ts";
import { requireCarrier, trackedBy } from "./unit_tracking.ts";
import type { VirtualAddress } from "./virtual_address.ts";

export interface Scene {
  readonly hosts: readonly Host[];
  readonly checks: Checks;
  readonly judge: Judge;
  /** The line that first defined each address. */
  readonly taken: Map<string, Entry>;
}

/**
 * Writes a unit with its checks and notify scripts. Returns its table, or null if it has no address
 * or service.
 *
 * @param interfaceNames the interfaces of all instances and addresses.
 */
export function writeUnit(
  unit: Unit,
  place: Place,
  cards: ReadonlySet<string>,
  scene: Scene,
): Table | null {
  const { checks, judge, hosts } = scene;
  const addresses = unit.routers.flatMap((router) => addressesOf(router, scene));
  const instances = unit.routers.flat();
  const sources = [...instances, ...unit.groups.map(({ shared }) => shared)];
  const services = servicesOf(sources);
  judge.cite(sources);
  for (const each of instances.filter((instance) => instance.addresses.length === 0)) {
    const isCalling = sources.some(({ notices }) => notices.length > 0);
    if (!isCalling) judge.refused(each, "this instance has no virtual IP to manage");
    else if (services.length === 0) judge.left(each, SCRIPTS_ALONE);
  }
  if (addresses.length + services.length === 0) return null;
  const [first, ...others] = addresses;
  const isAlone = others.length + services.length === 0 && unit.groups.length === 0;
  const name = judge.draft.freeName(unit.name);
  const table = isAlone && first
    ? writeAddress(name, first, scene)
    : writeGroup(unit, name, addresses, services, scene);
  const effects = checks.effectsOf(
    trackedBy(unit, cards),
    new Set(instances.map(({ host }) => host)),
  );
  const isWeighted = effects.some(({ score }) => score !== null);
  writePlace(place, table, hosts, isWeighted, judge);
  for (const { score, tracked } of place.staysBy === null ? [] : effects) {
    if (score === null) continue;
    for (const { entry } of tracked) judge.left(entry, STAYS);
  }
  checks.writeEffects(name, effects, place);
  if (first !== undefined && cards.size === 1) requireCarrier(unit, table, judge);
  writeNotifyScripts(
    unit,
    {
      resource: name,
      replaced: new Set(services.flatMap(({ lines }) => lines)),
      priorityOf: ({ said }) => Number(said.get("priority")?.args[0]) || 100,
    },
    hosts,
    judge,
  );
  return table;
}

const SCRIPTS_ALONE =
  "this instance runs scripts but has no virtual IP; replace the scripts with a " +
  "[[resource]]; for a cloud address, use an agent such as ocf:heartbeat:awseip";

const STAYS = "with nopreempt, a weight never causes a failover, in keepalived or in hb; to " +
  "fail over when the check fails, set weight 0 and convert again";

/** One virtual IP with its definitions on all hosts. */
interface Shared {
  readonly address: string;
  readonly lines: readonly Entry[];
  readonly definitions: readonly HostAddress[];
}

function addressesOf(router: Router, { taken, judge }: Scene): readonly Shared[] {
  const all = router.flatMap((instance) =>
    instance.addresses.map((address) => ({ instance, address }))
  );
  const groups = Map.groupBy(all, ({ address }) => addressAlone(address));
  return [...groups].flatMap(([alone, same]): readonly Shared[] => {
    const own = router.map((instance) => same.filter((each) => each.instance === instance));
    const lines = own.flatMap((each) => each.slice(0, 1)).map(({ address }) => address.entry);
    for (const { address } of own.flatMap((each) => each.slice(1))) {
      judge.needless(address.entry, "this address is already listed");
    }
    const [card = null] = same.map(interfaceOf);
    // The same link-local address may be used on several interfaces.
    const key = isLinkLocalIpv6(alone) ? `${alone}%${card}` : alone;
    const owner = taken.get(key);
    if (owner !== undefined) {
      const { file, line } = owner.statement;
      for (const each of lines) judge.refused(each, `${file}:${line} already uses this address`);
      return [];
    }
    if (lines[0] !== undefined) taken.set(key, lines[0]);
    for (const each of lines.length < router.length ? lines : []) {
      judge.refused(
        each,
        "this address is missing from some hosts' files, which VRRP treats as a different " +
          "virtual router; the new file defines it for all nodes",
      );
    }
    for (const repeated of own.filter((each) => new Set(each.map(interfaceOf)).size > 1).flat()) {
      judge.left(repeated.address.entry, "hb adds an address to only one interface of a node");
    }
    return [{ address: alone, lines, definitions: own.flatMap((each) => each.slice(0, 1)) }];
  });
}

const addressAlone = ({ address }: VirtualAddress): string =>
  address.split("/")[0]?.toLowerCase() ?? "";

function writeAddress(name: string, { lines, definitions }: Shared, { judge }: Scene): Table {
  return judge.draft.table("[[resource]]")
    .set("name", name, judge.cite(definitions.map(({ instance }) => instance)))
    .set("agent", "hb:vip", "")
    .set("params", addressParams(definitions, judge), judge.cite(lines));
}

function writeGroup(
  unit: Unit,
  name: string,
  addresses: readonly Shared[],
  services: readonly Service[],
  scene: Scene,
): Table {
  const { judge } = scene;
  const { draft } = judge;
  const headers = unit.statements.map((statement) => ({ statement }));
  const group = draft.table("[[group]]").set("name", name, judge.cite(headers));
  const members = [
    ...addresses.map((shared) => {
      const own = draft.freeName(`ip-${shared.address}`);
      return writeAddress(own, shared, scene);
    }),
    ...services.map(({ name, agent, lines }) =>
      draft.table("[[resource]]").set("name", draft.freeName(name), "")
        .set("agent", agent, judge.cite(lines))
    ),
  ];
  const lines = unit.groups.flatMap((each) => each.lines);
  const names = members.flatMap((member) => member.get("name") ?? []);
  return group.set("members", names, lines.length > 0 ? judge.cite(lines) : "");
}

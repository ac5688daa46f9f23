/**
 * Lets a virtual IP be removed beside its *successor*: another address of its group, or else an
 * address that is colocated with one of the group's stateless members.
 */
import { refuse } from "../../base/mod.ts";
import { isIpAddressAgent, parseAgentRef } from "../../model/mod.ts";
import { NAMED_HOST } from "../schema/check_schema.ts";
import { isTable } from "../toml/document.ts";
import { composeTomlEdits, removeTomlItems, setTomlValue, unsetTomlValue } from "../toml/edits.ts";
import type { ConfigTextTransform } from "./config_edit.ts";
import { type ConfigObject, memberNamesOfGroupOrClone } from "./objects.ts";

export interface HandOver {
  /** Gives the successor a removed address's position and page, and the checks that name it. */
  readonly edit: ConfigTextTransform;
  /** The groups that keep only stateless members, which other addresses still use. */
  readonly unneeded: ReadonlySet<string>;
}

export function handOver(objects: readonly ConfigObject[], removed: ReadonlySet<string>): HandOver {
  const resources = objects.filter(({ kind, name }) => kind === "resource" && !removed.has(name));
  const groups = objects.filter(({ kind }) => kind === "group");
  /** The resources that remain of a resource's group, or of a group or resource itself. */
  const keptWith = (name: unknown): readonly ConfigObject[] => {
    const names = groups.map((one) => [one.name, ...memberNamesOfGroupOrClone(one)])
      .find((all) => all.includes(String(name))) ?? [name];
    return resources.filter((one) => names.includes(one.name));
  };
  const successorAmong = (kept: readonly ConfigObject[]): ConfigObject | undefined => {
    const users = objects.filter(({ kind, table }) =>
      kind === "colocation" && /^\+?inf/i.test(String(table.score ?? "inf")) &&
      kept.some((one) => one.name === table.with && isStateless(one))
    );
    return [...kept, ...users.flatMap(({ table }) => keptWith(table.resource))].find(isAddress);
  };
  const edits = resources.flatMap((one) => {
    const { kind, target, named } = endpointOf(one);
    const successor = removed.has(named) ? successorAmong(keptWith(named)) : undefined;
    return successor === undefined
      ? []
      : [setTomlValue([...one.path, "check", kind], retarget(target, successor))];
  });
  const inherited = groups.filter(({ name }) => !removed.has(name)).flatMap((group) => {
    const members = memberNamesOfGroupOrClone(group).flatMap((member) =>
      objects.filter(({ kind, name }) => kind === "resource" && name === member)
    );
    return [...passPage(members, removed), ...passPosition(group, members, removed)];
  });
  const unneeded = groups.filter((group) => {
    const kept = keptWith(group.name);
    return memberNamesOfGroupOrClone(group).some((one) => removed.has(one)) &&
      !objects.some(({ table }) => table.of === group.name) &&
      kept.every(isStateless) && successorAmong(kept) !== undefined;
  });
  return {
    edit: composeTomlEdits([...edits, ...inherited]),
    unneeded: new Set(unneeded.map(({ name }) => name)),
  };
}

/**
 * Moves the later addresses to the position of a removed address that starts before a single instance,
 * because the service may bind to them. Resources that already run do not restart for a new order.
 * The administrator's own order stays, unless a check shows that the group used the removed address.
 */
function passPosition(
  group: ConfigObject,
  members: readonly ConfigObject[],
  removed: ReadonlySet<string>,
): readonly ConfigTextTransform[] {
  const old = members.find((one) => removed.has(one.name) && isAddress(one));
  if (old === undefined) return [];
  const later = members.slice(members.indexOf(old) + 1);
  const service = later.find((one) => !isAddress(one) && !isStateless(one));
  if (service === undefined) return [];
  const isUsed = members.some((one) => one !== old && endpointOf(one).named === old.name);
  const moved = later.slice(later.indexOf(service)).filter((one) =>
    isAddress(one) && (isUsed || one.name.startsWith(`${group.name}-vip`))
  );
  if (moved.length === 0) return [];
  const names = moved.map(({ name }) => name);
  const others = memberNamesOfGroupOrClone(group).filter((name) => !names.includes(name));
  const path = [...group.path, "members"];
  return [
    // The service would wait for a check that only the service can answer.
    ...moved.filter(checksItself).map((one): ConfigTextTransform =>
      endpointOf(one).kind !== "http" ? unsetTomlValue([...one.path, "check"]) : () =>
        refuse(
          `${one.name} must start before ${service.name} to replace ${old.name}, and its HTTP ` +
            `check could not pass there; first move that check to ${service.name}, or remove it`,
        )
    ),
    removeTomlItems(path, (name) => names.includes(String(name))),
    setTomlValue(path, others.toSpliced(others.indexOf(old.name), 0, ...names)),
  ];
}

/** The group's last page check replaces another address's test of the same port. */
function passPage(
  members: readonly ConfigObject[],
  removed: ReadonlySet<string>,
): readonly ConfigTextTransform[] {
  const checked = members.filter((one) => isAddress(one) && checksItself(one));
  const [old, ...others] = checked.filter((one) => endpointOf(one).kind === "http");
  if (old === undefined || !removed.has(old.name) || others.length > 0) return [];
  const { target } = endpointOf(old);
  const port = /^[^\]]*\]:(\d+)/.exec(target)?.[1] ?? (/^https/i.test(target) ? 443 : 80);
  const heir = checked.find((one) => endpointOf(one).target === `[${one.name}]:${port}`);
  const { check } = old.table;
  return heir === undefined || !isTable(check)
    ? []
    : [setTomlValue([...heir.path, "check"], { ...check, http: retarget(target, heir) })];
}

interface Endpoint {
  readonly kind: string;
  readonly target: string;
  /** The virtual IP that the target names in brackets. */
  readonly named: string;
}

/** The fields are empty unless the resource has a check that connects to an endpoint. */
function endpointOf({ table }: ConfigObject): Endpoint {
  const check = isTable(table.check) ? table.check : {};
  const kind = ["http", "tcp", "dns", "smtp"].find((one) => one in check) ?? "";
  const target = String(check[kind] ?? "");
  return { kind, target, named: NAMED_HOST.exec(target)?.[1] ?? "" };
}

const checksItself = (one: ConfigObject): boolean => endpointOf(one).named === one.name;

const retarget = (target: string, { name }: ConfigObject): string =>
  target.replace(NAMED_HOST, `[${name}]`);

const isStateless = ({ table }: ConfigObject): boolean => table.stateless === true;

function isAddress({ table }: ConfigObject): boolean {
  const agent = parseAgentRef(String(table.agent));
  return agent.ok && isIpAddressAgent(agent.value);
}

/**
 * Lets a virtual IP be removed beside its *successor*: another address of its group, or else an
 * address that is colocated with one of the group's stateless members.
 */
import { isIpAddressAgent, parseAgentRef } from "../../model/mod.ts";
import { NAMED_HOST } from "../schema/check_schema.ts";
import { isTable } from "../toml/document.ts";
import { composeTomlEdits, setTomlValue } from "../toml/edits.ts";
import type { ConfigTextTransform } from "./config_edit.ts";
import { type ConfigObject, memberNamesOfGroupOrClone } from "./objects.ts";

export interface HandOver {
  /** Makes each check that names a removed address name its successor. */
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
  const edits = resources.flatMap(({ path, table: { check } }) =>
    ["http", "tcp", "dns", "smtp"].flatMap((kind) => {
      const target = isTable(check) ? String(check[kind]) : "";
      const named = NAMED_HOST.exec(target)?.[1] ?? "";
      const successor = removed.has(named) ? successorAmong(keptWith(named)) : undefined;
      return successor === undefined ? [] : [
        setTomlValue([...path, "check", kind], target.replace(NAMED_HOST, `[${successor.name}]`)),
      ];
    })
  );
  const unneeded = groups.filter((group) => {
    const kept = keptWith(group.name);
    return memberNamesOfGroupOrClone(group).some((one) => removed.has(one)) &&
      !objects.some(({ table }) => table.of === group.name) &&
      kept.every(isStateless) && successorAmong(kept) !== undefined;
  });
  return { edit: composeTomlEdits(edits), unneeded: new Set(unneeded.map(({ name }) => name)) };
}

const isStateless = ({ table }: ConfigObject): boolean => table.stateless === true;

function isAddress({ table }: ConfigObject): boolean {
  const agent = parseAgentRef(String(table.agent));
  return agent.ok && isIpAddressAgent(agent.value);
}

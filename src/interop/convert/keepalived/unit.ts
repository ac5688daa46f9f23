/**
 * Merges the hosts' files into units. A unit fails over as a whole: one `vrrp_instance`, or all
 * instances of a `vrrp_sync_group`.
 */
import type { Statement } from "../statement.ts";
import type { Entry } from "./entry.ts";
import { blocksOf, type Host } from "./host.ts";
import { type Instance, readInstance } from "./instance.ts";
import type { Judge } from "./judge.ts";

export interface Unit {
  /** The name of the instance or sync group in the first file. */
  readonly name: string;
  readonly statements: readonly Statement[];
  readonly routers: readonly Router[];
  /** The definition of the sync group on each host. Empty for a standalone instance. */
  readonly groups: readonly SyncGroup[];
}

export interface SyncGroup {
  /** The group's own directives, parsed like those of an instance. */
  readonly shared: Instance;
  /** The lines that list the group's instances. */
  readonly lines: readonly Entry[];
  readonly members: readonly Router[];
}

/** One virtual router: the matching instances on all hosts. Never empty. */
export type Router = readonly Instance[];

export function unitsOf(hosts: readonly Host[], judge: Judge): readonly Unit[] {
  const instances = hosts.map((host) =>
    blocksOf(host, "vrrp_instance").map((entry) => readInstance(host, entry, judge))
  );
  const routers = routersOf(instances, judge);
  const groups = hosts.flatMap((host) =>
    blocksOf(host, "vrrp_sync_group").map((entry) => readGroup(host, entry, routers, judge))
  );
  const placed = new Set<Router>();
  return routers.flatMap((router): readonly Unit[] => {
    if (placed.has(router)) return [];
    const around = groups.filter(({ members }) => members.includes(router));
    const members = new Set([router, ...around.flatMap((group) => group.members)]);
    const own = [...members].filter((member) => !placed.has(member));
    own.forEach((member) => placed.add(member));
    const named = around.length > 0 ? around.map(({ shared }) => shared) : router;
    const statements = named.map(({ statement }) => statement);
    return [{ name: named[0]?.name ?? "", statements, routers: own, groups: around }];
  });
}

/** Matches instances across hosts by `virtual_router_id`, because their names may differ. */
function routersOf(hosts: readonly (readonly Instance[])[], judge: Judge): readonly Router[] {
  const routers: Instance[][] = [];
  for (const instances of hosts) {
    const free = new Set(routers);
    for (const instance of instances) {
      const same = [...free].filter(([first]) =>
        first && numberOfRouter(first) === numberOfRouter(instance)
      );
      const router = same.find(([first]) => first?.name === instance.name) ?? same[0];
      if (router === undefined) routers.push([instance]);
      else router.push(instance);
      if (router !== undefined) free.delete(router);
    }
  }
  for (const instance of routers.filter(({ length }) => length < hosts.length).flat()) {
    judge.left(instance, NOT_EVERYWHERE);
  }
  return routers;
}

const NOT_EVERYWHERE =
  "only some hosts define this instance, but hb can run it on any node; to ban " +
  'a node, add a [[location]] with score = "-INFINITY"';

const numberOfRouter = ({ said }: Instance): string => said.get("virtual_router_id")?.args[0] ?? "";

function readGroup(
  host: Host,
  entry: Entry,
  routers: readonly Router[],
  judge: Judge,
): SyncGroup {
  const own = (entry.block ?? []).filter(({ keyword }) => keyword !== "group");
  const lists = (entry.block ?? []).filter(({ keyword }) => keyword === "group");
  lists.forEach((list) => judge.nameless(list));
  const lines = lists.flatMap(({ block }) => block ?? []);
  const members = lines.flatMap((line) =>
    [line.keyword, ...line.args].flatMap((name) => {
      const found = routers.filter((router) =>
        router.some((instance) => instance.host === host && instance.name === name)
      );
      if (found.length === 0) {
        judge.refused(
          line,
          `vrrp_instance ${name} is not defined; keepalived ignores this reference`,
        );
      }
      return found;
    })
  );
  if (members.length === 0) {
    judge.refused(entry, "keepalived ignores a sync group that has no instances in group { … }");
  }
  return { shared: readInstance(host, { ...entry, block: own }, judge), lines, members };
}

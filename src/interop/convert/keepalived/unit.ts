/**
 * Merges the keepalived.conf files of all hosts, and splits the result into parts that fail over as
 * a whole. Each part is a standalone `vrrp_instance`, or a `vrrp_sync_group` with all its
 * instances.
 */
import type { SourceStatement } from "../statement.ts";
import type { KeepalivedDirective } from "./entry.ts";
import { type KeepalivedHost, topLevelBlocksOf } from "./host.ts";
import { readVrrpInstance, type VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";

export interface VrrpInstanceOrSyncGroup {
  /**
   * The name of the VRRP instance or sync group. If the hosts' keepalived.conf files use different
   * names, the first file's name is used.
   */
  readonly name: string;
  readonly statements: readonly SourceStatement[];
  readonly routers: readonly VrrpVirtualRouter[];
  /** The definition of the sync group on each host. Empty for a standalone instance. */
  readonly groups: readonly VrrpSyncGroup[];
}

export interface VrrpSyncGroup {
  /** The sync group's own keepalived.conf directives, parsed like those of a `vrrp_instance`. */
  readonly shared: VrrpInstance;
  /** The lines of keepalived.conf that list the VRRP instances of this sync group. */
  readonly lines: readonly KeepalivedDirective[];
  readonly members: readonly VrrpVirtualRouter[];
}

/**
 * A VRRP virtual router, represented by its `vrrp_instance` from each host that defines it. The
 * list is never empty.
 */
export type VrrpVirtualRouter = readonly VrrpInstance[];

export function readVrrpInstancesAndSyncGroups(
  hosts: readonly KeepalivedHost[],
  reporter: KeepalivedConversionReporter,
): readonly VrrpInstanceOrSyncGroup[] {
  const instances = hosts.map((host) =>
    topLevelBlocksOf(host, "vrrp_instance").map((entry) => readVrrpInstance(host, entry, reporter))
  );
  const routers = routersOf(instances, reporter);
  const groups = hosts.flatMap((host) => {
    const byName = Map.groupBy(routers, (router) => router.find((one) => one.host === host)?.name);
    return topLevelBlocksOf(host, "vrrp_sync_group")
      .map((entry) => readGroup(host, entry, byName, reporter));
  });
  const memberships = Map.groupBy(
    groups.flatMap((group) => [...new Set(group.members)].map((router) => ({ group, router }))),
    ({ router }) => router,
  );
  const placed = new Set<VrrpVirtualRouter>();
  return routers.flatMap((router): readonly VrrpInstanceOrSyncGroup[] => {
    if (placed.has(router)) return [];
    const around = memberships.get(router)?.map(({ group }) => group) ?? [];
    const members = new Set([router, ...around.flatMap((group) => group.members)]);
    const own = [...members].filter((member) => !placed.has(member));
    own.forEach((member) => placed.add(member));
    const named = around.length > 0 ? around.map(({ shared }) => shared) : router;
    const statements = named.map(({ statement }) => statement);
    return [{ name: named[0]?.name ?? "", statements, routers: own, groups: around }];
  });
}

/** Matches instances across hosts by `virtual_router_id`, because their names may differ. */
function routersOf(
  hosts: readonly (readonly VrrpInstance[])[],
  reporter: KeepalivedConversionReporter,
): readonly VrrpVirtualRouter[] {
  const routers: VrrpInstance[][] = [];
  for (const instances of hosts) {
    const free = Map.groupBy(routers, ([first]) => first && routerIdOf(first));
    for (const instance of instances) {
      const same = free.get(routerIdOf(instance)) ?? [];
      const router = same.find(([first]) => first?.name === instance.name) ?? same[0];
      if (router === undefined) routers.push([instance]);
      else router.push(instance);
      if (router !== undefined) same.splice(same.indexOf(router), 1);
    }
  }
  for (const instance of routers.filter(({ length }) => length < hosts.length).flat()) {
    reporter.left(instance, NOT_EVERYWHERE);
  }
  return routers;
}

const NOT_EVERYWHERE =
  "only some hosts define this instance, but hb can run it on any node; to ban " +
  'a node, add a [[location]] with score = "-INFINITY"';

const routerIdOf = ({ directives }: VrrpInstance): string =>
  directives.get("virtual_router_id")?.args[0] ?? "";

function readGroup(
  host: KeepalivedHost,
  entry: KeepalivedDirective,
  routers: ReadonlyMap<string | undefined, readonly VrrpVirtualRouter[]>,
  reporter: KeepalivedConversionReporter,
): VrrpSyncGroup {
  const own = (entry.block ?? []).filter(({ keyword }) => keyword !== "group");
  const lists = (entry.block ?? []).filter(({ keyword }) => keyword === "group");
  lists.forEach((list) => reporter.checkUnnamedBlock(list));
  const lines = lists.flatMap(({ block }) => block ?? []);
  const members = lines.flatMap((line) =>
    [line.keyword, ...line.args].flatMap((name) => {
      const found = routers.get(name) ?? [];
      if (found.length === 0) {
        reporter.refused(
          line,
          `vrrp_instance ${name} is not defined; keepalived ignores this reference`,
        );
      }
      return found;
    })
  );
  if (members.length === 0) {
    reporter.refused(entry, "keepalived ignores a sync group that has no instances in group { … }");
  }
  return { shared: readVrrpInstance(host, { ...entry, block: own }, reporter), lines, members };
}

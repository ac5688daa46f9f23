/** Finds out which edits the deploying node's server has loaded, and so may have shown to clients. */
import { batchesOf } from "../../files/mod.ts";
import { findUnloaded } from "../../host/mod.ts";
import { companionsOf, isVirtualIp, type ResourceConfig } from "../../model/mod.ts";
import { possiblyActiveNodesOf } from "../../views/status/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { resolveResourceOperand } from "../target.ts";
import type { Change } from "./changes.ts";
import { prefixesOf } from "../../files/paths/mod.ts";
import type { Entries } from "./file_tree.ts";
import type { Service } from "./service.ts";
import type { Source } from "./verdict.ts";

/** Returns null if that is unknown. A removed path has the change time of its directory. */
async function selectUnloaded(
  host: RootShellHost,
  { agent }: ResourceConfig,
  paths: readonly string[],
  present: Entries,
  certainty: "possibly" | "certainly",
): Promise<ReadonlySet<string> | null> {
  const nearest = (path: string): string =>
    prefixesOf(path).findLast((one) => present.has(one)) ?? "/";
  const unloaded = new Set<string>();
  for (const batch of batchesOf([...new Set(paths.map(nearest))])) {
    const found = await findUnloaded(agent, batch, "entries", host.runUtility, certainty);
    if (found === null) return null;
    for (const path of found) unloaded.add(path);
  }
  return new Set(paths.filter((path) => unloaded.has(nearest(path))));
}

/** Returns the paths that the server has certainly loaded. */
export async function findLoaded(
  host: RootShellHost,
  resource: ResourceConfig,
  paths: readonly string[],
  present: Entries,
): Promise<ReadonlySet<string>> {
  const unloaded = await selectUnloaded(host, resource, paths, present, "possibly");
  return unloaded === null ? new Set() : new Set(paths).difference(unloaded);
}

/** True if the node has clients, and hb cannot tell whether its server has loaded one of the edits. */
export async function mayHaveLoaded(
  host: RootShellHost,
  service: Service,
  { present, loaded }: Source,
  edits: readonly Change[],
): Promise<boolean> {
  const paths = edits.map(({ path }) => path).filter((path) => !loaded.has(path));
  if (paths.length === 0 || !hasClients(host, service)) return false;
  const unloaded = await selectUnloaded(host, service.resource, paths, present, "certainly");
  return unloaded === null || unloaded.size < paths.length;
}

function hasClients({ name }: RootShellHost, { config, status, resource }: Service): boolean {
  const isHere = ({ id }: ResourceConfig): boolean => {
    const target = resolveResourceOperand(id, status);
    return target === null || possiblyActiveNodesOf(target, status.snapshot).includes(name);
  };
  const tied = companionsOf(config, [resource.id]);
  const addresses = config.resources.filter(({ id, agent }) => tied.has(id) && isVirtualIp(agent));
  return isHere(resource) && (addresses.length === 0 || addresses.some(isHere));
}

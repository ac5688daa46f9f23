/** Applies the set-up's rules on data to the file of `hb setup --config`. */
import { isWithin } from "../../base/mod.ts";
import { addResourcesToGroup, composeTomlEdits, insertTomlItem } from "../../config/mod.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  isServiceAgent,
  isStorageAgent,
  mountPointsOf,
  type ResourceConfig,
  resourcesThatMustRunOnce,
  serviceKindOf,
  unitsOf,
} from "../../model/mod.ts";
import { abortProcedure, parseConfigOrAbort, unwrapOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { type DataDoubt, doubtsAbout } from "./data_layout.ts";
import { unownedDisks } from "./disk_owners.ts";
import { diskNameOf } from "./first_config.ts";
import { findOwnDisks } from "./own_disks.ts";
import type { Draft, ProtectionChoice } from "./protection.ts";
import {
  requireMountsOnDemand,
  type ServiceStorage,
  type SharedDisk,
  type Sharing,
  surveyStorage,
} from "./shared_storage.ts";

/** Returns the file with a resource for each shared disk that a unit requires, and the doubts. */
export async function draftFromFile(
  original: string,
  hosts: readonly RootShellHost[],
  choice: ProtectionChoice,
): Promise<Draft & { readonly notes: readonly string[] }> {
  let text = original;
  let config = parseConfigOrAbort(text);
  const doubts: DataDoubt[] = [];
  const notes: string[] = [];
  const own = await findOwnDisks(config, hosts);
  if (choice.data !== "local") {
    doubts.push(...own.map(({ id, difference }) => ({
      service: id,
      problem:
        `${id} mounts different disks: ${difference}. Attach the shared disk to each node, ` +
        "or correct the device. If each node may serve its own data, use --local-data",
      mayBeShared: false,
      needsRepair: true,
    })));
  }
  const ownPoints = own.map(({ mountPoint }) => mountPoint);
  for (const resource of config.resources.filter(({ agent }) => isServiceAgent(agent))) {
    const { id, agent } = resource;
    // An agent of another class takes the place of its data from its parameters.
    const storage: ServiceStorage = agent.class === "systemd"
      ? await surveyStorage(agent.type, hosts, mountPointsOf(config.resources))
      : { paths: new Map(), disks: [] };
    const remedy = (owner: ResourceConfig): string =>
      `In the file, put ${owner.id} and then ${id} into one group`;
    const disks = unownedDisks(id, id, storage.disks, config, remedy);
    await requireMountsOnDemand(disks);
    if (disks.length > 0) {
      text = withDisks(text, config, resource, disks);
      config = parseConfigOrAbort(text);
      notes.push(...disks.map(({ unit }) => `cluster.toml gets ${unit} as a member before ${id}.`));
    }
    doubts.push(...doubtsAboutResource(resource, storage, config, choice, ownPoints));
  }
  return { text, doubts, notes };
}

function withDisks(
  text: string,
  { groups, clones }: ClusterConfig,
  { id }: ResourceConfig,
  disks: readonly SharedDisk[],
): string {
  const group =
    groups.find(({ name, members }) =>
      members.includes(id) && clones.every(({ of }) => of !== name)
    ) ?? abortProcedure(
      `${id} requires the shared disk ${disks.map(({ mountPoint }) => mountPoint).join(", ")}, ` +
        `which only one node may mount. Make ${id} a member of a group that runs on one node; hb ` +
        "then adds the disk",
    );
  const tables = disks.map(({ unit }, at) => ({
    name: diskNameOf(id, at),
    agent: `systemd:${unit}`,
  }));
  return unwrapOrAbort(
    composeTomlEdits([
      ...tables.map((table) => insertTomlItem(["resource"], table)),
      addResourcesToGroup(group.name, tables.map(({ name }) => name), { before: id }),
    ])(text),
  );
}

function doubtsAboutResource(
  { id, agent, stateless }: ResourceConfig,
  storage: ServiceStorage,
  config: ClusterConfig,
  choice: ProtectionChoice,
  ownPoints: readonly string[],
): readonly DataDoubt[] {
  const [service, { paths }] = [agent.type, storage];
  if (stateless && serviceKindOf(service) === "data" && choice.data !== "local") {
    const problem = `${id} stores data, but has stateless = true`;
    return [{ service, problem, mayBeShared: false }];
  }
  const unit = unitsOf(config).find(({ members }) => members.some((one) => one.id === id));
  if (!resourcesThatMustRunOnce(config).has(id) || unit?.clone?.meta.promotable) return [];
  const together = [
    ...colocatedUnits(config, [id], "primaries"),
    ...colocatedUnits(config, [id], "dependents"),
  ].flatMap(({ members }) => members);
  if (!together.some((one) => isStorageAgent(one.agent))) {
    return doubtsAbout(service, storage, choice);
  }
  // The file provides storage. hb objects only to data that it finds elsewhere.
  const points = mountPointsOf(together);
  // `draftFromFile` requires --local-data for these, and the nodes may then differ.
  if (points.length > 0 && points.every((point) => ownPoints.includes(point))) return [];
  const isProvided = (path: string): boolean => points.some((point) => isWithin(path, point));
  const sharings = [...paths].map(([path, sharing]): [string, Sharing] => [
    path,
    isProvided(path) ? "shared" : sharing === "local" && points.length === 0 ? "unknown" : sharing,
  ]);
  if (paths.size === 0 && storage.mismatch === undefined) return [];
  return doubtsAbout(service, { ...storage, paths: new Map(sharings) }, choice);
}

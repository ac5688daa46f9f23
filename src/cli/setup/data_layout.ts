/** Decides from the place of a service's data on which nodes it runs. hb itself copies no data. */
import { agentMayOverlap, isCheapToRestart, serviceKindOf } from "../../model/mod.ts";
import { abortProcedure, runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { SetupCommandOptions } from "./request.ts";
import { getLoadedSystemdUnitOrFail } from "./services.ts";
import {
  requireMountsOnDemand,
  type ServiceStorage,
  type SharedDisk,
  type Sharing,
  surveyStorage,
} from "./shared_storage.ts";
import { findLocalUploads, findMisplacedData } from "./stack/data.ts";
import { tierOf } from "./stack/request.ts";

/** A service whose clients may not find their writes after a move. */
export interface DataDoubt {
  readonly service: string;
  readonly problem: string;
  /** False if hb has found data on a local disk. */
  readonly mayBeShared: boolean;
  /** The data seems meant to be shared, and `problem` has the remedy, so no option is offered. */
  readonly needsRepair?: boolean;
  /** It requires a shared disk, so it cannot run on every node. */
  readonly hasDisk?: boolean;
}

export interface DataLayout
  extends Pick<SetupCommandOptions, "stateless" | "preferred" | "mounts"> {
  /** For the plan: what happens to the data. */
  readonly notes: readonly string[];
  readonly doubts: readonly DataDoubt[];
  readonly disks?: readonly SharedDisk[];
}

/** Returns nothing if the data is shared, or if an option that the survey allows states where it is. */
export function doubtsAbout(
  service: string,
  { paths, mismatch, loneMount }: Omit<ServiceStorage, "disks">,
  { data }: Pick<SetupCommandOptions, "data">,
): readonly DataDoubt[] {
  const [local, unknown] = [pathsWith("local", paths), pathsWith("unknown", paths)];
  const mayBeShared = local.length === 0;
  const repair = (problem: string): readonly DataDoubt[] => [
    { service, problem, mayBeShared, needsRepair: true },
  ];
  if (mismatch !== undefined && (mismatch.kind === "otherData" || data !== "local")) {
    return repair(`The nodes differ: ${mismatch.text}`);
  }
  if (data === "local") {
    return paths.size === 0 || pathsWith("shared", paths).length < paths.size ? [] : repair(
      `${service} keeps its data in ${[...paths.keys()].join(", ")}, which the nodes share. Omit ` +
        "--local-data",
    );
  }
  if (data === "shared" && mayBeShared) return [];
  if (loneMount !== undefined && local.length > 0) {
    const { mountPoint, node, device } = loneMount;
    return repair(
      `${service} keeps data in ${mountPoint}, which only ${node} has mounted. If that is a shared ` +
        `disk, repeat the command with --disk ${device}:${mountPoint}`,
    );
  }
  const problem = local.length > 0
    ? `${service} keeps data in ${local.join(", ")}, which the nodes do not share`
    : unknown.length > 0
    ? `hb cannot verify that the nodes share ${unknown.join(", ")}, where ${service} keeps data`
    : paths.size === 0
    ? `hb does not know where ${service} keeps its data`
    : null;
  return problem === null ? [] : [{ service, problem, mayBeShared }];
}

const pathsWith = (wanted: Sharing, paths: ReadonlyMap<string, Sharing>): readonly string[] =>
  [...paths].flatMap(([path, sharing]) => sharing === wanted ? path : []);

export async function chooseDataLayout(
  { service, stateless, replicated, data, check, stack, groupDisks = [] }: SetupCommandOptions,
  hosts: readonly RootShellHost[],
): Promise<DataLayout> {
  if (service === null) return { stateless, notes: [], doubts: [] };
  if (tierOf(service) === "timer") {
    return {
      stateless: false,
      notes: [`${service} will run only on the active node.`],
      doubts: [],
    };
  }
  const units = await runAllOrAbort(
    hosts,
    async (host) => ({ ...await host.unit(service), name: host.name }),
  );
  const running = units.filter(({ isActive }) => isActive).map(({ name }) => name);
  const layout = (notes: readonly string[], more: Partial<DataLayout> = {}): DataLayout => ({
    stateless,
    ...running[0] !== undefined && { preferred: running[0] },
    notes,
    doubts: [],
    ...more,
  });
  if (replicated) {
    return layout([
      `hb will move only the virtual IP, and never starts or stops ${service}. A failover ` +
      "loses the writes that the other node has not received.",
      check?.database === undefined
        ? "hb does not test the replication, or whether a server accepts writes."
        : "The virtual IP avoids a read-only server. hb refuses a planned move to a server that " +
          "lags or has stopped replicating, and a failover waits for the relay log.",
      ...units.filter(({ isEnabled }) => !isEnabled).map(({ name }) =>
        `${service} does not start at boot on ${name}. Run there: systemctl enable ${service}`
      ),
    ]);
  }
  const managed = [...stack?.disks ?? [], ...groupDisks];
  const directories = managed.map(({ directory }) => directory);
  const storage = await surveyStorage(service, hosts, directories);
  const { paths } = storage;
  const disks = storage.disks.filter(({ mountPoint }) => !directories.includes(mountPoint));
  const points = disks.map(({ mountPoint }) => mountPoint).join(", ");
  if (stateless && disks.length > 0) {
    abortProcedure(
      `${service} requires the shared disk ${points}, which only one node may mount. Omit ` +
        "--stateless. If each node has its own disk, mount it on every node first",
    );
  }
  if (stateless) return layout([]);
  await requireMountsOnDemand(disks);
  const mayOverlap = agentMayOverlap({ class: "systemd", type: service });
  const mounts = disks.map(({ unit }) => unit);
  const [disk, ...others] = managed;
  if (disk !== undefined && data !== "local") {
    const problems = mayOverlap
      ? serviceKindOf(service) !== "web" || data === "shared"
        ? []
        : await findLocalUploads([disk, ...others], hosts)
      : await findMisplacedData(service, storage, [disk, ...others], data === "shared", hosts);
    const doubts = problems.map((problem) => ({
      service,
      problem,
      mayBeShared: false,
      needsRepair: true,
    }));
    const notes = paths.size === 0
      ? []
      : [`${service} keeps its data in ${[...paths.keys()].join(", ")}.`];
    return layout(notes, { doubts, disks, mounts });
  }
  const local = pathsWith("local", paths);
  const isMail = serviceKindOf(service) === "mail";
  if (
    isMail && stack === undefined && data === undefined && local.length > 0 && disks.length === 0
  ) {
    return layout([
      `${service} will run on every node, as with --stateless, because its queue is in ` +
      `${local.join(", ")}, which the nodes do not share.`,
    ], { stateless: true });
  }
  const doubts = mayOverlap
    ? []
    : doubtsAbout(service, storage, { data }).map((one) => ({ ...one, hasDisk: disks.length > 0 }));
  // A misspelled unit needs no option.
  if (doubts.length > 0) {
    await runAllOrAbort(hosts, (host) => getLoadedSystemdUnitOrFail(host, service));
  }
  const isShared = paths.size > 0 ? local.length === 0 : data === "shared";
  return layout([
    `${service} will run on one node at a time. ` +
    (isShared
      ? `Its data is in ${[...paths.keys()].join(", ") || "shared storage"}.`
      : local.length > 0
      ? `hb copies no data: each node has its own ${local.join(", ")}.`
      : "hb copies no data: after a move, it finds only what is on shared storage."),
    ...disks.length === 0 ? [] : [`hb will mount ${points} only on the active node.`],
    ...isShared || running.length < 2 || isCheapToRestart(service) ? [] : [
      `It now runs on ${running.join(", ")}, each with its own data. Clients will see that of ` +
      `${running[0]}. If it replicates its data, use --replicated, which stops no instance.`,
    ],
    ...isShared || stack || disks.length > 0 || serviceKindOf(service) === "data" ? [] : [
      "If it stores no data, add --stateless: it then runs on every node, and only the virtual " +
      "IP moves.",
    ],
  ], { doubts, disks, mounts });
}

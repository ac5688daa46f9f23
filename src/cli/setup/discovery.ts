/** Inspects the requested services and their data on the hosts. */
import type { CliIo } from "../io.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { chooseSupportCheck } from "./backend_check.ts";
import { resolveCheck } from "./client_check.ts";
import { chooseDataLayout, type DataDoubt } from "./data_layout.ts";
import { chooseReadinessKeys, NO_READINESS_KEYS, type ReadinessKeys } from "./readiness_keys.ts";
import { requireReplicationSource } from "./replication_source.ts";
import type { SetupCommandOptions } from "./request.ts";
import type { SharedDisk } from "./shared_storage.ts";
import { tierOf } from "./stack/request.ts";

export interface DiscoveredService {
  /** The request, with the check and the layout that the hosts allow. */
  readonly options: SetupCommandOptions;
  readonly readiness: ReadinessKeys;
  readonly notes: readonly string[];
  readonly doubts: readonly DataDoubt[];
  readonly disks: readonly SharedDisk[];
}

/** Returns the front. Its options have the supports, and its notes and doubts include theirs. */
export async function discoverService(
  request: SetupCommandOptions,
  hosts: readonly RootShellHost[],
  io: CliIo,
): Promise<DiscoveredService> {
  const { service, check, stack } = request;
  const front = await discoverOne(request, hosts, io);
  if (service !== null && check === null && tierOf(service) !== "timer") {
    io.printError(`Warning: ${service} has no health check`);
  }
  if (stack === undefined) return front;
  const supports: DiscoveredService[] = [];
  for (const unit of stack.supports) {
    const own = { ...request, service: unit, check: await chooseSupportCheck(unit, hosts, io) };
    supports.push(await discoverOne(own, hosts, io));
  }
  const all = [...supports, front];
  const disks = [
    ...new Map(all.flatMap((one) => one.disks).map((one) => [one.unit, one])).values(),
  ];
  return {
    ...front,
    disks,
    options: {
      ...front.options,
      mounts: disks.map(({ unit }) => unit),
      supports: supports.map(({ options, readiness }) => ({
        options: { ...options, mounts: [], stack: undefined },
        readiness,
      })),
    },
    notes: [
      ...stack.disks.flatMap(({ notes = [] }) => notes),
      ...stack.boundIn === undefined || request.stateless
        ? []
        : [`The virtual IP starts before the services, because ${stack.boundIn} listens on it.`],
      ...all.flatMap(({ notes }) => notes),
    ],
    doubts: all.flatMap(({ doubts }) => doubts),
  };
}

async function discoverOne(
  request: SetupCommandOptions,
  hosts: readonly RootShellHost[],
  io: CliIo,
): Promise<DiscoveredService> {
  const { check, preferred, warnings } = await resolveCheck(request, hosts);
  const { notes, doubts, disks = [], ...layout } = await chooseDataLayout(
    { ...request, check },
    hosts,
  );
  const { hasOwnQuorum } = await requireReplicationSource(request, check, hosts);
  warnings.forEach((line) => io.printError(line));
  const readiness = request.service === null || request.replicated
    ? NO_READINESS_KEYS
    : await chooseReadinessKeys(
      hosts,
      request.service,
      { stateless: layout.stateless, sharesData: !layout.stateless && request.data !== "local" },
      (text) => io.printError(`Warning: ${text}`),
    );
  const first = (request.stack && request.preferred) ?? preferred ?? check?.seenOn;
  const options = {
    ...request,
    ...layout,
    ...first !== undefined && { preferred: first },
    check,
    hasOwnQuorum,
  };
  return { options, readiness, notes, doubts, disks };
}

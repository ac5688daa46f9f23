/** Reads mounts, processes and addresses from /proc. It starts no process and never queries hb. */
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { MOUNT_POINT, type SharedDisk } from "../../support/lab/shared_disk.ts";
import { WORKLOAD_RESOURCES, type WorkloadResource } from "./plan.ts";
import { PROCESS_NAME, VIRTUAL_IP } from "./workload.ts";

/** The nodes on which each resource runs. */
export type ObservedPlacement = Readonly<Record<WorkloadResource, readonly string[]>>;

/**
 * For each resource, a check whether it runs on a host. The argument is the /proc directory of the
 * host's PID 1.
 */
const RUNS: Readonly<Record<WorkloadResource, (init: string) => boolean>> = {
  disk: (init) => Deno.readTextFileSync(`${init}/mounts`).includes(` ${MOUNT_POINT} `),
  database: (init) =>
    [...Deno.readDirSync(`${init}/root/proc`)].some(({ name }) =>
      /^\d+$/.test(name) && unlessExited(() => isDatabase(`${init}/root/proc/${name}`))
    ),
  vip: (init) => Deno.readTextFileSync(`${init}/net/fib_trie`).includes(`-- ${VIRTUAL_IP}\n`),
};

/** True if the process is the test database. It throws for a zombie, which has no `exe` link. */
const isDatabase = (process: string): boolean =>
  Deno.readLinkSync(`${process}/exe`).endsWith(`/${PROCESS_NAME}`);

/**
 * Runs a check that reads /proc, and returns false if the process exits during the read. /proc then
 * fails with ENOENT, ESRCH, EACCES or EINVAL.
 */
function unlessExited(read: () => boolean): boolean {
  try {
    return read();
  } catch (cause) {
    if (/os error (2|3|13|22)\)/.test(String(cause))) return false;
    throw cause;
  }
}

/**
 * Returns the hosts on which each resource runs. The hosts are read one after another, so the
 * result is not an atomic snapshot. A shared disk runs wherever its file system is open.
 */
export function readPlacement(
  hosts: readonly BootedHost[],
  shared?: SharedDisk,
): ObservedPlacement {
  const booted = hosts.map(({ name, init }) => ({ name, init })).filter(({ init }) => init !== 0);
  const nodesWith = (resource: WorkloadResource): readonly string[] =>
    booted.filter(({ init }) => unlessExited(() => RUNS[resource](`/proc/${init}`)))
      .map(({ name }) => name);
  const disk = shared?.openOn() ?? nodesWith("disk");
  return { disk, database: nodesWith("database"), vip: nodesWith("vip") };
}

/** The nodes that run every resource. */
export const servingNodes = (placement: ObservedPlacement): readonly string[] =>
  placement.vip.filter((node) =>
    WORKLOAD_RESOURCES.every((resource) => placement[resource].includes(node))
  );

export const duplicatedResources = (placement: ObservedPlacement): readonly WorkloadResource[] =>
  WORKLOAD_RESOURCES.filter((resource) => placement[resource].length > 1);

export const formatPlacement = (placement: ObservedPlacement): string =>
  WORKLOAD_RESOURCES.map((resource) => `${resource}=${placement[resource].join("+") || "none"}`)
    .join(" ");

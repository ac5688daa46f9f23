/** Gets the scan that a resource's syntax test depends on. */
import { runHostUtility } from "../../../host/process/run_tool.ts";
import {
  isSyntaxTest,
  type ResourceConfig,
  UNKNOWN_INFLUENCE,
  type UserInfluence,
} from "../../../model/mod.ts";
import { clusterMounts, requestFor } from "../observe/files.ts";
import { fileScanner, type ScanOutcome } from "../observe/scanner.ts";

/** The request equals the observer's, so both share the child's result. */
export async function scanFilesOf(
  resource: ResourceConfig,
  all: readonly ResourceConfig[],
): Promise<ScanOutcome> {
  const mounts = await clusterMounts(all, (argv, kept) => runHostUtility(argv, undefined, kept));
  return await fileScanner.scan(requestFor(resource, mounts));
}

export const readInfluence = async (
  resource: ResourceConfig,
  all: readonly ResourceConfig[],
): Promise<UserInfluence> =>
  isSyntaxTest(resource.preflight ?? [])
    ? (await scanFilesOf(resource, all)).scan.influence
    : UNKNOWN_INFLUENCE;

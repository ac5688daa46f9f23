/**
 * Finds the edits that a reload which no administrator has requested must not load.
 *
 * Invariant: the search follows users' links as root, so no explanation names a path that it found.
 */
import type { AgentRef, ResourceConfig, UserInfluence } from "../../../model/mod.ts";
import { findUnloaded } from "../../../host/process/workers.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { clusterMounts, hashComparedFiles, readAdopted } from "../observe/files.ts";
import type { FileScanner } from "../observe/scanner.ts";
import type { CompareFiles } from "../observe/shared_files.ts";

export interface Comparison {
  readonly resources: readonly ResourceConfig[];
  readonly compareFiles: CompareFiles;
}

/** A reload reads a user's include as root, which must wait until an administrator asks for it. */
export async function explainUsersEdit(
  agent: AgentRef,
  { includes }: UserInfluence,
  run: RunUtility,
): Promise<string | null> {
  if (includes.length === 0) return null;
  const paths = includes.map(({ pattern }) => pattern.replace(/\/[^/]*[*?[].*/, ""));
  const unloaded = await findUnloaded(agent, paths, "trees", run);
  if (unloaded?.length === 0) return null;
  // Behind the user's link, a file's name may be private.
  const edited = paths.find((path) => unloaded?.[0]?.startsWith(path)) ?? paths[0];
  return `on_drain might load another user's edit of ${edited}`;
}

/**
 * Describes the risk that the server has not loaded its files yet, and that they differ from every
 * peer's. Returns null if there is none.
 */
export async function explainPendingEdit(
  service: ResourceConfig,
  { resources, compareFiles }: Comparison,
  run: RunUtility,
  scanner: FileScanner,
): Promise<string | null> {
  const { agent, compare = [] } = service;
  if (compare.length === 0) return null;
  const record = await readAdopted(service.id);
  if (!record.ok) return `on_drain might load an edit, and ${record.problem}`;
  const adopted = record.value;
  const unloaded = await findUnloaded(agent, [...compare, ...adopted], "trees", run);
  if (unloaded?.length === 0) return null;
  const { files: [own], fileGaps: [gap] } = await hashComparedFiles(
    [service],
    await clusterMounts(resources, run),
    scanner,
  );
  if (own === undefined) return `on_drain might load an edit, and hb cannot compare ${gap}`;
  const peers = [...compareFiles(own).values()];
  const named = new Set((unloaded ?? adopted).filter((path) => own.named?.hashes.has(path)));
  const isShared = peers.some(({ isEqual, equalNamed }) =>
    isEqual && named.isSubsetOf(new Set(equalNamed))
  );
  return peers.length > 0 && !isShared
    ? "on_drain would load an edit that the other nodes lack"
    : null;
}

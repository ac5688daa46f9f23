/** Runs a service's `on_drain` command, which asks its clients to leave a draining node. */
import type { AgentRef, Millis, ResourceConfig, UserInfluence } from "../../../model/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { findUnloaded } from "../../../host/process/workers.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { clusterMounts, hashComparedFiles, readAdopted } from "../observe/files.ts";
import { fileScanner } from "../observe/scanner.ts";
import type { CompareFiles } from "../observe/shared_files.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";
import { runPreflightCommand } from "./preflight.ts";
import { readInfluence } from "./test_scan.ts";

const TIMEOUT: Millis = 20_000;

const run: RunUtility = (argv, keptBytes) => runHostUtility(argv, TIMEOUT, keptBytes);

interface Context {
  readonly isDue: () => boolean;
  readonly resources: readonly ResourceConfig[];
  readonly compareFiles: CompareFiles;
  readonly log: (level: "info" | "warning", text: string) => void;
}

/**
 * The command is usually a reload, which could end a working service if its files are broken. An
 * inconclusive preflight therefore prevents it too. Returns true if the command succeeded.
 */
export async function runOnDrain(
  service: ResourceConfig,
  context: Context,
): Promise<boolean> {
  const [{ id, agent, onDrain, preflight }, { isDue, log }] = [service, context];
  if (onDrain === undefined || !isDue()) return false;
  const fail = (why: string): false => {
    log("warning", `Clients not asked to leave: ${why}; busy connections to ${id} may be cut`);
    return false;
  };
  const influence = await readInfluence(service, context.resources);
  const [problem, usersEdit, edit] = await Promise.all([
    preflight && runPreflightCommand(agent, preflight, influence, new Set()),
    explainUsersEdit(agent, influence),
    explainPendingEdit(service, context),
  ]);
  if (!isDue()) return false;
  if (problem) return fail(problem.reason);
  if (usersEdit !== null) return fail(usersEdit);
  if (edit !== null) return fail(edit);
  const { verdict, detail } = await runHealthCheckOnce({ command: onDrain, timeout: TIMEOUT }, {});
  if (verdict !== "passed") return fail(`on_drain failed: ${detail}`);
  log("info", `Draining: on_drain asked the clients of ${id} to leave`);
  return true;
}

/** A reload reads a user's include as root, which must wait until an administrator asks for it. */
async function explainUsersEdit(
  agent: AgentRef,
  { includes }: UserInfluence,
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
async function explainPendingEdit(
  service: ResourceConfig,
  { resources, compareFiles }: Context,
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
    fileScanner,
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

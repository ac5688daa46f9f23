/**
 * Remembers the rejected edits that stay on the deploying node, so that `hb reload` does not load
 * them. certbot's hook runs that command after a failed deployment.
 *
 * The *mark* is a script that prints a word until one of those files changes.
 */
import { quoteShellArgument } from "../../base/mod.ts";
import { deploymentDirectoryOf, type ResourceId } from "../../model/mod.ts";
import type { UnescapedCliIo } from "../io.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { forEachPath, readOutput } from "./script.ts";

const UNCHANGED = "unchanged";
const PRINT_STATES = `sh -c 'find "$@" -maxdepth 0 -printf "%i %C@ %p\\n" 2>/dev/null' sh`;

const markOf = (id: ResourceId): string => `${deploymentDirectoryOf(id)}/rejected`;

export async function noteRejection(
  host: RootShellHost,
  id: ResourceId,
  paths: readonly string[],
): Promise<void> {
  if (paths.length === 0) return await clearRejection(host, id);
  const digest = `${forEachPath(paths, PRINT_STATES)} | sha256sum`;
  const now = quoteShellArgument((await readOutput(host, digest)).trim());
  await host.write(markOf(id), `[ "$(${digest})" != ${now} ] || echo ${UNCHANGED}\n`, "600");
}

export async function clearRejection(host: RootShellHost, id: ResourceId): Promise<void> {
  await host.run(sh`rm -f ${markOf(id)}`);
}

export const hasRejectedFiles = async (id: ResourceId, io: UnescapedCliIo): Promise<boolean> =>
  (await io.runTool(["sh", markOf(id)])).output === UNCHANGED;

/**
 * Remembers the node's name while its resources may be running. NetworkManager can change the host
 * name if it is not static. A daemon that restarts after a crash then needs the old name to find
 * its node in cluster.toml.
 *
 * This name does not survive a reboot, so a copy of the host lacks it. `machine.ts` covers a boot.
 */
import { hostname } from "../../host/facts/host.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import {
  type DaemonOptions,
  type DaemonPaths,
  mayHostStillRunResources,
  NODE_NAME_FILE,
} from "./paths.ts";

/**
 * Determines the node's name once, when the daemon starts. It is the value of `--node`, if given.
 * Otherwise it is the saved name if resources may still be running, and else the host name.
 */
export function daemonOptionsWithNodeName(
  options: DaemonOptions,
  paths: DaemonPaths,
): DaemonOptions {
  if (options.node !== undefined) return options;
  const kept = mayHostStillRunResources(paths)
    ? readTextSync(`${paths.runtime}/${NODE_NAME_FILE}`)
    : null;
  return { ...options, node: (kept?.ok && kept.value) || hostname(), isNamedByHost: true };
}

/**
 * Saves the node's name in /run, and returns any warnings. Call it only for a name that
 * cluster.toml contains.
 */
export function saveNodeName(
  { node, isNamedByHost }: DaemonOptions,
  { runtime }: DaemonPaths,
): readonly string[] {
  if (node === undefined || !isNamedByHost) return [];
  const path = `${runtime}/${NODE_NAME_FILE}`;
  try {
    Deno.writeTextFileSync(`${path}~`, node);
    Deno.renameSync(`${path}~`, path);
    return [];
  } catch (error) {
    return [`Cannot save ${path}: ${(error as Error).message}`];
  }
}

/**
 * Returns the current host name if it has changed since the daemon chose it as the node name.
 * Returns null if it has not, or if `--node` set the node name.
 */
export const newHostNameIfRenamed = ({ node, isNamedByHost }: DaemonOptions): string | null =>
  isNamedByHost && hostname() !== node ? hostname() : null;

/**
 * Recognizes a node whose host name has changed since hb last ran.
 *
 * A wrong answer would make hb fence another machine, so it takes two proofs. A copy of the host has
 * the node's event history, and a replacement may have its address. A copy that keeps all
 * addresses has both, and passes for the node, as one that keeps the name does.
 */
import { hasUnicastAddressesOf, parseConfig } from "../../config/mod.ts";
import { collectHostFacts } from "../../host/facts/host.ts";
import { readText } from "../../host/file/text_file.ts";
import type { NodeName } from "../../model/mod.ts";
import { readLastRecorder } from "../log/event_log.ts";
import type { DaemonOptions, DaemonPaths } from "./paths.ts";

/** Returns null if the present name is that of a node, or was given with `--node`. */
export async function formerNodeName(
  options: DaemonOptions,
  { state }: DaemonPaths,
): Promise<NodeName | null> {
  if (!options.isNamedByHost) return null;
  const text = await readText(options.config);
  const config = text.ok ? parseConfig(text.value, options.config).config : null;
  if (config === null || config.nodes.some(({ name }) => name === options.node)) return null;
  const node = await readLastRecorder(state);
  const facts = collectHostFacts(config.keysFile);
  return node !== null && hasUnicastAddressesOf(node, config, facts) ? node : null;
}

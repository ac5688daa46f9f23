/** Finds the configuration file that a state directory belongs to. */
import { parseConfig } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { parseSavedConfigTexts } from "./saved_config.ts";

/**
 * Returns the configuration files that the state directory most likely belongs to: the first one
 * whose text equals the saved configuration, or else the most similar ones.
 */
export function guessConfigPathsForStateDirectory(
  state: string,
  paths: readonly string[],
): readonly string[] {
  const kept = parseSavedConfigTexts(textOf(`${state}/config.json`));
  const texts = kept.ok ? [kept.value.inForce, kept.value.next] : [];
  const identical = paths.find((path) => texts.includes(textOf(path)));
  if (identical !== undefined) return [identical];
  const saved = parseConfig(texts[0] ?? "", state).config;
  const scores = paths.map((path) => similarity(saved, parseConfig(textOf(path), path).config));
  return paths.filter((_, index) => scores[index] === Math.max(1, ...scores));
}

/**
 * Scores how closely a configuration file matches the saved configuration. The score is 0 if they
 * describe different clusters. Two clusters can have the same name, so identical node and link
 * lists each add a point.
 */
function similarity(saved: ClusterConfig | null, file: ClusterConfig | null): number {
  if (file === null) return 0;
  // hb saves no configuration while it is a member of a Heartbeat 3 cluster. So if none is saved,
  // only a file for such a cluster matches.
  if (saved === null) return file.heartbeat === null ? 0 : 1;
  if (saved.name !== file.name) return 0;
  return (["name", "nodes", "links"] as const)
    .filter((key) => JSON.stringify(saved[key]) === JSON.stringify(file[key])).length;
}

function textOf(path: string): string {
  const text = readTextSync(path);
  return text.ok ? text.value : "";
}

/**
 * Parses a cluster.toml that a series of pcs commands has only partly built, and that may not be
 * valid yet. For example, a node may still lack a fence device. With `symmetric_cluster = false`, a
 * resource may still lack a location constraint.
 */
import {
  addConfigObject,
  composeTomlEdits,
  formatConfigProblem,
  parseConfig,
  unsetTomlValue,
} from "../../../config/mod.ts";
import type { ClusterConfig } from "../../../model/mod.ts";
import { throwPcsError } from "./command_line.ts";

export interface IncompleteClusterConfig {
  /**
   * The parsed configuration. Use it only to look up and list objects. A cluster must never run
   * with it, because it may be incomplete.
   */
  readonly config: ClusterConfig;
  /**
   * The validation errors that later pcs commands must resolve, or null if the configuration is
   * valid.
   */
  readonly incomplete: string | null;
}

const PLACEHOLDER = "missing-fence-device";

const complete = composeTomlEdits([
  unsetTomlValue(["cluster", "symmetric_cluster"]),
  addConfigObject("fence", { name: PLACEHOLDER, agent: "manual", level: 9 }),
]);

/**
 * Parses a cluster.toml that later pcs commands may still have to complete.
 *
 * @param file the file's name. If given, error messages include this name and the position.
 */
export function parseIncompleteClusterConfig(text: string, file?: string): IncompleteClusterConfig {
  const parsed = parseConfig(text, file ?? "");
  if (parsed.config !== null) return { config: parsed.config, incomplete: null };
  const errors = parsed.problems.filter(({ severity }) => severity === "error")
    .map((problem) => file === undefined ? problem.message : formatConfigProblem(problem)).join(
      "; ",
    );
  const completed = complete(text);
  const config = (completed.ok ? parseConfig(completed.value, "").config : null) ??
    throwPcsError(errors);
  const devices = config.fencing.devices.filter(({ name }) => name !== PLACEHOLDER);
  return { config: { ...config, fencing: { ...config.fencing, devices } }, incomplete: errors };
}

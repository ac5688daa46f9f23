/** Recovers the defaults that the parser copies to each resource, for exports that list them. */
import { type ClusterConfig, INFINITY } from "../../model/mod.ts";
import { decodeClusterTomlTables } from "../schema/cluster_schema.ts";
import { ConfigProblemList } from "../toml/problem.ts";
import { parseTomlWithRecovery } from "../toml/syntax.ts";

/** Adds the stickiness and failure settings in the [defaults] of `text` to `config.defaults`. */
export function withAllDefaults(config: ClusterConfig, text: string): ClusterConfig {
  const problems = new ConfigProblemList("");
  const tree = parseTomlWithRecovery(text, problems);
  const draft = tree && decodeClusterTomlTables(tree, { what: "", problems });
  const { stickiness, migration_threshold: threshold = INFINITY, failure_timeout: failureTimeout } =
    draft?.defaults ?? {};
  return {
    ...config,
    defaults: {
      ...config.defaults,
      ...threshold < INFINITY ? { migrationThreshold: threshold } : {},
      ...failureTimeout ? { failureTimeout } : {},
      ...stickiness ? { stickiness } : {},
    },
  };
}

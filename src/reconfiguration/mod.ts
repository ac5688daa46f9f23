/**
 * Changes the configuration and the keys of a running cluster.
 *
 *     hb apply ─► FileDistribution ─► cluster.toml ─► reload ─► ConfigChange ─► ActiveConfig
 *
 * Changes that affect quorum use joint consensus; `docs/safety.md` has the argument.
 */
export { type ActiveConfig, type ClusterView } from "./active_config.ts";
export { ConfigMismatches } from "./config_agreement.ts";
export { ConfigChange, type ConfigView } from "./config_change.ts";
export { type ConfigEffect, type ConfigInput } from "./config_io.ts";
export { FileDistribution, givenOf } from "./file_distribution.ts";
export { type KeptConfig, resumeConfig, type ResumedConfig } from "./resume.ts";

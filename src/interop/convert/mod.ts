/**
 * Converts Heartbeat, Pacemaker and keepalived configurations to cluster.toml and a keys file.
 *
 * A parser splits the source files into statements, and conversion rules turn the statements into
 * keys. The generated cluster.toml cites the source of its keys. A statement can have these
 * outcomes (`StatementConversionOutcome`):
 *
 * - `carried`: it was converted to keys in cluster.toml.
 * - `changed`: it was converted, but with a different value or effect.
 * - `needless`: hb behaves the same by default, or does not need the setting.
 * - `left`: hb has no exact equivalent, so the administrator must review the statement.
 * - `refused`: it is invalid, and the original software would also reject or misread it.
 *
 * `heartbeat/`, `keepalived/` and `pacemaker/` convert one source format each. `pcs/` parses pcs
 * commands, and `edit/` applies the changes of `crm` and `pcs` to an existing cluster.toml.
 *
 * Invariants
 * - Every statement in the input has at least one outcome. A statement that no rule handles is
 *   reported as `left` (not converted).
 * - A comment marks each value that is missing from the source or that the converter changed.
 * - The output passes `parseConfig`, unless the source has errors that cannot be corrected.
 *
 * The output is built in a `ParsedConfigTables` instead of a `ClusterConfig`, because
 * administrators will edit it. That type keeps only explicit settings, in their order, and the
 * source of each key.
 */
export {
  type ConfigConversionResult,
  convertConfigFiles,
  convertibleFileNames,
} from "./convert.ts";
export type { StatementConversionDiagnostic } from "./statement.ts";
export type { ConverterHostFacts, ConverterInputFile } from "./task.ts";
export type { CibChange, NameValuePairUpdates } from "./edit/cib_change.ts";
export { applyCibChanges, cibChangesToConfigEdit } from "./edit/apply_changes.ts";
export { applyPcsBatchFileEdits, cibConfigurationDigest } from "./edit/edited_batch.ts";
export { pacemakerPropertiesInToml } from "./pacemaker/properties.ts";
export {
  type AgentNameAndMetadata,
  defaultOperationsOfAgent,
  findPcsAgent,
  type PcsAgentsByName,
} from "./pcs/agents.ts";
export {
  findPcsSubcommand,
  parseNameValueWords,
  parsePcsCommandLine,
  type PcsCommandLine,
  PcsError,
  type PcsSubcommand,
  type PcsSyntax,
  throwPcsError,
  validatePcsArguments,
} from "./pcs/command_line.ts";
export { parseIncompleteClusterConfig } from "./pcs/intermediate.ts";
export { agentOfPcsCommand } from "./pcs/resources.ts";
export { agentNamesInPcsScripts, summarizePcsCommand } from "./pcs/script.ts";
export {
  parsePcsClusterSetup,
  parsePcsNodeArguments,
  PCS_CLUSTER_SETUP_USAGE,
  type PcsNode,
} from "./pcs/setup.ts";
export {
  applyPcsCommand,
  findPcsListingSubcommand,
  PCS_EDIT_SUBCOMMANDS,
  PCS_LISTING_SUBCOMMANDS,
  type PcsEditSubcommand,
  type PcsListingSubcommandName,
  rejectUnsupportedPcsCommand,
} from "./pcs/subcommands.ts";
export { parseCrmConfigureArguments, readCrmScript } from "./edit/crm_changes.ts";
export { toIpaddr2Params } from "./pacemaker/agent.ts";

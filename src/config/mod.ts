/**
 * Parses and validates cluster.toml and the keys file.
 *
 * 1. `toml/` parses the text into a tree.
 * 2. `schema/` validates each key on its own. The result is the draft (`ParsedConfigTables`).
 * 3. `check/` finds conflicts between keys, and `build/` derives the `ClusterConfig`.
 *
 * Each step reports errors as `ConfigProblem` values, with a position in the file. `print.ts`
 * converts a `ClusterConfig` back to text.
 *
 * - `toml/`: converts between text and a tree with source positions.
 * - `rule/`: the expression language of `rule` in a [[location]].
 * - `schema/`: the range, default, parser and printer of every key.
 * - `build/`: values derived from other keys, such as templates, timers and implied constraints.
 * - `guarantees/`: the split-brain guarantees of a configuration, for each kind of fault.
 * - `check/`: conflicts between keys, and the risks of a valid file.
 * - `host/`: checks a configuration against the local host.
 * - `secrets/`: redacts the values that the schema marks as sensitive.
 * - `change/`: edits the file, and compares two valid configurations.
 *
 * Invariants:
 * - Any error rejects the whole file. The parser guesses no value and ignores no key.
 * - One mistake produces one problem: a rejected value is undefined in the draft, and later stages
 *   skip it.
 * - `parseConfig(formatConfigAsToml(config))` returns `config` for every result of `parseConfig`.
 * - The module is pure. The caller supplies `HostFacts`.
 *
 * The module uses no schema library, because an error must give the line and the correction.
 */
export { agentPath, explainMissingAgent } from "./host/agent_files.ts";
export { resolvePingIntervalAndDeadping } from "./build/integrations.ts";
export type { AgentMetadataByName } from "./host/agents.ts";
export {
  checkConfigAgainstHost,
  explainMissingVipInterface,
  explainOnlyHostAddress,
  type HostFacts,
  type InterfaceFacts,
  type KeysFileFacts,
} from "./host/host.ts";
export {
  describeWidePrefix,
  findNarrowerSubnet,
  findWidePrefixes,
  type InterfaceSubnet,
  subnetOn,
} from "./host/wide_prefix.ts";
export { missingRequirements, type Requirement, requirementsOf } from "./host/requirements.ts";
export { explainInvalidAttributeName } from "./schema/constraint_values.ts";
export {
  type ChangedHealthCheck,
  changedHealthChecks,
  configuredVipAddresses,
  isEquivalentCheck,
  staleCheckWarnings,
} from "./change/changed_checks.ts";
export {
  changedQuorumTomlKeys,
  type ConfigDifference,
  diffConfigs,
  reasonToRefuseLiveConfigChange,
} from "./change/difference.ts";
export {
  clusterKeyFingerprintOf,
  ConfigDigests,
  digestOfQuorumConfig,
  digestOfResourceDefinition,
} from "./change/digest.ts";
export type { ConfigTextTransform } from "./change/config_edit.ts";
export { setConfigValueByDottedPath, setConfigValueFromUserInput } from "./change/set_typed.ts";
export {
  decryptConfigText,
  digestOfEncryptedText,
  encryptConfigText,
  hashOfConfigText,
  MAX_DISTRIBUTED_CONFIG_CHARS,
} from "./change/sealed_text.ts";
export { equivalentConfigKeyHint, tomlKeyForForeignKeyword } from "./schema/foreign_names.ts";
export {
  formatClusterKeyLine,
  formatKeysFile,
  generateClusterKey,
  generateKeysFileText,
  type ParsedKeysFile,
  parseKeysFile,
} from "./keys_file.ts";
export { encodeMetaAttributes, hasCloneOnlyMetaAttribute } from "./schema/resource_schema.ts";
export {
  canonicalIpv6,
  type IpNetwork,
  isInNetwork,
  isLinkLocalIpv6,
  parseIpNetwork,
} from "./schema/address.ts";
export { isOnFailValidForAction } from "./build/monitors.ts";
export { type ConfigParseResult, parseConfig } from "./parse.ts";
export {
  FAILURE_SCENARIO_DESCRIPTIONS,
  FAILURE_SCENARIO_KINDS,
  type FailureScenarioKind,
  type Guarantee,
  guaranteesOf,
  guaranteesOfWaiting,
  splitBrainRisksOf,
  summarizeGuarantee,
} from "./guarantees/guarantees.ts";
export { redactAgentArguments, redactConfig } from "./secrets/redact_config.ts";
export { redactLines, redactQuotedLines } from "./secrets/redact_lines.ts";
export { redactForDiagnosticReport, secretsForDiagnosticReport } from "./secrets/redact_report.ts";
export { redactSecretsInFreeText } from "./secrets/redact_text.ts";
export { redactToml } from "./secrets/redact_toml.ts";
export { restoreComments, withoutComments } from "./toml/comments.ts";
export { restoreSecrets } from "./secrets/restore_secrets.ts";
export { withAllDefaults } from "./build/all_defaults.ts";
export { buildConfigJsonSchema } from "./json_schema.ts";
export { formatConfigAsToml } from "./print.ts";
export {
  buildConfigKeyReference,
  type ConfigKeyDocumentation,
  type ConfigTableDocumentation,
} from "./reference.ts";
export { printRule } from "./rule/print_rule.ts";
export {
  formatTomlKey,
  formatTomlValue,
  type TomlTable,
  type TomlValue,
} from "./toml/toml_text.ts";
export {
  configuredVipInterface,
  parseDrainTime,
  parseGarpRefresh,
  parseIpv6PreferredLifetime,
  splitSpaceSeparatedParam,
  VIP_PARAMS,
} from "./schema/vip_params.ts";
export { parseVipRoutes, type VipRoute } from "./schema/vip_routes.ts";
export { tomlKeyOfField } from "./schema/model_names.ts";
export { type ConfigProblem, formatConfigProblem, type LineAndColumn } from "./toml/problem.ts";
export { parseRule } from "./rule/rule_text.ts";
export { explainAgentNeedsCorosync } from "./check/corosync_agents.ts";
export { HEARTBEAT_TIMER_LIMITS, LOG_FACILITIES } from "./schema/cluster_schema.ts";
export { heartbeatTimingWithDefaults, MIN_KEEPALIVES_PER_DEADTIME } from "./build/times.ts";
export { encodeScoreAsToml, parseDurationMillis } from "./schema/values.ts";
export { explainInvalidCapacityName, explainInvalidParamName } from "./schema/cluster_values.ts";
export { tomlSpansOf } from "./toml/spans.ts";
export { readTomlValue } from "./toml/document.ts";
export { composeTomlEdits, insertTomlItem, setTomlValue, unsetTomlValue } from "./toml/edits.ts";
export {
  addConfigObject,
  type ConfigObjectKind,
  CONSTRAINT_KINDS,
  isConstraintObject,
  listConfigObjects,
} from "./change/objects.ts";
export {
  dissolveGroupOrClone,
  removeConfigObject,
  removeConfigObjects,
} from "./change/remove_object.ts";
export { addResourcesToGroup, removeResourcesFromGroup } from "./change/group_members.ts";
export {
  addCloneToConfig,
  moveConstraintsToClone,
  removeCloneFromConfig,
  replaceResourcesInConstraints,
} from "./change/clones.ts";
export { ipAddressesAddedByResource } from "./check/addresses.ts";
export {
  holdingServicesOf,
  servicesToHealthCheckViaVip,
  type ServiceToHealthCheckViaVip,
} from "./external_checks.ts";
export {
  buildFirewallCmdArgv,
  firewallCmdPortArguments,
  FIREWALLD_RULE_SET_NAMES,
  type FirewalldRules,
  type FirewalldRuleSetName,
  type FirewallProtocol,
  firewallRuleSetsBlockingPort,
  type FirewallZone,
  type FirewallZonePort,
  firewallZonesForClientTraffic,
  heartbeatFirewallPorts,
} from "./host/firewall_zones.ts";
export { addNodeToConfig, type NodeLinkAddress, removeNodeFromConfig } from "./change/nodes.ts";
export {
  addPlaceholder,
  describePlaceholder,
  leftoverPlaceholders,
  missingPlaceholders,
  placeholderFor,
  placeholdersIn,
} from "./change/fence_placeholders.ts";
export { addressesOfVipResources, hostPart, virtualIpsOf } from "./virtual_ips.ts";

/**
 * Parses the text of cluster.toml into a configuration, and collects all its errors and warnings.
 */
import type { ClusterConfig } from "../model/mod.ts";
import { buildConfig } from "./build/build.ts";
import { withDerivedTables, withReplication } from "./build/intent.ts";
import { expandStateless } from "./build/stateless.ts";
import { checkAlerts } from "./check/alerts.ts";
import { checkVipParams, rejectDuplicateIpAddresses } from "./check/addresses.ts";
import { checkNotifyScripts } from "./check/notify.ts";
import { checkHeartbeat3Compatibility } from "./check/compat.ts";
import { validateCloneTables } from "./check/clones.ts";
import {
  checkColocationConstraints,
  checkLocationConstraints,
  checkOrderConstraints,
} from "./check/constraints.ts";
import { checkFenceConflicts, checkFencing } from "./check/fencing.ts";
import { resolveNamedHosts, validateHealthCheckConfigs } from "./check/health_checks.ts";
import { checkIntent } from "./check/intent.ts";
import { checkHasNodes, checkHeartbeatLinks } from "./check/links.ts";
import { checkResourceOperationTables } from "./check/operations.ts";
import { checkOrderConstraintCycles } from "./check/order_loops.ts";
import { checkArbiterConfig, checkPingConfig, checkWatchdogConfig } from "./check/integrations.ts";
import { checkPlacementIsPossible } from "./check/placement.ts";
import { checkSupervisedPrograms } from "./check/runs.ts";
import { warnOfRiskySettings } from "./check/risks.ts";
import { warnOfUnsafeClusterConfig } from "./check/safety.ts";
import { checkTargetRoles, checkUtilizationFitsNodes } from "./check/settings.ts";
import { checkTomlTableCountLimits } from "./check/sizes.ts";
import { checkDrain, checkStateless, checkUses } from "./check/stateless.ts";
import { checkResourceTags, checkResourceTemplates } from "./check/templates.ts";
import {
  checkGroupMembers,
  checkPreferredNodes,
  rejectDuplicateConfigObjectNames,
} from "./check/units.ts";
import { validateHeartbeatTimingConfig } from "./check/times.ts";
import { validateVotesAndWitnesses } from "./check/votes.ts";
import { ConfigValidationContext, type ConfigValidationRule } from "./check/checking.ts";
import {
  type ConfigProblem,
  ConfigProblemList,
  type LineAndColumn,
  type NewerSyntax,
} from "./toml/problem.ts";
import { decodeClusterTomlTables } from "./schema/cluster_schema.ts";
import { parseTomlWithRecovery } from "./toml/syntax.ts";
import { sourcePositionOf, type TomlPath } from "./toml/tree.ts";

const CHECKS: readonly ConfigValidationRule[] = [
  validateHeartbeatTimingConfig,
  checkHasNodes,
  validateVotesAndWitnesses,
  checkHeartbeatLinks,
  rejectDuplicateConfigObjectNames,
  checkGroupMembers,
  validateCloneTables,
  checkStateless,
  checkDrain,
  checkUses,
  checkResourceTemplates,
  checkResourceTags,
  checkPreferredNodes,
  checkResourceOperationTables,
  checkTargetRoles,
  checkUtilizationFitsNodes,
  checkLocationConstraints,
  checkColocationConstraints,
  checkOrderConstraints,
  checkPlacementIsPossible,
  checkOrderConstraintCycles,
  checkVipParams,
  rejectDuplicateIpAddresses,
  checkFencing,
  checkWatchdogConfig,
  checkArbiterConfig,
  checkPingConfig,
  checkAlerts,
  checkNotifyScripts,
  checkSupervisedPrograms,
  checkHeartbeat3Compatibility,
];

export interface ConfigParseResult {
  /** Null if the file has any error. */
  readonly config: ClusterConfig | null;
  /** The errors and warnings, sorted by position in the file. */
  readonly problems: readonly ConfigProblem[];
  /** The keys and newer values that a valid file uses. */
  readonly syntax?: readonly NewerSyntax[];
  /**
   * Returns the source position of the value at a path of TOML keys, such as `["link", 0,
   * "interface"]`.
   */
  readonly locate: (path: TomlPath) => LineAndColumn;
}

/**
 * Parses the text and runs every check that does not depend on the host. `file` is used only in
 * messages.
 */
export function parseConfig(text: string, file: string): ConfigParseResult {
  const list = new ConfigProblemList(file);
  const root = parseTomlWithRecovery(text, list);
  if (root === null) {
    return { config: null, problems: list.inOrder(), locate: () => ({ line: 1, column: 1 }) };
  }
  const written = decodeClusterTomlTables(root, { what: "this file", problems: list });
  const locate = (path: TomlPath) => sourcePositionOf(root, path);
  if (written === undefined || !checkTomlTableCountLimits(written, root, list)) {
    return { config: null, problems: list.inOrder(), locate };
  }
  const draft = withDerivedTables(written);
  const checking = new ConfigValidationContext(draft, root, list);
  for (const check of CHECKS) check(checking);
  const built = !list.hasErrors
    ? resolveNamedHosts(
      checking,
      withReplication(
        expandStateless(buildConfig(draft, checking.directory, checking.constraints)),
      ),
    )
    : null;
  if (built !== null) {
    validateHealthCheckConfigs(checking, built);
    checkIntent(checking, built);
  }
  const config = list.hasErrors ? null : built;
  // Warn about risky settings only if the file has no errors. A misspelled key could be the very
  // setting that would make the configuration safe.
  if (config !== null) {
    checkFenceConflicts(checking, config);
    warnOfRiskySettings(checking, config);
    warnOfUnsafeClusterConfig(checking, config);
  }
  return { config, problems: list.inOrder(), syntax: list.syntax, locate };
}

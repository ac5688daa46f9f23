/**
 * Converts cluster properties to [cluster] and [fencing]. Names and defaults cover Pacemaker 1.0 to
 * 3.0.
 */
import { parsePacemakerBoolean, parsesAsBooleanTrue } from "../../../model/mod.ts";
import { readCibInteger } from "../../cib/mod.ts";
import { readTomlValue, tomlKeyForForeignKeyword, type TomlValue } from "../../../config/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import type { CibConversionTracker, EffectiveNvPair } from "./configuration.ts";
import { toTomlDuration, toTomlScore } from "./toml_values.ts";
import { CibIdToNameMap } from "./names.ts";
import { isWatchdogProperty } from "./watchdog.ts";

/** Parses the value of a property. Returns null if it is invalid. */
type Reader = (value: string) => TomlValue | null;

const word = (words: Readonly<Record<string, string>>) => (value: string) =>
  getOwnProperty(words, value.toLowerCase()) ?? null;

const same = (...words: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(words.map((each) => [each, each]));

const count = (value: string): number | null => {
  const number = readCibInteger(value);
  return number === null || number < 0 ? null : number;
};

const score = (value: string): TomlValue => toTomlScore(value);

const ACTION = word({ ...same("reboot", "off"), poweroff: "off" });

/**
 * Maps each Pacemaker property that has an equivalent key in cluster.toml to the parser of its
 * value.
 */
const CARRIED: Readonly<Record<string, Reader>> = {
  "no-quorum-policy": word({
    ...same("stop", "freeze", "ignore", "demote", "fence"),
    suicide: "fence",
  }),
  "symmetric-cluster": parsePacemakerBoolean,
  "stop-all-resources": parsePacemakerBoolean,
  "maintenance-mode": parsePacemakerBoolean,
  "enable-startup-probes": parsePacemakerBoolean,
  "start-failure-is-fatal": parsePacemakerBoolean,
  "placement-strategy": word(same("default", "utilization", "minimal", "balanced")),
  "batch-limit": count,
  "node-action-limit": count,
  "node-health-strategy": word(
    same("none", "only-green", "migrate-on-red", "progressive", "custom"),
  ),
  "node-health-base": score,
  "node-health-red": score,
  "node-health-yellow": score,
  "node-health-green": score,
  "stonith-enabled": parsePacemakerBoolean,
  "fencing-enabled": parsePacemakerBoolean,
  "stonith-action": ACTION,
  "fencing-action": ACTION,
  "stonith-timeout": (value) => toTomlDuration(value),
  "fencing-timeout": (value) => toTomlDuration(value),
  "startup-fencing": parsePacemakerBoolean,
  "priority-fencing-delay": (value) => toTomlDuration(value, 0),
};

function keyOf(name: string): readonly [header: "[cluster]" | "[fencing]", key: string] {
  const [, health] = /^node-health-(.+)$/.exec(name) ?? [];
  if (health !== undefined) return ["[cluster]", `node_health.${health}`];
  const former = name.replace(/^fencing-/, "stonith-");
  const { key = former.replaceAll("-", "_"), table } = tomlKeyForForeignKeyword(former) ?? {};
  return [table === "fencing" ? "[fencing]" : "[cluster]", key];
}

/**
 * Returns the path of the cluster.toml key that corresponds to a Pacemaker property. Returns null
 * if the property is not in the `CARRIED` table of converted properties.
 */
export function tomlPathOfProperty(name: string): readonly string[] | null {
  if (!Object.hasOwn(CARRIED, name)) return null;
  const [header, key] = keyOf(name);
  return [header.slice(1, -1), ...key.split(".")];
}

/**
 * Returns the Pacemaker cluster properties that correspond to the keys in a cluster.toml. The
 * property names are those of Pacemaker 2.
 */
export const pacemakerPropertiesInToml = (text: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.keys(CARRIED).flatMap((name) => {
      const value = readTomlValue(text, tomlPathOfProperty(name) ?? []);
      return value === undefined || name.startsWith("fencing-") ? [] : [[name, String(value)]];
    }),
  );

/** Properties that hb does not need. */
const NEEDLESS: ReadonlySet<string> = new Set(
  ("dc-version cluster-infrastructure last-lrm-refresh have-watchdog cluster-delay " +
    "cluster-recheck-interval dc-deadtime election-timeout shutdown-escalation " +
    "join-integration-timeout join-finalization-timeout crmd-integration-timeout " +
    "crmd-finalization-timeout crmd-transition-delay transition-delay load-threshold " +
    "cluster-ipc-limit pe-error-series-max pe-warn-series-max pe-input-series-max " +
    "concurrent-fencing stonith-max-attempts fencing-max-attempts node-pending-timeout " +
    "expected-quorum-votes migration-limit shutdown-lock-limit notification-agent " +
    "notification-recipient fence-remote-without-quorum transition-idle-timeout network-delay")
    .split(" "),
);

/**
 * The Pacemaker properties for which hb has one fixed behaviour. `value` is the property value that
 * matches this behaviour. `text` is the advice to print if the CIB has another value.
 */
const FIXED: Readonly<Record<string, readonly [value: boolean, text: string]>> = {
  "stop-orphan-resources": [
    true,
    "hb stops resources that are removed from the configuration; to " +
    "prevent that, run hb unmanage first",
  ],
  "stop-removed-resources": [
    true,
    "hb stops resources that are removed from the configuration; to " +
    "prevent that, run hb unmanage first",
  ],
  "stop-orphan-actions": [
    true,
    "hb always cancels monitors that are removed from the configuration",
  ],
  "cancel-removed-actions": [
    true,
    "hb always cancels monitors that are removed from the configuration",
  ],
  "remove-after-stop": [
    false,
    "hb keeps the history of a stopped resource; clear it with hb cleanup",
  ],
  "shutdown-lock": [
    false,
    "hb moves resources off a node that shuts down; to prevent " +
    "that, run hb maintenance on first",
  ],
  "enable-acl": [false, "only root and members of the haclient group can control hb"],
};

/**
 * Converts Pacemaker's cluster properties, except those for watchdog fencing. It returns the
 * watchdog properties, so that the caller can convert them after the fence devices.
 */
export function convertClusterProperties(
  configuration: CibConversionTracker,
): readonly EffectiveNvPair[] {
  const { task: { draft } } = configuration;
  const pairs = configuration.pairsIn(configuration.section("crm_config"), "cluster_property_set");
  for (const { name, value, element } of pairs) {
    const reader = getOwnProperty(CARRIED, name);
    const fixed = getOwnProperty(FIXED, name);
    if (name === "cluster-name") {
      configuration.set(
        draft.table("[cluster]"),
        "name",
        new CibIdToNameMap().make(value),
        element,
      );
    } else if (reader !== undefined) {
      const read = reader(value);
      const [header, key] = keyOf(name);
      if (read === null) configuration.report("refused", element, `invalid value for ${name}`);
      else configuration.set(draft.table(header), key, read, element);
    } else if (fixed !== undefined) {
      const [usual, text] = fixed;
      configuration.report(
        parsesAsBooleanTrue(value) === usual ? "needless" : "left",
        element,
        text,
      );
    } else if (NEEDLESS.has(name)) {
      configuration.report(
        "needless",
        element,
        "this property is automatic in hb or does not apply",
      );
    } else if (!isWatchdogProperty(name)) {
      configuration.report("left", element, `hb does not support the property ${name}`);
    }
  }
  return pairs.filter(({ name }) => isWatchdogProperty(name));
}

/**
 * Builds a resource's configuration from its parsed [[resource]] table and the values that it
 * inherits from its group, its clone and [defaults].
 */
import {
  ACTIONS_WITH_CONFIGURABLE_TIMEOUT,
  type ActionWithConfigurableTimeout,
  asNodeName,
  asResourceId,
  knownDefaultsOf,
  type Millis,
  type OnFail,
  type ResourceConfig,
} from "../../model/mod.ts";
import type { ConfigNameIndex } from "./directory.ts";
import { toConfigFieldsOmittingUnset, type WithoutInvalidValues } from "./accepted.ts";
import { buildHealthCheck } from "./health_check.ts";
import { buildMonitors, isOnFailValidForAction } from "./monitors.ts";
import { META_ATTRIBUTES_SCHEMA, type ParsedDefaultsTable } from "../schema/resource_schema.ts";
import type { ResourceMergedWithTemplate } from "./templates.ts";

export function buildResourceConfig(
  resource: WithoutInvalidValues<ResourceMergedWithTemplate>,
  defaults: WithoutInvalidValues<ParsedDefaultsTable>,
  directory: ConfigNameIndex,
): ResourceConfig {
  const { name, agent, params, utilization, prefer } = resource;
  const group = directory.groupOf(name);
  const clone = directory.enclosingClone(name);
  const applicable = applicableActions(resource, defaults, directory);
  const inherited = <Key extends "migration_threshold" | "failure_timeout" | "stickiness">(
    key: Key,
  ) => resource[key] ?? group?.[key] ?? clone?.[key] ?? defaults[key];
  const monitors = buildMonitors(resource, directory.isPromotable(name), {
    interval: defaults.monitor,
    onFail: defaults.operation.on_fail,
  });
  const known = resource.known_service ? knownDefaultsOf(agent) : {};
  const preflight = resource.preflight ?? known.preflight;
  const check = resource.check === null ? known.check : buildHealthCheck(resource.check, monitors);
  return {
    id: asResourceId(name),
    agent,
    params,
    prefer: prefer.map(asNodeName),
    monitors,
    timeouts: buildTimeouts(resource, defaults, applicable),
    onFail: buildOnFail(resource, defaults, applicable),
    meta: toConfigFieldsOmittingUnset(META_ATTRIBUTES_SCHEMA, resource),
    utilization,
    migrationThreshold: inherited("migration_threshold") ?? 0,
    failureTimeout: inherited("failure_timeout") ?? 0,
    // As in Pacemaker, clone instances default to a stickiness of 1, so they do not move between
    // nodes with equal scores.
    stickiness: inherited("stickiness") ?? (clone === undefined && !resource.stateless ? 0 : 1),
    ...resource.known_service ? { knownService: true } : {},
    ...check && { check },
    ...resource.overlap === true ? { overlap: true } : {},
    ...resource.stateless === true ? { stateless: true } : {},
    ...preflight?.length ? { preflight } : {},
    ...resource.on_drain?.length ? { onDrain: resource.on_drain } : {},
    ...resource.compare?.length ? { compare: resource.compare } : {},
    ...resource.compare_exclude?.length ? { compareExclude: resource.compare_exclude } : {},
  };
}

/**
 * Returns the timeout of each action. The `monitor` entry applies to probes and to the ordinary
 * recurring monitor, which has depth 0 and is not specific to a role.
 */
function buildTimeouts(
  resource: ResourceMergedWithTemplate,
  defaults: ParsedDefaultsTable,
  applicable: ReadonlySet<ActionWithConfigurableTimeout>,
): ResourceConfig["timeouts"] {
  const usual = defaults.timeouts as Readonly<
    Partial<Record<ActionWithConfigurableTimeout, Millis | null>>
  >;
  return mapActions((action) =>
    plainOperation(resource, action, applicable)?.timeout ??
      (applicable.has(action) ? usual[action] ?? defaults.operation?.timeout : null)
  );
}

const buildOnFail = (
  resource: ResourceMergedWithTemplate,
  { operation: usual }: ParsedDefaultsTable,
  applicable: ReadonlySet<ActionWithConfigurableTimeout>,
): ResourceConfig["onFail"] =>
  mapActions<OnFail>((action) =>
    plainOperation(resource, action, applicable)?.on_fail ??
      (applicable.has(action) && isOnFailValidForAction(action, null, usual?.on_fail)
        ? usual?.on_fail
        : null)
  );

/**
 * Returns the actions that can run on this resource. For example, promote can run only in a
 * promotable clone. The resource may inherit settings for other actions from [defaults] or a
 * template, and those settings do not apply.
 */
function applicableActions(
  resource: ResourceMergedWithTemplate,
  defaults: ParsedDefaultsTable,
  directory: ConfigNameIndex,
): ReadonlySet<ActionWithConfigurableTimeout> {
  const name = resource.name ?? "";
  const [group, clone] = [directory.groupOf(name), directory.enclosingClone(name)];
  const migrates = resource.allow_migrate ?? group?.allow_migrate ?? clone?.allow_migrate ??
    defaults.allow_migrate;
  return new Set(ACTIONS_WITH_CONFIGURABLE_TIMEOUT.filter((action) => {
    switch (action) {
      case "promote":
      case "demote":
        return clone?.promotable === true;
      case "notify":
        return clone?.notify === true;
      case "migrate_to":
      case "migrate_from":
        return migrates === true;
      case "start":
      case "stop":
      case "monitor":
      case "reload":
        return true;
    }
  }));
}

function plainOperation(
  { operation }: ResourceMergedWithTemplate,
  action: ActionWithConfigurableTimeout,
  applicable: ReadonlySet<ActionWithConfigurableTimeout>,
) {
  // Ignore promote and demote settings if the resource is not promotable. It may have inherited
  // them from a template that it shares with promotable resources.
  if ((action === "promote" || action === "demote") && !applicable.has(action)) return undefined;
  return operation?.find((each) => each?.name === action && each.depth === 0 && each.role === null);
}

/** Maps each action to the value that `read` returns for it, and omits actions without a value. */
const mapActions = <Value>(
  read: (action: ActionWithConfigurableTimeout) => Value | null | undefined,
): Readonly<Partial<Record<ActionWithConfigurableTimeout, Value>>> =>
  Object.fromEntries(ACTIONS_WITH_CONFIGURABLE_TIMEOUT.flatMap((action) => {
    const value = read(action);
    return value === null || value === undefined ? [] : [[action, value]];
  }));

/** A resource's draft → its configuration, with the values of its group, clone and [defaults]. */
import {
  type Millis,
  nodeName,
  type OnFail,
  type ResourceConfig,
  resourceId,
  TIMED_ACTIONS,
  type TimedAction,
} from "../../model/mod.ts";
import type { Directory } from "./directory.ts";
import { type Accepted, setInModel } from "./accepted.ts";
import { buildHealthCheck } from "./health_check.ts";
import { allowsOnFail, monitorsOf } from "./monitors.ts";
import { type DefaultsDraft, META } from "../schema/resource_schema.ts";
import type { WholeResource } from "./templates.ts";

export function buildResource(
  resource: Accepted<WholeResource>,
  defaults: Accepted<DefaultsDraft>,
  directory: Directory,
): ResourceConfig {
  const { name, agent, params, utilization, prefer } = resource;
  const group = directory.groupOf(name);
  const clone = directory.cloneAround(name);
  const asked = askedOf(resource, defaults, directory);
  const inherited = <Key extends "migration_threshold" | "failure_timeout" | "stickiness">(
    key: Key,
  ) => resource[key] ?? group?.[key] ?? clone?.[key] ?? defaults[key];
  const monitors = monitorsOf(resource, directory.isPromotable(name), {
    interval: defaults.monitor,
    onFail: defaults.operation.on_fail,
  });
  return {
    id: resourceId(name),
    agent,
    params,
    prefer: prefer.map(nodeName),
    monitors,
    timeouts: buildTimeouts(resource, defaults, asked),
    onFail: buildOnFail(resource, defaults, asked),
    meta: setInModel(META, resource),
    utilization,
    migrationThreshold: inherited("migration_threshold") ?? 0,
    failureTimeout: inherited("failure_timeout") ?? 0,
    // Pacemaker: an instance that could as well run elsewhere does not move for nothing.
    stickiness: inherited("stickiness") ?? (clone === undefined ? 0 : 1),
    ...resource.check === null ? {} : { check: buildHealthCheck(resource.check, monitors) },
    ...resource.overlap === true ? { overlap: true } : {},
    ...resource.preflight?.length ? { preflight: resource.preflight } : {},
  };
}

/** `monitor` is the timeout of the plain monitor and of probes. */
function buildTimeouts(
  resource: WholeResource,
  defaults: DefaultsDraft,
  asked: ReadonlySet<TimedAction>,
): ResourceConfig["timeouts"] {
  const usual = defaults.timeouts as Readonly<Partial<Record<TimedAction, Millis | null>>>;
  return ofActions((action) =>
    plainOperation(resource, action, asked)?.timeout ??
      (asked.has(action) ? usual[action] ?? defaults.operation?.timeout : null)
  );
}

const buildOnFail = (
  resource: WholeResource,
  { operation: usual }: DefaultsDraft,
  asked: ReadonlySet<TimedAction>,
): ResourceConfig["onFail"] =>
  ofActions<OnFail>((action) =>
    plainOperation(resource, action, asked)?.on_fail ??
      (asked.has(action) && allowsOnFail(action, null, usual?.on_fail) ? usual?.on_fail : null)
  );

/** The actions that this resource can be asked for. Defaults and templates may set others too. */
function askedOf(
  resource: WholeResource,
  defaults: DefaultsDraft,
  directory: Directory,
): ReadonlySet<TimedAction> {
  const name = resource.name ?? "";
  const [group, clone] = [directory.groupOf(name), directory.cloneAround(name)];
  const migrates = resource.allow_migrate ?? group?.allow_migrate ?? clone?.allow_migrate ??
    defaults.allow_migrate;
  return new Set(TIMED_ACTIONS.filter((action) => {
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
  { operation }: WholeResource,
  action: TimedAction,
  asked: ReadonlySet<TimedAction>,
) {
  // A template may serve resources that are never promoted as well.
  if ((action === "promote" || action === "demote") && !asked.has(action)) return undefined;
  return operation?.find((each) => each?.name === action && each.depth === 0 && each.role === null);
}

/** The values that `read` finds, by action. Actions without a value are left out. */
const ofActions = <Value>(
  read: (action: TimedAction) => Value | null | undefined,
): Readonly<Partial<Record<TimedAction, Value>>> =>
  Object.fromEntries(TIMED_ACTIONS.flatMap((action) => {
    const value = read(action);
    return value === null || value === undefined ? [] : [[action, value]];
  }));

/**
 * Translates the resources of cluster.toml into Pacemaker's names and formats, for the CIB and for
 * crm's syntax.
 */
import {
  ACTIONS_WITH_CONFIGURABLE_TIMEOUT,
  type AgentRef,
  type CloneConfig,
  type ClusterConfig,
  formatScore,
  type GroupConfig,
  INFINITY,
  type Millis,
  type ResourceConfig,
  type ResourceMetaAttributes,
  stonithEnabledOf,
} from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";

/** Name-value pairs in Pacemaker's spelling. */
export type PacemakerNameValuePairs = readonly (readonly [name: string, value: string])[];

interface PacemakerOperation {
  readonly name: string;
  readonly interval: string;
  /** The attributes other than name and interval, such as timeout, on-fail and role. */
  readonly options: PacemakerNameValuePairs;
  readonly params: PacemakerNameValuePairs;
}

/**
 * Returns a resource's meta attributes in Pacemaker's spelling, including those inherited from
 * `[defaults]` in cluster.toml. Values that equal Pacemaker's defaults are omitted, unless they
 * override a value in `inherited`.
 */
export function effectiveMetaAttributePairs(
  resource: ResourceConfig,
  inherited: ResourceMetaAttributes = {},
): PacemakerNameValuePairs {
  const { migrationThreshold, failureTimeout, stickiness, meta } = resource;
  return pacemakerMetaAttributePairs({
    ...meta,
    ...migrationThreshold >= INFINITY && !inherited.migrationThreshold
      ? {}
      : { migrationThreshold },
    ...failureTimeout === 0 && !inherited.failureTimeout ? {} : { failureTimeout },
    ...stickiness === 0 && !inherited.stickiness ? {} : { stickiness },
  });
}

export const pacemakerMetaAttributePairs = (
  meta: ResourceMetaAttributes,
): PacemakerNameValuePairs =>
  Object.entries(meta).map((
    [name, value],
  ) => [pacemakerMetaAttributeName(name), valueOf(name, value)]);

export const pacemakerMetaAttributeName = (name: string): string => NAMES[name] ?? dashed(name);

/** The meta attributes whose Pacemaker name is not simply hb's name in kebab-case. */
const NAMES: Readonly<Record<string, string>> = {
  managed: "is-managed",
  stickiness: "resource-stickiness",
  colocated: "collocated",
};

const dashed = (name: string): string => name.replace(/[A-Z]/g, (one) => `-${one.toLowerCase()}`);

function valueOf(name: string, value: string | number | boolean): string {
  if (name === "failureTimeout") return formatPacemakerTime(Number(value));
  if (name === "targetRole") return capitalizeFirst(String(value));
  return typeof value === "number" ? formatScore(value) : String(value);
}

export const utilizationAttributePairs = (
  values: Readonly<Record<string, number>>,
): PacemakerNameValuePairs => Object.entries(values).map(([name, value]) => [name, String(value)]);

export const capitalizeFirst = (word: string): string =>
  `${word.slice(0, 1).toUpperCase()}${word.slice(1)}`;

/** Formats a time with its unit, because Pacemaker reads a bare number as seconds. */
export const formatPacemakerTime = (time: Millis): string =>
  time % 1000 === 0 ? `${time / 1000}s` : `${time}ms`;

export function pacemakerOperationsOf(resource: ResourceConfig): readonly PacemakerOperation[] {
  const { timeouts, onFail, monitors } = resource;
  const pairs = (
    options: Readonly<Record<string, string | undefined | null>>,
  ): PacemakerNameValuePairs =>
    Object.entries(options).flatMap(([name, value]) => value ? [[name, value] as const] : []);
  const timeOf = (time: Millis | undefined) =>
    time === undefined ? undefined : formatPacemakerTime(time);
  const once = ACTIONS_WITH_CONFIGURABLE_TIMEOUT.filter((action) => action !== "monitor").flatMap(
    (name) => {
      const options = pairs({ timeout: timeOf(timeouts[name]), "on-fail": onFail[name] });
      return options.length === 0 ? [] : [{ name, interval: "0s", options, params: [] }];
    },
  );
  const recurring = monitors.map((monitor) => ({
    name: "monitor",
    interval: formatPacemakerTime(monitor.interval),
    options: pairs({
      timeout: timeOf(monitor.timeout ?? timeouts.monitor),
      "on-fail": monitor.onFail ?? onFail.monitor,
      role: monitor.role && capitalizeFirst(monitor.role),
      "start-delay": timeOf(monitor.startDelay),
      enabled: monitor.enabled === false ? "false" : undefined,
    }),
    params: monitor.depth === 0 ? [] : [["OCF_CHECK_LEVEL", String(monitor.depth)] as const],
  }));
  return [...once, ...recurring];
}

/**
 * Returns the `class`, `provider` and `type` of an agent. The class `hb` is returned unchanged,
 * although Pacemaker has no such class.
 */
export const pacemakerAgentXmlAttributes = (agent: AgentRef): Readonly<Record<string, string>> => ({
  class: agent.class,
  ...agent.class === "ocf" ? { provider: agent.provider } : {},
  type: agent.type,
});

/** A top-level resource, group or clone, with its members. */
export type TopLevelResourceTree =
  | { readonly kind: "resource"; readonly resource: ResourceConfig }
  | {
    readonly kind: "group";
    readonly group: GroupConfig;
    readonly members: readonly ResourceConfig[];
  }
  | {
    readonly kind: "clone";
    readonly clone: CloneConfig;
    readonly of: TopLevelResourceTree | null;
  };

/**
 * Returns the top-level objects in the order that Pacemaker lists them: resources, groups, clones.
 */
export function resourceTreesOf(
  { resources, groups, clones }: ClusterConfig,
): readonly TopLevelResourceTree[] {
  const group = (each: GroupConfig): TopLevelResourceTree => ({
    kind: "group",
    group: each,
    members: each.members.flatMap((id) => resources.find((one) => one.id === id) ?? []),
  });
  const resource = (each: ResourceConfig): TopLevelResourceTree => ({
    kind: "resource",
    resource: each,
  });
  const inside = new Set<string>([
    ...groups.flatMap(({ members }) => members),
    ...clones.map(({ of }) => of),
  ]);
  const cloned = (name: string): TopLevelResourceTree | null => {
    const whole = groups.find((each) => each.name as string === name);
    const alone = resources.find(({ id }) => id as string === name);
    return whole !== undefined ? group(whole) : alone !== undefined ? resource(alone) : null;
  };
  return [
    ...resources.filter(({ id }) => !inside.has(id)).map(resource),
    ...groups.filter(({ name }) => !inside.has(name)).map(group),
    ...clones.map((clone): TopLevelResourceTree => ({
      kind: "clone",
      clone,
      of: cloned(clone.of),
    })),
  ];
}

/**
 * The cluster properties as settings. The status has `stonith-enabled` false whenever no device
 * exists, but a script that read that would omit the opt-out, and one that restored it would add it.
 */
export const listedProperties = (
  config: ClusterConfig,
  { properties }: ClusterStatusSnapshot,
): ClusterStatusSnapshot["properties"] => ({
  ...properties,
  "stonith-enabled": String(stonithEnabledOf(config)),
});

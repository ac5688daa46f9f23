/** Checks a configuration against the meta-data of the agents on this host. */
import { formatSpellingSuggestion, type Result } from "../../base/mod.ts";
import {
  type ClusterConfig,
  formatAgentRef,
  formatMillis,
  type Millis,
  type NodeName,
  type ResourceConfig,
} from "../../model/mod.ts";
import { RESERVED_FENCE_PARAMS } from "../schema/fence_schema.ts";
import { type HostPrerequisiteProblem, hostPrerequisiteWarning } from "./host_safety.ts";
import { DEFAULT_MONITOR_INTERVAL } from "../schema/resource_schema.ts";
import type { TomlPath } from "../toml/tree.ts";

/** The part of an agent's meta-data that these checks use. */
export interface AgentMetadataForValidation {
  readonly parameters: readonly {
    readonly name: string;
    readonly required: boolean;
    /** The default value. Null or empty if the parameter has none. */
    readonly default: string | null;
    readonly deprecated: boolean;
    /** True if the value must not be printed or logged. */
    readonly secret: boolean;
    /** A former name of the parameter that the agent still accepts, or an empty string. */
    readonly oldName: string;
  }[];
  readonly actions: readonly {
    readonly name: string;
    /** The minimum timeout that the agent recommends, or null. */
    readonly timeout: Millis | null;
    readonly interval: Millis | null;
    readonly depth: number;
    /** True for a fence agent's `on` action if it must run whenever a node starts (unfencing). */
    readonly automatic: boolean;
  }[];
  /** The unit's type. Present only if the agent is a systemd unit. */
  readonly unitType?: string;
}

/**
 * Maps each queried agent's name (`ocf:heartbeat:IPaddr2`, `fence_ipmilan`) to its meta-data, or to
 * the reason why the agent could not be run or its output could not be parsed.
 */
export type AgentMetadataByName = ReadonlyMap<string, Result<AgentMetadataForValidation, string>>;

export function checkAgainstAgentMetaData(
  { resources, clones, groups, fencing }: ClusterConfig,
  node: NodeName,
  agents: AgentMetadataByName,
): readonly HostPrerequisiteProblem[] {
  const promotableAt = new Map(clones.flatMap(({ of, meta }, index) => {
    const members: readonly string[] = groups.find(({ name }) => name === of)?.members ?? [of];
    const path = ["clone", index, "promotable"];
    return meta.promotable ? members.map((member) => [member, path] as const) : [];
  }));
  return [
    ...resources.flatMap((resource, index): readonly HostPrerequisiteProblem[] => {
      const path = ["resource", index];
      const described = agents.get(formatAgentRef(resource.agent));
      if (described === undefined) return [];
      if (!described.ok) {
        return [
          hostPrerequisiteWarning([...path, "agent"], `${resource.id}: ${described.problem}`),
        ];
      }
      if (described.value.unitType !== undefined) {
        return checkUnitTimeouts(path, resource, described.value);
      }
      return [
        ...checkParameters(path, resource.id, resource.params, described.value, isForAnyAgent),
        ...checkTimes(path, resource, described.value),
        ...checkPromotion(promotableAt.get(resource.id), resource, described.value),
      ];
    }),
    ...fencing.devices.flatMap(
      ({ name, agent, from, params, unfencing }, index): readonly HostPrerequisiteProblem[] => {
        const path = ["fence", index];
        const described = agent.kind === "fence" && from.includes(node)
          ? agents.get(agent.name)
          : undefined;
        if (described === undefined) return [];
        if (!described.ok) {
          return [hostPrerequisiteWarning([...path, "agent"], `${name}: ${described.problem}`)];
        }
        return [
          ...checkParameters(
            path,
            name,
            params,
            described.value,
            (param) => RESERVED_FENCE_PARAMS.includes(param),
          ),
          ...checkFencing(path, name, described.value, unfencing),
        ];
      },
    ),
  ];
}

/** Returns true for parameters that ocf-shellfuncs and Pacemaker accept for every resource. */
const isForAnyAgent = (param: string): boolean =>
  /^(OCF_CHECK_LEVEL|trace_ra|trace_file|CRM_meta_.*)$/.test(param);

function checkParameters(
  path: TomlPath,
  id: string,
  params: Readonly<Record<string, string>>,
  { parameters }: AgentMetadataForValidation,
  isElsewhere: (param: string) => boolean,
): readonly HostPrerequisiteProblem[] {
  const names = parameters.filter(({ deprecated }) => !deprecated).map(({ name }) => name);
  const lacking = parameters.filter(({ name, oldName, required, deprecated, ...rest }) =>
    required && !deprecated && !rest.default && !isElsewhere(name) &&
    !Object.hasOwn(params, name) && !Object.hasOwn(params, oldName)
  );
  return [
    ...lacking.map(({ name }) =>
      hostPrerequisiteWarning(
        [...path, "params"],
        `${id} lacks the parameter ${name}, which its agent requires`,
      )
    ),
    ...Object.keys(params).filter((name) => !isElsewhere(name)).flatMap((param) => {
      const here = [...path, "params", param];
      const found = parameters.find(({ name }) => name === param);
      if (found === undefined) {
        const why = `the agent of ${id} has no such parameter${
          formatSpellingSuggestion(param, names)
        }`;
        return [hostPrerequisiteWarning(here, `${param} has no effect: ${why}`)];
      }
      if (!found.deprecated) return [];
      const now = parameters.find(({ oldName }) => oldName === param);
      const remedy = now === undefined ? "remove it" : `use ${now.name} instead`;
      return [
        hostPrerequisiteWarning(here, `Deprecated agent parameter: ${param} of ${id}; ${remedy}`),
      ];
    }),
  ];
}

/** Warns of configured timeouts and intervals that are shorter than the agent recommends. */
function checkTimes(
  path: TomlPath,
  { id, timeouts, monitors }: ResourceConfig,
  { actions }: AgentMetadataForValidation,
): readonly HostPrerequisiteProblem[] {
  const shorter = (what: string, given: Millis, advised: Millis): readonly string[] =>
    given < advised ? [`${what} ${formatMillis(given)} (${formatMillis(advised)})`] : [];
  const of = (name: string, depth: number) =>
    actions.filter((action) => action.name === name && action.depth === depth);
  const single = Object.entries(timeouts).flatMap(([action, given]) =>
    shorter(`timeout of ${action}`, given, minRecommended(of(action, 0), "timeout"))
  );
  const recurring = monitors.flatMap(({ depth, interval, timeout, role }) => {
    const advised = of("monitor", depth);
    const given = timeout ?? timeouts.monitor ?? minRecommended(of("monitor", 0), "timeout");
    const name = depth === 0 ? "monitor" : `monitor with depth = ${depth}`;
    return [
      ...timeout === undefined && depth === 0
        ? []
        : shorter(`timeout of ${name}`, given, minRecommended(advised, "timeout")),
      // Do not warn about the short interval of a role-specific monitor. Such a monitor updates the
      // promotion scores, so it is meant to run often.
      ...depth === 0 && (isDefaultInterval(interval) || role !== null)
        ? []
        : shorter(`interval of ${name}`, interval, minRecommended(advised, "interval")),
    ];
  });
  const all = [...new Set([...single, ...recurring])];
  return all.length === 0 ? [] : [
    hostPrerequisiteWarning(
      path,
      `Timeouts or intervals below the agent's recommendation (in parentheses) for ${id}: ` +
        `${all.join(", ")}`,
    ),
  ];
}

function checkUnitTimeouts(
  path: TomlPath,
  { id, timeouts }: ResourceConfig,
  { actions }: AgentMetadataForValidation,
): readonly HostPrerequisiteProblem[] {
  return (["start", "stop"] as const).flatMap((action) => {
    const configured = timeouts[action];
    const own = minRecommended(actions.filter(({ name }) => name === action), "timeout");
    return configured === undefined || configured >= own ? [] : [hostPrerequisiteWarning(
      path,
      `Timeout shorter than the systemd unit's: the ${action} of ${id} fails after ` +
        `${formatMillis(configured)}, but systemd allows ${formatMillis(own)}. Remove or raise ` +
        "this timeout, or lower the unit's",
    )];
  });
}

/**
 * Returns the smallest timeout or interval (`key`) that the agent recommends in these `<action>`
 * entries, or 0 if it recommends none. There can be several entries, because an agent may list an
 * action once per role.
 */
const minRecommended = (
  actions: AgentMetadataForValidation["actions"],
  key: "timeout" | "interval",
): Millis => {
  const advised = actions.flatMap((action) => action[key] ?? []);
  return advised.length === 0 ? 0 : Math.min(...advised);
};

/**
 * Returns true if the interval is within 10% of the default monitor interval. An exact comparison
 * would miss the monitors that hb adds automatically, because their intervals vary slightly.
 */
const isDefaultInterval = (interval: Millis): boolean =>
  Math.abs(interval - DEFAULT_MONITOR_INTERVAL) <= DEFAULT_MONITOR_INTERVAL / 10;

function checkPromotion(
  path: TomlPath | undefined,
  { id, agent }: ResourceConfig,
  { actions }: AgentMetadataForValidation,
): readonly HostPrerequisiteProblem[] {
  const names = [...new Set(actions.map(({ name }) => name))];
  if (path === undefined || names.includes("promote") && names.includes("demote")) return [];
  return [hostPrerequisiteWarning(
    path,
    `${id} can never be promoted: its agent ${formatAgentRef(agent)} does not support ` +
      `promote and demote, only ${names.join(", ")}; remove promotable, or use another agent`,
  )];
}

function checkFencing(
  path: TomlPath,
  device: string,
  { actions }: AgentMetadataForValidation,
  unfencing: boolean,
): readonly HostPrerequisiteProblem[] {
  const here = [...path, "agent"];
  const names = actions.map(({ name }) => name);
  if (actions.length > 0 && !names.includes("off") && !names.includes("reboot")) {
    const why = "its agent supports neither off nor reboot; use another agent";
    return [{
      severity: "error",
      path: here,
      message: `Cannot fence with ${device}: ${why}`,
    }];
  }
  return !unfencing && actions.some(({ name, automatic }) => name === "on" && automatic)
    ? [hostPrerequisiteWarning(
      here,
      `Manual unfencing required: hb does not restore a node's access after ${device} has ` +
        "fenced it; set unfencing = true, or run: hb fence NODE --action on",
    )]
    : [];
}

/** Whether a configuration fits what the agents of this host say of themselves (their meta-data). */
import { type Result, suggestion } from "../../base/mod.ts";
import {
  type ClusterConfig,
  formatAgentRef,
  formatMillis,
  type Millis,
  type NodeName,
  type ResourceConfig,
} from "../../model/mod.ts";
import { OWN_PARAMS } from "../schema/fence_schema.ts";
import { type HostProblem, warning } from "./host_safety.ts";
import { USUAL_MONITOR } from "../schema/resource_schema.ts";
import type { Path } from "../toml/tree.ts";

/** The part of an agent's meta-data that is needed here. */
export interface AgentDescription {
  readonly parameters: readonly {
    readonly name: string;
    readonly required: boolean;
    /** Null or empty: it has none. */
    readonly default: string | null;
    readonly deprecated: boolean;
    /** Its value is not to be told. */
    readonly secret: boolean;
    /** An old name of it that is still taken; empty: none. */
    readonly oldName: string;
  }[];
  readonly actions: readonly {
    readonly name: string;
    /** The least that its author advises; null: nothing. */
    readonly timeout: Millis | null;
    readonly interval: Millis | null;
    readonly depth: number;
    /** Of a fence agent's `on`: to be called at each start of a node. */
    readonly automatic: boolean;
  }[];
  /** Present for a systemd unit. */
  readonly unitType?: string;
}

/**
 * By what the configuration calls them: `ocf:heartbeat:IPaddr2`, `fence_ipmilan`. The problem is a
 * clause: why one cannot be run, or understood. Those that were not asked are not there.
 */
export type AgentsSay = ReadonlyMap<string, Result<AgentDescription, string>>;

export function fitOfAgents(
  { resources, clones, groups, fencing }: ClusterConfig,
  node: NodeName,
  agents: AgentsSay,
): readonly HostProblem[] {
  const promotableAt = new Map(clones.flatMap(({ of, meta }, index) => {
    const members: readonly string[] = groups.find(({ name }) => name === of)?.members ?? [of];
    const path = ["clone", index, "promotable"];
    return meta.promotable ? members.map((member) => [member, path] as const) : [];
  }));
  return [
    ...resources.flatMap((resource, index): readonly HostProblem[] => {
      const path = ["resource", index];
      const said = agents.get(formatAgentRef(resource.agent));
      if (said === undefined) return [];
      if (!said.ok) return [warning([...path, "agent"], `${resource.id}: ${said.problem}`)];
      if (said.value.unitType !== undefined) return checkUnitTimeouts(path, resource, said.value);
      return [
        ...checkParameters(path, resource.id, resource.params, said.value, isForAnyAgent),
        ...checkTimes(path, resource, said.value),
        ...checkPromotion(promotableAt.get(resource.id), resource, said.value),
      ];
    }),
    ...fencing.devices.flatMap(
      ({ name, agent, from, params, unfencing }, index): readonly HostProblem[] => {
        const path = ["fence", index];
        const said = agent.kind === "fence" && from.includes(node)
          ? agents.get(agent.name)
          : undefined;
        if (said === undefined) return [];
        if (!said.ok) return [warning([...path, "agent"], `${name}: ${said.problem}`)];
        return [
          ...checkParameters(path, name, params, said.value, (param) => OWN_PARAMS.includes(param)),
          ...checkFencing(path, name, said.value, unfencing),
        ];
      },
    ),
  ];
}

/** What ocf-shellfuncs and Pacemaker take of every resource. */
const isForAnyAgent = (param: string): boolean =>
  /^(OCF_CHECK_LEVEL|trace_ra|trace_file|CRM_meta_.*)$/.test(param);

function checkParameters(
  path: Path,
  id: string,
  params: Readonly<Record<string, string>>,
  { parameters }: AgentDescription,
  isElsewhere: (param: string) => boolean,
): readonly HostProblem[] {
  const names = parameters.filter(({ deprecated }) => !deprecated).map(({ name }) => name);
  const lacking = parameters.filter(({ name, oldName, required, deprecated, ...rest }) =>
    required && !deprecated && !rest.default && !isElsewhere(name) &&
    !Object.hasOwn(params, name) && !Object.hasOwn(params, oldName)
  );
  return [
    ...lacking.map(({ name }) =>
      warning([...path, "params"], `${id} lacks the parameter ${name}, which its agent requires`)
    ),
    ...Object.keys(params).filter((name) => !isElsewhere(name)).flatMap((param) => {
      const here = [...path, "params", param];
      const found = parameters.find(({ name }) => name === param);
      if (found === undefined) {
        const why = `the agent of ${id} has no such parameter${suggestion(param, names)}`;
        return [warning(here, `${param} has no effect: ${why}`)];
      }
      if (!found.deprecated) return [];
      const now = parameters.find(({ oldName }) => oldName === param);
      const remedy = now === undefined ? "remove it" : `use ${now.name} instead`;
      return [warning(here, `Deprecated agent parameter: ${param} of ${id}; ${remedy}`)];
    }),
  ];
}

/** Timeouts and intervals of the file that are shorter than the agent advises. */
function checkTimes(
  path: Path,
  { id, timeouts, monitors }: ResourceConfig,
  { actions }: AgentDescription,
): readonly HostProblem[] {
  const shorter = (what: string, given: Millis, advised: Millis): readonly string[] =>
    given < advised ? [`${what} ${formatMillis(given)} (${formatMillis(advised)})`] : [];
  const of = (name: string, depth: number) =>
    actions.filter((action) => action.name === name && action.depth === depth);
  const single = Object.entries(timeouts).flatMap(([action, given]) =>
    shorter(`timeout of ${action}`, given, least(of(action, 0), "timeout"))
  );
  const recurring = monitors.flatMap(({ depth, interval, timeout, role }) => {
    const advised = of("monitor", depth);
    const given = timeout ?? timeouts.monitor ?? least(of("monitor", 0), "timeout");
    const name = depth === 0 ? "monitor" : `monitor with depth = ${depth}`;
    return [
      ...timeout === undefined && depth === 0
        ? []
        : shorter(`timeout of ${name}`, given, least(advised, "timeout")),
      // The monitor of a role also updates the promotion scores, so a short interval is intended.
      ...depth === 0 && (isUsual(interval) || role !== null)
        ? []
        : shorter(`interval of ${name}`, interval, least(advised, "interval")),
    ];
  });
  const all = [...new Set([...single, ...recurring])];
  return all.length === 0 ? [] : [
    warning(
      path,
      `Timeouts or intervals below the agent's recommendation (in parentheses) for ${id}: ` +
        `${all.join(", ")}`,
    ),
  ];
}

function checkUnitTimeouts(
  path: Path,
  { id, timeouts }: ResourceConfig,
  { actions }: AgentDescription,
): readonly HostProblem[] {
  return (["start", "stop"] as const).flatMap((action) => {
    const configured = timeouts[action];
    const own = least(actions.filter(({ name }) => name === action), "timeout");
    return configured === undefined || configured >= own ? [] : [warning(
      path,
      `Timeout shorter than the systemd unit's: the ${action} of ${id} fails after ` +
        `${formatMillis(configured)}, but systemd allows ${formatMillis(own)}. Remove or raise ` +
        "this timeout, or lower the unit's",
    )];
  });
}

/** The least of several, e.g. one for each role; 0: nothing is advised. */
const least = (
  actions: AgentDescription["actions"],
  key: "timeout" | "interval",
): Millis => {
  const advised = actions.flatMap((action) => action[key] ?? []);
  return advised.length === 0 ? 0 : Math.min(...advised);
};

/** Those that hb adds keep a little apart from each other: see `monitorsOf`. */
const isUsual = (interval: Millis): boolean =>
  Math.abs(interval - USUAL_MONITOR) <= USUAL_MONITOR / 10;

function checkPromotion(
  path: Path | undefined,
  { id, agent }: ResourceConfig,
  { actions }: AgentDescription,
): readonly HostProblem[] {
  const names = [...new Set(actions.map(({ name }) => name))];
  if (path === undefined || names.includes("promote") && names.includes("demote")) return [];
  return [warning(
    path,
    `${id} can never be promoted: its agent ${formatAgentRef(agent)} does not support ` +
      `promote and demote, only ${names.join(", ")}; remove promotable, or use another agent`,
  )];
}

function checkFencing(
  path: Path,
  device: string,
  { actions }: AgentDescription,
  unfencing: boolean,
): readonly HostProblem[] {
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
    ? [warning(
      here,
      `Manual unfencing required: hb does not restore a node's access after ${device} has ` +
        "fenced it; set unfencing = true, or run: hb fence NODE --action on",
    )]
    : [];
}

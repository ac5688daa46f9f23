/** What the cluster uses of an agent's meta-data: timeouts, reloads, private parameters. */
import {
  type AgentAction,
  formatAgentRef,
  isVirtualIp,
  type Millis,
  type ResourceConfig,
  runsInProcess,
  TIMED_ACTIONS,
  type TimedAction,
} from "../../../model/mod.ts";
import type { AgentMetadata } from "./metadata.ts";
import type { ReloadAction } from "../operation.ts";

export interface AgentTraits {
  /** The timeouts that the agent's author advises. */
  readonly timeouts: Readonly<Partial<Record<TimedAction, Millis>>>;
  readonly reload: Reload | null;
  /** The agent's private parameters; absent: it names none. */
  readonly secrets?: readonly string[];
  /** Where the service notes its main process unless a parameter says otherwise. */
  readonly pidFiles?: readonly string[];
  /** The start job of this systemd unit ends only when the service is ready. */
  readonly signalsReadiness?: boolean;
  /** Why the meta-data is unavailable, so that the timeouts are provisional. */
  readonly problem?: string;
}

/** How a running resource takes new values of some parameters. */
export interface Reload {
  readonly action: ReloadAction;
  /** The parameters for which a reload is enough. */
  readonly parameters: ReadonlySet<string>;
}

/** The key is `formatAgentRef` of the agent. */
export type Agents = ReadonlyMap<string, AgentTraits>;

/** Pacemaker's default-action-timeout, where neither the file nor the agent has another one. */
const DEFAULT_TIMEOUT: Millis = 20_000;

/** How long one run of `action` may take: by cluster.toml, else by the agent, else 20 s. */
export function timeoutOf(
  resource: Pick<ResourceConfig, "agent" | "timeouts">,
  action: AgentAction,
  agents: Agents,
): Millis {
  const timed = action === "probe" || action === "announce" ? "monitor" : action;
  return resource.timeouts[timed] ??
    agents.get(formatAgentRef(resource.agent))?.timeouts[timed] ??
    DEFAULT_TIMEOUT;
}

/** Long, because a stop that is killed too early gets a healthy node fenced. */
export const PROVISIONAL_TIMEOUT: Millis = 300_000;

/** The traits of an agent whose meta-data has not been read yet. */
export const PROVISIONAL_TRAITS: AgentTraits = {
  timeouts: Object.fromEntries(TIMED_ACTIONS.map((action) => [action, PROVISIONAL_TIMEOUT])),
  reload: null,
};

export const traitsOf = (metadata: AgentMetadata): AgentTraits =>
  metadata.unitType === undefined ? traitsOfOcfAgent(metadata) : {
    timeouts: unitTimeouts(advisedTimeouts(metadata)),
    reload: null,
    signalsReadiness: ["forking", "notify", "notify-reload", "dbus"].includes(metadata.unitType),
  };

/** Lets systemd's timeout expire first, so that systemd can clean up and report the cause. */
const UNIT_MARGIN: Millis = 20_000;

/** For a unit whose timeout is `infinity`, or whose type has none. */
const UNLIMITED_UNIT_TIMEOUT: Millis = 900_000;

/** TimeoutStopSec applies to ExecStop, and again to SIGTERM. Source: systemd.service(5). */
const unitTimeouts = ({ start, stop }: AgentTraits["timeouts"]): AgentTraits["timeouts"] => ({
  start: start === undefined ? UNLIMITED_UNIT_TIMEOUT : start + UNIT_MARGIN,
  stop: stop === undefined ? UNLIMITED_UNIT_TIMEOUT : 2 * stop + UNIT_MARGIN,
});

const traitsOfOcfAgent = (metadata: AgentMetadata): AgentTraits => ({
  timeouts: advisedTimeouts(metadata),
  reload: reloadOf(metadata),
  secrets: metadata.parameters.filter((parameter) => parameter.secret).map(({ name }) => name),
  pidFiles: metadata.parameters.flatMap((parameter) =>
    pidFileBy(parameter.name, parameter.default ?? "")
  ),
});

/** Of an init script, or one of Heartbeat's: they have no meta-data. */
export const traitsOfScript = (script: string): AgentTraits => ({
  timeouts: {},
  reload: null,
  pidFiles: PID_FILE_IN.flatMap((form) =>
    [...script.matchAll(form)].flatMap(([, path]) => path ?? [])
  ),
});

/** The comment for chkconfig(8), and what most scripts call the variable. */
const PID_FILE_IN = [
  /^#\s*pidfile:\s*(\/\S+)/gim,
  /^\s*(?:\w+_)?pid_?file=["']?(?:\$\{\w+:?-)?(\/[\w./-]+)["'}\s;]/gim,
];

/**
 * Where a service may note its main process, the likeliest first: as its parameters say, or its agent's defaults,
 * or in /run by its name (Filesystem Hierarchy Standard 3.0, 3.15).
 */
export function pidFilesOf(
  { agent, params }: Pick<ResourceConfig, "agent" | "params">,
  traits: AgentTraits | undefined,
): readonly string[] {
  if (runsInProcess(agent) || agent.class === "systemd") return [];
  const said = Object.entries(params).flatMap(([name, value]) => pidFileBy(name, value));
  const { type } = agent;
  return [
    ...said.length > 0 ? said : traits?.pidFiles ?? [],
    `/run/${type}.pid`,
    `/run/${type}/${type}.pid`,
  ];
}

/** By a parameter such as `pid`, `pidfile` or `named_pidfile`; by PostgreSQL's data directory. */
function pidFileBy(name: string, value: string): readonly string[] {
  if (!value.startsWith("/")) return [];
  if (name === "pgdata") return [`${value}/postmaster.pid`];
  return /^(\w+_)?pid(_?file)?$/.test(name) ? [value] : [];
}

/** Of several monitors the one with the least depth counts. */
function advisedTimeouts(metadata: AgentMetadata): AgentTraits["timeouts"] {
  const timeouts: Partial<Record<TimedAction, Millis>> = {};
  for (const name of TIMED_ACTIONS) {
    const timeout = metadata.actions
      .filter((action) => action.name === name && action.timeout !== null)
      .sort((one, other) => one.depth - other.depth)[0]?.timeout;
    if (timeout) timeouts[name] = timeout;
  }
  return timeouts;
}

/**
 * An agent of OCF 1.1 names the parameters that it can reload. With an older agent that has the
 * action `reload`, these are all parameters that need not be unique, as with Pacemaker.
 */
function reloadOf({ actions, parameters, ocfVersion = "" }: AgentMetadata): Reload | null {
  const knows = (name: string) => actions.some((action) => action.name === name);
  const named = (fit: typeof parameters) => new Set(fit.map(({ name }) => name));
  if (knows("reload-agent")) {
    const reloadable = parameters.filter((parameter) => parameter.reloadable);
    return { action: "reload-agent", parameters: named(reloadable) };
  }
  // Since OCF 1.1, `reload` reloads the service's own configuration and not the parameters.
  if (!knows("reload") || parseFloat(ocfVersion) >= 1.1) return null;
  return {
    action: "reload",
    parameters: named(parameters.filter(({ unique }) => !unique)),
  };
}

/**
 * Whether a reload is enough to turn the definition `old` into `wanted`. hb's own agent leaves what has not
 * changed, whichever parameter has.
 */
export function isReloadable(old: ResourceConfig, wanted: ResourceConfig, agents: Agents): boolean {
  const agent = formatAgentRef(wanted.agent);
  if (formatAgentRef(old.agent) !== agent) return false;
  if (isVirtualIp(wanted.agent)) return true;
  const reload = agents.get(agent)?.reload ?? null;
  if (reload === null) return false;
  const names = new Set([...Object.keys(old.params), ...Object.keys(wanted.params)]);
  return [...names].every((name) =>
    old.params[name] === wanted.params[name] || reload.parameters.has(name)
  );
}

/**
 * The parts of an agent's meta-data that the cluster uses: timeouts, reload support, private
 * parameters.
 */
import {
  ACTIONS_WITH_CONFIGURABLE_TIMEOUT,
  type ActionWithConfigurableTimeout,
  type AgentAction,
  formatAgentRef,
  isInProcessAgent,
  isVirtualIp,
  type Millis,
  type ResourceConfig,
} from "../../../model/mod.ts";
import type { AgentMetadata } from "./metadata.ts";
import type { OcfReloadActionName } from "../operation.ts";

export interface AgentTraits {
  /** The timeouts that the agent's meta-data recommends. */
  readonly timeouts: Readonly<Partial<Record<ActionWithConfigurableTimeout, Millis>>>;
  readonly reload: AgentReloadCapability | null;
  /** The names of the agent's private parameters. Absent if it declares none. */
  readonly secrets?: readonly string[];
  /** The service's default PID files. A resource parameter can override them. */
  readonly pidFiles?: readonly string[];
  /** True if systemd reports this service as started only once the service is ready. */
  readonly signalsReadiness?: boolean;
  /**
   * The reason why the agent's meta-data is unavailable. If it is set, the timeouts are only
   * fallback values.
   */
  readonly problem?: string;
}

/** An agent's support for applying changed parameters without a restart. */
export interface AgentReloadCapability {
  readonly action: OcfReloadActionName;
  /** The parameters that a reload can change. */
  readonly parameters: ReadonlySet<string>;
}

/**
 * The timeouts, reload support and other properties of each agent. The key is the agent's name as
 * `formatAgentRef` formats it.
 */
export type AgentTraitsMap = ReadonlyMap<string, AgentTraits>;

/**
 * Pacemaker's default-action-timeout. It applies if neither cluster.toml nor the agent sets a
 * timeout.
 */
const DEFAULT_TIMEOUT: Millis = 20_000;

/**
 * Returns the timeout of `action`: the value in cluster.toml, else the agent's recommendation, else
 * 20 s.
 */
export function actionTimeoutOf(
  resource: Pick<ResourceConfig, "agent" | "timeouts">,
  action: AgentAction,
  agents: AgentTraitsMap,
): Millis {
  const timed = action === "probe" || action === "announce" ? "monitor" : action;
  return resource.timeouts[timed] ??
    agents.get(formatAgentRef(resource.agent))?.timeouts[timed] ??
    DEFAULT_TIMEOUT;
}

/**
 * The action timeout for an agent whose meta-data is unknown. It is long because a stop that times
 * out counts as failed, which would get a healthy node fenced.
 */
export const AGENT_TIMEOUT_WITHOUT_METADATA: Millis = 300_000;

/**
 * The long timeouts and other defaults that hb assumes for an agent whose meta-data has not been
 * read yet.
 */
export const AGENT_TRAITS_WITHOUT_METADATA: AgentTraits = {
  timeouts: Object.fromEntries(
    ACTIONS_WITH_CONFIGURABLE_TIMEOUT.map((action) => [action, AGENT_TIMEOUT_WITHOUT_METADATA]),
  ),
  reload: null,
};

export const agentTraitsFromMetadata = (metadata: AgentMetadata): AgentTraits =>
  metadata.unitType === undefined ? traitsOfOcfAgent(metadata) : {
    timeouts: unitTimeouts(advisedTimeouts(metadata)),
    reload: null,
    signalsReadiness: ["forking", "notify", "notify-reload", "dbus"].includes(metadata.unitType),
  };

/**
 * The margin that hb adds to a systemd unit's own timeout. It lets systemd time out first, so that
 * systemd can clean up and report the cause.
 */
const UNIT_MARGIN: Millis = 20_000;

/**
 * The timeout that hb uses if a systemd unit's own timeout is `infinity`, or if its unit type has
 * none.
 */
const UNLIMITED_UNIT_TIMEOUT: Millis = 900_000;

/**
 * Derives hb's timeouts from those of a systemd unit. The stop timeout is doubled, because
 * TimeoutStopSec applies to ExecStop and again to SIGTERM. Source: systemd.service(5).
 */
const unitTimeouts = ({ start, stop }: AgentTraits["timeouts"]): AgentTraits["timeouts"] => ({
  start: start === undefined ? UNLIMITED_UNIT_TIMEOUT : start + UNIT_MARGIN,
  stop: stop === undefined ? UNLIMITED_UNIT_TIMEOUT : 2 * stop + UNIT_MARGIN,
});

const traitsOfOcfAgent = (metadata: AgentMetadata): AgentTraits => ({
  timeouts: advisedTimeouts(metadata),
  reload: reloadOf(metadata),
  secrets: metadata.parameters.filter((parameter) => parameter.secret).map(({ name }) => name),
  pidFiles: metadata.parameters.flatMap((parameter) =>
    pidFileFromParameter(parameter.name, parameter.default ?? "")
  ),
});

/**
 * Returns the `AgentTraits` of an init script or a Heartbeat script. Such scripts have no
 * meta-data, so the only available information is the PID file paths in their text.
 */
export const agentTraitsFromInitScript = (script: string): AgentTraits => ({
  timeouts: {},
  reload: null,
  pidFiles: PID_FILE_PATTERNS.flatMap((form) =>
    [...script.matchAll(form).take(MAX_PID_FILES)].flatMap(([, path]) => path ?? [])
  ),
});

/** The limit for each pattern, because every monitor reads all of the files. */
const MAX_PID_FILES = 16;

/**
 * Patterns that find the path of a PID file in a script. They match a chkconfig(8) `# pidfile:`
 * comment, and assignments to variables such as `PIDFILE`.
 */
const PID_FILE_PATTERNS = [
  /^#\s*pidfile:\s*(\/\S+)/gim,
  /^[ \t]*(?:\w+_)?pid_?file=["']?(?:\$\{\w+:?-)?(\/[\w./-]+)["'}\s;]/gim,
];

/**
 * Returns the possible PID files of a service, the most likely first:
 * - the files that the resource's parameters name, or the agent's defaults if they name none;
 * - the conventional paths in /run (Filesystem Hierarchy Standard 3.0, section 3.15).
 */
export function pidFilesOf(
  { agent, params }: Pick<ResourceConfig, "agent" | "params">,
  traits: AgentTraits | undefined,
): readonly string[] {
  if (isInProcessAgent(agent) || agent.class === "systemd") return [];
  const configured = Object.entries(params).flatMap(([name, value]) =>
    pidFileFromParameter(name, value)
  );
  const { type } = agent;
  return [
    ...configured.length > 0 ? configured : traits?.pidFiles ?? [],
    `/run/${type}.pid`,
    `/run/${type}/${type}.pid`,
  ];
}

/**
 * Returns the PID file that a parameter names, such as `pid`, `pidfile`, `named_pidfile` or
 * PostgreSQL's `pgdata`.
 */
function pidFileFromParameter(name: string, value: string): readonly string[] {
  if (!value.startsWith("/")) return [];
  if (name === "pgdata") return [`${value}/postmaster.pid`];
  return /^(\w+_)?pid(_?file)?$/.test(name) ? [value] : [];
}

/**
 * Returns the timeout that the agent's meta-data recommends for each action. If it lists several
 * monitor actions, the one with the lowest OCF `depth` is used.
 */
function advisedTimeouts(metadata: AgentMetadata): AgentTraits["timeouts"] {
  const timeouts: Partial<Record<ActionWithConfigurableTimeout, Millis>> = {};
  for (const name of ACTIONS_WITH_CONFIGURABLE_TIMEOUT) {
    const timeout = metadata.actions
      .filter((action) => action.name === name && action.timeout !== null)
      .sort((one, other) => one.depth - other.depth)[0]?.timeout;
    if (timeout) timeouts[name] = timeout;
  }
  return timeouts;
}

/**
 * Returns the agent's reload action and reloadable parameters, or null if it cannot reload. An OCF
 * 1.1 agent marks its parameters as `reloadable`. For an older agent with a `reload` action, all
 * parameters count as reloadable unless marked `unique`, as in Pacemaker.
 */
function reloadOf(
  { actions, parameters, ocfVersion = "" }: AgentMetadata,
): AgentReloadCapability | null {
  const supports = (name: string) => actions.some((action) => action.name === name);
  const named = (fit: typeof parameters) => new Set(fit.map(({ name }) => name));
  if (supports("reload-agent")) {
    const reloadable = parameters.filter((parameter) => parameter.reloadable);
    return { action: "reload-agent", parameters: named(reloadable) };
  }
  // Since OCF 1.1, the `reload` action only makes the service reread its own configuration. It does
  // not apply changed resource parameters.
  if (!supports("reload") || parseFloat(ocfVersion) >= 1.1) return null;
  return {
    action: "reload",
    parameters: named(parameters.filter(({ unique }) => !unique)),
  };
}

/**
 * Returns true if a reload can change the resource's configuration from `old` to `wanted`, so that
 * no restart is needed. The built-in virtual IP agent can reload every parameter, and leaves
 * unchanged addresses in place.
 */
export function canReloadDefinition(
  old: ResourceConfig,
  wanted: ResourceConfig,
  agents: AgentTraitsMap,
): boolean {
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

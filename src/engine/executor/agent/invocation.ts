/** Builds the command line and the environment with which a resource agent is executed. */
import {
  type AgentAction,
  type AgentRef,
  fullSystemdUnitName,
  isDiskAgent,
  isInProcessAgent,
  type NodeName,
  type ResourceConfig,
} from "../../../model/mod.ts";
import type { ResourceAgentOperation } from "../operation.ts";
import { filesystemScriptOf } from "./filesystem.ts";
import { systemdScriptOf } from "./systemd/scripts.ts";

export interface ResourceAgentCommandAndEnv {
  /** The first program that exists is run. If none exists, the agent is not installed here. */
  readonly programs: readonly [string, ...string[]];
  readonly args: readonly string[];
  /** The complete environment. The agent inherits no variable from the daemon. */
  readonly env: Readonly<Record<string, string>>;
}

/**
 * The host's settings for running agents: their directories, and the values in their environment.
 */
export interface AgentExecutionEnvironment {
  readonly cluster: string;
  readonly node: NodeName;
  /** HA_RSCTMP: the directory for agent state that must not survive a reboot. */
  readonly stateDir: string;
  /** OCF_ROOT, `/usr/lib/ocf`. */
  readonly ocfRoot: string;
  /** The directory of init scripts, `/etc/init.d`. */
  readonly initDir: string;
  /**
   * The directory of Heartbeat's scripts, `/etc/ha.d/resource.d`. A script that is missing there is
   * looked up in `initDir`.
   */
  readonly heartbeatDir: string;
  /**
   * The directory of the Pacemaker-compatible tools that agents call. Null if no daemon runs to
   * serve them.
   */
  readonly tools: string | null;
  /**
   * The daemon's control socket, to which the Pacemaker-compatible tools connect when an agent
   * calls them.
   */
  readonly socket: string | null;
}

/** The read-only actions that describe an agent or validate its parameters. */
export type AgentQueryAction = "meta-data" | "validate-all";

/**
 * Returns the command for an operation. Null if no program runs, because the agent is built in or
 * its class lacks the action.
 */
export function agentInvocationOf(
  operation: ResourceAgentOperation,
  host: AgentExecutionEnvironment,
): ResourceAgentCommandAndEnv | null {
  const { resource, action } = operation;
  const { agent } = resource;
  if (action === "announce" || isInProcessAgent(agent)) return null;
  // Only OCF agents understand notifications.
  if (action === "notify" && agent.class !== "ocf") return null;
  switch (agent.class) {
    case "ocf": {
      const name = action === "reload" ? operation.reloadAs ?? action : ocfAction(action);
      const params = { ...operation.defaultParams, ...resource.params };
      return ocf({ ...resource, params }, agent, name, host, metaOf(operation, name));
    }
    case "lsb":
      return {
        programs: [`${host.initDir}/${agent.type}`],
        args: [scriptAction(action)],
        env: commonEnv(host),
      };
    case "heartbeat":
      return {
        programs: [`${host.heartbeatDir}/${agent.type}`, `${host.initDir}/${agent.type}`],
        args: [...agent.args, scriptAction(action)],
        env: { ...commonEnv(host), OCF_ROOT: host.ocfRoot, HA_RSCTMP: host.stateDir },
      };
    case "systemd":
      return {
        programs: ["/bin/sh"],
        args: ["-c", ...systemdScriptOf(operation, fullSystemdUnitName(agent.type))],
        env: commonEnv(host),
      };
  }
}

/**
 * Returns the command for `meta-data` or `validate-all`. Null if the agent class does not support
 * it. A systemd unit's properties serve as its meta-data.
 */
export function agentQueryInvocationOf(
  resource: ResourceConfig,
  query: AgentQueryAction,
  host: AgentExecutionEnvironment,
): ResourceAgentCommandAndEnv | null {
  const { agent } = resource;
  // `meta-data` runs without parameters. With them, exportfs fails unless its disk is mounted.
  const params = query === "meta-data" ? {} : resource.params;
  if (agent.class === "ocf") return ocf({ ...resource, params }, agent, query, host, {});
  if (agent.class !== "systemd" || query !== "meta-data") return null;
  const properties = "--property=Type,TimeoutStartUSec,TimeoutStopUSec,TimeoutUSec";
  return {
    programs: ["/usr/bin/systemctl", "/bin/systemctl"],
    args: ["show", properties, "--", fullSystemdUnitName(agent.type)],
    env: commonEnv(host),
  };
}

type Called = Exclude<AgentAction, "announce">;

/** OCF agents receive a probe as the action `monitor`. */
const ocfAction = (action: Called): string => action === "probe" ? "monitor" : action;

/** Init scripts and Heartbeat's scripts reject `monitor`, so they receive `status` instead. */
const scriptAction = (action: Called): string =>
  ocfAction(action) === "monitor" ? "status" : action;

/** Returns the `OCF_RESKEY_CRM_meta_*` variables, with Pacemaker's names and time units. */
function metaOf(operation: ResourceAgentOperation, name: string): Readonly<Record<string, string>> {
  const { action, interval, timeout, depth, role } = operation;
  const meta = {
    ...operation.meta,
    name,
    interval: String(action === "monitor" ? interval : 0),
    timeout: String(timeout),
    ...role === null ? {} : {
      role: role === "promoted" ? "Promoted" : "Unpromoted",
      ...role === "promoted" ? { op_target_rc: "8" } : {},
    },
  };
  const entries = Object.entries(meta).map(([key, value]) => [`OCF_RESKEY_CRM_meta_${key}`, value]);
  return { ...depth === 0 ? {} : { [CHECK_LEVEL]: String(depth) }, ...Object.fromEntries(entries) };
}

/**
 * The environment variable that passes a monitor's check depth to the agent. As in Pacemaker, a
 * resource parameter with the same name sets the variable for all actions.
 */
const CHECK_LEVEL = "OCF_CHECK_LEVEL";

/**
 * The feature set of Pacemaker 2.1. Agents use it to decide which tools to call, and with which
 * options.
 */
const FEATURE_SET = "3.16.1";

/**
 * Builds the command and environment of an OCF agent. Sources: OCF resource agent API 1.1,
 * "Environment variables"; Pacemaker for CRM_meta.
 */
function ocf(
  resource: ResourceConfig,
  agent: AgentRef & { class: "ocf" },
  action: string,
  host: AgentExecutionEnvironment,
  more: Readonly<Record<string, string>>,
): ResourceAgentCommandAndEnv {
  const params = Object.entries(resource.params)
    .map(([name, value]) => [name === CHECK_LEVEL ? name : `OCF_RESKEY_${name}`, value] as const);
  return {
    ...isDiskAgent(agent)
      ? { programs: ["/bin/sh"], args: ["-c", ...filesystemScriptOf(action)] }
      : {
        programs: [`${host.ocfRoot}/resource.d/${agent.provider}/${agent.type}`],
        args: [action],
      },
    env: {
      ...commonEnv(host),
      ...toolsEnv(host),
      OCF_ROOT: host.ocfRoot,
      OCF_RA_VERSION_MAJOR: "1",
      OCF_RA_VERSION_MINOR: "1",
      OCF_RESOURCE_INSTANCE: resource.id,
      OCF_RESOURCE_TYPE: agent.type,
      OCF_RESOURCE_PROVIDER: agent.provider,
      OCF_EXIT_REASON_PREFIX: "ocf-exit-reason:",
      OCF_RESKEY_CRM_meta_on_node: host.node,
      OCF_RESKEY_CRM_meta_on_node_uuid: host.node,
      HA_RSCTMP: host.stateDir,
      HA_debug: "0",
      HA_LOGD: "no",
      HA_LOGFACILITY: "none",
      ...Object.fromEntries(params),
      ...more,
    },
  };
}

/**
 * The environment of every agent class: a fixed PATH, an English locale, and the cluster and node
 * names.
 */
const commonEnv = (
  { cluster, node }: AgentExecutionEnvironment,
): Readonly<Record<string, string>> => ({
  PATH,
  LANG: "C.UTF-8",
  HB_CLUSTER: cluster,
  HB_NODE: node,
});

const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * The variables with which an OCF agent finds the Pacemaker-compatible tools, and the tools find
 * the daemon.
 */
const toolsEnv = ({ tools, socket }: AgentExecutionEnvironment): Readonly<Record<string, string>> =>
  tools === null || socket === null ? {} : {
    PATH: `${tools}:${PATH}`,
    HA_SBIN_DIR: tools,
    HB_SOCKET: socket,
    OCF_RESKEY_crm_feature_set: FEATURE_SET,
  };

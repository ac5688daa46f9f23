/** How an agent is called: program, arguments, environment. */
import {
  type AgentAction,
  type AgentRef,
  type NodeName,
  type ResourceConfig,
  runsInProcess,
  wholeUnit,
} from "../../../model/mod.ts";
import type { Operation } from "../operation.ts";
import { systemdScript } from "./systemd_scripts.ts";

export interface Invocation {
  /** The first program that exists is run. If none exists, the agent is not installed here. */
  readonly programs: readonly [string, ...string[]];
  readonly args: readonly string[];
  /** The whole environment: nothing is inherited from the daemon. */
  readonly env: Readonly<Record<string, string>>;
}

/** What agents are told about this host, and where they are found. */
export interface AgentHost {
  readonly cluster: string;
  readonly node: NodeName;
  /** HA_RSCTMP: here agents keep what must not survive a reboot. */
  readonly stateDir: string;
  /** OCF_ROOT, `/usr/lib/ocf`. */
  readonly ocfRoot: string;
  /** `/etc/init.d` */
  readonly initDir: string;
  /** Heartbeat's scripts, `/etc/ha.d/resource.d`. A script that is not there is an init script. */
  readonly heartbeatDir: string;
  /** The folder with Pacemaker's tools for agents; null: no daemon would answer them. */
  readonly tools: string | null;
  /** The control socket of the daemon that answers them. */
  readonly socket: string | null;
}

/** Actions that change nothing: questions about the agent or its parameters. */
export type Inquiry = "meta-data" | "validate-all";

/** Null: no program is run. The agent is built in, or its class has no such action. */
export function invocationOf(operation: Operation, host: AgentHost): Invocation | null {
  const { resource, action } = operation;
  const { agent } = resource;
  if (action === "announce" || runsInProcess(agent)) return null;
  // Only OCF agents understand notifications.
  if (action === "notify" && agent.class !== "ocf") return null;
  switch (agent.class) {
    case "ocf": {
      const name = action === "reload" ? operation.reloadAs ?? action : ocfAction(action);
      return ocf(resource, agent, name, host, metaOf(operation, name));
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
        args: ["-c", systemdScript(operation), wholeUnit(agent.type)],
        env: commonEnv(host),
      };
  }
}

/** Null: the class does not support the inquiry. The meta-data of a unit are its properties. */
export function inquiryOf(
  resource: ResourceConfig,
  inquiry: Inquiry,
  host: AgentHost,
): Invocation | null {
  const { agent } = resource;
  // Meta-data describes the agent. Given parameters, exportfs fails unless its disk is mounted.
  const params = inquiry === "meta-data" ? {} : resource.params;
  if (agent.class === "ocf") return ocf({ ...resource, params }, agent, inquiry, host, {});
  if (agent.class !== "systemd" || inquiry !== "meta-data") return null;
  const properties = "--property=Type,TimeoutStartUSec,TimeoutStopUSec,TimeoutUSec";
  return {
    programs: ["/usr/bin/systemctl", "/bin/systemctl"],
    args: ["show", properties, "--", wholeUnit(agent.type)],
    env: commonEnv(host),
  };
}

type Called = Exclude<AgentAction, "announce">;

/** A probe is a monitor, too. */
const ocfAction = (action: Called): string => action === "probe" ? "monitor" : action;

/** For init scripts and Heartbeat's scripts, which refuse unknown actions. */
const scriptAction = (action: Called): string =>
  ocfAction(action) === "monitor" ? "status" : action;

/** Names and units are Pacemaker's. */
function metaOf(operation: Operation, name: string): Readonly<Record<string, string>> {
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

/** The depth of a monitor. As with Pacemaker a parameter of this name sets it for all actions. */
const CHECK_LEVEL = "OCF_CHECK_LEVEL";

/** The feature set of Pacemaker 2.1. Agents choose by it which of its tools to call, and how. */
const FEATURE_SET = "3.16.1";

/** Sources: OCF resource agent API 1.1, "Environment variables"; Pacemaker for CRM_meta. */
function ocf(
  resource: ResourceConfig,
  agent: AgentRef & { class: "ocf" },
  action: string,
  host: AgentHost,
  more: Readonly<Record<string, string>>,
): Invocation {
  const params = Object.entries(resource.params)
    .map(([name, value]) => [name === CHECK_LEVEL ? name : `OCF_RESKEY_${name}`, value] as const);
  return {
    programs: [`${host.ocfRoot}/resource.d/${agent.provider}/${agent.type}`],
    args: [action],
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

/** Messages in English, and of the daemon's environment no more than the path. */
const commonEnv = ({ cluster, node }: AgentHost): Readonly<Record<string, string>> => ({
  PATH,
  LANG: "C.UTF-8",
  HB_CLUSTER: cluster,
  HB_NODE: node,
});

const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** Where an OCF agent finds Pacemaker's tools, and these find the daemon. */
const toolsEnv = ({ tools, socket }: AgentHost): Readonly<Record<string, string>> =>
  tools === null || socket === null ? {} : {
    PATH: `${tools}:${PATH}`,
    HA_SBIN_DIR: tools,
    HB_SOCKET: socket,
    OCF_RESKEY_crm_feature_set: FEATURE_SET,
  };

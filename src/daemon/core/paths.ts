/**
 * The daemon's directories and sockets. Each path comes from a command-line option if there is one,
 * then from systemd's environment variables, and then from the defaults.
 */
import type { AgentExecutionEnvironment } from "../../engine/executor/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import type { FenceAgentPathsAndNames } from "../fence/call.ts";
import { statOrNull } from "../../host/file/stat.ts";

export interface DaemonOptions {
  /** The path of cluster.toml. */
  readonly config: string;
  /** hb's version, as shown in the status. */
  readonly version: string;
  /** This node's name. The default is the host name. */
  readonly node?: string;
  /** True if the `node` field was taken from the host name, rather than from --node. */
  readonly isNamedByHost?: true;
  /** The state directory. */
  readonly state?: string;
  /** The control socket. */
  readonly socket?: string;
  /**
   * If set, the daemon does nothing but stop the resources that a previous daemon left running.
   * - `handover`: it joins the cluster and then leaves cleanly.
   * - `local`: it does not contact other nodes.
   */
  readonly cleanup?: "handover" | "local";
}

export interface DaemonPaths {
  readonly state: string;
  readonly socket: string;
  /**
   * The runtime directory, which contains the control socket. Its files survive a daemon restart,
   * but not a reboot.
   */
  readonly runtime: string;
  /** The directory with copies of the daemon's saved state. A clean shutdown removes it. */
  readonly copies: string;
  /**
   * The directory for the resource agents' temporary files (HA_RSCTMP). These files must not
   * survive a reboot.
   */
  readonly agents: string;
  /**
   * The directory with hb's implementations of Pacemaker's commands. It comes first on the agents'
   * PATH.
   */
  readonly tools: string;
}

/** The file in the runtime directory that holds the node's name; see `node_name.ts`. */
export const NODE_NAME_FILE = "node-name";

export function daemonPathsOf(options: DaemonOptions): DaemonPaths {
  const socket = options.socket ?? (Deno.env.get("HB_SOCKET") ||
    `${systemdDirectory("RUNTIME_DIRECTORY") ?? "/run/hb"}/hb.sock`);
  return {
    state: options.state ?? systemdDirectory("STATE_DIRECTORY") ?? "/var/lib/hb",
    socket,
    runtime: directoryOf(socket),
    copies: `${directoryOf(socket)}/kept`,
    agents: `${directoryOf(socket)}/agents`,
    tools: `${directoryOf(socket)}/bin`,
  };
}

/**
 * True if resources may still be running: a daemon has started in this boot and has not shut down
 * cleanly.
 */
export const mayHostStillRunResources = ({ copies }: DaemonPaths): boolean =>
  statOrNull(copies) !== null;

const directoryOf = (path: string): string => absolutePath(path).replace(/\/[^/]*$/, "");

/** Makes a path absolute, because agents run with / as their working directory. */
export const absolutePath = (path: string): string =>
  path.startsWith("/") ? path : `${Deno.cwd()}/${path}`;

/** Returns the first directory in one of systemd's colon-separated variables. */
const systemdDirectory = (variable: string): string | undefined =>
  Deno.env.get(variable)?.split(":")[0] || undefined;

/**
 * Builds the settings that resource agents need on this host: their directories and the daemon's
 * socket. `paths` is null if agents run without a daemon.
 */
export const buildAgentExecutionEnvironment = (
  cluster: string,
  node: NodeName,
  paths: DaemonPaths | null,
): AgentExecutionEnvironment => ({
  cluster,
  node,
  stateDir: paths?.agents ?? "/run/resource-agents",
  ocfRoot: "/usr/lib/ocf",
  initDir: "/etc/init.d",
  heartbeatDir: "/etc/ha.d/resource.d",
  tools: paths?.tools ?? null,
  socket: paths === null ? null : absolutePath(paths.socket),
});

/** Describes where this host's fence agents are installed. */
export const buildFenceAgentPathsAndNames = (
  cluster: string,
  node: NodeName,
): FenceAgentPathsAndNames => ({
  cluster,
  node,
  path: ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"],
  plugins: ["/usr/lib/stonith/plugins/external", "/usr/lib64/stonith/plugins/external"],
  pluginScripts: "/usr/share/cluster-glue",
});

/** Locates resource agents on this host, and explains why a missing one cannot run. */
import { type AgentRef, fullSystemdUnitName, isBuiltIn, isDiskAgent } from "../../model/mod.ts";

/** The directories in which systemd searches for unit files, in the order of systemd.unit(5). */
const UNIT_FOLDERS = ["/etc/systemd/system", "/run/systemd/system", "/usr/lib/systemd/system"];

/**
 * Further directories for systemd unit files: old distributions use /lib, and generators write to
 * /run.
 */
const MORE_UNIT_FOLDERS = [
  "/lib/systemd/system",
  "/run/systemd/generator",
  "/run/systemd/generator.late",
];

/** Functions that look up files and commands on the local host. */
export interface HostFileLookup {
  readonly fileExists: (path: string) => boolean;
  /** Returns a command's location on the PATH, or null if it is not found. */
  readonly commandPath: (name: string) => string | null;
  /** Resolves the symbolic links in a path, also if their target is missing. */
  readonly followLinks?: (path: string) => string;
}

/** Returns the reason why an agent cannot run on this host, or null if it can. */
export function explainMissingAgent(
  agent: AgentRef,
  { fileExists, commandPath }: HostFileLookup,
): string | null {
  if (agent.class === "systemd" && commandPath("systemctl") === null) {
    return "systemctl is not installed";
  }
  const paths = pathsOf(agent);
  return paths.length === 0 || paths.some(fileExists)
    ? null
    : `cannot find ${paths.slice(0, 2).join(" or ")}; install it, or correct the name`;
}

/** Returns the path of the agent's script or systemd unit file, or null if there is none. */
export const agentPath = (agent: AgentRef, { fileExists }: HostFileLookup): string | null =>
  pathsOf(agent).find(fileExists) ?? null;

function pathsOf(agent: AgentRef): readonly string[] {
  if (isBuiltIn(agent) || isDiskAgent(agent)) return [];
  switch (agent.class) {
    case "hb":
      return [];
    case "ocf":
      return [`/usr/lib/ocf/resource.d/${agent.provider}/${agent.type}`];
    case "lsb":
      return [`/etc/init.d/${agent.type}`];
    case "heartbeat":
      return ["/etc/ha.d/resource.d", "/etc/init.d"].map((folder) => `${folder}/${agent.type}`);
    case "systemd":
      return [...UNIT_FOLDERS, ...MORE_UNIT_FOLDERS].map((folder) =>
        `${folder}/${unitFile(agent)}`
      );
  }
}

/**
 * Returns a unit's file name: `nginx` gives `nginx.service`, and the instance `getty@tty1` gives
 * its template, `getty@.service`.
 */
function unitFile({ type }: { readonly type: string }): string {
  return fullSystemdUnitName(type).replace(/@.+(?=\.)/, "@");
}

/** Where the scripts of resource agents are looked for, and what to say when none is there. */
import { type AgentRef, isBuiltIn, wholeUnit } from "../../model/mod.ts";

/** Sources: systemd.unit(5), in its order. */
const UNIT_FOLDERS = ["/etc/systemd/system", "/run/systemd/system", "/usr/lib/systemd/system"];

/** Old distributions have their units below /lib. */
const MORE_UNIT_FOLDERS = ["/lib/systemd/system", "/run/systemd/generator.late"];

/** The facts about the host that are needed here. */
export interface Installed {
  readonly fileExists: (path: string) => boolean;
  /** Where a command is found on the PATH; null: nowhere. */
  readonly commandPath: (name: string) => string | null;
}

/** Why an agent cannot run on this host; null: it can. */
export function explainAgent(
  agent: AgentRef,
  { fileExists, commandPath }: Installed,
): string | null {
  if (agent.class === "systemd" && commandPath("systemctl") === null) {
    return "systemctl is not installed";
  }
  const paths = pathsOf(agent);
  return paths.length === 0 || paths.some(fileExists)
    ? null
    : `cannot find ${paths.slice(0, 2).join(" or ")}; install it, or correct the name`;
}

/** The agent's script or systemd unit; null: there is none. */
export const agentPath = (agent: AgentRef, { fileExists }: Installed): string | null =>
  pathsOf(agent).find(fileExists) ?? null;

function pathsOf(agent: AgentRef): readonly string[] {
  if (isBuiltIn(agent)) return [];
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

/** `nginx` is nginx.service; an instance, `getty@tty1`, is made from its template. */
function unitFile({ type }: { readonly type: string }): string {
  return wholeUnit(type).replace(/@.+(?=\.)/, "@");
}

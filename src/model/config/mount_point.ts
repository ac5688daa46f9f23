/** Locates the files that a file system resource provides. */
import type { ResourceConfig } from "./resource_config.ts";

/**
 * Returns the path that a file system resource provides, if it is known. A systemd mount unit is
 * named after its mount point; see systemd.mount(5).
 */
export function mountPointOf({ agent, params }: ResourceConfig): string | undefined {
  if (agent.class === "heartbeat") return agent.args[1];
  if (agent.class !== "systemd") return params["directory"] ?? params["link"];
  return `/${agent.type.replace(/\.\w+$/, "")}`.replaceAll("-", "/")
    .replaceAll(/\\x([0-9a-f]{2})/g, (_, code) => String.fromCharCode(parseInt(code, 16)));
}

/** The keys that `known_service = true` takes from the table of known services. */
import { knownServiceOf } from "../known_services.ts";
import type { AgentRef } from "./agent_ref.ts";
import type { ResourceConfig } from "./resource_config.ts";

/** A database may stall under load, so its check waits longer than that of a web server. */
export const CLIENT_TIMERS = { interval: 2000, timeout: 5000, rise: 1, fall: 3 } as const;

export function knownDefaultsOf(agent: AgentRef): Pick<ResourceConfig, "check" | "preflight"> {
  // An instance of a template unit may have any files and ports.
  const isUsual = agent.class === "systemd" && !agent.type.includes("@");
  const { preflight, client } = isUsual && knownServiceOf(agent.type) || {};
  const user = client?.user;
  return {
    ...preflight && { preflight },
    ...client &&
      { check: { command: client.usual(agent.type), ...user && { user }, ...CLIENT_TIMERS } },
  };
}

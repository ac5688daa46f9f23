/**
 * Finds systemd units whose stop waits for their clients, as RHEL's httpd.service does. Such a service
 * has closed its port already, so one slow download makes a move an outage until the unit's timeout.
 */
import { parseTimespan, parseUnitProperties } from "../../engine/executor/mod.ts";
import type { ParsedConfig, Problem } from "../../config/mod.ts";
import {
  type ClusterConfig,
  formatMillis,
  fullSystemdUnitName,
  type Millis,
  type NodeName,
  type ResourceConfig,
  singleInstanceResources,
} from "../../model/mod.ts";

/** The signals for a graceful stop of nginx, HAProxy and httpd, as systemctl prints them. */
const GRACEFUL_SIGNALS: ReadonlyMap<string, string> = new Map([
  ["3", "SIGQUIT"],
  ["10", "SIGUSR1"],
  ["28", "SIGWINCH"],
]);

/** The packaged nginx units wait for 5 s. */
const ACCEPTABLE_WAIT: Millis = 10_000;

const PROPERTIES = "--property=KillSignal,TimeoutStopUSec,ExecStop";

export interface SlowStop {
  readonly resource: ResourceConfig;
  readonly unit: string;
  /** A clause that describes the wait. */
  readonly wait: string;
}

/** @param run returns the output of a command on the node. */
export async function findSlowStops(
  config: ClusterConfig,
  node: NodeName,
  run: (argv: readonly [string, ...string[]]) => Promise<string>,
): Promise<readonly SlowStop[]> {
  const moving = singleInstanceResources(config, node);
  const found: SlowStop[] = [];
  for (const resource of config.resources) {
    const { id, agent, overlap } = resource;
    if (agent.class !== "systemd" || overlap || !moving.has(id)) continue;
    const unit = fullSystemdUnitName(agent.type);
    const properties = parseUnitProperties(
      await run(["systemctl", "show", PROPERTIES, "--", unit]),
    );
    const signal = GRACEFUL_SIGNALS.get(properties.get("KillSignal") ?? "");
    const timeout = parseTimespan(properties.get("TimeoutStopUSec") ?? "");
    // With ExecStop, the signal reaches only the processes that remain.
    if (signal === undefined || properties.get("ExecStop")) continue;
    if (timeout !== null && timeout <= ACCEPTABLE_WAIT) continue;
    const limit = timeout === null ? "indefinitely" : `up to ${formatMillis(timeout)}`;
    found.push({ resource, unit, wait: `waits ${limit} for open connections (${signal})` });
  }
  return found;
}

export function slowStopWarning(
  { resource, unit, wait }: SlowStop,
  { config, locate }: ParsedConfig,
  file: string,
): Problem {
  const message = `Slow stop: ${unit} ${wait} and refuses new clients meanwhile, so a move can ` +
    `cause an outage. Set KillSignal=SIGTERM or TimeoutStopSec=5 with systemctl edit ${unit}, ` +
    "or set overlap = true if the service may run on two nodes";
  const position = locate(["resource", config?.resources.indexOf(resource) ?? 0, "agent"]);
  return { severity: "warning", file, ...position, message };
}

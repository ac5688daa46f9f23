/**
 * Finds systemd units that wait for their clients to finish when they stop, such as RHEL's
 * httpd.service. Such a service accepts no new clients while it waits. During a move, one slow
 * download can therefore cause an outage until the unit's stop timeout expires.
 */
import { parseSystemdTimespan, parseSystemdUnitProperties } from "../../engine/executor/mod.ts";
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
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

/** A stop timeout up to this length causes no warning. The nginx units of distributions use 5 s. */
const ACCEPTABLE_WAIT: Millis = 10_000;

const PROPERTIES = "--property=KillSignal,TimeoutStopUSec,ExecStop";

export interface SlowStoppingService {
  readonly resource: ResourceConfig;
  readonly unit: string;
  /**
   * The stop delay as text for a message, e.g. "waits indefinitely for open connections
   * (SIGWINCH)".
   */
  readonly wait: string;
}

/**
 * Finds the systemd resources on `node` whose stop can wait a long time for open connections.
 * @param run runs a command on the node and returns its output.
 */
export async function findSlowStoppingServices(
  config: ClusterConfig,
  node: NodeName,
  run: (argv: readonly [string, ...string[]]) => Promise<string>,
): Promise<readonly SlowStoppingService[]> {
  const moving = singleInstanceResources(config, node);
  const found: SlowStoppingService[] = [];
  for (const resource of config.resources) {
    const { id, agent, overlap } = resource;
    if (agent.class !== "systemd" || overlap || !moving.has(id)) continue;
    const unit = fullSystemdUnitName(agent.type);
    const properties = parseSystemdUnitProperties(
      await run(["systemctl", "show", PROPERTIES, "--", unit]),
    );
    const signal = GRACEFUL_SIGNALS.get(properties.get("KillSignal") ?? "");
    const timeout = parseSystemdTimespan(properties.get("TimeoutStopUSec") ?? "");
    // Skip a unit that has ExecStop, because its KillSignal reaches only the processes that survive
    // that command.
    if (signal === undefined || properties.get("ExecStop")) continue;
    if (timeout !== null && timeout <= ACCEPTABLE_WAIT) continue;
    const limit = timeout === null ? "indefinitely" : `up to ${formatMillis(timeout)}`;
    found.push({ resource, unit, wait: `waits ${limit} for open connections (${signal})` });
  }
  return found;
}

export function warningForSlowStoppingService(
  { resource, unit, wait }: SlowStoppingService,
  { config, locate }: ConfigParseResult,
  file: string,
): ConfigProblem {
  const message = `Slow stop: ${unit} ${wait} and refuses new clients meanwhile, so a move can ` +
    `cause an outage. Set KillSignal=SIGTERM or TimeoutStopSec=5 with systemctl edit ${unit}, ` +
    "or set overlap = true if the service may run on two nodes";
  const position = locate(["resource", config?.resources.indexOf(resource) ?? 0, "agent"]);
  return { severity: "warning", file, ...position, message };
}

/**
 * Parses the result of querying a resource agent for its meta-data. The daemon and `hb check` both
 * use this module.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { type AgentRef, formatMillis, type Millis } from "../../../model/mod.ts";
import { type AgentActionMetadata, type AgentMetadata, parseAgentMetadataXml } from "./metadata.ts";
import type { RawAgentRunResult } from "../operation.ts";
import { parseSystemdUnitProperties } from "./output.ts";

/** The timeout of one query for an agent's meta-data. */
export const METADATA_QUERY_TIMEOUT: Millis = 30_000;

export const agentProvidesMetadata = (agent: AgentRef): boolean =>
  agent.class === "ocf" || agent.class === "systemd";

export function parseMetadataQueryOutcome(
  agent: AgentRef,
  outcome: RawAgentRunResult,
): Result<AgentMetadata, string> {
  if (outcome.kind === "notSpawned") return refuse(outcome.why);
  const query = agent.class === "systemd" ? "systemctl show" : "meta-data";
  if (outcome.kind === "timedOut") {
    return refuse(`${query} timed out after ${formatMillis(METADATA_QUERY_TIMEOUT)}`);
  }
  if (outcome.status !== 0) return refuse(`${query} exited with status ${outcome.status}`);
  return agent.class === "systemd"
    ? ok(unitMetadata(agent.type, outcome.output))
    : parseAgentMetadataXml(outcome.output);
}

/**
 * Builds agent meta-data from a systemd unit's properties. Mount, swap and socket units have only
 * `TimeoutUSec`, which is used for both start and stop.
 */
function unitMetadata(name: string, output: string): AgentMetadata {
  const properties = parseSystemdUnitProperties(output);
  const action = (name: string, property: string): AgentActionMetadata => ({
    name,
    timeout: parseSystemdTimespan(properties.get(property) ?? properties.get("TimeoutUSec") ?? ""),
    interval: null,
    depth: 0,
    automatic: false,
  });
  return {
    name,
    version: "",
    shortdesc: "",
    longdesc: "",
    parameters: [],
    actions: [action("start", "TimeoutStartUSec"), action("stop", "TimeoutStopUSec")],
    unitType: properties.get("Type") ?? "",
  };
}

const DAY: Millis = 86_400_000;

/** The units of a systemd time span, in milliseconds. Source: systemd.time(7). */
const TIME_UNITS: ReadonlyMap<string, Millis> = new Map(Object.entries(
  { ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: DAY, w: 7 * DAY, month: 30 * DAY, y: 365 * DAY },
));

/**
 * Parses a systemd time span such as `1min 30s`. The result is capped at a week, because timers
 * overflow after 24 days. Returns null for `infinity`.
 */
export function parseSystemdTimespan(text: string): Millis | null {
  const total = [...text.matchAll(/(?<![\d.])([\d.]+)([a-z]+)/g)]
    .reduce((sum, [, count, unit = ""]) => sum + Number(count) * (TIME_UNITS.get(unit) ?? 0), 0);
  return total > 0 ? Math.min(Math.ceil(total), 7 * DAY) : null;
}

/**
 * Reads whether guarded resources really run on this node, while an administrator controls them.
 *
 * Maintenance pauses the monitors, and a probe would make hb restart a service that was stopped on
 * purpose. So this result is reported beside the resource's state, and only the permits depend on it.
 */
import {
  type AgentExecutionEnvironment,
  createOneOffOperation,
  interpretAgentOutcome,
} from "../../../engine/executor/mod.ts";
import type { ClusterConfig, LiveState, Millis, ResourceId } from "../../../model/mod.ts";
import { runAgentOperation } from "../run_agent.ts";
import type { ShowUnits, UnitProperties } from "../show_units.ts";
import type { GuardedResource } from "./guarded_resources.ts";
import type { GuardedUnit } from "./guarded_units.ts";

/**
 * A resource runs while any unit runs that its permit would start, such as the mount of its disk.
 * @param probe asks an init script, which can run without its unit.
 */
export async function readLiveStates(
  resources: readonly GuardedResource[],
  guarded: readonly GuardedUnit[],
  show: ShowUnits,
  probe: (id: ResourceId) => Promise<LiveState>,
): Promise<ReadonlyMap<ResourceId, LiveState>> {
  // A disk in doubt may be each node's own, and fsck's unit stays active after the unmount.
  const telling = guarded.filter(({ name, isInDoubt }) =>
    !isInDoubt && !name.startsWith("systemd-fsck@")
  );
  const unitsOf = ({ id, unit }: GuardedResource): readonly string[] => [
    unit,
    ...telling.flatMap(({ name, starters }) => starters.some((one) => one.id === id) ? name : []),
  ];
  const shown = await show([...new Set(resources.flatMap(unitsOf))], ["ActiveState", "Job"]);
  const states = new Map<ResourceId, LiveState>();
  for (const resource of resources) {
    const found = unitsOf(resource).map((name) => shown.ok ? shown.value.get(name) : undefined)
      .map(stateOf);
    if (resource.isScript) found.push(await probe(resource.id));
    const state = (["running", "unknown"] as const).find((one) => found.includes(one));
    states.set(resource.id, state ?? "stopped");
  }
  return states;
}

/** A unit with a job may be in the middle of a restart. */
function stateOf(unit: UnitProperties | undefined): LiveState {
  const state = unit?.get("ActiveState");
  if (state === undefined) return "unknown";
  if (state !== "inactive" && state !== "failed") return "running";
  return /^[1-9]/.test(unit?.get("Job") ?? "") ? "unknown" : "stopped";
}

const PROBE_TIMEOUT: Millis = 10_000;

export async function probeLiveState(
  config: ClusterConfig,
  id: ResourceId,
  host: AgentExecutionEnvironment,
): Promise<LiveState> {
  const resource = config.resources.find((one) => one.id === id);
  if (resource === undefined) return "unknown";
  const operation = createOneOffOperation(resource, "probe", PROBE_TIMEOUT);
  const outcome = await runAgentOperation(operation, host);
  const { verdict } = interpretAgentOutcome(resource.agent, "probe", outcome);
  return verdict === "running" || verdict === "stopped" ? verdict : "unknown";
}

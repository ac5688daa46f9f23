/** Applies hypothetical events to a running cluster's state, as in `hb simulate --node-down n1`. */
import {
  type ClusterNodeState,
  type FinishedOperationReport,
  INFINITY,
  isFencingEnabled,
  type MonitorConfig,
  onFailOf,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  resourcesWithoutFailover,
} from "../../../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { instancesNeedingProof } from "../input/configured_input.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export type SimulatedEvent =
  | { readonly kind: "down" | "up" | "standby"; readonly node: string }
  | { readonly kind: "failed"; readonly resource: string; readonly node: string };

export const withSimulatedEvents = (
  input: ScheduleInput,
  changes: readonly SimulatedEvent[],
): ScheduleInput => changes.reduce(withSimulatedEvent, input);

function withSimulatedEvent(
  input: ScheduleInput,
  change: SimulatedEvent,
): ScheduleInput {
  const nodes = input.nodes.map((node) =>
    node.name === change.node ? changed(node, change, input) : node
  );
  const isLost = change.kind === "down" && input.coordinator === change.node;
  return { ...input, nodes, coordinator: isLost ? null : input.coordinator };
}

function changed(
  node: ClusterNodeState,
  change: SimulatedEvent,
  input: ScheduleInput,
): ClusterNodeState {
  if (node.standing === "witness") return node;
  switch (change.kind) {
    case "down":
      return lost(node, input);
    case "up": {
      const resources = node.standing === "offline" ? {} : node.resources;
      return { ...node, standing: "online", unclean: null, resources, departure: undefined };
    }
    case "standby":
      return { ...node, standing: "standby" };
    case "failed": {
      const id = change.resource as ResourceId;
      const report = node.resources?.[id];
      if (report === undefined) return node;
      const config = input.config.resources.find((one) =>
        one.id === resourceIdWithoutInstanceNumber(id)
      );
      const resources = { ...node.resources, [id]: failed(report, config, input.now) };
      return { ...node, resources };
    }
  }
}

/**
 * Returns the node's state after a simulated crash. The node is unclean if fencing is enabled.
 * Otherwise it is offline, unless a takeover would wait for an administrator.
 */
function lost(node: ClusterNodeState, { config }: ScheduleInput): ClusterNodeState {
  if (node.standing === "offline" || node.standing === "unclean") return node;
  if (isFencingEnabled(config.fencing)) {
    return { ...node, standing: "unclean", unclean: { kind: "silent" } };
  }
  const offline = { ...node, standing: "offline", resources: {} } as const;
  if (resourcesWithoutFailover(config).length === 0) return offline;
  const departure = { evidence: "assumed", except: instancesNeedingProof(config) } as const;
  return { ...offline, standing: "silent", departure };
}

/**
 * Returns the resource's report as it would be after a failed monitor. With `on_fail = "ignore"`,
 * the fail count does not increase.
 */
function failed(
  report: ResourceReport,
  config: ResourceConfig | undefined,
  now: number,
): ResourceReport {
  const monitor = config?.monitors.find((one) =>
    one.enabled !== false && (one.role === "promoted") === report.promoted
  );
  const lastFailure = failureOf(monitor, now);
  const ignored = onFailOf(config, lastFailure) === "ignore";
  return {
    ...report,
    state: "failed",
    failcount: Math.min(INFINITY, report.failcount + (ignored ? 0 : 1)),
    lastFailure,
  };
}

const failureOf = (monitor: MonitorConfig | undefined, now: number): FinishedOperationReport => ({
  action: "monitor",
  interval: monitor?.interval ?? 0,
  role: monitor?.role ?? null,
  status: 1,
  meaning: "error",
  reason: "supposed",
  wall: now * 1000,
  took: 0,
});

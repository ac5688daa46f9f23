/** Builds the agent operations for this node's resources, and gives each operation a unique id. */
import { formatAgentRef, type HealthCheck, type MonitorConfig } from "../../model/mod.ts";
import { actionTimeoutOf, pidFilesOf } from "./agent/agent_traits.ts";
import { NFS_SCOPE_PARAM } from "./agent/nfs_scope.ts";
import { cloneMetaVariables } from "./clone_traits.ts";
import type { ResourceExecutorConfig } from "./executor_rules.ts";
import { roleExpectedByMonitor } from "./monitoring/monitors.ts";
import {
  createOneOffOperation,
  type ResourceAgentOperation,
  type RestartDetection,
} from "./operation.ts";
import type { RequestedResourceAction } from "./requested_action.ts";
import { type ExecutorResourceState, resourceConfigForAction } from "./resource_record.ts";

const PROBE: MonitorConfig = { interval: 0, depth: 0, role: null };

export class AgentOperationFactory {
  #lastId = 0;

  constructor(private readonly rules: () => ResourceExecutorConfig) {}

  /**
   * Builds the agent operation for a requested action. Call this before updating `record` for the
   * action. The operation depends on the resource's previous configuration and health check status.
   */
  action(
    record: ExecutorResourceState,
    { action, meta, isLocal, purpose }: RequestedResourceAction,
  ): ResourceAgentOperation {
    const mayBeFrozen = (action === "stop" || action === "demote") &&
      record.config?.check !== undefined &&
      (record.state === "failed" || record.verdict.status?.state !== "passing");
    const scope = action === "start" ? this.rules().nfsScopes?.get(record.id) : undefined;
    return this.#build(record, {
      action,
      resource: resourceConfigForAction(record, action),
      ...action === "reload" ? { before: resourceConfigForAction(record, "monitor") } : {},
      ...mayBeFrozen ? { resumesService: true } : {},
      ...scope === undefined ? {} : { defaultParams: { [NFS_SCOPE_PARAM]: scope } },
      ...isLocal && { isLocal },
      ...purpose && { purpose },
      ...{ depth: 0, interval: 0, role: null, meta },
    });
  }

  probe(record: ExecutorResourceState): ResourceAgentOperation {
    return this.#query(record, "probe", PROBE);
  }

  monitor(record: ExecutorResourceState, monitor: MonitorConfig): ResourceAgentOperation {
    return this.#query(record, "monitor", monitor);
  }

  checkAttempt(
    record: ExecutorResourceState,
    check: HealthCheck,
    detectsRestart: RestartDetection | null,
  ): ResourceAgentOperation {
    return {
      ...createOneOffOperation(
        resourceConfigForAction(record, "monitor"),
        "monitor",
        check.timeout,
      ),
      id: this.#lastId += 1,
      attempt: {
        check,
        virtualIps: this.rules().virtualIps ?? new Set(),
        ...detectsRestart && { detectsRestart },
      },
    };
  }

  #query(
    record: ExecutorResourceState,
    action: "probe" | "monitor",
    monitor: MonitorConfig,
  ): ResourceAgentOperation {
    const { depth, interval, timeout } = monitor;
    const resource = resourceConfigForAction(record, action);
    const role = action === "monitor" ? roleExpectedByMonitor(record) : null;
    return this.#build(record, { action, resource, depth, interval, role, meta: {} }, timeout);
  }

  #build(
    record: ExecutorResourceState,
    base: Omit<ResourceAgentOperation, "id" | "timeout">,
    timeout = actionTimeoutOf(base.resource, base.action, this.rules().agents),
  ): ResourceAgentOperation {
    const cloneMeta = record.clone === null ? {} : cloneMetaVariables(record.id, record.clone);
    const traits = this.rules().agents.get(formatAgentRef(base.resource.agent));
    const reload = base.action === "reload" ? traits?.reload ?? null : null;
    return {
      ...base,
      ...reload === null ? {} : { reloadAs: reload.action },
      id: this.#lastId += 1,
      meta: { ...cloneMeta, ...record.meta, ...base.meta },
      secrets: traits?.secrets ?? [],
      signalsReadiness: traits?.signalsReadiness ?? false,
      pidFiles: pidFilesOf(base.resource, traits),
      timeout,
    };
  }
}

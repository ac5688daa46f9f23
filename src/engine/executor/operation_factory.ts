/** Builds and numbers the operations of the resources on this node. */
import { formatAgentRef, type HealthCheck, type MonitorConfig } from "../../model/mod.ts";
import { pidFilesOf, timeoutOf } from "./agent/agent_traits.ts";
import { metaOfClone } from "./clone_traits.ts";
import type { ExecutorRules } from "./executor_rules.ts";
import { roleOf } from "./monitoring/monitors.ts";
import { type Operation, trial } from "./operation.ts";
import type { RequestedAction } from "./requested_action.ts";
import { definitionOf, type ResourceRecord } from "./resource_record.ts";

const PROBE: MonitorConfig = { interval: 0, depth: 0, role: null };

export class OperationFactory {
  #lastId = 0;

  constructor(private readonly rules: () => ExecutorRules) {}

  /** Must be called before the action replaces the record's definition or resets its check. */
  action(record: ResourceRecord, { action, meta, isLocal }: RequestedAction): Operation {
    const mayBeFrozen = (action === "stop" || action === "demote") &&
      record.config?.check !== undefined &&
      (record.state === "failed" || record.check?.state !== "passing");
    return this.#build(record, {
      action,
      resource: definitionOf(record, action),
      ...action === "reload" ? { before: definitionOf(record, "monitor") } : {},
      ...mayBeFrozen ? { resumesService: true } : {},
      ...isLocal && { isLocal },
      ...{ depth: 0, interval: 0, role: null, meta },
    });
  }

  probe(record: ResourceRecord): Operation {
    return this.#query(record, "probe", PROBE);
  }

  monitor(record: ResourceRecord, monitor: MonitorConfig): Operation {
    return this.#query(record, "monitor", monitor);
  }

  checkAttempt(record: ResourceRecord, check: HealthCheck): Operation {
    return {
      ...trial(definitionOf(record, "monitor"), "monitor", check.timeout),
      id: this.#lastId += 1,
      attempt: { check, virtualIps: this.rules().virtualIps ?? new Set() },
    };
  }

  #query(record: ResourceRecord, action: "probe" | "monitor", monitor: MonitorConfig): Operation {
    const { depth, interval, timeout } = monitor;
    const resource = definitionOf(record, action);
    const role = action === "monitor" ? roleOf(record) : null;
    return this.#build(record, { action, resource, depth, interval, role, meta: {} }, timeout);
  }

  #build(
    record: ResourceRecord,
    base: Omit<Operation, "id" | "timeout">,
    timeout = timeoutOf(base.resource, base.action, this.rules().agents),
  ): Operation {
    const cloneMeta = record.clone === null ? {} : metaOfClone(record.id, record.clone);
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

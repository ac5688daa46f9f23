/** Finds the `on_fail` policy of a failure. The nodes and the DC share this lookup. */
import type { ResourceConfig } from "../config/resource_config.ts";
import type { OnFail } from "../config/resource_options.ts";
import type { OperationFailCountRecord } from "./report.ts";

export type FailedOperation = Pick<OperationFailCountRecord, "action" | "interval" | "role">;

/** The policy of a failed operation. For a stop, "restart" means the default: fence, or block. */
export function onFailOf(
  config: ResourceConfig | null | undefined,
  { action, interval, role }: FailedOperation,
): OnFail {
  // A probe also fails on a node that has never run the resource.
  if (!config || action === "probe" || action === "announce") return "restart";
  const { monitors, onFail } = config;
  if (action === "monitor") {
    const monitor = monitors.find((one) =>
      one.interval === interval && (one.role === "promoted") === (role === "promoted")
    );
    return monitor?.onFail ?? onFail.monitor ?? "restart";
  }
  if (action !== "demote") return onFail[action] ?? "restart";
  // A demotion inherits from the primary's monitor, unless that would leave a second primary.
  const inherited = monitors.find((one) => one.role === "promoted")?.onFail ?? "restart";
  return onFail.demote ?? (isLastingPolicy(inherited) ? inherited : "restart");
}

/** The policies that still apply after the resource has stopped, the strictest first. */
const LASTING = ["block", "fence", "stop", "standby"] as const satisfies readonly OnFail[];
export type LastingPolicy = typeof LASTING[number];

export const isLastingPolicy = (policy: OnFail): boolean => LASTING.some((one) => one === policy);

/** The strictest policy among a resource's unresolved failures on one node, or null. */
export function lastingPolicyOf(
  config: ResourceConfig | null | undefined,
  failures: readonly OperationFailCountRecord[],
): LastingPolicy | null {
  if (failures.length === 0) return null;
  const policies = failures.filter((one) => one.unresolved).map((one) => onFailOf(config, one));
  return LASTING.find((one) => policies.includes(one)) ?? null;
}

/** Builds a health check from its parsed table, and fills in the default interval and timeout. */
import type { HealthCheck, MonitorConfig } from "../../model/mod.ts";
import { HEALTH_CHECK_SCHEMA, type ParsedHealthCheckTable } from "../schema/check_schema.ts";
import { DEFAULT_MONITOR_INTERVAL } from "../schema/resource_schema.ts";
import { toConfigFieldsOmittingUnset, type WithoutInvalidValues } from "./accepted.ts";

export function buildHealthCheck(
  draft: WithoutInvalidValues<ParsedHealthCheckTable>,
  monitors: readonly MonitorConfig[],
): HealthCheck {
  const interval = draft.interval ?? monitors[0]?.interval ?? DEFAULT_MONITOR_INTERVAL;
  const headers = Object.keys(draft.headers ?? {}).length === 0 ? null : draft.headers;
  const insecure = draft.insecure || null;
  return {
    ...toConfigFieldsOmittingUnset(HEALTH_CHECK_SCHEMA, { ...draft, headers, insecure }),
    interval,
    timeout: draft.timeout ?? Math.min(5000, Math.max(1000, interval)),
    rise: draft.rise,
    fall: draft.fall,
    ...draft.isPatient && { isPatient: true },
  };
}

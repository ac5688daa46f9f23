/** Runs one attempt of a health check. */
import {
  healthCheckEndpoint,
  type HealthCheckResult,
  type SingleHealthCheckRunSettings,
} from "../../../model/mod.ts";
import { type CommandCheckOptions, runCommandCheck } from "./command_check.ts";
import { runDnsCheck } from "./dns_check.ts";
import { runTcpOrHttpHealthCheck, type TcpOrHttpCheckOptions } from "./network_check.ts";

/**
 * Runs one attempt of a health check. The attempt ends after `check.timeout` or when the signal is
 * aborted. The returned promise never rejects.
 */
export async function runHealthCheckOnce(
  check: SingleHealthCheckRunSettings,
  options: TcpOrHttpCheckOptions & CommandCheckOptions = {},
): Promise<HealthCheckResult> {
  const endpoint = healthCheckEndpoint(check);
  const result = endpoint === null
    ? await runCommandCheck(check, options)
    : check.dns !== undefined
    ? await runDnsCheck(check, endpoint, options)
    : await runTcpOrHttpHealthCheck(check, endpoint, options);
  return options.signal?.aborted
    ? { verdict: "unknown", cause: "cancelled", detail: "the check was cancelled" }
    : result;
}

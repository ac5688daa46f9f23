/**
 * Runs a resource's `preflight` command, such as `nginx -t`, which tests whether the resource could
 * start on this node.
 */
import {
  type AgentRef,
  type Millis,
  NO_PREFLIGHT_RESULT,
  type UserInfluence,
} from "../../../model/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";
import {
  hasPreflightTimedOut,
  PREFLIGHT_TIMED_OUT,
  preflightInvocation,
  unassignedAddresses,
  wasPreflightRefused,
  whyNoPreflightResult,
} from "../probe/preflight_unit.ts";
import { redactServerOutput } from "./server_output.ts";

const READ_TIMEOUT: Millis = 5000;

/**
 * Runs a resource's preflight command. Returns the problem that it found, or null.
 * @param lateAddresses the virtual IPs that are assigned before the resource starts.
 */
export async function runPreflightCommand(
  agent: AgentRef,
  command: readonly string[],
  influence: UserInfluence,
  lateAddresses: ReadonlySet<string>,
  signal?: AbortSignal,
): Promise<StandbyReadinessProblem | null> {
  // Name only the program. Its arguments may contain a password, and every user can read this
  // message in the cluster status.
  const name = `preflight ${command[0]}`;
  const check = preflightInvocation(agent, command, influence, hasSystemd());
  const { verdict, cause, detail } = await runHealthCheckOnce(check, {
    killsDaemons: true,
    signal,
    summarize: summarizeFailure,
  });
  if (verdict === "passed") return null;
  const why = whyNoPreflightResult(detail);
  if (why !== null) return { kind: "inconclusive", reason: NO_PREFLIGHT_RESULT + why };
  // A unit has its own timeout, so the outer one means that systemd did not respond.
  if (check.command !== command && (cause === "timeout" || wasPreflightRefused(detail))) {
    return { kind: "inconclusive", reason: `${name} did not run: ${detail}` };
  }
  if (cause === "timeout" || hasPreflightTimedOut(detail)) {
    return {
      kind: "timeout",
      reason: `${NO_PREFLIGHT_RESULT}${command[0]} ${PREFLIGHT_TIMED_OUT}`,
    };
  }
  const address = unassignedAddresses(detail).find((one) => lateAddresses.has(one));
  if (address === undefined) {
    const kind = verdict === "failed" ? "preflight" : "inconclusive";
    return { kind, reason: `${name} failed: ${detail}` };
  }
  const setting = `net.${address.includes(":") ? "ipv6" : "ipv4"}.ip_nonlocal_bind`;
  return {
    kind: "inconclusive",
    reason: `${name} cannot bind to the virtual IP ${address} on a standby node; set the sysctl ` +
      `${setting} to 1`,
  };
}

const summarizeFailure = async (output: string): Promise<string> =>
  summarize(await redactServerOutput(output, (argv) => runHostUtility(argv, READ_TIMEOUT)));

/**
 * Returns the last four lines of output, because apachectl names the file three lines before its
 * end. It removes the timestamps and PIDs that nginx and HAProxy print. Otherwise the same failure
 * would look new each time and trigger another report.
 */
const summarize = (output: string): string =>
  output.split("\n")
    .map((line) =>
      line.replaceAll(/^[\d/]{10} [\d:]{8} |(?<=\]) +(\d+#\d+:|\(\d+\) :)/g, "").trim()
    )
    .filter((line) => line !== "").slice(-4).join("; ");

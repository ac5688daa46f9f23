/** Types and helpers that are shared by all kinds of fence devices. */
import type { RawAgentRunResult, ResourceAgentCommandAndEnv } from "../../engine/executor/mod.ts";
import type { FenceAgentOperation, FenceAgentResult } from "../../engine/fencing/mod.ts";
import { stripControlCodes } from "../../base/mod.ts";
import { type NodeName, truncateWithEllipsis } from "../../model/mod.ts";

/** Where fence agents are installed, and the names that hb passes to them. */
export interface FenceAgentPathsAndNames {
  readonly cluster: string;
  readonly node: NodeName;
  /** The directories in which agents and commands are searched, in this order. */
  readonly path: readonly string[];
  /**
   * `plugins` lists the directories of cluster-glue's `external/` fence plugins. `pluginScripts` is
   * the directory of the helper scripts that these plugins call.
   */
  readonly plugins: readonly string[];
  readonly pluginScripts: string;
}

/** The program, arguments and environment of one call of a fence agent. */
export interface FenceAgentInvocation extends ResourceAgentCommandAndEnv {
  /** The text for standard input, if any. */
  readonly input?: string;
}

/**
 * Returns the name by which the fence device knows the target node, such as a plug number. Empty if
 * there is no target.
 */
export const fencePlugOf = ({ device, target }: FenceAgentOperation): string =>
  target === null ? "" : device.targets[target] ?? target;

/** The environment of all agents. Nothing is inherited from the daemon. */
export const fenceAgentEnv = (host: FenceAgentPathsAndNames): Readonly<Record<string, string>> => ({
  PATH: host.path.join(":"),
  LANG: "C.UTF-8",
  HB_CLUSTER: host.cluster,
  HB_NODE: host.node,
});

/**
 * Returns the paths to try for a fence program: the name itself if it contains a slash, or else the
 * name in each directory of `host.path`.
 */
export function fenceProgramPaths(
  name: string,
  host: FenceAgentPathsAndNames,
): readonly [string, ...string[]] {
  const [first = name, ...others] = name.includes("/")
    ? []
    : host.path.map((directory) => `${directory}/${name}`);
  return [first, ...others];
}

/**
 * Interprets a fence agent's exit status:
 * - 0 means success. For the `status` action, it means that the power is on.
 * - 2 from the `status` action means that the power is off.
 * - Any other result is a failure.
 *
 * Source: FenceAgentAPI.md of fence-agents, "Agent return codes".
 */
export function interpretFenceAgentOutcome(
  { action, timeout }: FenceAgentOperation,
  outcome: RawAgentRunResult,
): FenceAgentResult {
  switch (outcome.kind) {
    case "exited": {
      if (outcome.status === 0) return { kind: "done" };
      if (outcome.status === 2 && action === "status") return { kind: "isOff" };
      const line = extractFenceFailureReason(outcome.output);
      return failedFenceOutcome(`${line === "" ? "" : `${line}; `}exit status ${outcome.status}`);
    }
    case "timedOut": {
      const line = extractFenceFailureReason(outcome.output);
      const after = `no response within ${timeout / 1000} s`;
      return failedFenceOutcome(line === "" ? after : `${after}; last output: ${line}`);
    }
    case "notSpawned":
      return failedFenceOutcome(outcome.why);
  }
}

export const failedFenceOutcome = (why: string): FenceAgentResult => ({ kind: "failed", why });

const MAX_REASON_LENGTH = 200;

/** Returns the last line of an agent's output that gives a reason, shortened for display. */
export function extractFenceFailureReason(output: string): string {
  const lines = output.split("\n").map(plain).filter((line) => line !== "");
  const line = lines.findLast((line) => !UNINFORMATIVE_LINE.test(line)) ?? lines.at(-1) ?? "";
  return truncateWithEllipsis(line, MAX_REASON_LENGTH);
}

/**
 * Matches the lines of a fence agent's output that do not explain a failure. These are usage hints
 * (from fencing.py), and log prefixes with no message (from ha_log.sh).
 */
const UNINFORMATIVE_LINE = /^Please use '-h' for usage$|^Parse error: Ignoring|:$/;

/** Strips the timestamp and log level that fencing.py and ha_log.sh add to a line. */
const plain = (line: string): string =>
  stripControlCodes(line)
    .replace(/^\d{4}-\d\d-\d\d [\d:,]+ (?=[A-Z]+: )/, "")
    .replace(/^[A-Z]+:root:/, "")
    .replace(/^:? *(CRIT|CRITICAL|ERROR|WARN|WARNING|notice|info|INFO): +/, "")
    .replace(/^Failed: /, "");

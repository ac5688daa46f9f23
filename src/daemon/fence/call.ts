/** What the calls of all kinds of fence devices have in common. */
import type { Invocation, Outcome } from "../../engine/executor/mod.ts";
import type { FenceOperation, FenceOutcome } from "../../engine/fencing/mod.ts";
import { withoutCodes } from "../../base/mod.ts";
import { clip, type NodeName } from "../../model/mod.ts";

/** Where the agents are found, and what they are told about this host. */
export interface FenceHost {
  readonly cluster: string;
  readonly node: NodeName;
  /** The directories in which agents and commands are searched, in this order. */
  readonly path: readonly string[];
  /** Where cluster-glue has its `external/` plugins, and the scripts that these call. */
  readonly plugins: readonly string[];
  readonly pluginScripts: string;
}

/** One program to run. */
export interface FenceCall extends Invocation {
  /** The standard input; absent: none. */
  readonly input?: string;
}

/** The device's own name for the target. */
export const plugOf = ({ device, target }: FenceOperation): string =>
  target === null ? "" : device.targets[target] ?? target;

/** The environment of all agents. Nothing is inherited from the daemon. */
export const commonEnv = (host: FenceHost): Readonly<Record<string, string>> => ({
  PATH: host.path.join(":"),
  LANG: "C.UTF-8",
  HB_CLUSTER: host.cluster,
  HB_NODE: host.node,
});

/** A name with a slash is a path. Any other name is searched in the directories. */
export function programsOf(name: string, host: FenceHost): readonly [string, ...string[]] {
  const [first = name, ...others] = name.includes("/")
    ? []
    : host.path.map((directory) => `${directory}/${name}`);
  return [first, ...others];
}

/**
 * The result of a call. 0: success; after `status` the target is on. 2 after `status`: it is off.
 * All else is a failure. Source: FenceAgentAPI.md of fence-agents, "Agent return codes".
 * cluster-glue has no `status` of a target.
 */
export function fenceOutcomeOf({ action }: FenceOperation, outcome: Outcome): FenceOutcome {
  switch (outcome.kind) {
    case "exited": {
      if (outcome.status === 0) return { kind: "done" };
      if (outcome.status === 2 && action === "status") return { kind: "isOff" };
      const line = lineOf(outcome.output);
      return failed(`${line === "" ? "" : `${line}; `}exit status ${outcome.status}`);
    }
    case "timedOut": {
      const line = lineOf(outcome.output);
      const after = `no response within ${Math.round(outcome.after / 100) / 10} s`;
      return failed(line === "" ? after : `${after}; last output: ${line}`);
    }
    case "notSpawned":
      return failed(outcome.why);
  }
}

export const failed = (why: string): FenceOutcome => ({ kind: "failed", why });

const LONGEST = 200;

/** The line of an agent's output that people should see: the last one with a reason, clipped. */
export function lineOf(output: string): string {
  const lines = output.split("\n").map(plain).filter((line) => line !== "");
  const line = lines.findLast((line) => !SAYS_NOTHING.test(line)) ?? lines.at(-1) ?? "";
  return clip(line, LONGEST);
}

/**
 * Lines without a reason: fencing.py's hints after each error, and ha_log.sh's prefix where the
 * failed command has printed nothing.
 */
const SAYS_NOTHING = /^Please use '-h' for usage$|^Parse error: Ignoring|:$/;

/** The line without the time and level of fencing.py and ha_log.sh. */
const plain = (line: string): string =>
  withoutCodes(line)
    .replace(/^\d{4}-\d\d-\d\d [\d:,]+ (?=[A-Z]+: )/, "")
    .replace(/^[A-Z]+:root:/, "")
    .replace(/^:? *(CRIT|CRITICAL|ERROR|WARN|WARNING|notice|info|INFO): +/, "")
    .replace(/^Failed: /, "");

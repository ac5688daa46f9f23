/** One call of a fence device's agent, and its result. */
import type {
  FenceAction,
  FenceDeviceConfig,
  Millis,
  NodeName,
  PublishEventEffect,
} from "../../model/mod.ts";

export interface FenceAgentOperation extends HypervisorRole {
  /** The ID of the call, unique within this daemon process. */
  readonly id: number;
  readonly device: FenceDeviceConfig;
  readonly action: FenceAction | "status" | "monitor";
  /** The node to fence or query. Null if the call only monitors the fence device. */
  readonly target: NodeName | null;
  readonly timeout: Millis;
  /** The action is the power-on that completes a reboot. */
  readonly endsReboot?: true;
}

export interface HypervisorRole {
  /** The node may have left the device's machine, so a monitor reads this node's own state. */
  readonly isHypervisor?: true;
  /** Another hypervisor may have the machine, so a monitor need not find it. */
  readonly mayLackMachine?: true;
}

export type FenceExecutorEffect =
  | { readonly kind: "runFence"; readonly operation: FenceAgentOperation }
  | PublishEventEffect;

/** The result of a fence agent. `why` is one truncated line of its output. */
export type FenceAgentResult =
  /** The agent succeeded. For `status`, this means that the target is on. */
  | { readonly kind: "done" }
  /** The target is off. For `off` and `reboot`, it was so already, and stays so. */
  | { readonly kind: "isOff" }
  | { readonly kind: "failed"; readonly why: string };

export interface FenceCallVerdict {
  readonly good: boolean;
  /** The reason for a failure. */
  readonly why: string;
  readonly wasOff?: true;
  /** A monitor has found this running node off. */
  readonly isSelfOff?: true;
}

/**
 * Decides whether a fence agent call succeeded. A `status` call counts as successful only if it
 * shows that the target node is off.
 */
export function verdictOfFenceAgentResult(
  action: FenceAgentOperation["action"],
  outcome: FenceAgentResult,
): FenceCallVerdict {
  switch (outcome.kind) {
    case "done":
      return action === "status" ? bad("the node is still powered on") : GOOD;
    case "isOff":
      if (action === "off" || action === "reboot") return WAS_OFF;
      if (action === "monitor") return SELF_OFF;
      return action === "status"
        ? GOOD
        : bad(`the agent returned a power status instead of a result for ${action}`);
    case "failed":
      return bad(outcome.why);
  }
}

const GOOD: FenceCallVerdict = { good: true, why: "" };
const WAS_OFF: FenceCallVerdict = {
  good: true,
  why: "it was already off, so hb leaves it off",
  wasOff: true,
};
const SELF_OFF: FenceCallVerdict = {
  good: false,
  why:
    "it reports this running node as off, so it would switch another machine. Correct the device",
  isSelfOff: true,
};
const bad = (why: string): FenceCallVerdict => ({ good: false, why });

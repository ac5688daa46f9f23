/** One call of a fence device's agent, and its result. */
import type {
  FenceAction,
  FenceDeviceConfig,
  Millis,
  NodeName,
  ReportEffect,
} from "../../model/mod.ts";

export interface FenceOperation {
  /** Unique in this life of the node. */
  readonly id: number;
  readonly device: FenceDeviceConfig;
  readonly action: FenceAction | "status" | "monitor";
  /** Null: a monitor of the device itself. */
  readonly target: NodeName | null;
  readonly timeout: Millis;
}

export type FenceExecutorEffect =
  | { readonly kind: "runFence"; readonly operation: FenceOperation }
  | ReportEffect;

/** `why`: one line of the agent's output, bounded. */
export type FenceOutcome =
  /** After `status`: the target is on. */
  | { readonly kind: "done" }
  /** After `status` only. */
  | { readonly kind: "isOff" }
  | { readonly kind: "failed"; readonly why: string };

export interface Judgement {
  readonly good: boolean;
  /** The reason for a failure. */
  readonly why: string;
}

/** Whether the call has done what it was for. `status` is to confirm that the target is off. */
export function judge(action: FenceOperation["action"], outcome: FenceOutcome): Judgement {
  switch (outcome.kind) {
    case "done":
      return action === "status" ? bad("the node is still powered on") : GOOD;
    case "isOff":
      return action === "status"
        ? GOOD
        : bad(`the agent returned a power status instead of a result for ${action}`);
    case "failed":
      return bad(outcome.why);
  }
}

const GOOD: Judgement = { good: true, why: "" };
const bad = (why: string): Judgement => ({ good: false, why });

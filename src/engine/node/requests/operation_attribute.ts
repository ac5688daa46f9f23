/** Stores the node attribute that a built-in agent returns with its result. */
import type { FinishedOperation } from "../../executor/mod.ts";
import type { NodeName } from "../../../model/mod.ts";
import type { TransientAttributes } from "./attributes.ts";

/**
 * Stores the node attribute that an operation's result carries, if any. Returns the result, changed
 * to a failure if the attribute cannot be stored.
 */
export function storeNodeAttributeFromAgentResult(
  end: FinishedOperation,
  attributes: TransientAttributes,
  self: NodeName,
): FinishedOperation {
  const { outcome } = end;
  if (outcome.kind !== "exited" || outcome.attribute === undefined) return end;
  const { name, value } = outcome.attribute;
  const problem = attributes.write(self, name, value, true);
  if (problem === null || value === null) return end;
  return { ...end, outcome: { ...outcome, status: 1, output: `ocf-exit-reason:${problem}` } };
}

/** Stores the node attribute that a built-in agent returns with its result. */
import type { FinishedOperation } from "../../executor/mod.ts";
import type { NodeName } from "../../../model/mod.ts";
import type { TransientAttributes } from "./attributes.ts";

/**
 * If an agent's result includes a node attribute, stores that attribute. Returns the result
 * unchanged, or as a failure if the attribute cannot be stored.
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

/** Recognizes a stop that waits for a drain. No action is planned meanwhile, but none has failed. */
import { drainOf } from "../../model/mod.ts";
import { describeDrain, drainsOf, type StatusDocument } from "../../views/status/mod.ts";
import { describeOperationsInProgress, type ResourceOperand } from "../target.ts";
import type { ControlRequestProgress } from "./await_effect.ts";

/**
 * Returns the wait for the drains on `nodes`, or null. That wait can suspend a command's timeout, so
 * it covers neither a running operation nor a drain that may never end.
 */
export function progressIfDraining(
  { resources }: ResourceOperand,
  nodes: readonly string[],
  document: StatusDocument,
): ControlRequestProgress | null {
  const { snapshot } = document;
  // A node limits its drains as soon as it learns of its turn in a restart.
  const turns = Object.values(snapshot.wishes.turns ?? {});
  const drains = drainsOf(snapshot).filter(({ node, resource }) => {
    const attributes = snapshot.nodes.find(({ name }) => name === node)?.attributes.transient ?? {};
    return nodes.includes(node) &&
      (turns.includes(node) || !drainOf(resource, attributes)?.isUnlimited);
  });
  return drains.length > 0 && describeOperationsInProgress(resources, document).length === 0
    ? { kind: "waiting", what: drains.map(describeDrain).join(", "), isDrain: true }
    : null;
}

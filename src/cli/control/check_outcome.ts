/**
 * Describes the pending or failing health checks of the resources that a command has started or
 * moved.
 */
import type { HealthCheckStatus } from "../../model/mod.ts";
import { type StatusDocument, upNodeNames } from "../../views/status/mod.ts";
import { resolveResourceOperand } from "../target.ts";

/**
 * Describes the first health check that is in the state `wanted`, among the named resources, groups
 * and clones. Returns null if no check is in that state.
 */
export function describeFirstHealthCheckInState(
  wanted: Extract<HealthCheckStatus["state"], "pending" | "failing">,
  names: readonly string[],
  document: StatusDocument,
): string | null {
  const up = upNodeNames(document.snapshot);
  const verb = wanted === "failing" ? "fails" : "has not passed yet";
  const resources = names.flatMap((name) =>
    resolveResourceOperand(name, document)?.resources ?? []
  );
  return resources.flatMap(({ id, on }) =>
    on.flatMap(({ node, check }) =>
      up.has(node) && check?.state === wanted
        ? `the health check of ${id} ${verb} on ${node} (${check.name}: ${check.detail})`
        : []
    )
  )[0] ?? null;
}

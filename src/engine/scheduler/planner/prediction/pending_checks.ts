/** Lets a prediction assume that a check (`ocf:hb:check`) without a result will pass. */
import {
  fileCheckWeightOf,
  isCheckAgent,
  nodeAttributeForCheckResult,
  resourceIdWithoutInstanceNumber,
} from "../../../executor/mod.ts";
import type { PlannedAction } from "../../transition_plan.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";
import { lacksResult } from "../input/sightings.ts";

/** Returns null if no check is pending. */
export function assumePendingHealthChecksPass(
  plan: readonly PlannedAction[],
  input: ScheduleInput,
): ScheduleInput | null {
  const checks = input.config.resources.filter(({ agent }) => isCheckAgent(agent));
  const nodes = input.nodes.map((node) => {
    const results = checks.filter((check) => {
      const { state, changing } = resourceStatusOn(node, check);
      const starts = plan.some((one) =>
        one.kind === "start" && one.node === node.name &&
        resourceIdWithoutInstanceNumber(one.resource) === check.id
      );
      return lacksResult(check, node) && (state === "unknown" || changing || starts);
    }).map((
      check,
    ) => [nodeAttributeForCheckResult(check), fileCheckWeightOf(check.params) === 0 ? "1" : "0"]);
    if (results.length === 0) return node;
    return { ...node, attributes: { ...node.attributes, ...Object.fromEntries(results) } };
  });
  return nodes.every((node, at) => node === input.nodes[at]) ? null : { ...input, nodes };
}

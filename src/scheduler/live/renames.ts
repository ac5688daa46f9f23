/**
 * While the nodes load a file that renames a resource, the active node and the DC may use different
 * names for it. The scheduler would consider it absent there, and move or restart its group. This
 * stage reports it as "unknown" instead, like a resource that is being probed.
 */
import { STOPPED_REPORT, successorsOf } from "../../model/mod.ts";
import type { ScheduleInput } from "./schedule_input.ts";

export function withPendingRenames(input: ScheduleInput): ScheduleInput {
  if (input.nodes.every(({ sameConfig }) => sameConfig)) return input;
  const { definitions } = input;
  const nodes = input.nodes.map((node) => {
    const { sameConfig, resources } = node;
    if (sameConfig || resources === null) return node;
    const renamed = Object.entries(resources)
      .flatMap(([id, { definition }]) => successorsOf(id, definition, definitions))
      .filter((id) => !Object.hasOwn(resources, id));
    if (renamed.length === 0) return node;
    const unknown = renamed.map((id) => [id, { ...STOPPED_REPORT, state: "unknown" }]);
    return { ...node, resources: { ...resources, ...Object.fromEntries(unknown) } };
  });
  return { ...input, nodes };
}

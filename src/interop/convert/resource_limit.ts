/** Ends a conversion that has more resources than hb can run, because it would take minutes. */
import { MAX_RESOURCE_INSTANCES } from "../../model/mod.ts";

export class ResourceLimitError extends Error {}

/** Each converter calls this after it has parsed its input, and before it converts a resource. */
export function checkResourceCount(count: number): void {
  if (count <= MAX_RESOURCE_INSTANCES) return;
  throw new ResourceLimitError(
    `Cannot convert ${count} resources: the maximum is ${MAX_RESOURCE_INSTANCES}`,
  );
}

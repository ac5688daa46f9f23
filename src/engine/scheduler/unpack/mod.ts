/**
 * The first stage of the scheduler. It converts the input to the working set, the model of the
 * cluster that later stages update.
 *
 * - Each `SchedulerNodeInput` becomes a `SchedulerNode`, with its state and attributes.
 * - Each `SchedulerResourceInput` becomes a `Primitive`, `Group` or `Clone`, with every instance.
 * - Each `ResourceStateOnNode` sets the role, node, flags and bans of its resource or instance.
 *
 * It unpacks the nodes first, then the resources by priority. Last, it unpacks the resource states
 * (`ResourceStateOnNode`, called facts in the code) in recorded order. Each state of an anonymous
 * clone is assigned to the first free instance.
 *
 * Invariants
 * - The input is not modified.
 * - A resource that has a state but no configuration is kept as an orphan.
 * - The consequences of a failure (a required stop, an unclean node) are applied here, so all later
 *   stages agree on them.
 */
export { unpackWorkingSet } from "./unpack.ts";

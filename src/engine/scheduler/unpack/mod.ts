/**
 * The first scheduler stage builds the working set from the input.
 *
 *     SchedulerNodeInput      ─► SchedulerNode                 with its state and attributes
 *     SchedulerResourceInput  ─► Primitive · Group · Clone     trees, with every instance
 *     ResourceStateOnNode     ─► role, node, flags, bans       of the resource or instance that it names
 *
 * It unpacks nodes, then resources by priority, then facts in recorded order. Each fact about an
 * anonymous clone goes to the first free instance.
 *
 * Invariants
 * - The input is not modified.
 * - A resource with facts but no configuration is kept as an orphan.
 * - The consequences of a failure (a required stop, an unclean node) are applied here, so all later
 *   stages agree on them.
 */
export { unpackWorkingSet } from "./unpack.ts";

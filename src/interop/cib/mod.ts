/**
 * Reads the configuration and status sections of a Pacemaker CIB as Pacemaker's scheduler does.
 *
 *     XML ─► elements ─┬─► options, nodes, resources, constraints ─────┬─► SchedulerInput
 *                      └─► histories ─► one fact per resource and node ┘
 *
 * Invariants
 * - The module makes no scheduling decisions. The same text and time give the same result.
 * - A CIB that hb cannot read correctly is rejected with a list of all problems.
 * - Elements that Pacemaker ignores are ignored with a warning.
 * - Names, defaults and tolerated errors match Pacemaker 2.1. Legacy names from schemas since 1.0
 *   are translated first.
 *
 * `convert` uses the exported parsers for individual elements.
 */
export { matchesOf } from "./constraint/location.ts";
export { readAction, roleFilter } from "./constraint/resource_set.ts";
export {
  childOf,
  childrenOf,
  descendantsOf,
  type Element,
  parseXml,
  type Place,
} from "./element.ts";
export { readTime } from "./iso_time.ts";
export { upgrade } from "./legacy.ts";
export { readMeta } from "./meta.ts";
export { pairsOf, sortedSets } from "./nvpairs.ts";
export { readOnFail } from "./operation.ts";
export { type CibInput, readCib } from "./read_cib.ts";
export { type CibProblem, Reading } from "./reading.ts";
export { readRule } from "./rule_element.ts";
export { expandTemplate } from "./template.ts";
export { readInteger, readInterval, readMillis, readRole, readScore } from "./value.ts";
export {
  type Batch,
  batchDigest,
  type BatchReference,
  type BatchStamp,
  formatBatch,
  formatTomlBatch,
  parseBatch,
  type XmlBatch,
} from "./batch_file.ts";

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
export { matchResourcePattern } from "./constraint/location.ts";
export { readOrderAction, readRoleFilter } from "./constraint/resource_set.ts";
export {
  childOf,
  childrenOf,
  descendantsOf,
  type Element,
  parseXml,
  type XmlPosition,
} from "./element.ts";
export { readIsoTime } from "./iso_time.ts";
export { upgradeCib } from "./legacy.ts";
export { readResourceMeta } from "./meta.ts";
export { nvpairElementsOf, sortedNvSets } from "./nvpairs.ts";
export { readOnFail } from "./operation.ts";
export { type CibInput, readCib } from "./read_cib.ts";
export { type CibProblem, CibReadContext } from "./reading.ts";
export { readRule } from "./rule_element.ts";
export { expandTemplate } from "./template.ts";
export { readDurationMillis, readInteger, readInterval, readRole, readScore } from "./value.ts";
export {
  type BatchConfigDigests,
  batchDigest,
  type BatchFileBaseline,
  formatBatchFile,
  formatTomlBatch,
  parseBatchFile,
  type PcsBatchFile,
  type XmlBatchFile,
} from "./batch_file.ts";

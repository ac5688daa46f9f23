/**
 * Reads the configuration and status sections of a Pacemaker CIB.
 *
 * The result is a `Scene`, which contains the scheduler's `Problem`. The configuration section
 * supplies the options, nodes, resources and constraints. `status/` derives each resource's state
 * on each node from its operation history, and `scene.ts` joins the two.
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
export { readConstraintRoleFilter, readOrderConstraintAction } from "./constraint/resource_set.ts";
export {
  childElementsNamed,
  descendantsOf,
  firstChildElementNamed,
  parseCibXml,
  type XmlElement,
  type XmlPosition,
} from "./element.ts";
export { parseIsoDateTime } from "./iso_time.ts";
export { upgradeLegacyCibSchema } from "./legacy.ts";
export { readResourceMeta } from "./meta.ts";
export { nvpairElementsOf, sortedNvSets } from "./nvpairs.ts";
export { parseOnFailKeyword } from "./operation.ts";
export { type CibScene, readCib } from "./read_cib.ts";
export { type CibProblem, CibReadContext } from "./reading.ts";
export { readCibRule } from "./rule_element.ts";
export { expandTemplate } from "./template.ts";
export {
  parseCibDurationMillis,
  readCibInteger,
  readCibInterval,
  readCibRole,
  readCibScore,
} from "./value.ts";
export {
  type ExportedCibDigests,
  formatLegacyPcsBatchFile,
  formatPcsXmlBatchFile,
  type OriginalPcsBatchFile,
  parsePcsBatchFile,
  type PcsBatchFile,
  pcsBatchTextDigest,
  type PcsXmlBatchFile,
} from "./batch_file.ts";

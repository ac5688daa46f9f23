/** The results of health checks that standby nodes send to a virtual IP. */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import { named, type Read, SENTENCE, WHOLE } from "../schema.ts";

/** A standby node's failed check. It causes no warning until the active node confirms it. */
const EXTERNAL_FAILURE = v.object({
  resource: named<ResourceId>(),
  active: named<NodeName>(),
  detail: SENTENCE,
  /** Consecutive failed attempts. The count stops after the confirmation, to avoid traffic. */
  attempts: WHOLE,
});
export interface ExternalFailure extends Read<typeof EXTERNAL_FAILURE> {}

/** The active node's confirmation: the check passes locally, but fails on the node `from`. */
const UNREACHABLE_SERVICE = v.object({
  resource: named<ResourceId>(),
  check: SENTENCE,
  from: named<NodeName>(),
  detail: SENTENCE,
  /** The likely cause and its remedy. */
  advice: SENTENCE,
});
export interface UnreachableService extends Read<typeof UNREACHABLE_SERVICE> {}

export const EXTERNAL_CHECK_REPORT = v.object({
  failures: v.array(EXTERNAL_FAILURE),
  unreachable: v.array(UNREACHABLE_SERVICE),
});
export interface ExternalCheckReport extends Read<typeof EXTERNAL_CHECK_REPORT> {}

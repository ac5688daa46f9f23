/** The results of health checks that standby nodes send to a virtual IP. */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import { BOUNDED_TEXT, type Infer, nameSchema, WHOLE_NUMBER } from "../schema.ts";

/** A standby node's failed check. It causes no warning until the active node confirms it. */
const EXTERNAL_FAILURE = v.object({
  resource: nameSchema<ResourceId>(),
  active: nameSchema<NodeName>(),
  detail: BOUNDED_TEXT,
  /** Consecutive failed attempts. The count stops after the confirmation, to avoid traffic. */
  attempts: WHOLE_NUMBER,
});
export interface ExternalFailure extends Infer<typeof EXTERNAL_FAILURE> {}

/** The active node's confirmation: the check passes locally, but fails on the node `from`. */
const UNREACHABLE_SERVICE = v.object({
  resource: nameSchema<ResourceId>(),
  check: BOUNDED_TEXT,
  from: nameSchema<NodeName>(),
  detail: BOUNDED_TEXT,
  /** The likely cause and its remedy. */
  advice: BOUNDED_TEXT,
});
export interface UnreachableService extends Infer<typeof UNREACHABLE_SERVICE> {}

export const EXTERNAL_CHECK_REPORT = v.object({
  failures: v.array(EXTERNAL_FAILURE),
  unreachable: v.array(UNREACHABLE_SERVICE),
});
export interface ExternalCheckReport extends Infer<typeof EXTERNAL_CHECK_REPORT> {}

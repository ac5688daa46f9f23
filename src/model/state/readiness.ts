/** Standby readiness: whether a node could start the resources that it may have to take over. */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import {
  BOUNDED_TEXT,
  GENERATION,
  type Infer,
  nameSchema,
  recordByName,
  WHOLE_NUMBER,
} from "../schema.ts";

const REASONS = recordByName(BOUNDED_TEXT, nameSchema<ResourceId>());

export const READINESS_REPORT = v.object({
  /** starting: the daemon has no result yet. outdated: the result predates the configuration. */
  state: v.picklist(["starting", "outdated", "current"]),
  failed: REASONS,
  /** Failures that prove nothing, for example because shared storage is not mounted. */
  inconclusive: REASONS,
  /** The node increments this number to request a new verification from all nodes. */
  request: WHOLE_NUMBER,
  /** Each node's latest request that arrived before the verification began. */
  answered: recordByName(
    v.object({ generation: GENERATION, request: WHOLE_NUMBER }),
    nameSchema<NodeName>(),
  ),
});
export interface ReadinessReport extends Infer<typeof READINESS_REPORT> {}

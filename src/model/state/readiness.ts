/** Standby readiness: whether a node could start the resources that it may have to take over. */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import { byName, GENERATION, named, type Read, SENTENCE, WHOLE } from "../schema.ts";

const REASONS = byName(SENTENCE, named<ResourceId>());

export const READINESS_REPORT = v.object({
  /** starting: the daemon has no result yet. outdated: the result predates the configuration. */
  state: v.picklist(["starting", "outdated", "current"]),
  failed: REASONS,
  /** Failures that prove nothing, for example because shared storage is not mounted. */
  inconclusive: REASONS,
  /** The node increments this number to request a new verification from all nodes. */
  request: WHOLE,
  /** Each node's latest request that arrived before the verification began. */
  answered: byName(v.object({ generation: GENERATION, request: WHOLE }), named<NodeName>()),
});
export interface ReadinessReport extends Read<typeof READINESS_REPORT> {}
